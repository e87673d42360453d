"""Recognition of T-SQL that is pasted in a ticket and may change the registry or an option, or stop the instance."""

from collections.abc import Sequence

from failsim.scripts.tickets.items import TSQL_CALL
from failsim.syntax import lazy_re as re

_RISKY = re.compile_nocase(rf"{TSQL_CALL.pattern}|\bxp_\w|\bshutdown\b|\bsp_configure\b|(?m:^\s*reconfigure\b)")
_STATEMENT = re.compile_nocase(
    r"\s*(?:use\s+\[?\w+\]?\s*(?:;|\Z)|go\s*\Z|(?:declare|set|select)\s+@|exec(?:ute)?\s+(?:@|[\w.\[\]]*\b[sx]p_(?!configure))"
    rf"|:connect\s|{TSQL_CALL.pattern})"
)
# The rest of a statement, a comment, or a statement that only the lines above it show to be T-SQL.
_CONTINUATION = re.compile_nocase(
    r"\s*(?:N?'|[@,]|--|REG_|(?:reconfigure|shutdown|with\s+override)\s*(?:;\s*)?(?:--|\Z)"
    r"|exec\s(?!\S*sp_configure)|alter\s+(?:server|availability|endpoint)\b|(?-i:(?:ALTER|DBCC)\s))"
)


def is_query_block(language: str, lines: Sequence[str]) -> bool:
    """Return whether a code block with this language tag is such T-SQL."""
    first = next((line for line in lines if line.strip() and not line.lstrip().startswith("--")), "")
    is_sql = language in ("sql", "tsql", "t-sql", "mssql") or _STATEMENT.match(first) is not None
    return is_sql and _RISKY.search("\n".join(lines)) is not None


def count_query_lines(lines: Sequence[str]) -> int:
    """Return how many of the first lines are such T-SQL, outside a code block."""
    if not _STATEMENT.match(lines[0]):
        return 0
    count = 1
    for at, line in enumerate(lines[1:], 1):
        if _STATEMENT.match(line) or _CONTINUATION.match(line) or (line.strip() and lines[at - 1].rstrip()[-1:] == ","):
            count = at + 1
        elif line.strip():
            break
    return count if _RISKY.search("\n".join(lines[:count])) else 0
