"""Run `failsim runbook` in one process on mutated procedures, one per seed.

    python -m tests.fuzz.procedures [FIRST [COUNT]]

Prints each case that uses too much time or memory, or that gives neither a result nor a one-line error with a location.
To repeat a case, pass its number and 1.
"""

from __future__ import annotations

import io
import random
import re
import signal
import sys
import tempfile
import time
import traceback
from contextlib import redirect_stderr, redirect_stdout
from pathlib import Path, PurePath
from typing import Any

from failsim.cli import main
from tests.runbook.procedures import PROCEDURES

PIECES = [
    *"\"'`${}()[]|;,@%^&<>:\\/ \n\t#=!*.-",
    *(" -f ", "$_", "$(", "@{", "@(", "%%", "%~dp0", "if ", "else", "for ", "foreach (", "while ($true) {", "} ", "0"),
    *("goto ", ":eof", "call ", "exit", "return", "function f {", "try {", "catch", "throw", "-1", "9999999999", "\0"),
    *("\u00fc", "\u2013", "\u201c", "\ufeff", "```", "On both nodes", "NODE1", "Rollback", "[int]", "HKLM:\\", "/f"),
]
ENDINGS = sorted({PurePath(each.file).suffix for each in PROCEDURES})

SECONDS = 10
"""So much of the processor's time may one take; those that are not garbled take a fiftieth of a second."""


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


def wrong(file: Path, status: int, out: str, err: str) -> str:
    """What is wrong with such an answer; empty: it is a result, or one line with its place."""
    if status not in (0, 1, 2, 3):
        return f"status {status}"
    errors = [line for line in err.splitlines() if "cmd.exe reads it in code page" not in line]  # only a notice
    if len(errors) != (1 if status == 2 else 0):
        return f"status {status}, and this on stderr: {err}"
    if status == 2 and re.search(rf"{re.escape(file.name)}:\d+:\d+: ", err) is None:
        return f"no place: {err}"
    return "" if bool(out) == (status != 2) else f"status {status}, and this on stdout: {out[:200]}"


class TooLongError(BaseException):
    """A procedure has taken longer than it may."""


def _too_long(*_: Any) -> None:
    raise TooLongError


def run(first: int, count: int) -> int:
    """Try so many from this number on; how many were wrong."""
    import resource  # Windows lacks it, and the tests import this module there too

    signal.signal(signal.SIGVTALRM, _too_long)
    found, began, slowest = 0, time.process_time(), (0.0, 0)
    statuses: dict[int, int] = {}
    with tempfile.TemporaryDirectory() as name:
        for number in range(first, first + count):
            file, text = procedure(number, Path(name))
            problem, at = "", time.process_time()
            signal.setitimer(signal.ITIMER_VIRTUAL, SECONDS)
            try:
                status, out, err = run_file(file)
                problem = wrong(file, status, out, err)
                statuses[status] = statuses.get(status, 0) + 1
            except TooLongError:
                problem = "".join(["takes too long\n", *traceback.format_exc().splitlines(keepends=True)[-24:]])
            except Exception:
                problem = traceback.format_exc()
            signal.setitimer(signal.ITIMER_VIRTUAL, 0)
            slowest = max(slowest, (time.process_time() - at, number))
            for each in Path(name).iterdir():  # a file system may flush a file that is written over
                each.unlink()
            if problem:
                found += 1
                print(f"--- {number}{file.suffix}: {problem}\n{text}\n", flush=True)
            if (number - first + 1) % 1000 == 0 or number == first + count - 1:
                took, grown = time.process_time() - began, resource.getrusage(resource.RUSAGE_SELF).ru_maxrss >> 10
                done = number - first + 1
                shown = f"{done:,} in {took:.0f} s, {done / took:.0f} a second; {found} wrong; {grown} MB"
                print(f"{shown}; slowest {slowest[1]} with {slowest[0]:.1f} s; {statuses}", flush=True)
    return found


if __name__ == "__main__":
    given = [int(each) for each in sys.argv[1:]]
    sys.exit(run(*(given or [0]), *([100_000] if len(given) < 2 else [])) > 0)
