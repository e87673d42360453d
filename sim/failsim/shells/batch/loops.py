"""`for` loops: over words, numbers, and the lines of a string, a file or a command's output.

Source: learn.microsoft.com windows-commands for.
"""

from __future__ import annotations

import fnmatch
import re

from failsim.shells.batch import skipped, unknowns
from failsim.shells.batch.arithmetic import parse_integer
from failsim.shells.batch.filters import missing_file_text
from failsim.shells.batch.state import BatchState, ForCountTask, LoopVariables, empty_loop_reason, split_quoted_words
from failsim.shells.protocol import ShellRequest
from failsim.shells.reasons import SUPPLY_FILE, Reason
from failsim.syntax.batch import For

_OTHER = r"\s+(?=(?:tokens|skip|eol|usebackq|delims)\b)"


def start_loop(shell: BatchState, loop: For, letters: LoopVariables) -> ShellRequest | None:
    over = shell.expand(loop.over, letters)
    match loop.kind:
        case "l" if unknowns.DOUBTFUL.search(over):
            skipped.skip_branch(shell, skipped.find_placeholder(shell, over), loop.body)
        case "l":
            start, step, last = ([parse_integer(part) or 0 for part in split_quoted_words(over)] + [0, 0, 0])[:3]
            if (start > last) if step >= 0 else (start < last):
                shell.miss(empty_loop_reason(loop), loop.body)
            shell.stack.append(ForCountTask(loop, start, step, last, letters))
        case "f":
            _over_lines(shell, loop, letters, over.strip())
        case "":
            items = _items(shell, over)
            mark = unknowns.UNKNOWN.search(" ".join(items))
            if mark is not None:
                skipped.skip_branch(shell, mark[0], loop.body)
            else:
                shell.each(loop, tuple(((loop.letter, item),) for item in items), letters)
        case _:
            why = f"'for /{loop.kind}' loops over folders on the server, which are unknown"
            shell.miss(why, loop.body)
            return shell.pass_over(loop.line, f"for /{loop.kind} ... in ({over})", why)
    return None


def _items(shell: BatchState, over: str) -> list[str]:
    """Return the loop's items, with wildcards expanded to file names."""
    words = split_quoted_words(over)
    return [item for word in words for item in (find_matching_files(shell, word) if set("*?") & set(word) else [word])]


def find_matching_files(shell: BatchState, path: str) -> list[str]:
    path = unknowns.decode_assumed(path)
    pattern = path.strip('"').replace("/", "\\").rpartition("\\")[2].lower()
    files = {*shell.surroundings.files, *map(str.lower, shell.disks.below(path, shell.node))}
    known = sorted(name for name in files if fnmatch.fnmatchcase(name, pattern))
    if not known and shell.surroundings.has(path, shell.disks, shell.node) is None:
        return [shell.unknown(f"depends on the files that match {path}, which are unknown")]
    return known


def _over_lines(shell: BatchState, loop: For, letters: LoopVariables, over: str) -> None:
    back = "usebackq" in loop.options.lower()
    quote = over[:1]
    text = over[1:-1] if len(over) > 1 and over[-1:] == quote else over
    if quote == ("`" if back else "'"):
        shell.collect(loop, letters, text)
    elif quote == ("'" if back else '"'):
        loop_over_text(shell, loop, text, letters)
    else:
        contents = [shell.content(name) for name in split_quoted_words(over)]
        shell.status = 1 if None in contents else shell.status
        texts = [
            missing_file_text(shell, name) if text is None else text
            for name, text in zip(split_quoted_words(over), contents, strict=True)
        ]
        if None in contents and not any(texts):
            absent = unknowns.decode_assumed(split_quoted_words(over)[contents.index(None)]).strip('"')
            shell.miss(Reason(f"input file {absent} not found", SUPPLY_FILE), loop.body)
        loop_over_text(shell, loop, "\n".join(texts), letters)


def loop_over_text(shell: BatchState, loop: For, text: str, letters: LoopVariables) -> None:
    """Loop over the lines of a text. If any of it is unknown, so is the line count, and the body is skipped."""
    mark = unknowns.UNKNOWN.search(text)
    if mark is not None:
        skipped.skip_branch(shell, mark[0], loop.body)
    else:
        shell.each(loop, _rounds(loop, text), letters)


def _rounds(loop: For, text: str) -> tuple[LoopVariables, ...]:
    """Return the loop variables for each line that has a requested token."""
    options = loop.options.strip().strip('"')
    skip = re.search(r"skip=(\d+)", options, re.IGNORECASE)
    ends = re.search(r"eol=(.)", options, re.IGNORECASE)
    wanted = re.search(r"tokens=([\d,*-]+)", options, re.IGNORECASE)
    between = re.search(r"delims=(.*)", options, re.IGNORECASE)
    delims = " \t" if between is None else re.split(_OTHER, between[1], flags=re.IGNORECASE)[0]
    found = []
    for line in text.split("\n")[int(skip[1]) if skip else 0 :]:
        if not line.strip("\r") or line.startswith(ends[1] if ends else ";"):
            continue
        values = _wanted(line.rstrip("\r"), wanted[1] if wanted else "1", delims)
        if values is not None:
            found.append(tuple((chr(ord(loop.letter) + place), value) for place, value in enumerate(values)))
    return tuple(found)


def _wanted(line: str, tokens: str, delims: str) -> list[str] | None:
    """Return the fields that `tokens=` selects, each once; `*` is the rest of the line. None if it has none."""
    parts = re.finditer(f"[^{re.escape(delims)}]+", unknowns.decode_assumed(line)) if delims else ()
    places = [part.span() for part in parts] if delims else [(0, len(line))]
    numbers: set[int] = set()
    for part in tokens.replace("*", "").split(","):
        first, _, last = part.partition("-")
        if first.isdigit():
            numbers |= set(range(int(first), min(int(last) if last.isdigit() else int(first), 31) + 1))
    picked = sorted(numbers)
    values = [line[slice(*places[number - 1])] if 0 < number <= len(places) else "" for number in picked]
    has = any(0 < number <= len(places) for number in picked)
    if tokens.endswith("*"):
        after = picked[-1] if picked else 0
        rest = line[places[after][0] :] if after < len(places) else ""
        values.append(rest)
        has = has or bool(rest)
    return values if has else None
