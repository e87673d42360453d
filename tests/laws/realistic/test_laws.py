"""The laws in `laws.py` and `history_laws.py` hold on realistic clusters, and each notices a history that breaks it."""

import json
from random import Random

import pytest
from msgspec.structs import replace

import failsim
from failsim.history import events
from tests import sizes
from tests.laws.realistic import history_laws
from tests.laws.realistic.laws import LAWS, ViolationError, assert_law, check_seed
from tests.support.regressions import regression
from tests.support.runs import run_once


@pytest.mark.sampled(one_in=5)
@pytest.mark.parametrize("seed", range(sizes.REALISTIC))
@pytest.mark.parametrize("law", LAWS)
def test_the_law_holds(law, seed):
    check_seed(seed, law)


@pytest.mark.parametrize("law", LAWS)
def test_a_seed_always_gives_the_same_scenario(law):
    assert LAWS[law].draw(Random(1)) == LAWS[law].draw(Random(1)) != LAWS[law].draw(Random(2))


def with_rivals(*steps, **first_resource):
    """Two roles with enforced anti-affinity: A on N1, and B on N2."""
    apart = {"AntiAffinityClassNames": ["Apart"]}
    cluster = {
        "release": "2022",
        "nodes": ["N1", "N2", "N3"],
        "properties": {"ClusterEnforcedAntiAffinity": 1},
        "groups": {
            "A": {"owner": "N1", "properties": apart, "resources": {"AppA": first_resource}},
            "B": {"owner": "N2", "properties": dict(apart), "resources": {"AppB": {}}},
        },
    }
    return {"cluster": cluster, "steps": list(steps), "until": "1h"}


ERROR = events.ErrorCode("ERROR_RESOURCE_FAILED", 5038)


@pytest.mark.parametrize(
    ("law", "kind", "forged"),
    [
        (history_laws.success, events.ResourceState, {"state": "Offline"}),
        (history_laws.success, events.GroupOwner, {"owner": "N1"}),
        (history_laws.failure, events.Command, {"status": 1}),
        (history_laws.failure, events.Completed, {"status": 1, "error": ERROR}),
        (history_laws.anti_affinity, events.ResourceState, {"node": "N2"}),
        (history_laws.possible_owners, events.ResourceState, {"node": "N2"}),
    ],
)
def test_a_forged_history_breaks_the_law(law, kind, forged):
    commands = ["Stop-ClusterGroup A", "Move-ClusterGroup A -Node N3", "Start-ClusterGroup A"]
    scenario = with_rivals({"do": commands}, possible_owners=["N1", "N3"])
    history = run_once(scenario).history
    assert not list(law(scenario, history))
    assert list(law(scenario, [replace(each, **forged) if isinstance(each, kind) else each for each in history]))


@pytest.mark.slow
def test_generated_scenarios_notice_addresses_that_ignore_their_subnet(monkeypatch):
    def run_with_bug(document, seed):
        scenario = failsim.loads(json.dumps(document))
        resources = {name: replace(each, off_subnet=()) for name, each in scenario.cluster.resources.items()}
        cluster = replace(scenario.cluster, resources=resources, network_nodes={})
        return run_once(replace(scenario, cluster=cluster), seed=seed)

    monkeypatch.setattr("tests.laws.realistic.laws.run_once", run_with_bug)
    with pytest.raises(ViolationError, match=r"own_subnet: \w+ is online on N"):
        [check_seed(seed, "own-subnet") for seed in range(20)]


def test_a_deleted_group_does_not_count_against_a_drain():
    commands = ["cluster group Spare /create", "cluster group Spare /delete", "Suspend-ClusterNode N1 -Drain -Wait"]
    assert_law("realistic", with_rivals({"do": commands, "on": "N1"}))


# --- what the laws have found -------------------------------------------------------------------------------


def test_emptying_the_cluster_key_raises_no_error():
    assert_law("realistic", with_rivals({"do": r"New-Item HKLM:\Cluster -Force"}))


@pytest.mark.parametrize(
    "edit",
    [
        r"Remove-ItemProperty HKLM:\SYSTEM\CurrentControlSet\Services\Tcpip\Parameters Hosts",
        r"Copy-ItemProperty HKLM:\SOFTWARE\Fabrikam -Destination HKLM:\SOFTWARE\Contoso -Name Mode",
    ],
)
def test_a_later_restart_changes_no_earlier_event_of_a_procedure(edit):
    steps = {"at": "10000ms", "do": edit}, {"at": "7300000ms", "do": "Restart-Computer -Force"}
    assert_law("later-steps", with_rivals(*steps) | {"until": "3h"})


def test_no_rival_starts_beside_a_virtual_machine_that_has_outlasted_its_cluster_service():
    scenario = with_rivals(
        {"at": "48s", "fault": "freeze", "node": "N2"},
        {"at": "52s", "fault": "stop-service", "node": "N1", "for": "50ms"},
        type="Virtual Machine",
    )
    scenario["cluster"]["nodes"] = ["N1", "N2"]
    scenario["cluster"]["groups"]["A"]["properties"]["Priority"] = 0
    assert_law("crowded", scenario)


def test_a_later_fault_changes_no_handover_of_the_witness():
    assert_law("later-steps", **regression("a fault follows a handover of the witness"))
