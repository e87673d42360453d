"""The local files and folders that programs have created. Apart from copies, they are all that a program may change.

The test can read them until they are removed: before the next run of `crashes` or `ClusterMachine`, or at exit.
Otherwise, the next Python process would take them for the user's files. Paths are real.

Never:    a file is removed if the test or another process has changed it since its simulation ended.
"""

import os

from failsim.harness.programs import local_files
from failsim.harness.session import Session
from failsim.harness.storage.folders import Storage
from failsim.harness.storage.real_files import Version, get_version, is_below_link, is_busy, list_database_files

open_storages: list[Storage] = []
"""The files of the simulations whose temporary folders the test may still use."""
_left: dict[str, Version] = {}
"""What the simulations that have ended have created."""
_released: set[str] = set()
"""Those of them that `crashes` and `ClusterMachine` remove before their next simulation."""


def follows_test() -> bool:
    """Return whether it matters now what the test does to files."""
    return bool(open_storages or _left) and not is_busy.get()


def is_created(path: str) -> bool:
    """Return whether a program has created the path, and it has not become the user's since."""
    if any(path in storage.created for storage in open_storages if not storage.has_ended):
        return True
    return path in _left and _left[path] == get_version(path)


def hand_over(path: str) -> None:
    """Call this before the test changes the path, which is then its own."""
    _left.pop(path, None)
    local_files.forget(path)
    for storage in open_storages:
        storage.created.discard(path)
        storage.cache.forget(path)


def close_files(session: Session) -> None:
    """Call this when the programs of a simulation have ended."""
    storage = session.storage
    if storage.has_ended:
        return
    storage.has_ended = True
    for database in storage.databases & storage.created:
        storage.created |= list_database_files(database)
    storage.created = {path for path in storage.created if os.path.lexists(path) and not is_below_link(path)}
    _left.update((path, get_version(path)) for path in storage.created)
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
    for path in sorted(_left if everything else _released, reverse=True):
        if is_created(path) and not is_below_link(path):
            version = _left.pop(path, None)
            try:
                (os.rmdir if os.path.isdir(path) and not os.path.islink(path) else os.remove)(path)
            except OSError:  # it is in use, or has another file in it
                _left[path] = version
    _released.clear()
