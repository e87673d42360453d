r"""Quoting for what failsim suggests: for PowerShell, for cmd.exe, for any shell, and for a scenario.

Sources:  about_Quoting_Rules (typographic quotes count as quotes), about_Special_Characters, about_Parsing (arguments
          of native programs), "Parsing C command-line arguments" (fact 185), and the page of `cmd` (fact 186).
Assumed:  delayed expansion is off at a prompt, as it is by default, and no variable has a quote in its name.
"""

import os
from enum import StrEnum

from failsim.syntax import lazy_re as re


class TargetShell(StrEnum):
    """Where a block of commands is meant to run. cmd.exe reads `%` differently at a prompt and in a batch file."""

    POWERSHELL = "powershell"
    CMD = "cmd"
    BATCH = "batch"

    @property
    def phrase(self) -> str:
        """For a heading, such as "Type in PowerShell:"."""
        return {"powershell": "in PowerShell", "cmd": "in cmd.exe", "batch": "in a batch file (cmd.exe)"}[self]


CMD_LINE_LIMIT = 8191
"""The longest line that cmd.exe accepts (KB 830473)."""

_SINGLE_QUOTE = re.compile("['\u2018\u2019\u201a\u201b]")
_SPECIAL_IN_DOUBLE_QUOTES = '$`"\u201c\u201d\u201e'
_ESCAPES = {"\n": "`n", "\r": "`r", "\t": "`t"}


def quote_argument(word: str) -> str:
    """An argument of failsim that bash, PowerShell and cmd.exe all read the same, or else one for PowerShell.

    PowerShell passes `A,B` as one argument, but splits a word like `-Name:a.b`. No shell expands a `$` before a closing
    quote, as in `MSSQL"$"PROD`, but PowerShell joins such parts only if the word starts without a quote.
    """
    # No quotes are needed for `--fix`, `changes/a.ps1` or `NODE1,NODE2`.
    if re.fullmatch(r"-{1,2}[\w-]*|[\w./][\w./:-]*|[a-z][\w-]*(?:,[a-z][\w-]*)+", word, re.I | re.ASCII):
        return word
    # Double quotes work unless the word is empty, or has something that a shell treats specially inside them: a quote,
    # a backtick, `!` or `%`, a backslash at the end or before another or a `$`, or a `$` that starts no plain name.
    if word.isprintable() and not re.search(r'[`"\u201c-\u201e!%]|\\(?:[\\$]|\Z)|\$(?![A-Za-z0-9_])|\A\Z', word):
        if "$" not in word:
            return f'"{word}"'
        if re.match("[A-Za-z]", word):
            # Quote from each special character through the next `$`: `SQL 1$PROD` becomes `SQL" 1$"PROD`.
            return re.sub(r"(?=\W)[^$]*\$?", r'"\g<0>"', word, flags=re.ASCII)
    return quote_powershell(word)


def quote_path(path: str) -> str:
    """As `quote_argument`, for a path on this computer. Windows accepts forward slashes, and no shell changes them."""
    return quote_argument(path.replace(os.sep, "/"))


def quote_yaml(name: str) -> str:
    """Quote a name for a line to add to a scenario, if a comma or another character would change its meaning."""
    return name if re.fullmatch(r"[A-Za-z][\w .()-]*", name) else "'" + name.replace("'", "''") + "'"


def quote_powershell(text: str, *, double: bool = False, avoid: str = "", verbatim: bool = False) -> str:
    """A string literal for Windows PowerShell 5.1 and PowerShell 7, by default in single quotes.

    `double`: use double quotes if the text means the same in them. Characters that are in `avoid` or not printable
    are written as escapes, so that the literal is one visible line, unless `verbatim` is set.
    """

    def is_hidden(char: str) -> bool:
        return char in avoid or not char.isprintable()

    def escape(char: str) -> str:
        if not is_hidden(char):
            return f"`{char}" if char in _SPECIAL_IN_DOUBLE_QUOTES else char
        units = char.encode("utf-16-be", "surrogatepass").hex(" ", 2).split()
        return _ESCAPES.get(char) or "".join(f"$([char]0x{unit})" for unit in units)

    if text == "--%":  # even in quotes, PowerShell takes this argument for the stop-parsing token
        return '"--$([char]0x0025)"'
    if not verbatim and any(map(is_hidden, text)):
        return '"' + "".join(map(escape, text)) + '"'
    if double and not any(char in _SPECIAL_IN_DOUBLE_QUOTES for char in text):
        return f'"{text}"'
    return "'" + _SINGLE_QUOTE.sub(r"\g<0>\g<0>", text) + "'"


def is_safe_native_argument(text: str) -> bool:
    """Whether every version of PowerShell passes this string unchanged to a native program such as reg.exe.

    Windows PowerShell 5.1 drops an empty argument, and puts one with spaces in quotes without escaping anything.
    """
    mangled = '"' in text or (" " in text and text.endswith("\\"))
    return text not in ("", "--%") and text.isprintable() and not mangled


VARIABLE = re.compile(r"%([^%]*?)(\w+)(?=[^%]*%|[\w()]*:)")
"""The start of what a prompt may expand, to the end of the first word. `%NAME:` can end in a later argument."""

_BEFORE_QUOTE = re.compile(r'(\\+)(?=["\0]|\Z)')
_SPECIAL_IN_CMD = re.compile(r'["&|<>^()]')


def quote_cmd(text: str, *, batch: bool = False) -> str:
    r"""One argument of a program that cmd.exe starts. Raises ValueError for a character that is not printable.

    In quotes, `& | < > ^ ( )` are plain characters, but `%` is not. A batch file doubles it. A prompt has no escape for
    it, so quotes go into the variable's name: `"%"NAME"%"`.
    """
    if not text.isprintable():
        raise ValueError(f"cmd.exe cannot pass {text!r} to a program")

    # A NUL stands for a quote that only groups, so that it is not escaped with the text's own quotes below.
    marked = text.replace("%", "%%") if batch else VARIABLE.sub("%\\1\0\\2\0", text)
    # For the program, backslashes are doubled before any quote, including the closing one (fact 185).
    argument = '"' + _BEFORE_QUOTE.sub(r"\1\1", marked).replace('"', '\\"').replace("\0", '"') + '"'

    # To cmd.exe, `\"` ends the quoted part. Where that matters, carets hide every quote and operator from it.
    exposed = '"' in text and (text.count('"') % 2 or _SPECIAL_IN_CMD.search(text.replace('"', "")))
    return _SPECIAL_IN_CMD.sub(r"^\g<0>", argument) if exposed else argument
