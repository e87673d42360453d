"""The simulated backend: a SimPy clock, in-memory machines and quorum disk, and in-process operations."""

from __future__ import annotations

from failsim.checkpoint.effects import Op
from failsim.cluster.effects import Operation
from failsim.cluster.plan import ClusterPlan
from failsim.driver.core.backend import Clock as AnyClock
from failsim.driver.core.backend import Machine as AnyMachine
from failsim.driver.core.pending_effects import RunningOperation
from failsim.registry import KeyTree
from failsim.simulated.clock import SimulatedClock
from failsim.simulated.disk import QuorumDisk
from failsim.simulated.node_registry import SimulatedMachine
from failsim.syntax.sequences import distinct


class SimulatedBackend:
    """A self-contained backend for the plan, with the given initial registries."""

    __slots__ = ("clock", "disk", "machines")

    def __init__(self, plan: ClusterPlan, registries: dict[str, KeyTree]) -> None:
        self.clock: AnyClock = SimulatedClock()
        self.disk = QuorumDisk(plan)
        names = distinct((*plan.nodes, *registries))  # also computers outside the cluster
        self.machines: dict[str, AnyMachine] = {node: SimulatedMachine(node, registries[node]) for node in names}

    def carry(self, operation: Operation) -> Op[None]:
        return operation.run()

    def copy(self, running: dict[int, RunningOperation]) -> SimulatedBackend:
        """Return an independent copy that refers to the copied operations in `running`."""
        other = SimulatedBackend.__new__(SimulatedBackend)
        other.clock, other.disk = self.clock.copy(running), self.disk.copy()
        other.machines = {node: machine.copy() for node, machine in self.machines.items()}
        return other
