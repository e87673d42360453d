"""Cmdlets that parse and search text: CSV, JSON, `ConvertFrom-StringData` and `Select-String`.

Sources:  the cmdlets' documentation.
"""

import csv
import json
import re
from itertools import zip_longest
from typing import Any

from failsim.scripts.powershell.library.declared import Phase, Take, declare
from failsim.scripts.powershell.library.providers import files
from failsim.scripts.powershell.runtime.binding import cmdlet
from failsim.scripts.powershell.runtime.frames import PipelineStage
from failsim.scripts.powershell.runtime.operators import regex_search
from failsim.scripts.powershell.runtime.state import PSState
from failsim.scripts.powershell.runtime.statics import to_dotnet_match
from failsim.scripts.powershell.runtime.values import (
    CUSTOM,
    NOTHING,
    Array,
    Hashtable,
    Int64,
    PSObject,
    PSValue,
    ScriptError,
    Unknown,
    UnknownValueError,
    first_unknown,
    nothing_to_null,
    to_int,
    to_ps_string,
    unroll,
)

_MATCH_OPTIONS = "SimpleMatch CaseSensitive Quiet NotMatch"
CMDLETS = declare(
    cmdlet("Import-Csv", "Path LiteralPath Delimiter Header Encoding", "", "Path Delimiter"),
    cmdlet("ConvertFrom-Csv", "InputObject Delimiter Header", "", "InputObject Delimiter"),
    cmdlet("ConvertFrom-Json", "InputObject Depth", "NoEnumerate", "InputObject"),
    cmdlet("ConvertTo-Json", "InputObject Depth", "Compress AsArray", "InputObject"),
    cmdlet("Select-String", "Pattern Path LiteralPath InputObject Encoding", _MATCH_OPTIONS, "Pattern Path"),
    cmdlet("ConvertFrom-StringData", "StringData", "", "StringData"),
)


def _buffer_text(_: PSState, stage: PipelineStage, item: PSValue) -> None:
    given = stage.get_first("InputObject", "StringData") if item is NOTHING else item
    if given is not None:
        stage.scratch += [element if type(element) is Unknown else to_ps_string(element) for element in unroll(given)]


def _buffer_object(_: PSState, stage: PipelineStage, item: PSValue) -> None:
    if stage.unmodelled:
        stage.scratch.append(stage.unmodelled)
    stage.unmodelled = None  # the end phase must run, to write an unknown result
    stage.scratch.append(stage.get("InputObject") if item is NOTHING else item)


def _join_input(shell: PSState, stage: PipelineStage) -> str | None:
    """Return the buffered input as one string. If any of it is unknown, output Unknown and return None."""
    unknown = first_unknown(stage.scratch)
    if unknown is not None:
        shell.emit(stage, unknown)
        return None
    return "\n".join(stage.scratch)


def _import_csv(shell: PSState, stage: PipelineStage, item: PSValue) -> None:
    """Run `Import-Csv` on a file in the script's folder."""
    path = stage.get_path(nothing_to_null(item))
    for name in unroll(path):
        text = files.read(shell, stage, to_ps_string(name))
        if isinstance(text, str):
            _write_rows(shell, stage, text)
        elif text is not None:
            shell.emit(stage, text)


def _end_csv(shell: PSState, stage: PipelineStage) -> None:
    if (text := _join_input(shell, stage)) is not None:
        _write_rows(shell, stage, text)


def _write_rows(shell: PSState, stage: PipelineStage, text: str) -> None:
    delimiter = stage.get_text("Delimiter") or ","
    lines = [line for line in text.splitlines(keepends=True) if line.strip() and not line.startswith("#TYPE")]
    cells = csv.reader(lines, delimiter=delimiter[0], skipinitialspace=True)
    rows = [[cell.strip(" ") for cell in row] for row in cells]

    names = list(map(to_ps_string, unroll(stage.get("Header", []))))
    if rows and not names:
        names = rows.pop(0)
    shell.write([PSObject(CUSTOM, zip_longest(names, row[: len(names)])) for row in rows], stage.out)


def _end_json(shell: PSState, stage: PipelineStage) -> None:
    if (text := _join_input(shell, stage)) is None:
        return
    try:
        data = json.loads(text)
    except ValueError, RecursionError:
        raise ScriptError("ArgumentException", "Invalid JSON primitive.", "System.ArgumentException") from None
    shell.emit(stage, _from_json(data))


def _end_to_json(shell: PSState, stage: PipelineStage) -> None:
    """Output one object as JSON, or several as an array. Objects nested deeper than `-Depth` become strings."""
    if not stage.scratch:
        return
    unknown = first_unknown(stage.scratch)
    depth = stage.get("Depth", 2)
    if unknown is not None or type(depth) is Unknown:
        shell.emit(stage, unknown or depth)
        return

    depth = to_int(depth)
    try:
        items = [_to_json(item, depth) for item in stage.scratch]
    except UnknownValueError as error:
        shell.emit(stage, error.value)
        return
    data = items[0] if len(items) == 1 and not stage.get("AsArray") else items
    text = json.dumps(data, separators=(",", ":")) if stage.get("Compress") else json.dumps(data, indent=4)
    shell.emit(stage, text)


def _to_json(value: PSValue, depth: int) -> object:
    match value:
        case None | int() | float():  # `json` writes their subclasses as plain numbers
            return value
        case list() if depth >= 0:
            return [_to_json(item, depth - 1) for item in value]
        case Hashtable() if depth >= 0:
            return {to_ps_string(key): _to_json(member, depth - 1) for key, member in value.pairs()}
        case PSObject() if depth >= 0:
            return {name: _to_json(member, depth - 1) for name, member in value.pairs()}
    return to_ps_string(value)


def _from_json(data: dict[str, Any] | list[Any] | str | float | None) -> PSValue:
    if isinstance(data, dict):
        return PSObject(CUSTOM, ((name, _from_json(value)) for name, value in data.items()))
    if isinstance(data, list):
        return Array(map(_from_json, data))
    if type(data) is int and not -(2**31) <= data < 2**31:
        return Int64(data)
    return data


def _end_string_data(shell: PSState, stage: PipelineStage) -> None:
    """Parse one `Name = Value` per line, with backslash escapes."""
    if _join_input(shell, stage) is None:
        return
    for text in stage.scratch:
        table = Hashtable()
        for line in map(str.strip, text.splitlines()):
            if line and not line.startswith("#"):
                name, _, value = line.partition("=")
                table.put(name.strip(), _unescape(value.strip()))
        shell.emit(stage, table)


def _select_string(shell: PSState, stage: PipelineStage, item: PSValue) -> None:
    """Run `Select-String` on pipeline input or on files. `stage.scratch` records that a line was selected."""
    lines = [stage.get("InputObject") if item is NOTHING else item]
    if item is NOTHING and (paths := stage.get_path()) is not None:
        lines = []
        for path in unroll(paths):
            text = files.read(shell, stage, to_ps_string(path))
            if text is not None:
                lines += text.splitlines() if isinstance(text, str) else [text]

    patterns = list(map(to_ps_string, unroll(stage.get("Pattern"))))
    if stage.get("SimpleMatch"):
        patterns = list(map(re.escape, patterns))

    for line in lines:
        if type(line) is Unknown:
            shell.emit(stage, line)
            continue
        searches = (regex_search(line, pattern, stage.is_set("CaseSensitive")) for pattern in patterns)
        match = next(filter(None, searches), None)
        is_selected = bool(match) != stage.is_set("NotMatch")
        if is_selected and not (stage.get("Quiet") and stage.scratch):  # -Quiet outputs `$true` only once
            stage.scratch.append(True)
            matches = Array([to_dotnet_match(match)])
            info = PSObject(
                "Microsoft.PowerShell.Commands.MatchInfo",
                text=to_ps_string(line),
                Line=to_ps_string(line),
                Pattern=patterns[0],
                Matches=matches,
            )
            shell.emit(stage, True if stage.get("Quiet") else info)


def _end_select_string(shell: PSState, stage: PipelineStage) -> None:
    if stage.get("Quiet") and not stage.scratch:
        shell.emit(stage, False)


def _unescape(text: str) -> str:
    return re.sub(r"\\(.)", lambda escape: {"n": "\n", "t": "\t", "r": "\r"}.get(escape[1], escape[1]), text)


TAKE: dict[str, Take] = {
    "Import-Csv": _import_csv,
    "Select-String": _select_string,
    "ConvertTo-Json": _buffer_object,
    **dict.fromkeys(("ConvertFrom-Csv", "ConvertFrom-Json", "ConvertFrom-StringData"), _buffer_text),
}
FINISH: dict[str, Phase] = {
    "ConvertTo-Json": _end_to_json,
    "Select-String": _end_select_string,
    "ConvertFrom-Csv": _end_csv,
    "ConvertFrom-Json": _end_json,
    "ConvertFrom-StringData": _end_string_data,
}
