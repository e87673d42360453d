"""The copy of a shared folder that exists on this computer. Programs get the copy, so no kill can damage the folder.

What the test itself changes in the real folder is input, and reaches the copy before a program next uses it.
"""

import filecmp
import os
import shutil
from pathlib import Path

from failsim.harness.storage.real_files import DATA_SUFFIXES, Version, get_version, remove_tree, unobserved


def _get_state(path: str) -> tuple[bool, Version]:
    return os.path.lexists(path), get_version(path)


class FolderCopy:
    """`source`: the real path of the user's folder or file. `root`: that of its copy, inside the folder `temporary`."""

    @unobserved()
    def __init__(self, source: str, root: str, temporary: str) -> None:
        self.source = source
        self.root = root
        self._temporary = temporary
        # The test's paths, as they were when last copied. None: it has since replaced or removed one.
        self._inputs: dict[str, tuple[bool, Version] | None] = {}
        os.makedirs(os.path.dirname(root), exist_ok=True)
        for suffix in DATA_SUFFIXES if os.path.isfile(source) else [""]:  # a database needs its log
            self._copy(source + suffix)

    def contains(self, path: str) -> bool:
        return Path(path).is_relative_to(self.source)

    def find_copy(self, path: str) -> str:
        return self.root + path.removeprefix(self.source)

    def find_original(self, path: str) -> str:
        """Return the real path that a path in or near the copy stands for."""
        return os.path.normpath(os.path.join(self.source, os.path.relpath(path, self.root)))

    def _copy(self, path: str) -> None:
        """Devices, pipes and sockets are left out."""
        copy = self.find_copy(path)
        if os.path.islink(path):
            target = os.path.realpath(path)
            if not os.path.lexists(copy):  # one shared folder can be inside another
                os.symlink(self.find_copy(target) if self.contains(target) else target, copy, os.path.isdir(target))
        elif os.path.isdir(path) and path != self._temporary:
            os.makedirs(copy, exist_ok=True)
            for name in os.listdir(path):
                self._copy(os.path.join(path, name))
            shutil.copystat(path, copy)
        elif os.path.isfile(path):
            shutil.copyfile(path, copy)
            shutil.copystat(path, copy)

    @unobserved()
    def is_outdated(self, path: str) -> bool:
        """Return whether a program has changed its copy of this real file, or the names in this real folder."""
        waiting = {each for each, earlier in self._inputs.items() if _get_state(each) != earlier}
        if path in waiting:
            return False
        copy = self.find_copy(path)
        if os.path.isdir(path) and os.path.isdir(copy):
            names = set(os.listdir(path)).symmetric_difference(os.listdir(copy)) - {"__pycache__"}
            return any(os.path.join(path, name) not in waiting for name in names)
        if os.path.isfile(path) and os.path.isfile(copy):
            return get_version(path) != get_version(copy) and not filecmp.cmp(path, copy, shallow=False)
        return os.path.exists(path) != os.path.exists(copy)

    def note_input(self, path: str, *, replaces: bool) -> None:
        """Call this before the test changes a real path. Its size and time may not show that it `replaces` it."""
        self._inputs[path] = None if replaces else self._inputs.get(path, _get_state(path))

    @unobserved()
    def take_inputs(self) -> list[str]:
        """Repeat the test's latest changes in the copy. Return the paths that this changes."""
        changed = []
        for path, earlier in sorted(self._inputs.items()):
            if (current := _get_state(path)) == earlier:
                continue
            self._inputs[path] = current
            copy = self.find_copy(path)
            if os.path.islink(copy) or (os.path.isfile(copy) and not os.path.isfile(path)):
                os.remove(copy)
            elif os.path.isdir(copy) and not (earlier and os.path.isdir(path)):
                remove_tree(copy)
            if os.path.lexists(path):
                os.makedirs(os.path.dirname(copy), exist_ok=True)
                self._copy(path)
            changed.append(copy)
        return changed
