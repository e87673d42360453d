"""pytest plugin: runs each scenario file as a test. A failure shows what reverted the write and how to fix it.

Collects: YAML files matched by the ini option `failsim_scenarios` (globs and folders, relative to the rootdir), even
          outside `testpaths`; and files or folders on the command line, if the file starts with `scenario:`. A glob or
          folder that matches nothing is an error, because nothing would be tested.
Open:     a scenario with time ranges or optional faults runs once, and the summary counts these. `--failsim-check`
          explores every schedule, and fails if one breaks an expectation or the search is incomplete.
Goldens:  a verdict saved under `failsim_verdicts` (`reports/verdicts`) must be reproduced, line by line.
          `--failsim-update` saves the verdicts of passing scenarios, to be reviewed as a diff.
Never:    imports more than pytest before there is a scenario to run; collects an unrelated YAML file.

PYTEST_DONT_REWRITE: this module has no assertions that are useful to a test's author.
"""

from __future__ import annotations

import os
from collections.abc import Generator, Iterable, Iterator
from difflib import unified_diff
from glob import glob
from pathlib import Path
from typing import TYPE_CHECKING, Any

import pytest

if TYPE_CHECKING:
    from failsim.judge.verdict import Verdict
    from failsim.scenario.model import Scenario

HEAD = 65536
"""The number of bytes read from a YAML file to decide whether it is a scenario."""

ONCE = "failsim ran one schedule"
"""The name under which an item reports that its scenario has other schedules."""

NOTED = "failsim note"
"""The name under which an item reports a command that was not reached, or an assumption.

They are no Python warnings, which `-W error` would turn into failures.
"""

UPDATED = "failsim golden verdict"
"""The name under which an item reports the golden verdict that it has written (also from a worker of xdist)."""


# --- options ------------------------------------------------------------------------------------------------------


def pytest_addoption(parser: pytest.Parser) -> None:
    group = parser.getgroup("failsim", "failsim: scenarios as tests")
    group.addoption(
        "--failsim-update",
        action="store_true",
        help="Save the results of passing scenarios as their expected output, instead of comparing with it.",
    )
    group.addoption(
        "--failsim-check",
        action="store_true",
        help="Check every possible timing of scenarios that have time ranges or optional faults.",
    )
    parser.addini(
        "failsim_scenarios", "Scenario files, as globs or folders relative to the rootdir.", type="args", default=[]
    )
    parser.addini("failsim_verdicts", "Folder for the results that --failsim-update saves.", default="reports/verdicts")


def pytest_configure(config: pytest.Config) -> None:
    """Register the markers and select the scenario files."""
    config.addinivalue_line("markers", "failsim(profile, policy): a failsim scenario, run as a test")
    config.addinivalue_line(
        "markers", "failsim_open: a scenario with time ranges or optional faults; see --failsim-check"
    )
    config.stash[_CHOSEN] = chosen = _Chosen(config)
    if config.args_source is pytest.Config.ArgsSource.TESTPATHS:
        config.args += chosen.beyond([config.rootpath / str(path) for path in config.args])


@pytest.hookimpl(optionalhook=True)
def pytest_configure_node(node: Any) -> None:
    """Pass the command-line paths to an xdist worker, which cannot tell them from ini paths."""
    node.workerinput["failsim_given"] = [str(path) for path in node.config.stash[_CHOSEN].given]


class _Chosen:
    """The set of scenario files to run."""

    def __init__(self, config: pytest.Config) -> None:
        self._root = config.rootpath
        self._globs: list[str] = config.getini("failsim_scenarios")
        self._named: set[Path] | None = None
        self._refuse_names_of_nothing()
        worker = getattr(config, "workerinput", None)
        if worker is not None:
            self.given = [Path(path) for path in worker.get("failsim_given", [])]
        elif config.args_source is pytest.Config.ArgsSource.ARGS:
            start = config.invocation_params.dir
            self.given = [(start / str(arg).split("::", maxsplit=1)[0]).resolve() for arg in config.args]
        else:
            self.given = []

    def __contains__(self, path: Path) -> bool:
        if self._globs and path.resolve() in self._globbed():
            return True
        if path in self.given:
            return _starts_as_scenario(path)
        return any(parent in self.given for parent in path.parents) and _starts_as_scenario(path, whole=True)

    def beyond(self, testpaths: Iterable[Path]) -> list[str]:
        """Return the configured scenarios that are outside `testpaths`."""
        reached = {path.resolve() for path in testpaths}
        return [str(file) for file in sorted(self._globbed()) if not reached & {file, *file.parents}]

    def _globbed(self) -> set[Path]:
        if self._named is None:
            self._named = {file for each in self._globs for file in self._files(each)}
        return self._named

    def _files(self, named: str) -> Iterator[Path]:
        inside = [f"{named}/**/*.yaml", f"{named}/**/*.yml"] if (self._root / named).is_dir() else [named]
        for each in inside:
            yield from ((self._root / name).resolve() for name in glob(each, root_dir=self._root, recursive=True))

    def _refuse_names_of_nothing(self) -> None:
        for each in self._globs:
            if not any(self._files(each)):
                raise pytest.UsageError(
                    f"failsim_scenarios: no file in {self._root} matches '{each}'; "
                    "use a pattern such as 'scenarios/**/*.yaml'"
                )


_CHOSEN = pytest.StashKey[_Chosen]()
_RUNS = pytest.StashKey["list[Verdict]"]()


def _starts_as_scenario(path: Path, *, whole: bool = False) -> bool:
    """Return whether a file starts with `scenario:`. `whole`: also require `cluster:` or `steps:`."""
    try:
        with path.open("rb") as file:
            lines = file.read(HEAD).decode("utf-8-sig", "replace").splitlines()
    except OSError:
        return False
    words = [line for line in lines if line.strip() and not line.startswith(("#", "---", "%"))]
    if not words or not words[0].startswith("scenario:"):
        return False
    return not whole or any(line.startswith(("cluster:", "steps:")) for line in words)


# --- scenarios as tests -------------------------------------------------------------------------------------------


def pytest_collect_file(file_path: Path, parent: pytest.Collector) -> pytest.Collector | None:
    """Return a collector for a scenario file, or None for any other file."""
    if file_path.suffix.lower() not in (".yaml", ".yml") or file_path not in parent.config.stash[_CHOSEN]:
        return None
    collector: pytest.Collector = ScenarioFile.from_parent(parent, path=file_path)
    return collector


class ScenarioFile(pytest.File):
    """A scenario file, collected as one test or as a one-line error if it is invalid."""

    def collect(self) -> Iterator[pytest.Item]:
        """Load the scenario, for its title and labels."""
        from failsim.scenario.loader import load  # noqa: PLC0415
        from failsim.syntax.yaml_document import ScenarioError  # noqa: PLC0415 - who has no scenarios imports nothing

        try:
            scenario = load(_near(self.path))
        except ScenarioError as error:
            raise self.CollectError(str(error)) from None
        yield ScenarioItem.from_parent(self, name=_readable(scenario.title), scenario=scenario)


class ScenarioItem(pytest.Item):
    """A test that passes if all expectations are met and the golden verdict, if any, is reproduced.

    `-k` matches its file, title and write labels; `-m` matches the marker `failsim`.
    """

    def __init__(self, *, scenario: Scenario, **kwargs: Any) -> None:
        super().__init__(**kwargs)
        self.scenario = scenario
        cluster = scenario.cluster
        self.add_marker(pytest.mark.failsim(profile=str(cluster.profile), policy=str(cluster.policy)))
        from failsim.explore.runs.open_choices import open_choice_names  # noqa: PLC0415 - who has no scenarios imports nothing

        self.open = bool(open_choice_names(scenario))
        if self.open:
            self.add_marker("failsim_open")
        self.extra_keyword_matches.update(step.label for step in scenario.steps if step.label is not None)

    def runtest(self) -> None:
        """Run it. Raises OutcomeError."""
        from failsim.api import run  # noqa: PLC0415
        from failsim.report.account import notes  # noqa: PLC0415
        from failsim.report.failure_text import explain_failures, render_golden  # noqa: PLC0415

        verdict = run(self.scenario)
        self.user_properties += [(NOTED, f"{verdict.file}: {line}") for line in notes(verdict)]
        if not verdict.begin.expect.stated and not self.golden.exists():
            said = f"{verdict.file} has no expectations; add 'expect:', or save its result with --failsim-update"
            self.warn(pytest.PytestWarning(said))
        if verdict.passed is False:
            told = [
                *explain_failures(verdict, verdict.failures),
                "",
                f"For the full timeline: failsim run {verdict.file}",
            ]
            raise OutcomeError(verdict.failures[0], told)
        if verdict.passed is None:
            raise OutcomeError(f"inconclusive: {verdict.undecided[0]}", list(verdict.undecided))
        if self.open and self.config.getoption("failsim_check"):
            self._explore()
        elif self.open:
            self.user_properties.append((ONCE, verdict.file))
        found = render_golden(verdict)
        if self.config.getoption("failsim_update"):
            self._update(found)
        else:
            self._compare(found)

    def _explore(self) -> None:
        """Check every schedule. Raises OutcomeError for a counterexample or an incomplete check."""
        from failsim.api import check, replay  # noqa: PLC0415
        from failsim.report.failure_text import explain_failures  # noqa: PLC0415

        checked = check(self.scenario)
        if checked.counterexample is not None:
            verdict = replay(checked.counterexample, self.scenario)
            told = [
                *explain_failures(verdict, verdict.failures),
                "",
                f"To repeat this run: failsim replay {verdict.replay}",
            ]
            raise OutcomeError(f"fails for some timings: {(*verdict.failures, *checked.failures)[0]}", told)
        if not checked.passed:
            headline = f"inconclusive: no failure in {checked.schedules:,} timings, but the check is incomplete"
            raise OutcomeError(headline, [headline, *checked.left])

    @property
    def golden(self) -> Path:
        """The golden verdict's path, which mirrors the scenario's path under the verdict folder."""
        root = self.config.rootpath
        folder = root / str(self.config.getini("failsim_verdicts"))
        inside = self.path.relative_to(root) if self.path.is_relative_to(root) else Path(self.path.name)
        return folder / inside.with_suffix(".txt")

    def _update(self, found: str) -> None:
        path = self.golden
        if _read(path) == found:
            return
        path.parent.mkdir(parents=True, exist_ok=True)
        aside = path.with_name(f"{path.name}.{os.getpid()}.part")
        aside.write_text(found, encoding="utf-8", newline="\n")
        aside.replace(path)
        self.user_properties.append((UPDATED, _near(path)))

    def _compare(self, found: str) -> None:
        from failsim.report.failure_text import extract_stable_lines  # noqa: PLC0415

        path = self.golden
        name = _near(path)
        wanted = _read(path)
        if wanted == found or (wanted is None and not path.parent.is_dir()):
            return
        if wanted is not None and extract_stable_lines(wanted) == extract_stable_lines(found):
            return
        if wanted is None:
            headline = f"golden verdict {name} not found; create it with 'pytest --failsim-update'"
            raise OutcomeError(headline, [headline])
        headline = f"the result differs from {name}; to accept the change, run 'pytest --failsim-update'"
        difference = unified_diff(wanted.splitlines(), found.splitlines(), name, "this run", n=1, lineterm="")
        raise OutcomeError(headline, [headline, "", *difference])

    def repr_failure(self, excinfo: pytest.ExceptionInfo[BaseException], style: Any = None) -> Any:
        """Show an OutcomeError's explanation. Any other exception is a bug, and keeps its traceback."""
        if not isinstance(excinfo.value, OutcomeError):
            return super().repr_failure(excinfo, style)
        # Use pytest's own classes, which xdist can serialize from its workers.
        from _pytest._code import code  # noqa: PLC0415

        entry = code.ReprEntryNative([f"{line}\n" for line in excinfo.value.story])
        return code.ReprExceptionInfo(
            reprtraceback=code.ReprTraceback([entry], None, "native"),
            reprcrash=code.ReprFileLocation(_near(self.path), 1, excinfo.value.headline),
        )

    def reportinfo(self) -> tuple[Path, int, str]:
        """File, line and title."""
        return self.path, 0, self.name


class OutcomeError(Exception):
    """An unexpected scenario result, with a one-line headline and a longer explanation."""

    def __init__(self, headline: str, story: Iterable[str]) -> None:
        super().__init__(headline)
        self.headline = headline
        self.story = tuple(story)


def _readable(title: str) -> str:
    """Convert a title to a test name: one line, without pytest's `::` separator."""
    shown = "".join(char if char.isprintable() else " " for char in title)
    return " ".join(shown.split()).replace("::", ":")


def _near(path: Path) -> str:
    """Return the path relative to the working directory, if it is inside it."""
    here = Path.cwd()
    return (path.relative_to(here) if path.is_relative_to(here) else path).as_posix()


def _read(path: Path) -> str | None:
    try:
        return path.read_text(encoding="utf-8")
    except FileNotFoundError:
        return None


def pytest_terminal_summary(terminalreporter: pytest.TerminalReporter, config: pytest.Config) -> None:
    """Report scenarios with unchecked schedules, notes, and the golden verdicts that were written."""
    reports = [report for how in ("passed", "failed") for report in terminalreporter.stats.get(how, [])]
    once = sum(name == ONCE for report in reports for name, _ in getattr(report, "user_properties", ()))
    if once:
        terminalreporter.line(
            f"failsim: scenarios that ran with only one of their possible timings: {once}; "
            "use --failsim-check to check every timing"
        )
    for line in (value for each in reports for name, value in getattr(each, "user_properties", ()) if name == NOTED):
        terminalreporter.line(f"failsim: {line}")
    if not config.getoption("failsim_update"):
        return
    passed, failed = (terminalreporter.stats.get(how, []) for how in ("passed", "failed"))
    written = sorted(value for report in passed for name, value in report.user_properties if name == UPDATED)
    terminalreporter.section("golden verdicts")
    for path in written:
        terminalreporter.line(path)
    left = sum("failsim" in report.keywords for report in failed)
    if written or not left:
        terminalreporter.line(f"{len(written)} written; review them as a diff" if written else "all are up to date")
    if left:
        terminalreporter.line(f"{left} not written, because only passing scenarios are saved")


# --- scenarios in tests -------------------------------------------------------------------------------------------


class Failsim:
    """The fixture: runs scenarios from within a test. Files are looked for beside the test, then in the root.

    It hides the package of its own name in the test that takes it, so it has all that the package has.
    """

    def __init__(self, folders: tuple[Path, ...], runs: list[Verdict]) -> None:
        self._folders = folders
        self._runs = runs

    def __getattr__(self, name: str) -> Any:
        import failsim  # noqa: PLC0415

        return getattr(failsim, name)

    def load(self, file: str | Path) -> Scenario:
        """The scenario in a file. Raises `failsim.ScenarioError`."""
        from failsim.scenario.loader import load  # noqa: PLC0415

        found = (folder / file for folder in self._folders if (folder / file).exists())
        return load(_near(next(found, self._folders[0] / file)))

    def run(self, scenario: str | Path | Scenario, **how: Any) -> Verdict:
        """Run a scenario once, as `failsim.run` does and with its options (`seed`, `policy`, ...)."""
        from failsim.api import run  # noqa: PLC0415

        verdict = run(self.load(scenario) if isinstance(scenario, str | Path) else scenario, **how)
        self._runs.append(verdict)
        return verdict


@pytest.fixture
def failsim(request: pytest.FixtureRequest) -> Failsim:
    """Run scenarios within a test: `failsim.run("file.yaml").writes["edit"].fate`; if it fails, it tells the story."""
    runs = request.node.stash.setdefault(_RUNS, [])
    return Failsim((request.path.parent, request.config.rootpath), runs)


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(item: pytest.Item) -> Generator[None, pytest.TestReport, pytest.TestReport]:
    """Append the verdicts of a failed test's runs to its report."""
    report = yield
    if report.failed and report.when == "call" and _RUNS in item.stash:
        from failsim.report.failure_text import render_golden  # noqa: PLC0415

        for verdict in item.stash[_RUNS]:
            report.sections.append((f"failsim: {verdict.file or verdict.begin.scenario}", render_golden(verdict)))
    return report
