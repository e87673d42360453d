"""Finds the files that a procedure names in subfolders, and in parent folders of the same Git repository.

Invariant: no hidden file and no link is returned, and nothing outside the repository. Without a repository, nothing
           above the script's folder is returned.
"""

from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path

from failsim.files.supplied import ALL_SCRIPTS
from failsim.syntax import lazy_re as re

# The ways in which a script reaches a parent folder: `\..`, `..\`, `Split-Path` and `.Parent`.
_GOES_UP = re.compile(r"""[\\/]\.\.|\.\.[\\/'"]|split-path|\.parent\b""")
_SIMULATED_MODULES = ("dbatools", "sqlserver", "sqlps", "failoverclusters")
_MAX_LISTED = 500


def find_root(folder: Path) -> Path:
    """Return the root of the repository that contains a folder, or else the folder."""
    return next((ancestor for ancestor in (folder, *folder.parents) if (ancestor / ".git").exists()), folder)


def find_named_files(script: Path, root: Path, text: str) -> Iterator[Path]:
    """Yield the files whose names, and the names of the folders that lead to them, are in a lowercase text.

    If the text lists scripts, also yield all scripts in these folders, and `ALL_SCRIPTS` for each complete listing.
    """

    def is_named(name: str) -> bool:
        # `lib` is named in `.\lib\x.ps1` and in `%~dp0lib`, but not in `stdlib`, `library` or `lib-old`.
        return name in text and re.search(rf"(?<![a-z]){re.escape(name)}(?![\w-])", text) is not None

    parents = [parent for parent in script.parent.parents if parent.is_relative_to(root) and _GOES_UP.search(text)]
    folders = [script.parent, *parents]  # grows as the loop finds named subfolders
    for folder in folders:
        with suppress(OSError):
            for path in sorted(folder.iterdir()):
                name, stem = path.name.lower(), path.stem.lower()
                # A module is imported by its name without the extension.
                is_module = name.endswith((".psm1", ".psd1")) and stem not in _SIMULATED_MODULES
                if not is_named(stem if is_module else name) or name.startswith(".") or path.is_symlink():
                    continue
                if path.is_file() and path.suffix:
                    yield path
                elif path.is_dir() and path not in folders and name not in _SIMULATED_MODULES:
                    folders.append(path)

            # The folder that contains the script is listed only if the script is a module.
            may_list = not script.is_relative_to(folder) or script.suffix.lower() == ".psm1"
            if ALL_SCRIPTS in text and may_list and folder not in parents:
                yield from _list_scripts(folder)


def _list_scripts(folder: Path) -> list[Path]:
    """Return all scripts in and below a folder, then `ALL_SCRIPTS`; nothing if the listing cannot be complete."""
    scripts = [path for path in sorted(folder.rglob("*")) if path.suffix.lower() == ".ps1" or path.is_symlink()]
    for path in scripts:
        is_hidden = "/." in f"/{path.relative_to(folder).as_posix()}"
        if is_hidden or path.is_symlink():
            return []
    return [*scripts, folder / ALL_SCRIPTS] if len(scripts) <= _MAX_LISTED else []
