"""Types of .NET that are harmless to create or to call, but whose results are not modelled.

The properties of such an object can be set. Their values, and the results of its harmless methods, are unknown. Every
other method is unresolved.

Sources:  the reference page of each type.
"""

from __future__ import annotations

from typing import Any

from failsim.shells.powershell.values import NOTHING, OPAQUE, Reference, Thing, Unknown

_ALL = "*"
_OBJECTS = {
    "Management.Automation.PSCredential": _ALL,
    "Management.Automation.Host.ChoiceDescription": _ALL,
    "Management.Automation.Host.Size": _ALL,
    "Security.SecureString": _ALL,
    "Security.Principal.NTAccount": _ALL,
    "Security.Principal.SecurityIdentifier": _ALL,
    "Net.NetworkCredential": _ALL,
    "Net.NetworkInformation.Ping": _ALL,
    "Net.Sockets.TcpClient": "connect beginconnect endconnect connectasync close dispose",
    "Net.Mail.MailMessage": _ALL,
    "Net.Mail.MailAddress": _ALL,
    "Net.Mail.Attachment": _ALL,
    "Net.Mail.SmtpClient": _ALL,
    "Net.WebClient": "downloadstring dispose",
    "Text.StringBuilder": _ALL,
    "Text.UTF8Encoding": _ALL,
    "Text.ASCIIEncoding": _ALL,
    "Text.UnicodeEncoding": _ALL,
    "Random": _ALL,
    "Diagnostics.Stopwatch": _ALL,
    "Data.DataSet": _ALL,
    "Data.DataTable": _ALL,
    "Data.SqlClient.SqlConnection": "open close dispose createcommand changedatabase",
    "Data.SqlClient.SqlCommand": "dispose",
    "Data.SqlClient.SqlDataAdapter": "dispose",
    "Data.SqlClient.SqlConnectionStringBuilder": _ALL,
    "Xml.XmlDocument": "load loadxml selectnodes selectsinglenode getelementsbytagname",
}
"""The types below `System`, each with its harmless methods."""

_BY_NAME = {name.lower(): name for name in _OBJECTS} | {
    "pscredential": "Management.Automation.PSCredential",
    "securestring": "Security.SecureString",
}
_PARTS = {"Net.Mail.MailMessage": ("To", "CC", "Bcc", "Attachments"), "Data.DataTable": ("Columns", "Rows")}
"""Properties that hold collections to which scripts add."""
_RETURNS_NOTHING = ("open", "close", "dispose", "connect", "load", "loadxml", "appendchar", "makereadonly", "start")

_STATIC = frozenset(
    [
        *("math", "string", "char", "convert", "bitconverter", "regex", "text.regularexpressions.regex", "enum"),
        *("int16", "int32", "int64", "uint16", "uint32", "uint64", "byte", "double", "decimal", "boolean"),
        *("datetime", "timespan", "timezoneinfo", "guid", "version", "uri", "net.ipaddress", "ipaddress", "net.dns"),
        *("io.path", "text.encoding", "console", "gc", "web.httputility", "net.webutility"),
        *("security.principal.windowsidentity", "management.managementdatetimeconverter"),
        *("diagnostics.fileversioninfo", "globalization.cultureinfo"),
    ]
)
"""Types whose static methods all change nothing."""
_SOME_STATIC = {
    "environment": ("get", "expand"),
    "runtime.interopservices.marshal": ("securestringto", "ptrtostring", "zerofree", "releasecomobject"),
    "diagnostics.process": ("get",),
    "diagnostics.eventlog": ("get", "exists", "sourceexists", "writeentry", "createeventsource"),
    "reflection.assembly": ("load", "get"),
}
"""How the harmless static methods of other types begin."""


def _short(kind: str) -> str:
    return kind.lower().removeprefix("system.")


def thing(kind: str, methods: str = _ALL, **properties: Any) -> Thing:
    """An object with these harmless methods, or with harmless ones only."""
    return Thing(kind, ((OPAQUE, methods), *properties.items()))


def made(kind: str, given: list[Any]) -> Thing | None:
    """A new object; None if its type is not in the table."""
    name = _BY_NAME.get(_short(kind))
    if name is None:
        return None
    known = {part: thing(f"System.{name}.{part}") for part in _PARTS.get(name, ())}
    if name.endswith("PSCredential") and len(given) == 2:
        known = {"UserName": given[0], "Password": given[1]}
    return thing(f"System.{name}", _OBJECTS[name], **known)


def is_harmless(of: Any, method: str) -> bool:
    """Whether this is a harmless method of such an object."""
    listed = of.get(OPAQUE) if isinstance(of, Thing) else None
    return listed is not None and (listed == _ALL or method.lower() in (*listed.split(), "tostring"))


def is_harmless_static(kind: str, method: str) -> bool:
    """Whether `[kind]::method()` changes nothing. `kind` is the full name, with or without `System`."""
    name, low = _short(kind), method.lower()
    return name in _STATIC or low.startswith(_SOME_STATIC.get(name, ())) or (low == "new" and name in _BY_NAME)


def result(kind: str, method: str, given: list[Any]) -> Any:
    """What a harmless method returns, and what it puts into its `[ref]` arguments."""
    unknown = Unknown(f"depends on {method}() of {kind}, which is not modelled")
    for each in given:
        if isinstance(each, Reference):
            each.variables[each.name] = unknown
    return NOTHING if method.lower() in _RETURNS_NOTHING or method.lower().startswith("write") else unknown
