"""Sees what programs and the test do to real files, and tells `restoring` and `local_files`.

A read:   opening a file that has contents, except to replace it or append to it. The program's own test for a file's
          existence is one too, unless the file is a log.
Limits:   a folder listing is no read. The files of real children, and of extension modules but SQLite, are not seen.
"""

import os
import sys
from collections.abc import Iterator
from pathlib import Path
from types import BuiltinFunctionType, FunctionType
from typing import Any
from urllib.parse import unquote, urlsplit

from failsim.harness.node_process import find_caller
from failsim.harness.programs import local_files, restoring
from failsim.harness.programs.process import ProgramProcess, current, outside, report_foreign_code
from failsim.harness.programs.state import Globals
from failsim.harness.programs.windows import is_programs
from failsim.harness.session import Session
from failsim.harness.storage.journal import DATABASE_SUFFIXES, Journal, get_version
from failsim.history.notes import LEAKED_STATE

_REMOVALS = {"os.remove", "os.rmdir", "shutil.rmtree"}
_COPIES = {"os.rename", "os.link", "_winapi.CopyFile2"}
_ON_LINKS = {"os.remove", "os.rename", "os.symlink"}
EVENTS = {
    "open",
    "sqlite3.connect",
    "os.mkdir",
    "os.truncate",
    "os.chmod",
    "os.utime",
    "os.symlink",
    *_REMOVALS,
    *_COPIES,
}
_FIRST_DIR_FD = {
    "os.remove": 1,
    "os.rmdir": 1,
    "os.mkdir": 2,
    "os.chmod": 2,
    "os.rename": 2,
    "os.link": 2,
    "os.symlink": 2,
    "os.utime": 3,
}
"""From this position on, an event's arguments are descriptors of folders (Python, "Audit events table")."""

WRITES = os.O_WRONLY | os.O_RDWR | os.O_CREAT


class Connecting(list[None]):
    """Has an item while the process opens a SQLite connection that reports its commits."""


def _normalize(name: Any) -> str:
    return os.path.realpath(os.fsdecode(name))


def _normalize_link(name: Any) -> str:
    """For a call that does not follow a link."""
    folder, last = os.path.split(os.fsdecode(name))
    return os.path.join(_normalize(folder), last) if os.path.islink(name) else _normalize(name)


def parse_database_name(name: str) -> str:
    """Return the path in a name that SQLite takes."""
    if not name.startswith("file:"):
        return name
    if os.name != "nt":  # `url2pathname` would refuse a file share
        return unquote(urlsplit(name).path)
    from urllib.request import url2pathname  # noqa: PLC0415 (slow)

    return url2pathname(urlsplit(name).path)


def is_read_only_database(name: str) -> bool:
    """See SQLite, "Uniform Resource Identifiers"."""
    return name.startswith("file:") and not {"mode=ro", "immutable=1"}.isdisjoint(urlsplit(name).query.split("&"))


def refuse_dir_fd(process: ProgramProcess) -> None:
    """The path of such a change is unknown, so it could not be undone."""
    process.refuse(f"{find_caller()}: dir_fd is not simulated, and Windows does not support it; pass a full path")


def _list_targets(event: str, arguments: tuple[Any, ...]) -> Iterator[tuple[str, int]]:
    """Yield each path that the event reads or changes, with the flags of an `open` that would do the same."""
    name = os.fsdecode(arguments[0])
    if event == "sqlite3.connect":
        name = parse_database_name(name)
    is_bytecode = "__pycache__" in name or (sys.pycache_prefix and Path(name).is_relative_to(sys.pycache_prefix))
    if is_bytecode or name in (":memory:", ""):
        return
    normalize = _normalize_link if event in _ON_LINKS else _normalize
    path = normalize(name)
    if event == "open":
        yield path, arguments[2]
    elif event == "os.symlink":
        yield _normalize_link(arguments[1]), os.O_WRONLY
    elif event == "sqlite3.connect" and is_read_only_database(os.fsdecode(arguments[0])):
        yield path, os.O_RDONLY
    elif event == "sqlite3.connect":
        yield path, os.O_RDWR
        yield from ((path + suffix, os.O_WRONLY | os.O_APPEND) for suffix in DATABASE_SUFFIXES)
    else:  # a folder is renamed or removed with everything in it
        has_tree = event in ("os.rename", "shutil.rmtree") and not os.path.islink(path)
        for each in (path, *map(str, Path(path).rglob("*") if has_tree else ())):
            if event not in ("os.link", "_winapi.CopyFile2"):
                yield each, os.O_WRONLY
            if event in _COPIES:
                yield normalize(arguments[1]) + each.removeprefix(path), os.O_WRONLY | os.O_TRUNC


def audit(process: ProgramProcess | None, event: str, arguments: tuple[Any, ...]) -> None:
    """Follow one of `EVENTS`, which comes before its operation."""
    is_relevant = (process or restoring.has_files() or local_files.has_files()) and not Journal.is_busy
    if not is_relevant or not isinstance(arguments[0], str | bytes | os.PathLike):
        return
    if event in _FIRST_DIR_FD and {*arguments[_FIRST_DIR_FD[event] :]} - {None, -1}:
        if process:
            refuse_dir_fd(process)
        return  # the name is relative to an open folder, in `shutil.rmtree`, which has its own event
    if event == "os.utime":  # the contents stay, so the file gets no other writer or owner
        if process:
            _prepare(process, outside(_normalize, arguments[0]), os.O_RDWR)
    elif process:
        _follow_program(process, event, arguments)
    elif event != "open" or arguments[2] & WRITES:
        _follow_test(event, [path for path, _ in _list_targets(event, arguments)])


def _follow_test(event: str, paths: list[str]) -> None:
    if event == "sqlite3.connect" and paths:
        # The test may only read the database. Its contents will show whether it does.
        for storage in restoring.open_storages:
            if storage.journal.is_changed(paths[0]):
                storage.journal.note_database(paths[0])
                return
    for path in paths:
        if event == "os.chmod" and any(each.journal.is_rewritten(path) for each in restoring.open_storages):
            continue  # the contents are still a program's
        local_files.forget(path)
        restoring.hand_over(path)


def _refuse_unseen(process: ProgramProcess, event: str, name: str) -> None:
    """Refuse a change to a shared file that would have no crash point."""
    is_database = event == "sqlite3.connect"
    is_shared = process.storage.is_shared
    name = parse_database_name(name) if is_database else name
    normalize = _normalize_link if event in _ON_LINKS else _normalize
    if not outside(is_shared, name):
        if outside(lambda: is_shared(normalize(name))):
            process.refuse(f"{find_caller()}: {name} is another path to a shared file; add it to 'shared'")
    elif is_database and not process.local(Connecting):
        process.refuse(
            f"{find_caller()}: this kind of connection to a shared database is not simulated; "
            "call sqlite3.connect(PATH), and pass a subclass as factory=CLASS. "
            "Instead of ATTACH and VACUUM INTO, use a second connection and backup()"
        )


def _follow_program(process: ProgramProcess, event: str, arguments: tuple[Any, ...]) -> None:
    if event in ("os.rename", "os.link", "shutil.rmtree"):
        # A folder must be back before its files are listed, and a file can change through its new link.
        _prepare(process, outside(_normalize_link, arguments[0]), os.O_WRONLY)
    targets = outside(lambda: list(_list_targets(event, arguments)))
    if process.storage.has_folders and any(flags & WRITES for _, flags in targets):
        names = arguments[1:2] if event == "os.symlink" else arguments[: 2 if event in _COPIES else 1]
        for name in names:
            _refuse_unseen(process, event, os.fsdecode(name))
    for path, flags in targets:
        _prepare(process, path, flags)

    if event == "os.rename":
        for (source, _), (target, _) in zip(targets[::2], targets[1::2], strict=True):
            local_files.note_rename(process, source, target)
        return
    if event == "sqlite3.connect" and targets:
        process.storage.journal.databases.add(targets[0][0])
    for path, flags in targets:
        version = get_version(path)
        if version and (flags & os.O_EXCL or (version[0] and _is_read(flags))):
            local_files.check_read(process, path)
        if flags & WRITES:
            local_files.note_write(process, path, flags)


def _is_read(flags: int) -> bool:
    return not flags & (os.O_WRONLY | os.O_TRUNC | os.O_APPEND)


def _prepare(process: ProgramProcess, path: str, flags: int) -> None:
    """Give the program the file without another simulation's change, and make sure that its own can be undone."""
    report_foreign_code()
    storage = process.storage
    outside(restoring.claim, storage, path, is_read=_is_read(flags))
    if _is_read(flags) and outside(restoring.is_held_elsewhere, storage, path):
        message = f"{find_caller()}: another simulation has changed {path}, which is still open. Close both first."
        process.findings.add(LEAKED_STATE, path, message)
    if flags & WRITES:
        outside(storage.journal.remember, path)


def check_log_read(process: ProgramProcess, name: str) -> None:
    """Call this for a read from an open file. The mode "a+" does not show whether there will be one."""
    path = outside(_normalize, name)
    if local_files.is_log(process.session, path) and (version := get_version(path)) and version[0]:
        local_files.check_read(process, path)


def _watch(exists: Any) -> Any:
    def test(path: Any, **keywords: Any) -> Any:
        process = current()
        if process:
            outside(restoring.claim_status, process.storage, path)
        is_found = exists(path, **keywords)
        if is_found and process and is_programs(sys._getframe(1)) and not isinstance(path, int):
            real_path = outside(_normalize, path)
            if not local_files.is_log(process.session, real_path):
                local_files.check_read(process, real_path)
        return is_found

    is_mocked = not isinstance(exists, FunctionType | BuiltinFunctionType | staticmethod)
    return exists if is_mocked else test


def watch_existence_tests(process: ProgramProcess) -> None:
    """These have no audit event."""
    process.local(Globals).add(os.path, exists=_watch(os.path.exists), isfile=_watch(os.path.isfile))
    process.local(Globals).add(Path, exists=_watch(Path.exists), is_file=_watch(Path.is_file))


def close_files(session: Session) -> None:
    """Call this when the programs of a simulation have ended."""
    if not session.storage.has_ended:
        session.storage.has_ended = True
        session.storage.journal.note_logs(session.storage.list_restorable())
        local_files.note_end(session)
