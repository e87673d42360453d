"""Run `failsim runbook` in one process on mutated procedures, one per seed."""

from __future__ import annotations

import io
import random
import re
from collections import Counter
from contextlib import redirect_stderr, redirect_stdout
from pathlib import Path, PurePath

from failsim.cli import main
from tests.runbook.procedures import PROCEDURES

PIECES = [
    *"\"'`${}()[]|;,@%^&<>:\\/ \n\t#=!*.-",
    *(" -f ", "$_", "$(", "@{", "@(", "%%", "%~dp0", "if ", "else", "for ", "foreach (", "while ($true) {", "} ", "0"),
    *("goto ", ":eof", "call ", "exit", "return", "function f {", "try {", "catch", "throw", "-1", "9999999999", "\0"),
    *("\u00fc", "\u2013", "\u201c", "\ufeff", "```", "On both nodes", "NODE1", "Rollback", "[int]", "HKLM:\\", "/f"),
]
ENDINGS = sorted({PurePath(each.file).suffix for each in PROCEDURES})


def mutated(source: random.Random, texts: list[str]) -> str:
    """One of the texts, with a few pieces, lines or words elsewhere, gone, or from another one."""
    text = source.choice(texts)
    for _ in range(source.randint(1, 4)):
        lines = text.split("\n")
        at, line = source.randrange(len(text) + 1), source.randrange(len(lines))
        match source.randrange(6):
            case 0:
                del lines[line]
                text = "\n".join(lines)
            case 1:
                lines.insert(line, source.choice(source.choice(texts).split("\n")))
                text = "\n".join(lines)
            case 2:
                text = text[:at] + text[at + source.randint(1, 12) :]
            case 3:
                words = re.findall(r"\S+", source.choice(texts)) or [""]
                text = text[:at] + source.choice(words) + text[at:]
            case _:
                text = text[:at] + source.choice(PIECES) + text[at + source.choice((0, 0, 1)) :]
    return text


def procedure(number: int, folder: Path, ending: str | None = None) -> tuple[Path, str]:
    """The procedure of that number, written beside its cluster; of one kind, if that is named."""
    source = random.Random(number)
    ending = ending or source.choice(ENDINGS)
    known = [each for each in PROCEDURES if each.file.endswith(ending)]
    text = mutated(source, [each.text for each in known])
    (folder / "cluster.yaml").write_text(source.choice(known).cluster, "utf-8")
    file = folder / f"change{ending}"
    file.write_bytes(text.encode("utf-8", "surrogatepass"))
    return file, text


STREAMS = io.StringIO(), io.StringIO()
"""The same for all of them: click keeps every stream that was written to."""


def run_file(file: Path) -> tuple[int, str, str]:
    """The status of `failsim runbook`, and what it writes to both streams."""
    for stream in STREAMS:
        stream.seek(0)
        stream.truncate()
    out, err = STREAMS
    try:
        with redirect_stdout(out), redirect_stderr(err):
            main(["runbook", str(file), "--cluster", str(file.parent / "cluster.yaml"), "--json"], prog_name="failsim")
    except SystemExit as end:
        return int(end.code or 0), out.getvalue(), err.getvalue()
    raise AssertionError("it has not ended")


NOTICE = re.compile(r"cmd\.exe reads it in code page|^[\d,]+ cases? checked after ")
"""Lines on stderr that are not errors. A slow check reports its progress there."""


def wrong(file: Path, status: int, out: str, err: str) -> str:
    """The problem with an answer; empty for a result, or for one line with a location."""
    if status not in (0, 1, 2, 3):
        return f"status {status}"
    errors = [line for line in err.splitlines() if not NOTICE.search(line)]
    if len(errors) != (1 if status == 2 else 0):
        return f"status {status}, and this on stderr: {err}"
    if status == 2 and re.search(rf"{re.escape(file.name)}:\d+:\d+: ", err) is None:
        return f"no place: {err}"
    return "" if bool(out) == (status != 2) else f"status {status}, and this on stdout: {out[:200]}"


def check_seed(seed: int, tmp_path: Path) -> Counter[str]:
    """Assert that a mutated procedure gets a result, or a one-line error with a location."""
    file, text = procedure(seed, tmp_path)
    status, out, err = run_file(file)
    problem = wrong(file, status, out, err)
    assert not problem, f"{problem}\n{text}"
    return Counter([f"exit code {status}"])
