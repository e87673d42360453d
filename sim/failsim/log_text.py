"""Makes text safe to print, so that a script or a file name cannot add a line or a command to a CI log.

A CI service acts on certain text in a job's output: it can set variables, hide output or report a result. Everything
that failsim prints from its input goes through this module, except a script that the user asked for (`--fix`).

Invariant: the result of `make_log_safe` is one line, valid in XML, and unchanged by a second call.
"""

import re

_COMMAND = re.compile(
    r"""
      ^\s*:(?=:[a-z])                  # GitHub Actions: ::error, after any indentation
    | \#\#(?=\w*\[)                    # anywhere in a line: ##[error], ##vso[task.complete], ##teamcity[message]
    | section_(?:start|end):(?=\d)     # GitLab: a collapsed section
    | \[(?=\[ATTACHMENT\|)             # GitLab and Jenkins: a file that a JUnit report attaches
    """,
    re.VERBOSE | re.IGNORECASE,
)
"""The start of each kind of command. A space after the match turns the command into ordinary text."""

lossy_encodings: set[str] = set()
"""The encodings in which `make_log_safe` has replaced a character, so that the command can tell the user."""


def make_log_safe(text: str, encoding: str | None = "utf-8") -> str:
    """Return the text as one line without commands.

    A character that the encoding lacks becomes `?`, and an unprintable one becomes a space.
    """
    encoding = encoding or "ascii"
    try:
        text.encode(encoding)
    except UnicodeEncodeError:
        wanted = text.replace("…", "...")
        text = wanted.encode(encoding, "replace").decode(encoding)
        if text != wanted:
            lossy_encodings.add(encoding)
    return _COMMAND.sub(r"\g<0> ", blank_unprintable(text))


def blank_unprintable(text: str) -> str:
    """Replace line breaks and other unprintable characters with spaces."""
    if text.isprintable():
        return text
    return "".join(char if char.isprintable() else " " for char in text)


def find_command_breaks(line: str) -> list[int]:
    """Return the offsets at which `make_log_safe` inserts a space into a printable line."""
    return [match.end() for match in _COMMAND.finditer(line)]


def escape_json_commands(document: str) -> str:
    """Write one character of each command in serialized JSON as an escape. The parsed data does not change."""
    return _COMMAND.sub(lambda match: f"{match[0][:-1]}\\u{ord(match[0][-1]):04x}", document)
