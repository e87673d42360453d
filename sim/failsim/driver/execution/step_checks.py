"""The checks of `expect` steps, and of steps with `fails: true`. Each records a `Checked` event.

An `expect` step looks only after all other events of an instant. So a state that lasts no time does not count, and the
orders that a search skips, because they end in the same state, have the same result.
"""

from failsim.checkpoint.effects import Op
from failsim.driver.core.pending_effects import RunningOperation
from failsim.driver.core.world import EffectHandlers, InstantEnded, Listeners, World
from failsim.driver.execution.completion import StepEffect
from failsim.history.account import UNKNOWN_VALUE, WITNESS_RESOURCE, Entry, Location, Status
from failsim.history.events import EXPECTED, Checked, Mismatch
from failsim.history.expect import Expect
from failsim.history.ledger import Ledger
from failsim.history.mismatches import find_mismatches, list_undecided


class GetDeadline(StepEffect):
    """Effect: return the time at which the step's `within` expires."""


class AwaitInstantEnd(StepEffect):
    """Effect: wait until nothing else is due at this instant."""


class CheckState(StepEffect):
    """Effect: record the result if the expectations hold or the deadline has come. Returns whether it did."""

    deadline: int


class AwaitExpected(StepEffect):
    """Effect: wait until the expectations hold, or until the deadline."""

    deadline: int


def check_expectations(index: int) -> Op[None]:
    """Run an `expect` step."""
    deadline = yield GetDeadline(index)
    while True:
        yield AwaitInstantEnd(index)
        if (yield CheckState(index, deadline)):
            return
        yield AwaitExpected(index, deadline)


def check_failure(world: World, index: int) -> None:
    """Record whether a step that must fail has failed. After a line that was not analyzed, success is inconclusive."""
    has_failed = index in world.progress.failed
    world.progress.failed -= {index}
    if has_failed or world.ledger.facts.unanalyzed is None:
        unmet = () if has_failed else (Mismatch("", "", f"{EXPECTED}it to fail", "that it succeeded"),)
        world.emit(Checked, None, step=index + 1, within=0.0, unmet=unmet)


def doubt_expectations(world: World, expect: Expect, ledger: Ledger) -> None:
    """Make the run inconclusive if it expects something that the simulation cannot tell."""
    _doubt_witness_state(world, expect, ledger)
    for why in list_undecided(world.ledger, expect):
        ledger.note(Entry(Status.UNRESOLVED, Location(0), "expect", why, why.remedy, code=UNKNOWN_VALUE))


def _doubt_witness_state(world: World, expect: Expect, ledger: Ledger) -> None:
    """Make the run inconclusive if it expects a state of the witness's resource while the witness has failed."""
    cluster = world.cluster
    name = world.plan.witness_resource
    is_working = cluster.witness_online and cluster.witness_there
    if name and name in expect.resources and not (name in expect.implied or is_working or cluster.witness_stopped):
        why = f"the state of {name} is not simulated after the witness has failed"
        remedy = "expect 'quorum' or a role instead"
        ledger.note(Entry(Status.UNRESOLVED, Location(0), name, why, remedy, code=WITNESS_RESOURCE))


def _list_unmet(world: World, index: int) -> tuple[Mismatch, ...]:
    expect = world.steps[index].expect
    assert expect is not None
    return tuple(find_mismatches(world.ledger, expect, in_step=True))


def _check_state(world: World, _: RunningOperation, effect: CheckState) -> bool:
    unmet = _list_unmet(world, effect.index)
    within = world.steps[effect.index].within
    if unmet and within and world.now < effect.deadline:
        return False
    doubt_expectations(world, world.steps[effect.index].expect or Expect(), world.ledger)
    world.emit(Checked, None, step=effect.index + 1, within=within / 1e6, unmet=unmet)
    return True


def _wake_next(world: World, _: InstantEnded) -> None:
    """Resume the first step that can continue. The others wait for whatever that one starts."""
    all_pending = world.clock.pending
    met = (pending for pending in all_pending.under(AwaitExpected) if not _list_unmet(world, pending.effect.index))
    if ready := [*all_pending.under(AwaitInstantEnd), *met]:
        world.clock.wake(min(ready, key=lambda pending: pending.effect.index), None)


PERFORMERS: EffectHandlers = {
    GetDeadline: lambda world, _, effect: world.now + world.steps[effect.index].within,
    AwaitInstantEnd: World.park,
    CheckState: _check_state,
    AwaitExpected: lambda world, running, effect: world.suspend(running, effect, effect.deadline - world.now),
}
NOTICES: Listeners = {InstantEnded: _wake_next}
