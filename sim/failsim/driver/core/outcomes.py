"""What a registry command comes to: the writes that it makes or intended, its exit status, and the tool's own words.

Sources:  exit status 0 success, 1 failure (2 for a comparison that differs: fact 108); texts: fact 111.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from itertools import groupby

import msgspec

from failsim.commands.requests import Shell
from failsim.history.account import Status
from failsim.history.events import Change
from failsim.registry import KeyPath, KeyTree, Value, Win32
from failsim.shells.filesystem import RunFile

SUCCESS = "The operation completed successfully."
NOT_FOUND = "ERROR: The system was unable to find the specified registry key or value."


class Edit(msgspec.Struct, frozen=True):
    """One write: `name` None is the key itself; `value` is the data of a set.

    `gone`: the key whose deletion, a single call, this write is part of.
    """

    change: Change
    key: KeyPath
    name: str | None = None
    value: Value | None = None
    gone: KeyPath | None = None


class Outcome(msgspec.Struct, frozen=True):
    """What a command does to a registry: its writes, or those it intended and why it failed.

    `restored`: the writes are made by one RegRestoreKey of this key to this tree, which no watch sees.
    `file`: what the command leaves in a file of the run.
    `doubt`: the status, reason and remedy of its entry in the account, if it touches keys that are not described.
    """

    edits: tuple[Edit, ...] = ()
    error: Win32 | None = None
    status: int = 0
    output: str = ""
    restored: tuple[KeyPath, KeyTree] | None = None
    file: RunFile | None = None
    doubt: tuple[Status, str, str] | None = None


def calls(edits: Iterable[Edit]) -> Iterator[tuple[Edit, ...]]:
    """The writes, together where one call makes them."""
    for gone, together in groupby(edits, key=lambda edit: edit.gone):
        found = tuple(together)
        yield from ((each,) for each in found) if gone is None else (found,)


def done(shell: Shell, edits: tuple[Edit, ...]) -> Outcome:
    """It has done what it was asked for."""
    return Outcome(edits, output="" if shell is Shell.POWERSHELL else SUCCESS)


def failed(shell: Shell, edits: tuple[Edit, ...], error: Win32, text: str | None = None) -> Outcome:
    """It has not: why, in these words or the tool's usual ones."""
    if text is None:
        text = error.text if shell is Shell.POWERSHELL else NOT_FOUND
        if shell is not Shell.POWERSHELL and error is not Win32.FILE_NOT_FOUND:
            text = f"ERROR: {error.text}"
    return Outcome(edits, error, 1, text)


def done_if(shell: Shell, edits: tuple[Edit, ...], found: bool) -> Outcome:
    """It has, if what it names is there."""
    return done(shell, edits) if found else failed(shell, edits, Win32.FILE_NOT_FOUND)


def value_deletions(key: KeyPath, tree: KeyTree, gone: KeyPath | None = None) -> Iterator[Edit]:
    """Return an edit that deletes each value directly in `key`."""
    return (Edit(Change.DELETE, key, name, gone=gone) for name, _ in tree.values.items())


def vanishing(key: KeyPath, tree: KeyTree) -> Iterator[Edit]:
    """Every value and key that goes with a key, deepest first."""
    for names, below in reversed(list(tree.walk())):
        path = KeyPath((*key.names, *names))
        yield from value_deletions(path, below, key)
        yield Edit(Change.DELETE, path, gone=key)
