"""Sees what programs and the test do to real files, and tells `protected_files`, `created_files` and `local_files`.

A read:   opening a file that has contents, except to replace it or append to it. The program's own test for a file's
          existence is one too, unless the file is a log.
Limits:   a folder listing is no read. The files of real children, and of extension modules but SQLite, are not seen.
"""

import os
import sys
import warnings
from collections.abc import Iterator
from itertools import takewhile
from pathlib import Path
from traceback import walk_stack
from types import BuiltinFunctionType, FunctionType
from typing import Any
from urllib.parse import unquote, urlsplit

from failsim.harness.node_process import find_caller
from failsim.harness.programs import created_files, local_files, protected_files
from failsim.harness.programs.open_files import OpenFiles
from failsim.harness.programs.process import ProgramProcess, current, outside, report_foreign_code
from failsim.harness.programs.real_effects import is_users
from failsim.harness.programs.state import Globals
from failsim.harness.programs.termination import Killed
from failsim.harness.programs.windows import is_programs
from failsim.harness.storage.copies import FolderCopy
from failsim.harness.storage.real_files import DATABASE_SUFFIXES, get_version

_REMOVALS = {"os.remove", "os.rmdir", "shutil.rmtree"}
_COPIES = {"os.rename", "os.link", "_winapi.CopyFile2"}
_ON_LINKS = {"os.remove", "os.rename", "os.symlink"}
_ATTRIBUTES = {"os.chmod", "os.chown", "os.chflags", "os.utime", "os.setxattr", "os.removexattr"}
LISTINGS = {"os.listdir", "os.scandir"}
EVENTS = {"open", "sqlite3.connect", "os.mkdir", "os.truncate", "os.symlink", *_ATTRIBUTES, *_REMOVALS, *_COPIES}
_FIRST_DIR_FD = {
    "os.remove": 1,
    "os.rmdir": 1,
    "os.mkdir": 2,
    "os.chmod": 2,
    "os.rename": 2,
    "os.link": 2,
    "os.symlink": 2,
    "os.chown": 3,
    "os.utime": 3,
}
"""From this position on, an event's arguments are descriptors of folders (Python, "Audit events table")."""

WRITES = os.O_WRONLY | os.O_RDWR | os.O_CREAT | os.O_TRUNC


class Connecting(list[None]):
    """Has an item while the process opens a SQLite connection that reports its commits."""


class CallingOpener(list[None]):
    """Has an item until the audit event of an `open` with an `opener`. The opener's own event has the actual path."""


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
    if "mode=memory" in urlsplit(name).query.split("&"):
        return ":memory:"
    if os.name != "nt":  # `url2pathname` would refuse a file share
        return unquote(urlsplit(name).path)
    from urllib.request import url2pathname  # noqa: PLC0415 (slow)

    return url2pathname(urlsplit(name).path)


def is_read_only_database(name: str) -> bool:
    """See SQLite, "Uniform Resource Identifiers"."""
    return name.startswith("file:") and not {"mode=ro", "immutable=1"}.isdisjoint(urlsplit(name).query.split("&"))


def refuse_dir_fd(process: ProgramProcess) -> None:
    """The path of such a change is unknown, so it cannot be checked."""
    process.refuse(f"{find_caller()}: dir_fd is not simulated, and Windows does not support it; pass a full path")


def _is_bytecode(path: str) -> bool:
    """Python's cache is no file of the user's."""
    return "__pycache__" in Path(path).parts or bool(
        sys.pycache_prefix and Path(path).is_relative_to(sys.pycache_prefix)
    )


def _list_targets(event: str, arguments: tuple[Any, ...]) -> Iterator[tuple[str, int]]:
    """Yield each path that the event reads or changes, with the flags of an `open` that would do the same."""
    name = os.fsdecode(arguments[0])
    if event == "sqlite3.connect":
        name = parse_database_name(name)
    if name in (":memory:", ""):
        return
    normalize = _normalize_link if event in _ON_LINKS else _normalize
    path = normalize(name)
    if _is_bytecode(path) and (event not in _COPIES or _is_bytecode(normalize(arguments[1]))):
        return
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
    name = arguments[0]
    if process and event in _ATTRIBUTES and isinstance(name, int) and name in process.local(OpenFiles):
        name = process.local(OpenFiles)[name].path
    if not (process or created_files.follows_test()) or not isinstance(name, str | bytes | os.PathLike):
        return
    if event in _FIRST_DIR_FD and {*arguments[_FIRST_DIR_FD[event] :]} - {None, -1}:
        if process:
            refuse_dir_fd(process)
        return  # the name is relative to an open folder, in `shutil.rmtree`, which has its own event
    if process is None:
        if event not in _ATTRIBUTES:  # the contents stay, so the file gets no other writer or owner
            _follow_test(event, arguments)
    elif event in _ATTRIBUTES:
        for normalize in (_normalize, _normalize_link):  # the event does not say whether a link is followed
            _guard(process, event, outside(normalize, name), os.O_WRONLY)
    else:
        _follow_program(process, event, arguments)


def audit_listing(name: object) -> None:
    """Follow one of `LISTINGS` by the test."""
    if created_files.follows_test() and _list_copies() and isinstance(name, str | bytes | os.PathLike):
        _warn_if_outdated(_normalize(name))


def _list_copies() -> list[FolderCopy]:
    return [copy for storage in created_files.open_storages for copy in storage.copies]


def _follow_test(event: str, arguments: tuple[Any, ...]) -> None:
    is_change = event != "sqlite3.connect" and (event != "open" or arguments[2] & WRITES)  # it may only read a database
    if not (is_change or _list_copies()):
        return
    for path, flags in _list_targets(event, arguments):
        if event == "sqlite3.connect" or (event == "open" and not flags & os.O_TRUNC):
            _warn_if_outdated(path)
        if is_change:
            created_files.hand_over(path)
            # `tempfile` opens the folder of its file.
            is_reset = (event == "os.remove" or bool(flags & os.O_TRUNC)) and not os.path.isdir(path)
            for copy in _list_copies():
                if copy.contains(path):
                    copy.note_input(path, replaces=is_reset or event == "shutil.rmtree")


def _warn_if_outdated(path: str) -> None:
    """An assertion on the real folder would pass whatever the program has done."""
    copies = [copy for copy in _list_copies() if copy.contains(path)]
    if copies and _is_tests_read() and any(copy.is_outdated(path) for copy in copies):
        message = f"{path} is the original, but the program has changed a copy; use sim.path() to reach that copy"
        warnings.warn(message, skip_file_prefixes=Killed.spared)


def _is_tests_read() -> bool:
    """Return whether the test wants the data itself, and does not import, copy or remove files, or call the harness."""
    frames = takewhile(lambda frame: not is_users(frame), (frame for frame, _ in walk_stack(sys._getframe())))
    modules = {frame.f_globals.get("__name__", "") for frame in frames} - {__name__, f"{__package__}.guards"}
    return not any(module.startswith(("failsim.", "importlib", "shutil", "linecache")) for module in modules)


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


def _list_originals(process: ProgramProcess, path: str) -> list[FolderCopy]:
    """Return the copies whose real folder has this path. The functions of `file_calls` never pass on such a path."""
    return (
        [] if process.storage.is_temporary(path) else [copy for copy in process.storage.copies if copy.contains(path)]
    )


def _guard(process: ProgramProcess, event: str, path: str, flags: int) -> None:
    """Refuse what would change a file of the user's, or read one that a shared copy has replaced."""
    if any(flags & WRITES or outside(copy.is_outdated, path) for copy in _list_originals(process, path)):
        process.refuse(f"{find_caller()}: this call would use the real {path} instead of its shared copy; use open()")
    # These calls fail if the path exists. Linux's `TemporaryFile` opens its folder.
    only_creates = event in ("os.mkdir", "os.symlink") or (flags & os.O_EXCL and flags & os.O_CREAT)
    if flags & WRITES and not only_creates and not (event == "open" and outside(os.path.isdir, path)):
        protected_files.check_change(process, path)


def _follow_program(process: ProgramProcess, event: str, arguments: tuple[Any, ...]) -> None:
    if event == "open" and process.local(CallingOpener):
        process.local(CallingOpener).clear()
        return
    if event == "shutil.rmtree" and outside(process.storage.is_shared, os.fsdecode(arguments[0])):
        return  # each removal is redirected, and has its own event
    report_foreign_code()
    targets = outside(lambda: list(_list_targets(event, arguments)))
    if process.storage.has_folders and any(flags & WRITES for _, flags in targets):
        names = arguments[1:2] if event == "os.symlink" else arguments[: 2 if event in _COPIES else 1]
        for name in names:
            _refuse_unseen(process, event, os.fsdecode(name))
    source = outside(_normalize_link, arguments[0])
    if event == "os.link":  # a file can change through its new link
        _guard(process, event, outside(_normalize, source), os.O_WRONLY)
    for path, flags in targets:
        _guard(process, event, path, flags)
    # An allowed file that gets a new name is still the user's.
    sources = [source, *(path for path, _ in targets[::2])] if event in ("os.rename", "os.link") else []
    is_kept = any(outside(protected_files.is_users, process, path) for path in sources)
    for path, flags in () if event in _REMOVALS else targets:
        if is_kept:
            created_files.disown(path)
        elif flags & WRITES:
            protected_files.note_creation(process, path)

    if event == "os.rename":
        for (source, _), (target, _) in zip(targets[::2], targets[1::2], strict=True):
            local_files.note_rename(process, source, target)
        return
    if event == "sqlite3.connect" and targets:
        process.storage.databases.add(targets[0][0])
    for path, flags in targets:
        version = get_version(path)
        if version and (flags & os.O_EXCL or (version[0] and _is_read(flags))):
            local_files.check_read(process, path)
        if flags & WRITES:
            local_files.note_write(process, path, flags)


def _is_read(flags: int) -> bool:
    return not flags & (os.O_WRONLY | os.O_TRUNC | os.O_APPEND)


def check_log_read(process: ProgramProcess, name: str) -> None:
    """Call this for a read from an open file. The mode "a+" does not show whether there will be one."""
    path = outside(_normalize, name)
    if local_files.is_log(process.session, path) and (version := get_version(path)) and version[0]:
        local_files.check_read(process, path)


def _watch(exists: Any) -> Any:
    def test(path: Any, **keywords: Any) -> Any:
        process = current()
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
