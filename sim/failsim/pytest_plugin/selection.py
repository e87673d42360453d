"""Which files are tests, according to the ini options and the command line. PYTEST_DONT_REWRITE"""

import os
from itertools import dropwhile, takewhile
from pathlib import Path
from typing import TYPE_CHECKING

import pytest

from failsim.files.path_patterns import expand_pattern
from failsim.pytest_plugin.items import near

if TYPE_CHECKING:
    from failsim.gate.config import Target

HEAD = 65536
"""The number of bytes read from a YAML file to decide whether it is a scenario."""

_YAML = (".yaml", ".yml")
_SCRIPTS = (".ps1", ".cmd", ".bat")  # files that are checked when named on the command line, even if not configured


class Selection:
    """The scenario files and scripts to test. Raises `pytest.UsageError` for an ini entry that matches none."""

    def __init__(self, config: pytest.Config) -> None:
        self._config, self._root = config, config.rootpath
        self.scenarios = {file for entry in config.getini("failsim_scenarios") for file in self._find_scenarios(entry)}
        self.overrides = {"every": config.getoption("failsim_check") or None}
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
        if path.suffix.lower() not in _YAML:
            return False
        if self.scenarios and path.resolve() in self.scenarios:
            return True
        if path in self.given:
            return _starts_as_scenario(path)
        return any(parent in self.given for parent in path.parents) and _starts_as_scenario(path, whole=True)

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
        skipped = [pattern for pattern in config.getini("norecursedirs") if Path(pattern).parts]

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
        if os.path.isdir(pattern):
            pattern /= "**/*"
        elif pattern.name == "**":
            pattern /= "*"

        matches = [Path(name) for name in expand_pattern(str(pattern)) if os.path.lexists(name)]
        if files := [file.resolve() for file in matches if file.suffix.lower() in _YAML]:
            return files
        missing = "YAML file" if matches else "file"
        raise pytest.UsageError(
            f"failsim_scenarios: no {missing} in {self._root} matches '{entry}'; "
            "use a pattern such as 'scenarios/**/*.yaml' (with forward slashes), "
            "or failsim_runbooks for scripts and tickets"
        )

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


def _starts_as_scenario(path: Path, *, whole: bool = False) -> bool:
    """Return whether a file starts with `scenario:`. `whole`: also require `cluster:` or `steps:`."""
    try:
        with path.open("rb") as file:
            # Without its null bytes and byte order mark, UTF-16 can be matched as ASCII.
            lines = file.read(HEAD).replace(b"\0", b"").decode("ascii", "ignore").lower().splitlines()
    except OSError:
        return False

    content = [line for line in lines if line.strip() and not line.startswith(("#", "---", "%", "```"))]
    if content and content[0].startswith(("name:", "title:", "cluster:")):  # other files start like this too
        return {"cluster", "steps"} <= {line.partition(":")[0] for line in content}
    if not content or not content[0].startswith("scenario:"):
        return False
    return not whole or any(line.startswith(("cluster:", "steps:")) for line in content)
