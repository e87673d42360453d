"""`OperatorMachine` shrinks to the shortest lost edit, and prints a fix that keeps it."""

import pytest
from hypothesis import Phase, seed, settings
from hypothesis.stateful import run_state_machine_as_test

from failsim.explore.repair.adviser import Adviser
from failsim.strategies import OperatorMachine
from tests.support.builder import nodes

KEY = r"HKLM\SOFTWARE\Shop"
PHASES = [Phase.generate, Phase.shrink]
OPTIONS = settings(max_examples=1000, stateful_step_count=10, deadline=None, database=None, phases=PHASES)


def machine_class(*names, **attributes):
    cluster = nodes(*names, release=2022).checkpoint("Shop", "Till", r"SOFTWARE\Shop", Port=80)
    return type("Shop", (OperatorMachine,), {"cluster": cluster, **attributes})


def shrink(machine):
    """Return the steps and the message of the failure that Hypothesis reports."""
    with pytest.raises(AssertionError, match="Lost update") as caught:
        run_state_machine_as_test(seed(1)(machine), settings=OPTIONS)
    calls = (note.removeprefix("state.") for note in caught.value.__notes__ if note.startswith("state."))
    return [call for call in calls if "=" in call], str(caught.value)


def edit_on_the_owner(machine):
    """Edit on A while the role is online, and return the port that the role has after a restart and a move."""
    machine.edit_on(name="Port", node="A")
    machine.stop("Shop")
    machine.start("Shop")
    machine.move("Shop")
    machine.check_updates()
    assert machine.sim.role("Shop").online
    return machine.sim.registry(machine.sim.role("Shop").owner)[KEY]["Port"]


@pytest.mark.slow
def test_it_shrinks_to_one_step():
    steps, _ = shrink(machine_class("A", "B"))
    assert steps in (["edit_on(name='Port', node='B')"], ["stop_and_edit(name='Port')"])


@pytest.mark.slow
def test_an_edit_on_a_passive_node_gets_a_fix_that_keeps_it():
    machine = machine_class("A", "B", stop_and_edit=None)
    steps, message = shrink(machine)
    assert steps == ["edit_on(name='Port', node='B')"]
    assert "stranded (wrong-node)" in message
    assert message.endswith("\nFix: make the change on A, which owns Shop at that time. It is then kept.")
    assert edit_on_the_owner(machine()) == 1080


@pytest.mark.slow
def test_an_offline_edit_gets_a_fix_that_keeps_it():
    machine = machine_class("A", "B", edit_on=None)
    steps, message = shrink(machine)
    assert steps == ["stop_and_edit(name='Port')"]
    assert "stranded (offline-edit)" in message
    assert message.endswith(
        "\nFix: make the change before Stop-ClusterGroup 'Shop', while Till is still online. It is then kept."
    )
    assert edit_on_the_owner(machine_class("A", "B")()) == 1080


def test_an_edit_after_a_stop_is_lost_at_the_start():
    machine = machine_class("A", "B")()
    machine.stop("Shop")
    machine.edit_on("Port", "A")
    machine.start("Shop")
    with pytest.raises(AssertionError, match=r"lost \(offline-edit\)"):
        machine.check_updates()
    assert machine.sim.registry("A")[KEY]["Port"] == 80


@pytest.mark.slow
def test_only_the_shrunk_example_is_rerun_for_a_fix(monkeypatch):
    advised, advise = [], Adviser.__call__

    def record(self, verdict, write):
        advised.append(write)
        return advise(self, verdict, write)

    monkeypatch.setattr(Adviser, "__call__", record)
    shrink(machine_class("A", "B", seeds=[None]))
    assert len(advised) == 1


def test_an_edit_on_the_owner_of_a_restarted_role_is_kept():
    machine = machine_class("A", "B")()
    machine.stop("Shop")
    machine.start("Shop")
    machine.edit_on("Port", "A")
    machine.move("Shop")
    machine.check_updates()
    assert machine.sim.registry("B")[KEY]["Port"] == 1080


def test_a_crashed_node_is_not_edited():
    machine = machine_class("A", "B", "C")()
    machine.crash("B")
    machine.edit_on("Port", "B")
    assert list(machine.sim.result().writes) == []


def test_its_edit_is_not_named_after_a_line():
    machine = machine_class("A", "B")()
    machine.edit_on("Port", "B")
    assert [(write.label, write.location.line) for write in machine.sim.result().writes] == [("edit", 0)]
