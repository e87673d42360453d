"""Results that depend on where a checkpoint, a running command or the witness is."""

from typing import Any

import pytest

import failsim
from failsim.history.events import Completed

KEY = r"HKLM\SOFTWARE\Orders"


def simulate(nodes: str = "ABC", more: Any = None, **quorum: str) -> failsim.Simulation:
    groups = {"Orders": {"resources": {"Orders": {"checkpoints": [r"SOFTWARE\Orders"]}, **(more or {})}}}
    cluster = {"release": "2022", "nodes": list(nodes), "quorum": {"model": "NodeMajority"} | quorum, "groups": groups}
    return failsim.Simulation({"cluster": cluster, "registry": {"all": {KEY: {"Port": 80}}}})


@pytest.mark.parametrize("added", [f"{KEY} /v New /d 1", rf"{KEY}\Sub /v New /d 1"])
def test_restore_deletes_what_only_the_owner_has(added: str) -> None:
    sim = simulate()
    sim.do(rf"reg save {KEY} C:\old.hiv", on="B")
    sim.do(f"reg add {added} /f", on="A")
    sim.advance("10s")
    sim.do(rf"reg restore {KEY} C:\old.hiv", on="B", label="rollback")
    sim.do("Move-ClusterGroup Orders -Node B")
    assert set(sim.result().fates["rollback"]) == {("lost", "wrong-node")}


@pytest.mark.parametrize(
    ("model", "lost", "fates"),
    [
        ("NodeMajority", "ABC", ["lost", "lost"]),
        ("NodeMajority", "AB", ["kept", "lost"]),
        ("NodeMajority", "AC", ["kept", "kept"]),
        ("NodeAndDiskMajority", "ABC", ["kept", "kept"]),
    ],
)
def test_checkpoint_needs_a_surviving_disk_even_if_no_cluster_forms(model: str, lost: str, fates: list[str]) -> None:
    sim = simulate(model=model)
    sim.do(f"reg add {KEY} /v First /d 1 /f", on="A")
    sim.advance("10s")
    sim.fault("crash", node="C")
    sim.advance("1min")
    sim.do(f"reg add {KEY} /v Second /d 1 /f", on="A")
    sim.advance("10s")
    for node in lost:
        sim.fault("disk-loss", node=node)
    assert [write.fate for write in sim.result().writes] == fates


@pytest.mark.parametrize(("where", "status"), [({"on": "A"}, 1), ({"on": "C"}, 0), ({}, 1)])
def test_waiting_command_fails_with_its_node(where: dict[str, str], status: int) -> None:
    sim = simulate()
    sim.do("Move-ClusterGroup Orders -Node B")
    sim.do("Stop-ClusterGroup Orders -Wait 60", wait=False, **where)
    sim.advance("100ms")
    sim.fault("crash", node="A")
    sim.advance("2min")
    assert [event.status for event in sim.result().history if isinstance(event, Completed)][-1] == status


@pytest.mark.quick(one_in=2)
@pytest.mark.parametrize("is_resource", [False, True])
@pytest.mark.parametrize(("server", "is_outside"), [("a.contoso.com", False), ("10.0.0.5", False), ("alias", True)])
def test_share_fails_with_its_node_or_is_said_to_be_outside(server: str, is_outside: bool, is_resource: bool) -> None:
    path = rf"\\{server}\Witness"
    resources = {"IP": {"type": "IP Address", "parameters": {"Address": "10.0.0.5"}}}
    if is_resource:  # as in a collected cluster
        resources["W"] = {"type": "File Share Witness", "parameters": {"SharePath": path}}
    sim = simulate("AB", resources, model="NodeAndFileShareMajority", witness="W" if is_resource else path)
    sim.fault("crash", node="A")
    sim.advance("2min")
    assert sim.role("Orders").online == is_outside
    assert any(note.key == "quorum.witness" for note in sim.result().scenario_notes) == is_outside


@pytest.mark.parametrize("boots", [False, True])
@pytest.mark.parametrize(("lost", "fate"), [("ABC", "lost"), ("AB", "kept")])
def test_checkpoint_that_a_step_adds_also_needs_a_surviving_disk(lost: str, fate: str, boots: bool) -> None:
    sim = simulate()
    sim.do(r"reg add HKLM\SOFTWARE\Billing /f", on="A")
    sim.do(r"Add-ClusterCheckpoint -ResourceName Orders -RegistryCheckpoint SOFTWARE\Billing")
    sim.do(r"reg add HKLM\SOFTWARE\Billing /v Port /d 1 /f", on="A")
    sim.advance("10s")
    for node in lost:
        sim.fault("disk-loss", node=node)
    for node in lost if boots else ():
        sim.fault("boot", node=node)
    assert list(sim.result().writes)[-1].fate == fate
