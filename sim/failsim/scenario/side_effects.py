"""The allow-list: commands that failsim does not model and that change no registry, service or cluster."""

from __future__ import annotations

from collections.abc import Collection, Sequence
from pathlib import PureWindowsPath

from failsim.shells import harmless


def command_name(name: str) -> str:
    """A command's name in lower case, without its folder, module or `.exe`."""
    return PureWindowsPath(name.strip('"')).name.lower().removesuffix(".exe")


def is_harmless(
    name: str, arguments: Sequence[str | None], *, piped: bool = False, declared: Collection[str] = ()
) -> bool:
    """Whether a program or cmdlet is harmless with these arguments. None stands for an unknown argument.

    `piped`: it also reads from a pipe. `declared`: commands that the user has declared harmless.
    """
    name = command_name(name)
    if name in map(command_name, declared):
        return True
    return name in harmless.PROGRAMS or name in harmless.CMDLETS or name.partition("-")[0] in harmless.VERBS
