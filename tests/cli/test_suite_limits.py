"""The limits of a new suite hold for every timing and for a larger cluster, but not for a slower one."""

from pathlib import Path

import pytest

import failsim
from failsim.judge.failures.stored_failures import name_failure
from failsim.routes.tests import RunSettings, judge_scenario
from tests.laws.realistic.new_suites import create_suite

CLUSTER = """cluster:
  release: 2022
  nodes: [A, B]
  quorum: NodeAndDiskMajority
  groups:
    Shop: {resources: {Web: {timing: {resource_online: 20s}}}}
"""


def list_failures(folder, cluster, pattern="*", *, check=False):
    """Return the names of the unexpected failures by file."""
    (folder / "cluster.yaml").write_text(cluster, "utf-8")
    settings, failures = RunSettings(check=check, strict=True), {}
    for test in failsim.find_scenarios(f"{folder}/scenarios/{pattern}.yaml"):
        result = judge_scenario(test, settings.run(test), settings)
        if not (result.passed or result.expected_failure):
            failures[Path(test.file).stem] = list(map(name_failure, result.failure_records))
    return failures


@pytest.mark.slow
@pytest.mark.parametrize("nodes", ["A, B", pytest.param("A, B, C, D", marks=pytest.mark.long)])
def test_a_larger_cluster_passes_and_a_slower_role_fails(tmp_path, nodes):
    create_suite(tmp_path, CLUSTER.replace("A, B", nodes))
    larger = CLUSTER.replace("A, B", f"{nodes}, E, F")
    larger += "    New: {resources: {App: {timing: {resource_online: 170s}}}}\n"
    assert list_failures(tmp_path, larger) == {}

    for name in ("move", "patch-night", "killed-process"):
        assert list_failures(tmp_path, larger.replace("20s", "30s"), name) == {name: ["roles: Shop: max_outage"]}


def test_one_more_outage_fails(tmp_path, choose_tests):
    choose_tests("move")
    create_suite(tmp_path, CLUSTER)
    file = tmp_path / "scenarios" / "move.yaml"
    file.write_text(file.read_text().replace("\nexpect:", "\n  - wait: 1s\n  - do: Move-ClusterGroup <role>\nexpect:"))
    assert list_failures(tmp_path, CLUSTER, "move") == {"move": ["roles: Shop: max_outages"]}


@pytest.mark.parametrize("owners", ["A, B", "A, B, C"])
def test_the_limit_covers_an_owner_that_holds_the_witness(tmp_path, choose_tests, owners):
    """The last node holds the witness in the slowest runs, but here it has no vote."""
    choose_tests("crash")
    cluster = r"""cluster:
  release: 2012 R2
  nodes: [A, B, C]
  node_properties: {C: {NodeWeight: 0}}
  quorum: {model: NodeAndFileShareMajority, witness: '\\FILES\Witness'}
  roles: {Shop: {service: Web, owner: B, possible_owners: [OWNERS]}}
""".replace("OWNERS", owners)
    create_suite(tmp_path, cluster)
    assert list_failures(tmp_path, cluster, "crash", check=True) == {}


@pytest.mark.slow
def test_a_failure_in_another_timing_is_expected_but_excuses_no_limit(tmp_path):
    cluster = CLUSTER.replace("NodeAndDiskMajority", "NodeMajority")
    create_suite(tmp_path, cluster)
    assert list_failures(tmp_path, cluster) == list_failures(tmp_path, cluster, check=True) == {}
    slower = cluster.replace("20s", "2min")
    for check in (False, True):
        assert list_failures(tmp_path, slower, "crash", check=check) == {"crash": ["roles: Shop: max_outage"]}


@pytest.mark.long
@pytest.mark.slow
def test_a_known_loss_of_quorum_covers_a_new_role(tmp_path):
    cluster = CLUSTER.replace("A, B]", "A, B, C]\n  sites: {East: [A, B], West: [C]}").replace("AndDisk", "")
    create_suite(tmp_path, cluster)
    assert list_failures(tmp_path, cluster + "    New: {resources: {App: {}}}\n", "lost-site") == {}


@pytest.mark.long
@pytest.mark.slow
def test_the_limits_cover_a_timing_between_the_extremes(tmp_path):
    """The crash takes longest if the owner has the quorum disk, and the possible owners are neither first nor last."""
    cluster = """cluster:
      release: 2008 R2
      nodes: [A, B, C, D]
      quorum: DiskOnly
      groups: {Shop: {owner: B, resources: {Web: {possible_owners: [B, C]}}}}
    """
    create_suite(tmp_path, cluster)
    assert list_failures(tmp_path, cluster, "crash", check=True) == {}
