"""The base types of common exceptions, which decide the valid order of `catch` blocks.

PowerShell checks only types that are loaded when it parses the script, so the types of modules are not listed.

Sources:  the reference page of each type; `BaseType` as recorded in PowerShell 7.
"""

from failsim.syntax.code_text import normalize_type_name

_DERIVED = {
    "": "System Application Aggregate Microsoft.Management.Infrastructure.Cim",
    "System": (
        "Argument Arithmetic Format IndexOutOfRange InvalidCast InvalidOperation NotImplemented NotSupported "
        "NullReference OperationCanceled OutOfMemory Timeout UnauthorizedAccess IO.IO IO.InvalidData Xml.Xml "
        "Security.Security Management.Management Runtime.InteropServices.External Runtime"
    ),
    "Argument": "ArgumentNull ArgumentOutOfRange PSArgument",
    "ArgumentNull": "PSArgumentNull",
    "Arithmetic": "DivideByZero Overflow",
    "Format": "UriFormat",
    "InvalidCast": "PSInvalidCast",
    "InvalidOperation": "ObjectDisposed Net.Web PSInvalidOperation",
    "NotSupported": "PlatformNotSupported PSNotSupported",
    "IO.IO": "IO.FileLoad IO.FileNotFound IO.DirectoryNotFound IO.DriveNotFound IO.EndOfStream IO.PathTooLong",
    "Runtime.InteropServices.External": "ComponentModel.Win32 Runtime.InteropServices.COM Data.Common.Db",
    "ComponentModel.Win32": "Net.Sockets.Socket",
    "Data.Common.Db": "Data.SqlClient.Sql",
    "Runtime": (
        "ActionPreferenceStop ApplicationFailed CmdletInvocation CommandNotFound ExtendedTypeSystem Metadata "
        "ParameterBinding Parse PipelineStopped ProviderInvocation PSSecurity Remote Remoting.PSRemotingTransport "
        "SessionState"
    ),
    "ExtendedTypeSystem": "Method GetValue SetValue PropertyNotFound",
    "Method": "MethodInvocation",
    "SetValue": "SetValueInvocation",
    "Metadata": "ValidationMetadata",
    "SessionState": "ItemNotFound DriveNotFound ProviderNotFound SessionStateUnauthorizedAccess",
}
"""The types that derive directly from each type, without `System.`, `Management.Automation.` and `Exception`."""

_BASES = {name: base.lower() for base, names in _DERIVED.items() for name in names.lower().split()}


def derives_from(name: str, base: str) -> bool:
    """Whether an exception type is known to be `base`, or to derive from it."""
    name = _shorten(name)
    base = _shorten(base)
    while name in _BASES:
        if name == base:
            return True
        name = _BASES[name]
    return not name and not base  # both are `Exception`


def _shorten(name: str) -> str:
    return normalize_type_name(name).removeprefix("management.automation.").removesuffix("exception")
