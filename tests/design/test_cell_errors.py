"""An internal error in one cell of a review is named, never passes, and leaves the other cells their answers."""

import json
from importlib import import_module

import pytest
from click.testing import CliRunner
from msgspec.structs import asdict

import failsim
from failsim.cli import main
from failsim.design import search, searches
from failsim.design.failures import Failure, Kind
from failsim.design.searches import PartSearch
from tests.design.command import run_survive
from tests.design.small_designs import LAN, MAJORITY, MEASURED, document
from tests.smoke.tables import collected, write_files

CLUSTER = document(timing=MEASURED)
CABLES = str(Failure(Kind.CABLE, node="A", is_local=True))


class BrokenSearch(PartSearch):
    """Stands for a search with a bug, also in a worker process."""

    def run(self, *_):
        raise AssertionError("planted")


@pytest.fixture
def break_search(monkeypatch):
    build = search._Reviewer._build_search

    def plant(name, is_affected=lambda design: True):
        def build_or_break(reviewer, part, combination):
            is_broken = str(combination) == name and is_affected(reviewer.design)
            built = build(reviewer, part, combination)
            return BrokenSearch(**asdict(built)) if is_broken else built

        monkeypatch.setattr(search._Reviewer, "_build_search", build_or_break)

    return plant


def assert_reported(result, name):
    assert result.exit_code == 4
    assert f"internal error: AssertionError('planted'), in the cell '{name}'. This is a bug" in result.stderr
    assert "PASS" not in result.stdout


@pytest.mark.parametrize("options", ["", "--require one-node --page a.html --csv a.csv"])
def test_the_other_cells_are_printed(break_search, options):
    break_search("witness")
    result = run_survive(CLUSTER, f"--jobs 1 {options}")
    assert_reported(result, "witness")
    assert "Node A" in result.stdout
    assert "INCONCLUSIVE: cluster.yaml: failsim had an internal error in the cell 'witness'" in result.stdout


@pytest.mark.parametrize("jobs", [1, pytest.param(2, marks=pytest.mark.slow)])
def test_json_has_no_pass(break_search, monkeypatch, jobs):
    monkeypatch.setattr(searches, "POOL_AFTER", 1)
    break_search("witness")
    result = run_survive(CLUSTER, f"--json --require one-node --jobs {jobs}")
    assert_reported(result, "witness")
    (found,) = json.loads(result.stdout)
    assert (found["passed"], found["result_summary"]["passed"]) == (None, None)
    assert (found["summary"]["one_node"], found["conclusion"]["undecided"]) == ("yes", ["witness"])


def test_an_error_in_a_run_of_the_whole_cluster_withdraws_the_answer(monkeypatch):
    module = import_module("failsim.design.cross_check")
    run_example = module.run_example

    def run_or_break(design, combination, slowest_for):
        return BrokenSearch.run(None) if str(combination) == "node A" else run_example(design, combination, slowest_for)

    monkeypatch.setattr(module, "run_example", run_or_break)
    assert_reported(run_survive(CLUSTER, "--require one-node --jobs 1"), "node A")


@pytest.mark.slow
def test_an_optional_cell_is_not_left_out(break_search):
    break_search(CABLES)
    assert_reported(run_survive(document(timing=MEASURED, networks=LAN), "--no-suggest --jobs 1"), CABLES)


@pytest.mark.slow
@pytest.mark.parametrize("broken", ["cluster.yaml", "old.yaml"])
def test_a_comparison_does_not_pass(break_search, tmp_path, broken):
    (old := tmp_path / "old.yaml").write_text(json.dumps(CLUSTER), encoding="utf-8")
    break_search("witness", lambda design: design.name.endswith(broken))
    assert_reported(run_survive(CLUSTER, f"--baseline {old} --jobs 1"), "witness")


@pytest.mark.slow
def test_a_comparison_does_not_pass_if_the_baseline_lacks_the_pair(break_search, tmp_path):
    (old := tmp_path / "old.yaml").write_text(json.dumps(document(timing=MEASURED, quorum=MAJORITY)), encoding="utf-8")
    break_search("node A, then witness")
    assert_reported(run_survive(CLUSTER, f"--baseline {old} --jobs 1"), "node A, then witness")


@pytest.mark.slow
def test_a_change_with_an_error_is_not_suggested(break_search):
    without_witness = document(timing=MEASURED, quorum=MAJORITY)
    break_search("witness", lambda design: design.plan.quorum.has_witness)
    result = run_survive(without_witness, "--json --jobs 1")
    assert_reported(result, "witness")
    assert not [each for each in json.loads(result.stdout)[0]["suggestions"] if "witness" in each["change"]]


def test_the_python_api_raises_the_error_and_names_the_cell(break_search):
    break_search("witness")
    with pytest.raises(AssertionError, match="planted") as raised:
        failsim.survive(CLUSTER)
    assert raised.value.__notes__ == ["in the cell 'witness'"]


def test_an_audit_names_the_cell_and_does_not_pass(break_search, monkeypatch, tmp_path):
    monkeypatch.chdir(tmp_path)
    write_files(collected({"A/app.reg": 80, "B/app.reg": 80}, quorum={"QuorumType": "NodeMajority"}))
    break_search("node A")
    assert_reported(CliRunner().invoke(main, ["audit", "collected"]), "node A")
