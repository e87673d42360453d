"""Hypothesis state machines that disturb a simulated cluster and look for lost updates.

Invariant: the rules of `ClusterMachine` lose no edit. They edit only on the owner of an online role, never during a
           partition, and wait for the save. So a failure is caused by an application, by a rule of the user, or by the
           cluster's design.
"""

import sys
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from os import PathLike
from traceback import walk_stack
from typing import Any, ClassVar

from hypothesis import note
from hypothesis import strategies as st
from hypothesis.control import cleanup, current_build_context
from hypothesis.stateful import RuleBasedStateMachine, invariant, precondition, rule

from failsim import winreg
from failsim.api import ScenarioOrPath
from failsim.harness.applications import Application
from failsim.harness.findings import select_deciding
from failsim.harness.programs.created_files import release_files, remove_created_files, remove_temporary_folders
from failsim.harness.programs.program import Program
from failsim.harness.session import SimulationError
from failsim.harness.simulation import Simulation
from failsim.harness.storage.folders import SharedFolder
from failsim.history.fates import LOSSES
from failsim.history.notes import INEFFECTIVE_FAULT, REJECTED_COMMAND, UNCHECKED_OUTAGE
from failsim.judge.fates.application_writes import is_unavoidable_loss
from failsim.results import Run
from failsim.syntax.quoting import quote_powershell
from failsim.syntax.sequences import distinct
from failsim.syntax.yaml_document import did_you_mean

MAX_SAVE_TIME = 60_000_000
"""An edit waits at most this many microseconds for its save."""

ACCEPTED_WARNINGS = (UNCHECKED_OUTAGE, INEFFECTIVE_FAULT, REJECTED_COMMAND)
"""Rules run in a random order, so a role can stay down, a fault can change nothing, and a command can be rejected."""


def _one_of(list_names: Callable[[Any], Iterable[str]]) -> st.SearchStrategy[str]:
    return st.runner().flatmap(lambda machine: st.sampled_from(list(list_names(machine))))


_NODES = _one_of(lambda machine: machine.sim.nodes)
_ROLES = _one_of(lambda machine: machine.sim.roles)
_APPLICATIONS = _one_of(lambda machine: machine.applications)
_EDITABLE = _one_of(lambda machine: machine._editable)
_PASSIVE_NODES_FIRST = _one_of(lambda machine: machine._list_passive_nodes_first())


def _rule(when: Callable[[Any], Any] | None = None, **arguments: Any) -> Callable[[Callable[..., None]], Any]:
    """Declare a rule and its precondition. Its type is `Any`, so that a subclass can remove it with `crash = None`."""
    declare: Callable[[Any], Any] = rule(**arguments)
    if when is None:
        return declare
    require: Callable[[Any], Any] = precondition(when)
    return lambda method: require(declare(method))


class ClusterMachine(RuleBasedStateMachine):
    """A state machine that edits values, moves roles, kills processes, and drains, crashes and isolates nodes.

    Subclass it and set `cluster`. Your own rules and invariants use the `Simulation` in `self.sim`.

    Details:
    - The rule `edit` changes a value in `editable` on the owner node, and waits for the save. It does nothing if the
      role is down, and never runs during a partition.
    - `move` moves a role, `edit_and_move` does so after an edit, and `drain` drains a node.
    - `kill` kills an application's process, `crash` crashes a node, and `partition` isolates one. Each then waits for
      `settling_time`.
    - `recover` heals the network, boots and resumes the nodes, and starts the roles. `wait` lets up to a minute pass.
    - The simulation accepts `unchecked-outage`, `ineffective-fault` and `rejected`, because the rules run in any order.
    - Each example takes one of `seeds`; a failure prints it, unless it is the first. An edit adds 1000 to a number, or
      `x` to a string. Override `new_value(self, name, old)` for other data. Leave values that an application only
      writes, such as a heartbeat, out of `editable`.
    """

    cluster: ClassVar[ScenarioOrPath]
    """The cluster, as `Simulation` takes it."""
    applications: ClassVar[Mapping[str, Application | Program]] = {}
    """The application of each resource."""
    shared: ClassVar[Sequence[str | PathLike[str] | SharedFolder]] = ()
    """The files and folders that are on shared storage in production."""
    editable: ClassVar[Iterable[str] | None] = None
    """The names of the values to edit. By default, every number and string in a checkpoint."""
    seeds: ClassVar[Sequence[int | None]] = (None, *range(1, 100))
    """Each example takes one of these seeds, which decides timings, `random` and the order of threads."""
    settling_time: ClassVar[str] = "1min"
    """The time that passes after a fault or a recovery. The cluster must notice a fault within it."""

    def __init__(self) -> None:
        super().__init__()
        if not hasattr(self, "cluster"):
            raise SimulationError(f"{type(self).__name__} has no cluster; set 'cluster = ...' in the class")
        if isinstance(self.editable, str):
            raise SimulationError(f"'editable' must be a list; write 'editable = [{self.editable!r}]'")
        if not isinstance(self.seeds, list | tuple | range) or not self.seeds:
            raise SimulationError("'seeds' must be a list of at least one seed, such as [7]")
        seed = self.seeds[0]
        # A machine that the test drives itself keeps its first seed and its files, even under `@given`.
        callers = (frame.f_globals.get("__name__") for frame, _ in walk_stack(sys._getframe()))
        self._is_example = RuleBasedStateMachine.__module__ in callers
        if self._is_example:
            remove_temporary_folders()  # only now, because a test may read those of its last example
            remove_created_files()
            # An `initialize` rule would be too late for subclasses that use `self.sim`.
            seed = current_build_context().data.draw(st.sampled_from(self.seeds))
            if seed != self.seeds[0]:
                note(f"{type(self).__name__}.seeds = [{seed}]")
        self.sim = Simulation(self.cluster, seed, applications=self.applications, shared=self.shared)
        self.sim._accept_warnings(*ACCEPTED_WARNINGS)
        if self._is_example:
            cleanup(self.__close)  # after `teardown`, which subclasses override
        self._is_partitioned = False
        names = list(distinct(name for *_, name in self._list_values()))
        self._editable = names if self.editable is None else list(self.editable)
        for name in self._editable:
            if name not in names:
                raise SimulationError(f"editable: no checkpoint has the value {name!r}{did_you_mean(name, names)}")
        if self.editable is None and not names:
            raise SimulationError("no checkpoint has a value to edit; add one under 'registry', or set 'editable = []'")

    def __close(self) -> None:
        self.sim.close()
        release_files(self.sim._session)

    def new_value(self, name: str, old: Any) -> Any:
        """Return the data for an edit: a number plus 1000, or a string plus `x`. Override it to get valid data."""
        return f"{old}x" if isinstance(old, str) else (old + 1000) % 2**32

    @_rule(lambda self: self._editable and not self._is_partitioned, name=_EDITABLE)
    def edit(self, name: str) -> None:
        for role, resource, path, found in list(self._list_values()):
            state = self.sim.role(role)
            if found == name and state.online and state.resources[resource] == "Online":
                self._edit_value(state.owner, resource, path, name)

    @_rule(lambda self: self.sim.roles, role=_ROLES)
    def move(self, role: str) -> None:
        self.sim.do(f"Move-ClusterGroup {quote_powershell(role)}")

    @_rule(lambda self: self._editable and not self._is_partitioned, name=_EDITABLE, role=_ROLES)
    def edit_and_move(self, name: str, role: str) -> None:
        """Change a setting and apply it. Hypothesis rarely chooses this pair from the two separate rules."""
        ClusterMachine.edit(self, name)
        ClusterMachine.move(self, role)

    @_rule(node=_NODES)
    def drain(self, node: str) -> None:
        self.sim.do(f"Suspend-ClusterNode {quote_powershell(node)} -Drain -Wait")

    @_rule(node=_NODES)
    def crash(self, node: str) -> None:
        # An argument of the rule would double the choices of every machine, also of one without files.
        may_lose = self._is_example and self.sim._session.storage.cache
        if loses := bool(may_lose and current_build_context().data.draw(st.booleans())):
            note(f"# The next crash also loses unsynced data: sim.fault('crash', node={node!r}, lose_unsynced=True)")
        self.sim.fault("crash", node=node, lose_unsynced=loses)
        self.sim.advance(self.settling_time)

    @_rule(lambda self: self.applications, resource=_APPLICATIONS)
    def kill(self, resource: str) -> None:
        self.sim.fault("fail", resource=resource)
        self.sim.advance(self.settling_time)

    @_rule(lambda self: len(self.sim.nodes) > 1, node=_NODES)
    def partition(self, node: str) -> None:
        self._is_partitioned = True
        self.sim.fault("partition", between=[[node], [each for each in self.sim.nodes if each != node]])
        self.sim.advance(self.settling_time)

    @_rule()
    def recover(self) -> None:
        """Heal the network, boot and resume every node, and start the failed roles."""
        if self._is_partitioned:
            self._is_partitioned = False
            self.sim.fault("heal")
        for node in self.sim.nodes:
            if not self.sim.node(node).running:
                self.sim.fault("boot", node=node)
        self.sim.advance(self.settling_time)
        for node in self.sim.nodes:
            if self.sim.node(node).state == "Paused":
                self.sim.do(f"Resume-ClusterNode {quote_powershell(node)}")
        for role in self.sim.roles:
            if not self.sim.role(role).online:
                self.sim.do(f"Start-ClusterGroup {quote_powershell(role)}")

    @_rule(seconds=st.integers(1, 60))
    def wait(self, seconds: int) -> None:
        self.sim.advance(f"{seconds}s")

    @invariant()
    def check_updates(self) -> None:
        # Testing a fix takes up to hundreds of reruns, and Hypothesis shows only the example that it has shrunk.
        is_shown = not self._is_example or current_build_context().is_final
        if problem := next(_describe_problems(self.sim.result(), with_fix=is_shown), None):
            raise AssertionError(problem)

    def _list_values(self) -> Iterator[tuple[str, str, str, str]]:
        """Yield the role, resource, key and name of each number and string in a checkpoint.

        Values of other types count if `editable` names the values and a subclass makes the data.
        """
        takes_any = self.editable is not None and type(self).new_value is not ClusterMachine.new_value
        for role in self.sim.roles:
            for resource in self.sim.role(role).resources:
                for path, values in self.sim.checkpoints(resource).items():
                    names = (name for name, data in values.items() if takes_any or isinstance(data, int | str))
                    yield from ((role, resource, path, name) for name in names)

    def _edit_value(self, node: str, resource: str, path: str, name: str) -> None:
        if not self.sim.node(node).running or name not in self.sim.registry(node).get(path, {}):
            return
        subkey = path.partition("\\")[2]
        access = winreg.KEY_READ | winreg.KEY_WRITE
        with self.sim.on(node, label="edit"), winreg.OpenKey(winreg.HKEY_LOCAL_MACHINE, subkey, 0, access) as key:
            old, kind = winreg.QueryValueEx(key, name)
            new = self.new_value(name, old)
            winreg.SetValueEx(key, name, 0, kind, new)
        deadline = self.sim.now + MAX_SAVE_TIME
        self.sim.advance_until(
            lambda: self.sim.checkpoints(resource).get(path, {}).get(name) == new or self.sim.now >= deadline,
            within=MAX_SAVE_TIME,
        )


class OperatorMachine(ClusterMachine):
    """A `ClusterMachine` whose operator also stops and starts roles, and edits values on any node.

    It adds the rules `stop`, `start`, `edit_on` and `stop_and_edit`. The last two can lose an edit.
    """

    @_rule(lambda self: self.sim.roles, role=_ROLES)
    def stop(self, role: str) -> None:
        self.sim.do(f"Stop-ClusterGroup {quote_powershell(role)}")

    @_rule(lambda self: self.sim.roles, role=_ROLES)
    def start(self, role: str) -> None:
        self.sim.do(f"Start-ClusterGroup {quote_powershell(role)}")

    @_rule(lambda self: self._editable, name=_EDITABLE, node=_PASSIVE_NODES_FIRST)
    def edit_on(self, name: str, node: str) -> None:
        """Change a value on a running node, whether or not the role is online there."""
        for _, resource, path, found in list(self._list_values()):
            if found == name:
                self._edit_value(node, resource, path, name)

    @_rule(lambda self: self._editable, name=_EDITABLE)
    def stop_and_edit(self, name: str) -> None:
        """Make the mistake of KB 174070. Hypothesis rarely chooses this pair from the two separate rules."""
        for role, resource, path, found in list(self._list_values()):
            if found == name:
                OperatorMachine.stop(self, role)
                self._edit_value(self.sim.role(role).owner, resource, path, name)

    def _list_passive_nodes_first(self) -> list[str]:
        # Hypothesis shrinks toward the first value and the first node. If that node is passive, the edit is lost
        # without any earlier step, so Hypothesis can delete them all.
        owners = [self.sim.role(role).owner for role, *_, name in self._list_values() if name == self._editable[0]]
        return sorted(self.sim.nodes, key=lambda node: node in owners)


def _describe_problems(result: Run, *, with_fix: bool) -> Iterator[str]:
    """Yield the lost updates, the findings about applications, and whatever was not analyzed."""
    yield from (each.text for each in result.unaccepted_overwrites)
    for write in result.monitor.records:
        judged = result.judged(write)
        if judged.fate in LOSSES and not is_unavoidable_loss(result.monitor, write, judged):
            lost = result.writes[write]
            lines = [f"Lost update: {lost.name} is {lost.outcome}.", *lost.story]
            if with_fix:
                fix, commands = lost.advised.format_simplest(judged.fate)
                lines += fix, *(f"  {command}" for command in commands)
            yield "\n".join(lines)
    for each in select_deciding(result.application_warnings):
        yield f"{each.message}\nIf that is intended, add 'accept_warnings: [{each.code}]' beside 'cluster:'."
    yield from result.monitor.end.problems if result.monitor.end else ()
    result.unapplied_choice = None  # a later rule may still reach it
    yield from result.undecided
