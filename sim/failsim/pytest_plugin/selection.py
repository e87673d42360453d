"""Which files are tests, according to the ini options and the command line. PYTEST_DONT_REWRITE"""

import os
from collections.abc import Iterator
from itertools import dropwhile, takewhile
from pathlib import Path
from typing import TYPE_CHECKING

import pytest

from failsim.files.path_patterns import expand_pattern
from failsim.files.scenario_files import (
    SKIPPED,
    TEST_KEYS,
    is_clearly_scenario,
    is_yaml,
    list_yaml_files,
    may_be_scenario,
    read_keys,
)
from failsim.pytest_plugin.items import is_enabled, near, read_values
from failsim.syntax.sequences import without_key

if TYPE_CHECKING:
    from failsim.gate.config import Target


_SCRIPTS = (".ps1", ".cmd", ".bat")  # files that are checked when named on the command line, even if not configured


class Selection:
    """The scenario files and scripts to test. Raises `pytest.UsageError` for an ini entry that matches none."""

    def __init__(self, config: pytest.Config) -> None:
        self._config = config
        self._root = config.rootpath
        self._named: set[Path] = set()  # the files that an ini entry matches, unlike those in a folder that it matches
        self._skipped: dict[Path, str] = {}  # the files that an ini entry leaves out, with the reason
        self.scenarios = {file for entry in config.getini("failsim_scenarios") for file in self._find_scenarios(entry)}
        self.overrides = {"every": is_enabled(config, "check") or None, "strict": is_enabled(config, "strict") or None}
        self.values = read_values(config)
        self.overrides |= without_key(self.values, "budget")  # not for scripts
        self.targets: dict[str, Target] = {}  # by name; a script's result can depend on the others
        self.runbooks = {file for entry in config.getini("failsim_runbooks") for file in self._find_runbooks(entry)}
        self._resolved = {file.resolve() for file in self.runbooks}
        self._opened: set[Path] = set()  # folders that pytest would skip, but that lead to a configured file

        # `given`: the paths on the command line. A worker of pytest-xdist gets them from the main process.
        worker = getattr(config, "workerinput", None)
        if worker is not None:
            self.given = [Path(path) for path in worker.get("failsim_given", [])]
        elif config.args_source is pytest.Config.ArgsSource.ARGS:
            start = config.invocation_params.dir
            self.given = [(start / str(arg).split("::", maxsplit=1)[0]).resolve() for arg in config.args]
        else:
            self.given = []

    def is_scenario(self, path: Path) -> bool:
        if not is_yaml(path):
            return False
        if self.scenarios and path.resolve() in self.scenarios:
            return True
        if path in self.given:
            return is_clearly_scenario(path) or read_keys(path)[:1] == ["scenario"]
        is_in_folder = any(parent in self.given for parent in path.parents) and not path.name.startswith(".")
        return is_in_folder and is_clearly_scenario(path)

    def is_named(self, path: Path) -> bool:
        """Whether the user named this file, and not only its folder."""
        return path in self.given or path.resolve() in self._named

    def describe_skipped(self) -> Iterator[str]:
        """Name the YAML files that were not tested, although the user may think so."""
        skipped = {} if self.given else {file: why for file, why in self._skipped.items() if not self.is_scenario(file)}
        excluded = self._list_excluded_folders()
        for folder in filter(os.path.isdir, self.given):
            for file in list_yaml_files(folder):
                if not self.is_scenario(file):
                    if may_be_scenario(file) or file in self._skipped:
                        skipped[file] = SKIPPED
                elif file not in self.scenarios:
                    parents = file.relative_to(folder).parents[:-1]
                    if any((folder / parent).match(pattern) for parent in parents for pattern in excluded):
                        skipped[file] = "skipped: 'norecursedirs' excludes its folder; add it to failsim_scenarios"
        return (f"{near(file)}: {why}" for file, why in skipped.items())

    def _list_excluded_folders(self) -> list[str]:
        return [pattern for pattern in self._config.getini("norecursedirs") if Path(pattern).parts]

    def is_runbook(self, path: Path) -> bool:
        if self.runbooks and path.resolve() in self._resolved:
            return True
        return path.suffix.lower() in _SCRIPTS and path.resolve() in self.given

    def extend_search(self) -> None:
        """Make pytest find the configured files that `testpaths` or `norecursedirs` would hide."""
        config = self._config
        from_testpaths = config.args_source is pytest.Config.ArgsSource.TESTPATHS
        base = self._root if from_testpaths else config.invocation_params.dir
        starts = {(base / str(arg)).resolve() for arg in config.args}
        ignored = {Path(path).resolve() for path in config.getoption("ignore") or ()}
        skipped = self._list_excluded_folders()

        outside = []
        for file in sorted((self.scenarios | self.runbooks) - starts):
            # The folders between the file and the folder where pytest starts, innermost first.
            between = list(takewhile(lambda folder: folder.resolve() not in starts, file.parents))
            if len(between) == len(file.parents):  # the file is below no starting folder
                if from_testpaths:
                    outside.append(_as_argument(file))
            elif ignored.isdisjoint((file, *between)):
                # Open the outermost folder that pytest would skip, and those below it.
                self._opened.update(dropwhile(lambda folder: not any(map(folder.match, skipped)), reversed(between)))
        config.args += dict.fromkeys(outside)

    def ignores(self, path: Path) -> bool | None:
        """In a folder that pytest would skip, collect only the configured files. None: pytest decides."""
        if path in self._opened:
            return False
        if path.parent in self._opened:
            return not (self.is_runbook(path) or self.is_scenario(path))
        return None

    def _find_scenarios(self, entry: str) -> list[Path]:
        pattern = self._root / entry
        matches = [Path(name) for name in expand_pattern(str(pattern)) if os.path.lexists(name)]
        named = [path.resolve() for path in matches if is_yaml(path) and not path.is_dir()]
        self._named.update(named)

        listed = [file.resolve() for path in matches if path.is_dir() for file in list_yaml_files(path)]
        self._skipped |= dict.fromkeys(listed, SKIPPED)
        found = list(filter(may_be_scenario, listed))
        if named or any(TEST_KEYS.intersection(read_keys(file)) for file in found):
            return [*named, *found, *self._find_overlooked(pattern)]

        if listed:
            missing = "scenario with steps or expectations"
        elif matches:
            missing = "YAML file"
        else:
            missing = "file"
        raise pytest.UsageError(
            f"failsim_scenarios: no {missing} in {self._root} matches '{entry}'; "
            "use a folder, a pattern such as 'scenarios/*.yaml' (with forward slashes), "
            "or failsim_runbooks for scripts and command lists"
        )

    def _find_overlooked(self, pattern: Path) -> list[Path]:
        """Return the `.yml` scenarios for `FOLDER/*.yaml`, which older suites have, and note those in subfolders."""
        if pattern.name != "*.yaml":
            return []
        if pattern.parent != self._root:
            why = "skipped: no pattern in failsim_scenarios matches it; name the folder instead"
            self._skipped |= {file: why for file in list_yaml_files(pattern.parent) if is_clearly_scenario(file)}
        files = map(Path, expand_pattern(str(pattern.with_suffix(".yml"))))
        return [file.resolve() for file in files if is_clearly_scenario(file)]

    def _find_runbooks(self, entry: str) -> list[Path]:
        from failsim.gate.config import Target, find_targets  # noqa: PLC0415 - only if there are scripts
        from failsim.gate.files import select  # noqa: PLC0415

        checks = select([near(self._root / entry)], self.overrides).checks
        if not checks:
            raise pytest.UsageError(f"failsim_runbooks: failsim.toml excludes every match of '{entry}'; remove one")

        files = []
        for check in checks:
            if not isinstance(check, Target):
                raise pytest.UsageError(f"failsim_runbooks: {check.error}")
            file = Path(os.path.abspath(check.file))
            if not file.is_file():
                raise pytest.UsageError(
                    f"failsim_runbooks: no file in {self._root} matches '{entry}'; "
                    "use a pattern with forward slashes, such as 'changes/*.ps1'"
                )
            self.targets |= {target.name: target for target in find_targets(near(file), self.overrides)}
            files.append(file)
        return files


SELECTION = pytest.StashKey[Selection]()


def _as_argument(file: Path) -> str:
    """pytest rejects a path with a bracket as an argument, so name the nearest folder without one."""
    return str(next(path for path in (file, *file.parents) if "[" not in str(path)))
