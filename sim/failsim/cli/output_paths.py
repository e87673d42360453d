"""The options that name an output. They check the path while the command line is parsed.

Invariant: a command does no work whose result it cannot save, and a forgotten output name, as in
           `--page a.yaml b.yaml`, does not replace the next file on the command line with a file of another kind.
"""

import errno
import json
import os
import re
from collections.abc import Callable
from contextlib import suppress
from functools import partial
from pathlib import Path
from typing import Any, NoReturn

import click

from failsim.cli.exit_codes import ESCAPED_QUOTE, fail
from failsim.files.overwrite_guard import announce_output
from failsim.scenario.wrong_file_hints import SCRIPT_SUFFIXES

SCENARIOS = (".yaml", ".yml")
PROCEDURES = (*SCRIPT_SUFFIXES, ".txt", ".md", ".eml")
_INPUTS = (*SCENARIOS, *PROCEDURES, ".reg", ".hiv", ".cpt", ".toml", ".zip", ".docx", ".py")

# How a history, a web page, a CSV table and a Markdown report begin. Any of them may have been saved as .txt or .md.
_REPORT = (
    rb'\{"id":1,|<!DOCTYPE html>|\xef\xbb\xbf\w+(?:,\w+)+\r\n'
    rb"|# (?s:.*)\d nodes?, (?:release|profile) \w|<!-- failsim -->"
)
_SAMPLE_BYTES = 100_000

FILE_REMEDY = "choose a file in an existing, writable folder"

_FOLDERS = "failsim.output_folders"
_FILES = "failsim.output_files"


def output_file[Command: Callable[..., Any]](
    *names: str, replaces: tuple[str, ...] = (), **settings: Any
) -> Callable[[Command], Command]:
    """An option that names a file to write. `replaces`: the input suffixes that this kind of output may also have."""
    return click.option(*names, metavar="FILE", callback=partial(_check_file, replaces), **settings)


def output_folder[Command: Callable[..., Any]](*names: str, **settings: Any) -> Callable[[Command], Command]:
    """An option that names a folder to create and fill. It is checked first, because an output file may be in it."""
    return click.option(*names, metavar="DIR", callback=_check_folder, is_eager=True, **settings)


def fail_to_write(name: str, error: OSError, remedy: str = "choose another folder") -> NoReturn:
    """Report a write error and exit. Windows denies access to a file that another program has open."""
    if isinstance(error, PermissionError) and os.path.isfile(name):
        remedy = f"close the file if another program has it open, or {remedy}"
    elif error.errno == errno.EINVAL and name.endswith('"'):
        remedy = ESCAPED_QUOTE
    fail(f"{name}: cannot be written: {error.strerror}; {remedy}")


def refuse_input_file(name: str, flag: str, replaces: tuple[str, ...] = ()) -> None:
    """Exit if the file is a scenario, cluster file, script or other input, even if this command does not read it."""
    if Path(name).suffix.lower() not in replaces and is_input_file(Path(name)):
        fail(f"{name}: not written, because it looks like an input file; put the name of the output after {flag}")


def is_input_file(path: Path) -> bool:
    """Whether the file exists and is an input. Where a report can have the same suffix, the content decides."""
    suffix = path.suffix.lower()
    if not os.path.isfile(path) or not path.stat().st_size:
        return False
    with suppress(OSError, ValueError, TypeError, RecursionError), path.open("rb") as file:
        if suffix == ".json":  # a scenario, a collected cluster or a baseline
            return "cluster" in json.load(file)
        if suffix in (".txt", ".md"):
            return not re.match(_REPORT, file.read(_SAMPLE_BYTES))
    return suffix in _INPUTS


def _check_file(replaces: tuple[str, ...], ctx: click.Context, option: click.Parameter, name: str | None) -> str | None:
    if name is None or ctx.resilient_parsing:
        return name
    if os.path.exists(name) and not os.path.isfile(name) and not os.path.isdir(name):  # a pipe or device
        return name

    path = Path(os.path.realpath(name))
    flag = option.opts[0]
    refuse_input_file(name, flag, replaces)
    announce_output(Path(name))
    if (other := ctx.meta.setdefault(_FILES, {}).setdefault(path, flag)) != flag:
        fail(f"{name}: both {other} and {flag} would write this file; give each its own name")
    try:
        if path.is_dir() or (os.name == "nt" and path.exists()):  # Windows cannot replace a file that is open
            path.open("ab").close()
        if not any(folder.is_relative_to(path.parent) for folder in ctx.meta.get(_FOLDERS, ())):
            _try_writing_beside(path)
    except OSError as error:
        fail_to_write(name, error, FILE_REMEDY)
    return name


def _check_folder(ctx: click.Context, _option: click.Parameter, name: str | None) -> str | None:
    if name is None or ctx.resilient_parsing:
        return name
    path = Path(os.path.realpath(name))
    ctx.meta.setdefault(_FOLDERS, []).append(path)
    try:
        if not (path / "sweep.log").exists():  # a finished sweep may be in a read-only folder
            _try_writing_beside(next(filter(os.path.exists, (path, *path.parents)), path) / "failsim")
    except OSError as error:
        fail_to_write(name, error)
    return name


def _try_writing_beside(path: Path) -> None:
    """Raises OSError. Only an attempt is reliable: `os.access` ignores the permissions of Windows."""
    probe = path.with_name(f"{path.name}.{os.getpid()}.part")
    probe.touch(exist_ok=False)
    probe.unlink()
