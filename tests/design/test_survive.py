"""`failsim.survive`: documented answers, shared searches, and what must never count as survived."""

import json

import pytest

import failsim
from failsim.api import load_designs
from failsim.design.failures import Kind
from failsim.design.search import review
from failsim.explore.checker.search import StopSearch

SHARE = {"model": "NodeAndFileShareMajority", "witness": r"\\FS\Witness"}

# "Understand cluster and pool quorum" (Microsoft Learn), the overview of cluster quorum. Its 50/50 is `chance`.
DOCUMENTED = {
    (2, False): ["chance", "no", "no"],
    (2, True): ["yes", "no", "no"],
    (3, False): ["yes", "chance", "no"],
    (3, True): ["yes", "yes", "no"],
    (4, False): ["yes", "yes", "chance"],
    (4, True): ["yes", "yes", "yes"],
    (5, False): ["yes", "yes", "yes"],
}


def role(service, **settings):
    return {"resources": {service: settings}}


def design(nodes=2, registry=None, **cluster):
    names = [f"N{number}" for number in range(1, nodes + 1)]
    usual = {"release": 2022, "nodes": names, "quorum": SHARE, "groups": {"App": role("Web")}}
    return load_designs({"cluster": usual | cluster, **({"registry": registry} if registry else {})})[0]


def cell(of, name):
    return review(of, only=lambda each: str(each) == name).cells[0]


@pytest.mark.sampled(one_in=2)
@pytest.mark.parametrize("row", DOCUMENTED, ids=str)
def test_documented_quorum_table(row):
    nodes, has_witness = row
    cluster = design(nodes, quorum=SHARE if has_witness else {"model": "NodeMajority"})
    found = review(cluster, only=lambda each: set(each.kinds) == {Kind.NODE})
    assert list(found.summary.values()) == DOCUMENTED[row]


def test_json_has_summary_and_cells_with_single_failures_first():
    (found,) = failsim.survive(design())
    document = json.loads(json.dumps(found.to_json()))
    assert document["summary"] == {"one_node": "yes", "one_then_another": "no", "two_at_once": "no"}
    assert [each["name"] for each in document["cells"][:4]] == ["node N1", "node N2", "witness", "resource Web"]


def test_equivalent_nodes_share_a_row_but_the_owner_has_its_own():
    found = review(design(4), only=lambda each: each.kinds == (Kind.NODE,))
    rows = [[str(each) for each in (row.combination, *row.equivalent)] for row in found.cells]
    assert rows == [["node N1"], ["node N2", "node N3", "node N4"]]


def test_shared_search_explains_each_role_with_its_own_names():
    groups = {"App": role("Web", possible_owners=["N1"]), "Jobs": role("Queue", possible_owners=["N1"])}
    answer = cell(design(groups=groups), "node N1").roles["Jobs"]
    assert (answer.survives, answer.obstacles[0].resource) == ("no", "Queue")
    assert "Web" not in answer.reason


def test_disabled_service_tells_equal_roles_apart():
    registry = {"N2": {r"HKLM\SYSTEM\CurrentControlSet\Services\Queue": {"Start": 4}}}
    found = cell(design(groups={"App": role("Web"), "Jobs": role("Queue")}, registry=registry), "node N1")
    assert [each.survives for each in found.roles.values()] == ["yes", "no"]


def test_anti_affine_roles_are_searched_together():
    apart = {"properties": {"AntiAffinityClassNames": "apart"}}
    groups = {"App": role("Web") | apart, "Jobs": role("Queue") | apart | {"owner": "N2"}}
    found = cell(design(groups=groups, properties={"ClusterEnforcedAntiAffinity": 1}), "node N1")
    assert [each.survives for each in found.roles.values()] == ["no", "yes"]


@pytest.mark.parametrize("timing", [{"heartbeat": "20min"}, {"witness_check": "3h"}], ids=str)
def test_loss_that_is_noticed_late_is_not_survived(timing):
    assert cell(design(timing=timing), "node N2, then witness").survives == "no"


def test_longest_downtime_has_a_whole_poll_interval():
    slow = role("Web", properties={"LooksAlivePollInterval": 45_000, "IsAlivePollInterval": 90_000})
    assert cell(design(groups={"App": slow}), "resource Web").downtime == 46_500_000  # the poll, a delay and the start


def test_stopped_search_proves_nothing():
    def stop(done, left):
        raise StopSearch("enough")

    (found,) = failsim.survive(design(), progress=stop)
    assert {each.survives for each in found.cells} == {"inconclusive"}
    assert "enough" in found.cells[0].roles["App"].reason


def test_memory_error_keeps_the_other_answers():
    def fill_memory(done, left):
        if done:
            raise MemoryError

    (found,) = failsim.survive(design(), progress=fill_memory)
    assert {each.survives for each in found.cells} == {"yes", "inconclusive"}
    assert any("out of memory" in each.roles["App"].reason for each in found.cells)


def test_cluster_without_roles_is_judged_by_quorum():
    assert list(failsim.survive(design(groups={}))[0].summary.values()) == ["yes", "no", "no"]


def test_changed_design_keeps_its_registry_files(tmp_path):
    (tmp_path / "a.reg").write_text("REGEDIT4\n\n[HKEY_LOCAL_MACHINE\\SOFTWARE\\App]\n", encoding="utf-8")
    text = "cluster: {release: 2022, nodes: [N1, N2], quorum: {model: NodeMajority}}\nregistry: {all: {file: a.reg}}\n"
    (tmp_path / "cluster.yaml").write_text(text, encoding="utf-8")
    (before,) = load_designs(tmp_path / "cluster.yaml")
    after = before.changed("with a witness", quorum=SHARE)
    assert after.scenario.registry == before.scenario.registry
    assert [cell(each, "node N1").survives for each in (before, after)] == ["chance", "yes"]
