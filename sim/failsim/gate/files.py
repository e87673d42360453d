"""Turns the paths of a command line into checks: searches folders and expands patterns.

The order does not depend on the file system: paths as given, and the content of a folder by name.
"""

import os
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from typing import NamedTuple

from failsim.files.path_patterns import expand_pattern, is_searched, list_folder
from failsim.gate.config import CONFIG_FILE, Config, ConfigError, Target, find_config
from failsim.scenario.wrong_file_hints import SCRIPT_SUFFIXES
from failsim.scripts.report.file_report import FileReport

_LITTER = ("._", ".#")
"""Prefixes of the files that macOS and Emacs put beside a script."""


class Selection(NamedTuple):
    """`checks` has a report in place of each path that is invalid. `excluded` counts the named files left out."""

    checks: list[Target | FileReport]
    excluded: int = 0


def select(paths: Sequence[str], overrides: Mapping[str, object], config: Config | None = None) -> Selection:
    """Return the checks for files, folders and patterns. `config` replaces each file's nearest `failsim.toml`."""
    search = _Search(overrides, config)
    for path in paths:
        matches = expand_pattern(path)
        if not matches:
            search.refuse(path, f"{path}: file not found; no file matches the pattern")
        for match in matches:
            if os.path.isdir(match):
                search.add_folder(match, required=match == path)
            else:
                search.add_file(match)

    if not (search.checks or search.excluded):  # patterns that match only folders without scripts
        search.refuse_empty(paths[0])
    return Selection(list(search.checks.values()), len(search.excluded))


class _Search:
    """Collects the checks. Their key is the file and the number of its set of arguments, so none is added twice."""

    def __init__(self, overrides: Mapping[str, object], config: Config | None) -> None:
        self._overrides = overrides
        self._config = config
        self.checks: dict[tuple[str, int], Target | FileReport] = {}
        self.excluded: set[str] = set()

    def add_file(self, file: str) -> None:
        config = self._config_of(Path(file).parent)
        if config is None:
            return
        if config.excludes(file):
            self.excluded.add(_identity(file))
            return
        try:
            for number, target in enumerate(config.targets(file, self._overrides)):
                self.checks.setdefault((_identity(file), number), target)
        except ConfigError as error:
            self.refuse(file, str(error))

    def add_folder(self, folder: str, *, required: bool) -> None:
        """`required`: the user has named this folder, so it is an error if it has neither scripts nor other errors."""
        before = len(self.checks)
        files = list(self._list_scripts(Path(folder), ()))
        for file in files:
            self.add_file(file)
        if required and not files and len(self.checks) == before and self._config_of(Path(folder)):
            self.refuse_empty(folder)

    def refuse(self, path: str, message: str) -> None:
        """Add an error report in place of the checks of a path."""
        self.checks.setdefault((_identity(path), 0), FileReport(file=path, name=path, error=message))

    def refuse_empty(self, folder: str) -> None:
        problem = f"no scripts to check ({', '.join(SCRIPT_SUFFIXES)})"
        remedy = f"name a .txt file directly, or check 'include' and 'exclude' in {CONFIG_FILE}"
        self.refuse(folder, f"{folder}: {problem}; {remedy}")

    def _config_of(self, folder: Path) -> Config | None:
        """None if the folder's configuration is invalid, which is reported once."""
        try:
            return self._config or find_config(folder) or Config()
        except ConfigError as error:
            self.refuse(error.file, str(error))
            return None

    def _list_scripts(self, folder: Path, above: tuple[Path, ...]) -> Iterator[str]:
        """Yield the files to check. Links are followed, except to a folder that contains the link.

        `above`: the real paths of the folders through which the search has come here.
        """
        real = Path(os.path.realpath(folder))
        config = self._config_of(folder)
        if any(parent.is_relative_to(real) for parent in above):
            return
        try:
            entries = list_folder(folder)
        except OSError as error:
            self.refuse(str(folder), f"{folder}: cannot read the folder ({error.strerror}); check its permissions")
            return

        for path in entries:
            if config is not None and config.excludes(path):
                continue
            if os.path.isdir(path):
                if is_searched(path):
                    yield from self._list_scripts(path, (*above, real))
            elif config is not None and _is_checked(path, config):
                yield str(path)


def _identity(path: str) -> str:
    """Links are not resolved: the same script in two folders can have two clusters."""
    return os.path.normcase(os.path.abspath(path))


def _is_checked(path: Path, config: Config) -> bool:
    """A broken link is checked, so that it is reported. A pipe is not, because reading it would wait forever."""
    wanted = path.suffix.lower() in SCRIPT_SUFFIXES or config.includes(path)
    return wanted and not path.name.startswith(_LITTER) and (os.path.isfile(path) or not os.path.exists(path))
