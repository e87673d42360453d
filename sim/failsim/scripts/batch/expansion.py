"""Variable expansion in cmd.exe: `%x%`, `%1`, `%~dp0`, loop variables and `!x!`.

`%x%` is expanded when a line is read, before parsing. Loop variables and `!x!` are expanded when the command runs.

Sources:  learn.microsoft.com windows-commands set, call, for and setlocal; fact 186. Measured in
          `tests/scripts/batch.jsonl`.
"""

from __future__ import annotations

import ntpath
from collections.abc import Callable, Mapping
from pathlib import PureWindowsPath
from string import digits

from failsim.scripts.batch.unknowns import (
    DOUBTFUL,
    FILE_DETAILS,
    UNKNOWN,
    assumed,
    decode_assumed,
    derive_placeholder,
    unknown,
    without_identity,
)
from failsim.syntax import lazy_re as re
from failsim.syntax.code_text import join_batch_code
from failsim.windows.windows_defaults import SCRIPT_FOLDER, SERVER_SPECIFIC, STAND_IN_FOLDER

MAX_LINE_LENGTH = 8191
"""This also limits the length of a variable."""

# `%*`, `%1`, `%~dp0`
_ARGUMENT = re.compile_nocase(r"%(?:(?P<all>\*)|(?:~(?P<parts>[fdpnxsatz]*(?:\$\w+:)?))?(?P<digit>\d))")
# `%name%`, `%name:~0,2%`, `%name:old=new%`
_VARIABLE = re.compile(r"%(?P<name>[^%:]+)(?::(?P<change>[^%]*))?%")
# `^x`, `!name!`, `!name:old=new!`, or a lone `!`
_DELAYED = re.compile(r"\^(?P<escaped>.?)|!(?:(?P<name>[^!:]+)(?::(?P<change>[^!]*))?!)?", re.DOTALL)
_SUBSTRING = re.compile(r"~\s*([-+]?\d+|)\s*(?:,\s*([-+]?\d+|)\s*)?\Z")  # an empty number is 0

# The commands at the start of a line that only print. Unlike a comment, they end at `&` or `|`.
_PRINTS = re.compile_nocase(r"""^(?:[\s@&|]*(?:(?:rem\b|::).*|(?:echo|title)\b(?:\^.|"[^"]*"|>&|[^&|])*))+""")
# `%%` and `%name%`, whose last `%` must not be read as the start of an argument: `%name%1`
_NO_ARGUMENT = re.compile(r"%%|%[^%:\d*~\s][^%]*%")
_COMPARISON = r"""\bif\s+(?:/i\s+)?(?:not\s+)?["'\[]?%~?([1-9])["'\]]?(?:\s*==\s*|\s+(?:equ|neq)\s+)"""
# `if /i "%~1"=="undo"` or `if [%1] equ [undo]`
_TEST = re.compile_nocase(rf'{_COMPARISON}(?:"[^"%]*"|[^\s"%]+)')
_EMPTINESS_TEST = rf"""{_COMPARISON}(?:""|''|\[])\s"""
# `set "port=%~1"`
_STORES_ARGUMENT = re.compile_nocase(r"[\s@]*set\s+\"?(\w+)=\"?%~?[1-9]\"?\s*\Z")
_USES_ARGUMENT = re.compile_nocase(r"%(?:\*|(?:~[a-z]*)?[1-9])")

VariableLookup = Callable[[str], "str | None"]


class LineTooLongError(ValueError):
    """A line exceeds cmd.exe's length limit."""


def expand_percent(
    line: str, look: VariableLookup, arguments: tuple[str, ...], *, batch: bool, given: str | None = None
) -> str:
    """Expand variables and arguments in a line. `arguments[0]` is the script's name.

    `batch` False: interactive mode, which leaves `%%` and unset variables as they are.
    `given`: the original argument text for `%*`, which `shift` does not change.
    """
    pieces: list[str] = []
    position = 0
    while (percent := line.find("%", position)) >= 0:
        pieces.append(line[position:percent])
        argument = _ARGUMENT.match(line, percent) if batch else None
        variable = _VARIABLE.match(line, percent)
        value = None if variable is None else look(variable["name"])

        if batch and line.startswith("%%", percent):
            pieces.append("%")
            position = percent + 2
        elif argument is not None:
            pieces.append(given if argument["all"] and given is not None else _expand_argument(argument, arguments))
            position = argument.end()
        elif variable is None or value is None:
            # In a batch file, an unset `%x%` expands to nothing; for `%x:modifier%`, the modifier remains.
            position = percent + 1
            if not batch:
                pieces.append("%")
            elif variable:
                position = variable.end() if variable["change"] is None else variable.start("change")
        else:
            pieces.append(value if variable["change"] is None else apply_modifier(value, variable["change"]))
            position = variable.end()
    return _check_length(f"{''.join(pieces)}{line[position:]}")


def needs_arguments(line: str) -> bool:
    """Return whether a line uses `%1` or `%*` for more than printing or comparing it."""
    return _USES_ARGUMENT.search(_TEST.sub("", _NO_ARGUMENT.sub("", _PRINTS.sub("", line)))) is not None


def has_default(line: str, lines: tuple[str, ...]) -> bool:
    """Return whether a line stores an argument in a variable only if it is given, or has a default for it."""
    if test := re.match(rf"(?i)[\s@]*{_EMPTINESS_TEST}", line):
        rest = re.sub(rf'(?i)\bset\s+"?\w+="?%~?{test[1]}', "", line)
        if rest != line:
            return not needs_arguments(rest)
    stored = _STORES_ARGUMENT.match(line)
    if stored is None:
        return False
    name = re.escape(stored[1])
    # `if not defined port` or `if "%port%"==""`. Any `==` test of the variable counts.
    emptiness_test = re.compile_nocase(rf"\bif\s+(?:not\s+defined\s+{name}\b|(?:/i\s+)?\S*%{name}%\S*\s*(?:==|equ))")
    conditional = re.compile_nocase(rf'{_EMPTINESS_TEST}[\s(]*set\s+"?{name}=')  # `if "%~1"=="" (set port=80`
    code = join_batch_code(lines)
    return bool(emptiness_test.search(code) or conditional.search(code))


def has_argument_check(line: str) -> bool:
    """Return whether a line compares an argument, and so works without one: `if "%~1"=="undo" goto undo`."""
    return _TEST.search(line) is not None


def _check_length(text: str) -> str:
    if len(text) > MAX_LINE_LENGTH:
        raise LineTooLongError
    return text


def _expand_argument(reference: re.Match[str], arguments: tuple[str, ...]) -> str:
    if reference["all"]:
        return " ".join(arguments[1:])
    digit = int(reference["digit"])
    text = arguments[digit] if digit < len(arguments) else ""
    return text if reference["parts"] is None else apply_path_modifiers(text, reference["parts"])


def apply_path_modifiers(text: str, wanted: str) -> str:
    """Apply path modifiers, as in `%~dpnx1`. With none, only strip the surrounding quotes."""
    if not wanted:
        return text[1:].removesuffix('"') if text.startswith('"') else text
    text = text.strip('"')
    wanted = wanted.lower()
    if not text:
        return text
    if mark := UNKNOWN.search(text):
        return without_identity(mark[0])
    if set(wanted) & set("atz$"):  # its attributes, time or size, or a search such as `%~$PATH:1`
        return unknown(FILE_DETAILS)

    path = PureWindowsPath(SCRIPT_FOLDER) / decode_assumed(text)
    is_in_stand_in = path.is_relative_to(SCRIPT_FOLDER)
    full = str(path) if is_in_stand_in else ntpath.normpath(path)  # the stand-in's parent is unknown, so `..` stays
    if text.endswith("\\"):
        full = ntpath.join(full, "")

    drive = full[:2]  # assumed: `\\` for a UNC path, as scripts test with `if "%~d0"=="\\"`
    folder, _, name = full.removeprefix(drive).rpartition("\\")
    stem = name.rpartition(".")[0] if "." in name else name
    part_by_letter = {"d": drive, "p": f"{folder}\\", "n": stem, "x": name.removeprefix(stem)}
    is_whole = "f" in wanted or not set(wanted) & set("dpnx")
    parts = full if is_whole else "".join(part for letter, part in part_by_letter.items() if letter in wanted)
    if mark := DOUBTFUL.search(text if set(wanted) - set("nx") else ntpath.basename(text)):
        return derive_placeholder(mark[0], parts)
    # A result that has only a piece of an assumed folder is assumed too, because it could not be recognized later.
    splits_stand_in = STAND_IN_FOLDER.match(full) and ("d" in wanted) != ("p" in wanted)
    is_stand_in = splits_stand_in or STAND_IN_FOLDER.fullmatch(full) or name == ".."
    return assumed(parts, FILE_DETAILS) if is_stand_in and not is_whole else parts


def mark_folders(text: str) -> str:
    """Encode the stand-ins for folders, such as `%~dp0` and `%TEMP%`, as assumed values."""
    return STAND_IN_FOLDER.sub(lambda folder: assumed(folder[0], FILE_DETAILS), text)


def apply_modifier(value: str, change: str) -> str:
    """Apply a substring (`%x:~2,3%`) or a case-insensitive replacement (`%x:old=new%`)."""
    mark = UNKNOWN.search(value)
    if mark:
        return without_identity(mark[0])

    substring = _SUBSTRING.match(change)
    if substring:
        return _cut(value, int(substring[1] or 0), len(value) if substring[2] is None else int(substring[2] or 0))

    old, equals, new = change.partition("=")
    if not equals or not old.removeprefix("*"):
        return value
    if '"' not in old:  # the real folder may contain any other text
        value = mark_folders(value)
    matches = re.finditer(re.escape(old.removeprefix("*")), decode_assumed(value), re.IGNORECASE)
    result = ""
    position = 0
    for match in matches:
        if old.startswith("*"):  # replaces everything up to the end of the first match
            return new + value[match.end() :]
        result += value[position : match.start()] + new
        position = match.end()
    result += value[position:]
    if not result and (mark := DOUBTFUL.search(value)):  # only the stand-in is known to vanish
        return without_identity(mark[0])
    return result


def _cut(value: str, offset: int, length: int) -> str:
    """Return a substring. Negative numbers count from the end."""
    start = max(0, len(value) + offset) if offset < 0 else offset
    part = slice(start, start + length if length >= 0 else length)
    if STAND_IN_FOLDER.search(value[part]):
        return value[part]

    value = mark_folders(value)  # a piece of such a folder could not be recognized later
    for found in re.finditer(f"{DOUBTFUL.pattern}+", value):
        # Unlike a date, which has digits, a name or a folder may have any length. Either may be in several pieces.
        text = decode_assumed(found[0])
        is_stand_in = text in SERVER_SPECIFIC.values() or STAND_IN_FOLDER.match(text)
        has_any_length = is_stand_in or not any(digit in value for digit in derive_placeholder(found[0][0], digits))
        if has_any_length and (offset > found.start() or not value[part]):
            return without_identity(found[0][0])
    return value[part]


def expand_loop_variables(text: str, values: Mapping[str, str]) -> str:
    """Expand the variables of the enclosing loops (`%a`, `%~nxa`)."""
    if not values or "%" not in text:
        return text
    letter = f"[{re.escape(''.join(values))}]"

    def expand(reference: re.Match[str]) -> str:
        value = values[reference[0][-1]]
        return value if reference["parts"] is None else apply_path_modifiers(value, reference["parts"])

    # The modifiers take as many letters as they can, but the last one may be the loop's own.
    return _check_length(re.sub(rf"%(?:{letter}|~(?P<parts>[fdpnxsatzFDPNXSATZ]*(?:\$\w+:)?){letter})", expand, text))


def expand_delayed(text: str, look: VariableLookup) -> str:
    """Expand `!x!` (`setlocal enabledelayedexpansion`). A caret escapes the next character."""
    if "!" not in text:
        return text

    def expand(reference: re.Match[str]) -> str:
        if reference["name"] is None:
            return reference["escaped"] or ""
        value = look(reference["name"]) or ""
        return value if reference["change"] is None else apply_modifier(value, reference["change"])

    return _check_length(_DELAYED.sub(expand, text))
