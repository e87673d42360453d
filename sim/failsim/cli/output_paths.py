"""The options that name an output. They check the path while the command line is parsed.

Invariant: a command does no work whose result it cannot save, as far as that is known without the result.
"""

import os
from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import Any

import click
from click.core import ParameterSource

from failsim.cli.exit_codes import ESCAPED_QUOTE, fail
from failsim.files.overwrite_guard import announce_output
from failsim.files.writer import Kind, check_file, check_folder, is_stream

_FOLDERS = "failsim.output_folders"
_FILES = "failsim.output_files"


def output_file[Command: Callable[..., Any]](*names: str, kind: Kind, **settings: Any) -> Callable[[Command], Command]:
    """An option that names a file to write."""
    return click.option(*names, metavar="FILE", callback=partial(_check_file, kind), **settings)


def output_folder[Command: Callable[..., Any]](*names: str, **settings: Any) -> Callable[[Command], Command]:
    """An option that names a folder to create and fill. It is checked first, because an output file may be in it."""
    return click.option(*names, metavar="DIR", callback=_check_folder, is_eager=True, **settings)


def _check_file(kind: Kind, ctx: click.Context, option: click.Parameter, name: str | None) -> str | None:
    if name is None or ctx.resilient_parsing or is_stream(Path(name)):
        return name
    _refuse_quote(name)
    path = Path(os.path.realpath(name))
    flag = option.opts[0]
    if (other := ctx.meta.setdefault(_FILES, {}).setdefault(path, flag)) != flag:
        fail(f"{name}: both {other} and {flag} would write this file; give each its own name")
    if ctx.get_parameter_source(str(option.name)) is ParameterSource.DEFAULT:  # the user has not asked for the file
        return name

    announce_output(Path(name))
    check_file(Path(name), kind)
    if not any(folder.is_relative_to(path.parent) for folder in ctx.meta.get(_FOLDERS, ())):
        check_folder(path.parent, Path(name))
    return name


def _check_folder(ctx: click.Context, _option: click.Parameter, name: str | None) -> str | None:
    if name is None or ctx.resilient_parsing:
        return name
    _refuse_quote(name)
    path = Path(os.path.realpath(name))
    ctx.meta.setdefault(_FOLDERS, []).append(path)
    if not (path / "sweep.log").exists():  # a finished sweep may be in a read-only folder
        check_folder(next(filter(os.path.exists, (path, *path.parents)), path), Path(name))
    return name


def _refuse_quote(name: str) -> None:
    if os.name == "nt" and name.endswith('"'):
        fail(f"{name}: cannot be written; {ESCAPED_QUOTE}")
