"""Recognizes the kinds of SQL statements that failsim must follow.

Python's `sqlite3` does not say what a statement does. Its callbacks, such as the authorizer, belong to the program.
"""

import re
import sqlite3
from collections.abc import Iterator

SETS_SYNC = re.compile(r"(?is)\bpragma\b.*\bsynchronous\b")
CHANGES_ROWS = re.compile(r"(?i)\s*(insert|update|delete|replace)\b")
ONLY_READS = re.compile(r"(?i)\s*select\b")
HAS_QUERY = re.compile(r"(?i)\bselect\b")
RETURNS = re.compile(r"(?i)\breturning\b")
CHANGES_SCHEMA = re.compile(r"(?im)(^|;|\*/)\s*((create|drop|alter)\b|pragma\s+(\w+\.)?user_version\s*[=(])")
"""These statements do not count in `total_changes`. One can follow a comment."""

# A string or a quoted name, in each of SQLite's four spellings.
QUOTED = r"""'[^']*'|"[^"]*"|`[^`]*`|\[[^]]*]"""
# Group 1 is the quoted text, or None for a comment.
QUOTED_OR_COMMENT = re.compile(rf"(?s)({QUOTED})|--[^\n]*|/\*.*?(?:\*/|\Z)")
# The text up to the next semicolon outside quotes.
STATEMENT = re.compile(rf"(?:{QUOTED}|[^;])+")
# ATTACH or VACUUM INTO. The group `name` is the expression for the file.
OPENS_FILE = re.compile(
    r"""(?ix) \s* (?: attach (?: \s+ database )? | vacuum \s+ (?: \S+ \s+ )? into ) \b \s*
    (?P<name> (?: '[^']*' | "[^"]*" | [^;'"] )+? ) (?: \bas\b | \Z )"""
)


def split_script(script: str) -> Iterator[str]:
    """A semicolon does not end a statement inside a string, a comment or a trigger."""
    start = 0
    for found in re.finditer(f"{QUOTED_OR_COMMENT.pattern}|;", script):
        if found[0] == ";" and sqlite3.complete_statement(statement := script[start : found.end()]):
            yield statement
            start = found.end()
    if QUOTED_OR_COMMENT.sub(r"\1", script[start:]).strip():
        yield script[start:]
