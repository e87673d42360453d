"""Finds written data that a service cannot use. A checkpoint takes such data to every node.

Sources:  learn.microsoft.com: Configure SQL Server Database Engine for encrypting connections (the thumbprint without
          spaces or hidden characters), TCP/IP Properties (lists of ports), Database Engine Service startup options.
"""

from failsim.registry import KeyPath, Value
from failsim.registry.placeholders import contains_unknown, is_placeholder
from failsim.registry.unknown_text import show_unknown
from failsim.syntax import lazy_re as re

_MAX_PORT = 65535
_PORT_NAME = re.compile(r"(?i:(?:tcp|udp|.*[ _.-])?port)|.*[a-z]Port")
"""`Port`, `TcpPort`, `http_port` or `ListenPort`, but not `Support` or `Transport`."""

_PARAMETER_NAME = re.compile_nocase(r"SQLArg\d+|<SQLArgN>")
_PARAMETER = re.compile(
    r"[-/](?:[Tt] ?[0-9]+|[dle](?!.*(?:;\s*-|\s-[Tt][0-9])).+|(?![Tt])[A-Za-z](?!.*(?:;|\s[-/][A-Za-z])).*)\s*"
)
r"""Exactly one startup parameter. The lookaheads reject a second one in the same value. The alternatives are:

- a trace flag: `-T3226`, but not `-T1222;-T3226`;
- `-d`, `-l` or `-e` with a path, which may contain `;` or ` -`: `-dC:\a -b\m.mdf`, but not `-dC:\m.mdf;-T3226`;
- any letter except T, with optional text: `-f` or `-g512`, but not `-g512 -f`.
"""


def describe_invalid_value(key: KeyPath, name: str, value: Value) -> str | None:
    """Return a warning if the data is known and cannot be right."""
    data = value.plain()
    if not isinstance(data, str | int) or data == "" or contains_unknown(value) or is_placeholder(value):
        return None
    text = str(data)
    is_network = "SUPERSOCKETNETLIB" in key.folded
    if is_network and name.lower() == "certificate" and not re.fullmatch(r"[0-9A-Fa-f]{40}", text):
        problem = "The certificate's thumbprint is not 40 hexadecimal digits"
    elif is_network and name.lower() in ("tcpport", "tcpdynamicports") and not _is_port_list(text):
        problem = f"{name} is not a port from 0 to {_MAX_PORT}, or a list of such ports"
    elif _PARAMETER_NAME.fullmatch(show_unknown(name)) and not _PARAMETER.fullmatch(text):
        problem = "The value is not one valid startup parameter, such as -T3226"
    elif _PORT_NAME.fullmatch(name) and re.fullmatch(r"[0-9]{5,9}", text) and int(text) > _MAX_PORT:
        return f"{name} is {text}, but the highest port is {_MAX_PORT}."
    else:
        return None
    hidden = next((f" (it contains U+{ord(each):04X})" for each in text if not " " <= each <= "~"), "")
    return f"{problem}{hidden}. SQL Server may not start, and a checkpoint takes the value to every node."


def _is_port_list(text: str) -> bool:
    return all(re.fullmatch(r"\s*[0-9]{1,5}\s*", each) and int(each) <= _MAX_PORT for each in text.split(","))
