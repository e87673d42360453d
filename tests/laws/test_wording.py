"""Wording decides nothing: with nonsense for every failure, cause and assumption, the results stay the same.

All failures get the same word, so one that is identified by its text would also show. `FAILSIM_CLUSTERS` can name a
folder with more cluster files, whose generated suites are then tested too.
"""

import csv
import json
from collections.abc import Callable
from functools import partial
from importlib import import_module
from pathlib import Path
from xml.etree import ElementTree

import pytest
from click.testing import CliRunner, Result

from failsim.cli import main
from failsim.routes import known_failures
from tests.library import FILES
from tests.playground.own_player import list_clusters
from tests.support.builder import fault, nodes
from tests.support.failure_kinds import EDIT, FAILING, KEY
from tests.support.scrambled_notes import scramble_notes

pytestmark = pytest.mark.usefixtures("pytester")  # an empty current folder

CHECK = "check --at-most 50"
SWEEP = "sweep --seeds 3 --jobs 1"

TOLERATED = (
    nodes("A", "B")
    .checkpoint("Shop", "Web", KEY)
    .steps(EDIT)
    .having(may=[fault("crash", "A")], tolerate="1s")
    .expect(writes={"edit": ["kept", "rejected"]})
)

WEAK_CLUSTERS = {
    "no witness": nodes("A", "B", release="2008R2", quorum={"model": "NodeMajority"}).checkpoint("Shop", "Web", KEY),
    "no failover": nodes("A", "B", release=2022)
    .role("Shop", FailoverThreshold=0)
    .resource("Shop", "Web", RestartAction=0),
}


def compare_wordings(decide: Callable[[], object]):
    """Return what is decided, after checking that nonsense gives the same."""
    decided = decide()
    with pytest.MonkeyPatch.context() as patch:
        scramble_notes(patch)
        patch.setattr("failsim.judge.failures.failure.word_reason", lambda _: ("zz", "zz"))
        patch.setattr("failsim.judge.failures.failure.word_line", lambda _: "zz")
        assert decide() == decided, "the wording has changed a result"
    return decided


def call(command: str, *arguments: object) -> Result:
    result = CliRunner().invoke(main, [*command.split(), *map(str, arguments)], catch_exceptions=False)
    assert result.exit_code in (0, 1, 3), result.output
    return result


def decide_file(command: str, path: Path) -> tuple[int, list[tuple[object, ...]]]:
    """Return the exit code, and for each variant its result, number of failures and loss windows."""
    result = call(command, path, "--json")
    printed = json.loads(result.stdout)
    documents = printed if isinstance(printed, list) else [printed]
    return result.exit_code, [(each["passed"], len(each["failures"]), each.get("loss_windows")) for each in documents]


def save(draft, name: str = "test.yaml") -> Path:
    Path(name).write_text(draft.to_yaml(), encoding="utf-8")
    return Path(name)


@pytest.mark.sampled(first=6, one_in=6)
@pytest.mark.parametrize("path", FILES, ids=lambda path: path.stem)
def test_the_library(path):
    for command in ("run", "run --strict", f"{CHECK} --strict"):
        compare_wordings(partial(decide_file, command, path))


@pytest.mark.slow
@pytest.mark.sampled(one_in=4)
@pytest.mark.parametrize("kind", FAILING)
def test_each_kind_of_failure(kind):
    """Nearly all of the library passes, so it has few failures to word."""
    draft, names = FAILING[kind]
    path = save(draft)
    assert (
        compare_wordings(lambda: list(map(known_failures.name_failure, draft.run().as_strict().failure_records)))
        == names
    )
    for command in ("run", CHECK, SWEEP):
        assert compare_wordings(partial(decide_file, f"{command} --strict", path))[0] == 1


@pytest.mark.slow
@pytest.mark.long
@pytest.mark.parametrize(("tolerate", "code"), [("1s", 0), ("1ms", 1)])
def test_a_tolerated_loss(tolerate, code):
    path = save(TOLERATED.having(tolerate=tolerate))
    found, [(_, _, [window])] = compare_wordings(partial(decide_file, "check", path))
    assert (found, window["tolerated"]) == (code, not code)


@pytest.mark.slow
@pytest.mark.long
def test_a_tolerated_loss_in_a_sweep():
    path = save(TOLERATED.cluster(timing={"checkpoint_save": "20s"}).having(tolerate="1min"))
    code, [(_, _, [window])] = compare_wordings(partial(decide_file, "sweep --seeds 40 --jobs 1", path))
    assert (code, window["tolerated"]) == (0, True)


# --- generated suites ---


def generate_suite(cluster: str) -> list[list[str]]:
    """Write a suite, and return the rows of its expected failures without their notes."""
    table = Path("scenarios", "roles.csv")
    table.unlink(missing_ok=True)
    Path("cluster.yaml").write_text(cluster, encoding="utf-8")
    call("init --suite")
    return [row[:4] for row in csv.reader(table.read_text(encoding="utf-8-sig").splitlines()) if row[1:2] == ["fails"]]


def decide_suite(options: str, *paths: str) -> tuple[int, list[tuple[object, ...]]]:
    """Return the exit code, and whether each expectation passes, fails or is an expected failure."""
    result = call(f"report --strict --jobs 1 --format junit --out out {options}", *paths)
    cases = [case for path in sorted(Path("out").rglob("*.xml")) for case in ElementTree.parse(path).iter("testcase")]
    assert cases
    return result.exit_code, [(case.attrib, [child.tag for child in case]) for case in cases]


def compare_suites(cluster: str) -> tuple[int, int]:
    """Return the exit code of a cluster's suite, and the number of its expected failures."""
    rows = compare_wordings(partial(generate_suite, cluster))
    code, _ = compare_wordings(partial(decide_suite, "", "scenarios"))
    for path in sorted({f"scenarios/{item.partition(': ')[0]}.yaml" for _, _, item, _ in rows})[:2]:
        compare_wordings(partial(decide_suite, "--check --at-most 50", path))
        for command in ("run", CHECK, SWEEP):
            compare_wordings(partial(decide_file, f"{command} --strict", Path(path)))
    return code, len(rows)


@pytest.mark.slow
@pytest.mark.long
@pytest.mark.parametrize("name", WEAK_CLUSTERS)
def test_a_suite_with_expected_failures(name):
    code, expected_failures = compare_suites(WEAK_CLUSTERS[name].to_yaml())
    assert code == 0
    assert expected_failures


@pytest.mark.slow
@pytest.mark.long
@pytest.mark.parametrize("path", list_clusters(), ids=lambda path: path.stem)
def test_the_suite_of_a_larger_cluster(path):
    compare_suites(path.read_text(encoding="utf-8"))


# --- the law notices a decision that reads text ---


@pytest.mark.slow
def test_a_planted_parse_of_a_loss_is_noticed(monkeypatch):
    monkeypatch.setattr(
        import_module("failsim.explore.check"), "may_be_unavoidable", lambda line: "(unsaved)" in str(line)
    )
    with pytest.raises(AssertionError, match="the wording has changed"):
        test_a_tolerated_loss("1s", 0)


@pytest.mark.slow
def test_a_planted_parse_of_an_expected_failure_is_noticed(monkeypatch):
    generate_suite(WEAK_CLUSTERS["no witness"].to_yaml())
    monkeypatch.setattr(known_failures, "name_failure", lambda line: str(line).partition(": expected ")[0])
    with pytest.raises(AssertionError, match="the wording has changed"):
        compare_wordings(partial(decide_suite, "", "scenarios"))
