"""A component returns when its last fault ends."""

from itertools import product

import pytest

from failsim.cluster.records import NodeStatus
from failsim.scenario.loader import loads
from failsim.simulated.run import start_run

NODE_FAULTS = ("fault: crash, node: B", "fault: stop-service, node: B", "fault: freeze, node: B")


def world_at(until, *steps, profile="wsfc"):
    listed = ", ".join(f"{{{step}}}" for step in steps)
    run = start_run(loads(f"cluster: {{profile: {profile}, nodes: [A, B, C]}}\nsteps: [{listed}]\nuntil: {until}"))
    run.finish()
    return run.world


@pytest.mark.quick(one_in=2)
@pytest.mark.parametrize(("first", "second"), list(product(NODE_FAULTS, repeat=2)))
@pytest.mark.parametrize(("one", "other"), [("5h", "1h"), ("2h", "4h")])
def test_a_node_returns_after_its_last_fault(first, second, one, other):
    steps = f"at: 1h, {first}, for: {one}", f"at: 2h, {second}, for: {other}"
    assert not world_at("5h59min", *steps).cluster.is_active("B")
    assert world_at("6h30min", *steps).cluster.is_active("B")


def test_a_crash_without_a_duration_outlasts_another():
    steps = "at: 1h, fault: crash, node: B", "at: 2h, fault: crash, node: B, for: 1h"
    assert world_at("9h", *steps).cluster.nodes["B"].state is NodeStatus.DOWN


@pytest.mark.parametrize("recovery", ["fault: start-service, node: B", "do: Start-ClusterNode B"])
def test_a_repaired_fault_prolongs_no_other(recovery):
    stop = "fault: stop-service, node: B"
    assert world_at("5h", f"at: 1h, {stop}", f"at: 2h, {recovery}", f"at: 3h, {stop}, for: 1h").cluster.is_active("B")


def test_the_end_of_a_partition_leaves_another():
    steps = [
        "at: 1h, fault: partition, between: [[A], [B]], for: 3h",
        "at: 2h, fault: partition, between: [[A], [C]], for: 1h",
    ]
    cluster = world_at("3h30min", *steps).cluster
    assert cluster.connected("A", "C")
    assert not cluster.connected("A", "B")
    assert not world_at("5h", *steps).cluster.cuts


@pytest.mark.parametrize("short", ["quorum-offline", "quorum-write-error"])
def test_the_disk_rejects_writes_until_the_last_fault_ends(short):
    steps = "at: 10s, fault: quorum-write-error, for: 50s", f"at: 20s, fault: {short}, for: 1s"
    assert world_at("50s", *steps, profile="nt4").disk.refuses
    assert not world_at("70s", *steps, profile="nt4").disk.refuses


def test_a_milder_fault_does_not_relieve_a_worse_one():
    steps = [
        "at: 1s, fault: quorum-slow, by: 30s, for: 3s",
        "at: 1s, fault: network-loss, share: 50%, for: 3s",
        "at: 2s, fault: quorum-slow, by: 1ms, for: 1min",
        "at: 2s, fault: network-loss, share: 10%, for: 1min",
    ]
    for until, slower, share in (("3s", 30_000_000, 0.5), ("5s", 1_000, 0.1)):
        world = world_at(until, *steps, profile="nt4")
        assert world.disk.slower == slower
        assert {loss.lost / loss.of for loss in world.cluster.losses.values()} == {share}
