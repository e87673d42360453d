"""Refuses a program's change to an existing file or folder of the user's, before it happens.

A program may change its simulation's temporary folder, which has the shared folders, what programs have created, and
the paths in `allow`. Nothing else needs to be undone, so it does not matter how the test ends. Paths are real.
"""

import os
from pathlib import Path
from typing import NoReturn

from failsim.harness.node_process import find_caller
from failsim.harness.programs import created_files
from failsim.harness.programs.process import ProgramProcess, outside
from failsim.harness.storage.real_files import DATABASE_SUFFIXES


def is_protected(process: ProgramProcess, path: str) -> bool:
    """Call this outside the program."""
    return is_users(process, path) and not _is_allowed(process, path)


def is_users(process: ProgramProcess, path: str) -> bool:
    """Call this outside the program. A device or a pipe has no contents to lose."""
    is_stored = os.path.isfile(path) or os.path.isdir(path) or os.path.islink(path)
    return is_stored and not (process.storage.is_temporary(path) or created_files.is_created(path))


def _is_allowed(process: ProgramProcess, path: str) -> bool:
    """Allowing a database allows its logs too."""
    names = {Path(path.removesuffix(suffix)) for suffix in DATABASE_SUFFIXES}
    return any(name.is_relative_to(allowed) for name in names for allowed in process.allowed_paths)


def refuse_change(process: ProgramProcess, path: str) -> NoReturn:
    process.refuse(
        f"{find_caller()}: the program may not change {path}, which exists on this computer. "
        "If it is on shared storage, list it or its folder in 'shared'. If an earlier run has left it, delete it. "
        f"To let the program change it, pass allow=[{path!r}]"
    )


def check_change(process: ProgramProcess, path: str) -> None:
    """Call this before a program changes, replaces, renames or removes a path."""
    if outside(is_protected, process, path):
        refuse_change(process, path)


def note_creation(process: ProgramProcess, path: str) -> None:
    """Call this before a program writes to a path. It takes over a file that an earlier program has created."""
    if process.storage.is_temporary(path):
        return
    if _is_allowed(process, path):
        created_files.disown(path)
    elif not outside(os.path.lexists, path) or outside(created_files.is_created, path):
        process.storage.created.add(path)
