"""What commands put out: on standard output, and into files."""

from __future__ import annotations

import json
import os
import sys
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import Any, BinaryIO

import click

from failsim import api
from failsim.cli.exit_codes import fail, note
from failsim.explore.check import Check
from failsim.history.jsonl import to_lines
from failsim.judge.verdict import Verdict
from failsim.overwrite_guard import check_output
from failsim.report import exercise, folder
from failsim.report.checked import Checked, Failing
from failsim.report.scenario_result import show
from failsim.report.terminal import console

FORMS = tuple(each.value for each in folder.Form)


def print_json(documents: Sequence[Mapping[str, Any]]) -> None:
    """One document as it is, several as a list."""
    document = documents[0] if len(documents) == 1 else documents
    click.echo(json.dumps(document, indent=2))


def print_verdict(verdict: Verdict, *, verbose: bool = False) -> None:
    """All that is to be said of one run."""
    show(verdict, console(), verbose=verbose)


def as_checked(check: Check) -> Checked:
    """The data that reports need of a check, with the shortest run to each failure."""
    tokens = dict.fromkeys(shown.replay for shown in check.failing.values() if shown.replay)
    runs = {token: api.replay(token, check.scenario) for token in tokens}
    return Checked(
        passed=check.passed,
        schedules=check.schedules,
        complete=check.complete,
        interrupted=check.interrupted,
        failing=tuple(
            Failing(line, shown.schedules, shown.replay, shown.departures, runs.get(shown.replay))
            for line, shown in check.failing.items()
        ),
        writing=tuple(check.writes),
        skipping=tuple(label for label, writes in check.writes.items() if writes.without),
        uniform=all(writes.always for writes in check.writes.values()),
        bounds=check.bounds,
        unfinished=check.unfinished,
        unresolved=check.unresolved,
        not_reached=check.not_reached,
        assumptions=check.assumptions,
    )


def ask(verdict: Verdict) -> bool:
    """Put the question what becomes of the change; whether somebody is there who wants the answer."""
    exercise.ask(verdict, console())
    if not (sys.stdin and sys.stdin.isatty() and sys.stdout.isatty()):
        return False
    click.prompt("Press Enter to see the answer.", default="", show_default=False, prompt_suffix="", hide_input=True)
    return True


def write_reports(name: str, verdicts: Sequence[Verdict], asked: Sequence[str]) -> list[Path]:
    """Write the reports asked for; of all (where none is named) those that can be made, and say what is missing."""
    forms = {folder.Form(each) for each in asked or folder.ALL}
    if folder.Form.FIGURE in forms and not folder.can_draw():
        if asked:
            fail(f"failsim: {folder.MISSING}")
        note(f"failsim: figures were skipped: {folder.MISSING}")
        forms.remove(folder.Form.FIGURE)
    reports = folder.files(verdicts, forms)
    for report in reports:
        check_output(Path(name, report))
    try:
        return folder.write(Path(name), reports)
    except OSError as error:
        fail(f"{error.filename or name}: cannot be written: {error.strerror}; choose another folder")


def write_history(name: str, verdict: Verdict) -> None:
    """The history that a verdict judges, an event a line."""
    write(name, to_lines(verdict.history))


def write(name: str, data: bytes) -> None:
    """A file, whole or not at all, and that it is there."""
    with writing(name) as file:
        file.write(data)
    say_written(name)


def say_written(name: str) -> None:
    """Where something was put, on standard error: what reads standard output gets the result and nothing else."""
    note(f"Wrote {name}")


@contextmanager
def writing(name: str) -> Iterator[BinaryIO]:
    """Write a file whole or not at all; what is no ordinary file (a pipe, a device) is written to, not replaced."""
    path = Path(name)
    check_output(path)
    try:
        if path.exists() and not path.is_file() and not path.is_dir():
            with path.open("wb") as file:
                yield file
            return
        target = path.resolve()  # where a link leads: it stays one
        aside = target.with_name(f"{target.name}.{os.getpid()}.part")
        try:
            with aside.open("xb") as file:
                yield file
            aside.replace(target)
        finally:
            with suppress(OSError):
                aside.unlink()
    except BrokenPipeError:
        raise
    except OSError as error:
        fail(f"{name}: cannot be written: {error.strerror}; choose a file in an existing, writable folder")
