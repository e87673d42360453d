"""A folder of reports: the same runs in each form that a person or a tool may want.

Names:  that of the scenario's file, as NTFS allows it (and so every other file system); none twice, whatever its case.
Holds:  everything is made before anything is written, and each file is written whole or not at all.
Never:  a file is deleted or changed that is not one of these.
"""

from __future__ import annotations

import errno
import os
import re
from collections.abc import Collection, Iterator, Sequence
from contextlib import suppress
from enum import StrEnum
from importlib.util import find_spec
from pathlib import Path, PurePath

from failsim.judge.verdict import Verdict

RESERVED = {"con", "prn", "aux", "nul", *(f"{name}{n}" for name in ("com", "lpt") for n in "0123456789¹²³")}
"""What Windows takes for a device, whatever extension follows."""

LONGEST = 100
"""Of a file's name, in characters: with a folder and an extension it stays below what NTFS and old tools take."""


class Form(StrEnum):
    """What a run can be reported as."""

    PAGE = "page"
    MARKDOWN = "markdown"
    JUNIT = "junit"
    TRACE = "trace"
    FIGURE = "figure"
    QUESTION = "question"
    """A page that begins with what is typed and hides what becomes of it, for a class that is to guess."""


ALL = tuple(form for form in Form if form is not Form.QUESTION)
"""What is made where nobody asks for less."""


MISSING = "figures need matplotlib; install it with 'python -m pip install matplotlib'"


def can_draw() -> bool:
    """Whether matplotlib is there; asked without importing it."""
    try:
        return find_spec("matplotlib") is not None
    except ValueError:  # it was put out of reach: there, and None
        return False


def files(verdicts: Sequence[Verdict], forms: Collection[Form]) -> dict[str, bytes]:
    """The reports by the names of their files; JUnit is one file for all, and so is the index of several pages."""
    found: dict[str, bytes] = {}
    made: dict[str, list[str]] = {}
    for name, verdict in zip(_names(verdicts), verdicts, strict=True):
        of_one = {f"{name}{end}": data for form in Form if form in forms for end, data in _made(verdict, form)}
        made[name] = [*of_one]
        found |= of_one
    if Form.PAGE in forms and len(verdicts) > 1:
        from failsim.report.page import index  # noqa: PLC0415 - what is not asked for is not imported

        pages = {f"{name}.html": verdict for name, verdict in zip(made, verdicts, strict=True)}
        others = {f"{name}.html": [each for each in names if each not in pages] for name, names in made.items()}
        found["index.html"] = index(pages, others).encode("ascii")
    if Form.JUNIT in forms:
        from failsim.report.junit import junit  # noqa: PLC0415

        found["junit.xml"] = junit(verdicts)
    return found


def write(folder: Path, reports: dict[str, bytes]) -> list[Path]:
    """Put the files into the folder, which is made if need be. Raises OSError; what is there then is whole."""
    folder.mkdir(parents=True, exist_ok=True)
    for path in (folder / name for name in reports):
        if path.is_dir():
            raise IsADirectoryError(errno.EISDIR, os.strerror(errno.EISDIR), str(path))
    asides: list[tuple[Path, Path]] = []
    try:
        for name, data in reports.items():
            aside = folder / f"{name}.{os.getpid()}.part"
            asides.append((aside, folder / name))
            with aside.open("xb") as file:
                file.write(data)
        for aside, path in asides:
            aside.replace(path)
    finally:
        for aside, _ in asides:
            with suppress(OSError):
                aside.unlink()
    return [path for _, path in asides]


def legal(name: str) -> str:
    """The name as NTFS takes it: without `<>:"/\\|?*` and control characters, dots and blanks at its end, devices."""
    kept = re.sub(r'[<>:"/\\|?*\x00-\x1f\x7f\ud800-\udfff]', "-", name)[:LONGEST].rstrip(". ")
    if not kept:
        return "scenario"
    return f"{kept}-" if kept.split(".")[0].rstrip().lower() in RESERVED else kept


def _names(verdicts: Sequence[Verdict]) -> Iterator[str]:
    """A name for each: that of its file, numbered where it comes again or would take another's place."""
    taken = {"index", "junit"}
    for verdict in verdicts:
        name = stem = legal(PurePath(verdict.file.replace("\\", "/")).stem)
        number = 1
        while name.lower() in taken:
            number += 1
            name = f"{stem}-{number}"
        taken.add(name.lower())
        yield name


def _made(verdict: Verdict, form: Form) -> Iterator[tuple[str, bytes]]:
    """Endings and contents of one run's files."""
    match form:
        case Form.PAGE:
            from failsim.report.page import page  # noqa: PLC0415

            yield ".html", page(verdict).encode("utf-8")
        case Form.MARKDOWN:
            from failsim.report.markdown import markdown  # noqa: PLC0415

            yield ".md", markdown(verdict).encode("utf-8", "replace")
        case Form.TRACE:
            from failsim.report.trace import trace  # noqa: PLC0415

            yield ".trace.json", trace(verdict)
        case Form.FIGURE:
            from failsim.report.figures import timeline_files  # noqa: PLC0415

            svg, png = timeline_files(verdict)
            yield ".svg", svg
            yield ".png", png
        case Form.QUESTION:
            from failsim.report.page import page  # noqa: PLC0415

            yield "-question.html", page(verdict, guess=True).encode("utf-8")
        case Form.JUNIT:
            return
