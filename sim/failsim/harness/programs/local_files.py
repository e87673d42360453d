"""Warns where a program reads a local file that another node, or an earlier simulation, has written.

All nodes use this computer's disk, so such a read succeeds here, but would not in production. Paths are real.
"""

import os
from dataclasses import dataclass
from weakref import WeakKeyDictionary

from failsim.harness.node_process import find_caller
from failsim.harness.programs.process import ProgramProcess, outside
from failsim.harness.session import Session
from failsim.harness.storage.real_files import Version, get_data_version
from failsim.history.notes import LEAKED_STATE, UNSHARED_FILE

_EARLIER_SIMULATION = ""
"""A writer that is not a node."""


@dataclass
class _File:
    """`opener`: the node that last opened it for writing, when it had `version`."""

    path: str
    is_log: bool = False
    opener: str = ""
    version: Version = None
    earlier_writers: frozenset[str] = frozenset()

    @property
    def writers(self) -> frozenset[str]:
        """Whose data it has. A file that has changed without growing is taken as rewritten."""
        version = get_data_version(self.path)
        if version is None:
            return frozenset()
        if version == self.version:  # a database is opened for writing even if it is only read
            return self.earlier_writers
        has_grown = self.version and version[0] > self.version[0]
        return self.earlier_writers | {self.opener} if has_grown else frozenset({self.opener})


_files: WeakKeyDictionary[Session, dict[str, _File]] = WeakKeyDictionary()
_left: dict[str, _File] = {}
"""The files that closed simulations have created outside their shared folders."""


def _find_file(session: Session, path: str) -> _File:
    if file := _files.get(session, {}).get(path):
        return file
    version = get_data_version(path)
    return _left[path] if path in _left and _left[path].version == version else _File(path, version=version)


def is_log(session: Session, path: str) -> bool:
    """Return whether its last writer opened it to append."""
    return _find_file(session, path).is_log


def note_write(process: ProgramProcess, path: str, flags: int) -> None:
    """Call this before a program opens the file for writing."""
    writers = frozenset({process.node}) if flags & os.O_TRUNC else _find_file(process.session, path).writers
    file = _File(path, bool(flags & os.O_APPEND), process.node, get_data_version(path), writers)
    _files.setdefault(process.session, {})[path] = file


def note_rename(process: ProgramProcess, source: str, target: str) -> None:
    """A local file keeps its writers under its new name."""
    file = _find_file(process.session, source)
    note_write(process, source, os.O_WRONLY)
    note_write(process, target, os.O_WRONLY | os.O_TRUNC)
    if not outside(process.storage.is_shared, source):
        writers = file.writers | {process.node}
        _files[process.session][target] = _File(target, file.is_log, process.node, get_data_version(source), writers)


def note_end(session: Session) -> None:
    """Remember the new files that a simulation leaves behind."""
    writers = frozenset({_EARLIER_SIMULATION})
    for path in session.storage.created:
        if version := get_data_version(path):
            _left[path] = _File(path, is_log(session, path), version=version, earlier_writers=writers)


def forget(path: str) -> None:
    """The file no longer has a program's data."""
    for files in (_left, *_files.values()):
        files.pop(path, None)


def check_read(process: ProgramProcess, path: str) -> None:
    findings = process.findings
    writers = _find_file(process.session, path).writers
    writer = min(writers - {process.node, _EARLIER_SIMULATION}, default=None)
    if writer and not outside(process.storage.is_shared, path):
        path = outside(process.storage.find_windows_name, path) or path
        message = (
            f"{find_caller()}: {process.node} reads {path}, which {writer} wrote. A local file does not move with "
            f"the role, so in production, {process.node} would not see that write. "
            "If it is on shared storage, list it or its folder in 'shared'."
        )
        findings.add(UNSHARED_FILE, path, message)
    elif _EARLIER_SIMULATION in writers:
        message = f"{find_caller()}: an earlier simulation created {path}. Remove that file before each simulation."
        findings.add(LEAKED_STATE, path, message)
