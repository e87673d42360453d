"""Allow-list check for Transact-SQL that changes no registry key, service or cluster.

Statements need no separator, so every word counts. A batch that begins with a name calls that procedure.

Sources:  the Transact-SQL reference (EXECUTE, SHUTDOWN, ALTER SERVER CONFIGURATION, ALTER AVAILABILITY GROUP) and the
          commands of the sqlcmd utility (`!!`, `:r`, `$(variable)`).
Assumed:  triggers and user-defined functions change only data.
"""

from __future__ import annotations

import re

_LITERALS = re.compile(r"""'[^']*'|--[^\r\n]*|/\*(?:(?!/\*).)*?\*/|\[[^\]]*\]|"[^"]*\"""", re.DOTALL)
_NOT_PLAIN = re.compile(r"\$\(|!!|^\s*:", re.MULTILINE)
_GO = re.compile(r"^\s*go\b.*$", re.MULTILINE)
_WORD = re.compile(r"(?:(?:master|msdb|sys|dbo)?\.)*([a-z_@#][\w@#$]*|\()")


def _words(text: str) -> frozenset[str]:
    return frozenset(text.split())


_STATEMENTS = _words(
    "select with use set declare print if begin backup restore checkpoint dbcc waitfor insert update delete merge "
    "truncate grant deny revoke kill reconfigure raiserror create alter drop exec execute"
)
_OBJECTS = _words("database table index unique clustered nonclustered view login user role column")
_PROCEDURES = _words(
    "sp_who sp_who2 sp_help sp_helpdb sp_helpfile sp_databases sp_spaceused sp_configure sp_readerrorlog "
    "sp_cycle_errorlog sp_updatestats xp_readerrorlog xp_fixeddrives xp_msver xp_regread xp_instance_regread"
)
_REFUSED = _words("shutdown hadr availability openquery openrowset opendatasource")


def is_harmless_sql(text: str) -> bool:
    """Return whether every batch of a query only reads or changes databases."""
    code = _LITERALS.sub(_without_literal, text.lower())
    if _NOT_PLAIN.search(text) or "/*" in code or "'" in code:
        return False
    return all(_is_harmless_batch(_WORD.findall(batch)) for batch in _GO.split(code))


def _without_literal(found: re.Match[str]) -> str:
    """A quoted name stays one word; a string or a comment becomes a space."""
    return re.sub(r"\W", "_", found[0][1:-1]) + " " if found[0][0] in '["' else " "


def _is_harmless_batch(words: list[str]) -> bool:
    if words and words[0] not in _STATEMENTS | _PROCEDURES:
        return False
    for word, following in zip(words, [*words[1:], ""], strict=False):
        if word in _REFUSED or (word in ("exec", "execute") and following not in _PROCEDURES):
            return False
        if word in ("create", "alter", "drop") and following not in _OBJECTS:
            return False
    return True
