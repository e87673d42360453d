"""Reasons for an unresolved command, with the option that would settle it."""

from __future__ import annotations

from failsim.history.account import STOPPED

MISSING_FILE = "missing-file"
"""The code of a reason: nobody knows whether a file exists."""

MARK_HARMLESS = "if it changes no registry key, service or cluster, put a 'failsim: harmless' comment on or above it"
"""The remedy for a command that no other option settles."""

DESCRIBE_INPUT = "check that the cluster file or the arguments after '--' supply what it should work on"
"""The remedy for a command that had nothing to work on."""


class Reason(str):
    """The text of a reason. `remedy`: what the user can do about it. `code`: its kind, for programs to test."""

    remedy: str
    code: str

    def __new__(cls, text: str, remedy: str = "", code: str = "") -> Reason:
        made = super().__new__(cls, text)
        made.remedy, made.code = remedy, code
        return made

    def __reduce__(self) -> tuple[type, tuple[str, str, str]]:
        return Reason, (str(self), self.remedy, self.code)


def stopped(why: str) -> Reason:
    """The reason for a command that does not run because the script has met an error, or has given up."""
    return Reason(
        why, "make the script get this far, with --on NODE, arguments after '--' or the cluster file", STOPPED
    )


def prefixed(prefix: str, why: str) -> str:
    """A reason with some words before it. It keeps its remedy and code, which an f-string would drop."""
    text = f"{prefix} {why}"
    return Reason(text, why.remedy, why.code) if isinstance(why, Reason) else text


def remedy_of(why: str) -> str:
    """The remedy of a reason; empty if it has none."""
    return why.remedy if isinstance(why, Reason) else ""


def code_of(why: str) -> str:
    """The code of a reason; empty if it has none."""
    return why.code if isinstance(why, Reason) else ""
