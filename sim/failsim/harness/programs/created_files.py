"""The local files and folders that programs have created. Apart from copies, they are all that a program may change.

The test can read them until they are removed: before the next run of `crashes` or `ClusterMachine`, or at exit.
Otherwise, the next Python process would take them for the user's files. Paths are real.

Never:    a file is removed if the test or another process has changed it.
Limits:   a change that another process makes while the simulation advances is taken for the program's.
"""

import os
from collections.abc import Iterator
from contextlib import contextmanager
from itertools import filterfalse

from failsim.harness.programs import local_files
from failsim.harness.session import Session
from failsim.harness.storage.folders import Storage
from failsim.harness.storage.real_files import Version, get_data_version, is_below_link, is_busy, list_database_files

open_storages: list[Storage] = []
"""The files of the simulations whose temporary folders the test may still use."""
_running: list[Storage] = []
"""The files of the simulations whose programs can run now."""
_left: dict[str, Version] = {}
"""Each created path, as programs have last left it."""
_databases: dict[str, str] = {}
"""The database of each of SQLite's files. They are kept or removed together."""
_released: set[str] = set()
"""The paths that `crashes` and `ClusterMachine` remove before their next simulation."""


def follows_test() -> bool:
    """Return whether it matters now what the test does to files."""
    return bool(open_storages or _left) and not is_busy.get()


def is_created(path: str) -> bool:
    """Return whether a program has created the path, and it has not become the user's since."""
    return any(path in storage.created for storage in _running) or _is_unchanged(path)


def _is_unchanged(path: str) -> bool:
    return path in _left and _left[path] == get_data_version(_databases.get(path, path))


@contextmanager
def running_programs(storage: Storage) -> Iterator[None]:
    """Programs run only in this context, so any other change makes a file the user's."""
    storage.created = set(filter(is_created, storage.created))
    _running.append(storage)
    try:
        yield
    finally:
        _running.remove(storage)
        for database in storage.databases & storage.created:
            _databases.update(dict.fromkeys(list_database_files(database), database))
        for path in list(storage.created):
            if os.path.lexists(main := _databases.get(path, path)):
                _left[path] = get_data_version(main)
            else:  # it is removed, or its creation has failed
                storage.created.remove(path)
                _left.pop(path, None)


def disown(path: str) -> None:
    """Call this before a path gets data that must stay."""
    _left.pop(path, None)
    for storage in open_storages:
        storage.created.discard(path)


def hand_over(path: str) -> None:
    """Call this before the test changes the path, which is then its own."""
    disown(path)
    local_files.forget(path)
    for storage in open_storages:
        storage.cache.forget(path)


def close_files(session: Session) -> None:
    """Call this when the programs of a simulation have ended."""
    storage = session.storage
    if storage.has_ended:
        return
    storage.has_ended = True
    local_files.note_end(session)
    if not storage.has_temporary and storage in open_storages:
        open_storages.remove(storage)


def remove_temporary_folders(only: Storage | None = None) -> None:
    """Remove those of the simulations that have ended."""
    for storage in [each for each in open_storages if each.has_ended and only in (None, each)]:
        open_storages.remove(storage)
        storage.close()


def release_files(session: Session) -> None:
    """Mark what a closed simulation has created for `remove_created_files`."""
    _released.update(session.storage.created)


def remove_created_files(*, everything: bool = False) -> None:
    """Remove the released files that have not changed since, and empty folders, so that a simulation can repeat."""
    paths = sorted(filter(is_created, _left if everything else _released), reverse=True)
    for path in filterfalse(is_below_link, paths):
        version = _left.pop(path, None)
        try:
            (os.rmdir if os.path.isdir(path) and not os.path.islink(path) else os.remove)(path)
        except OSError:  # it is in use, or has another file in it
            if os.path.lexists(path):
                _left[path] = version
    _released.clear()
