"""Entry points for running a scenario on the simulated backend."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass, field
from functools import lru_cache

from failsim.checkpoint.policy import Policy
from failsim.driver.core.choices import ChoiceSource
from failsim.driver.run import ActiveRun
from failsim.history.events import AnyEvent, Begin
from failsim.history.ledger import Ledger
from failsim.scenario.model import Scenario
from failsim.simulated.backend import SimulatedBackend
from failsim.simulated.disk import QuorumDisk


def start_run(
    scenario: Scenario,
    *,
    seed: int | None = None,
    policy: Policy | None = None,
    until: int | None = None,
    source: ChoiceSource | None = None,
    naive: bool = False,
    ledger: Callable[[Begin], Ledger] = Ledger,
) -> ActiveRun:
    """Return a run at its first instant. `naive` simulates every tick (see `failsim.driver.core.ticks`)."""
    return ActiveRun(
        scenario,
        seed=seed,
        policy=policy,
        until=until,
        source=source,
        drawn_until=lambda: default_end_time(scenario, policy, until),
        make_backend=SimulatedBackend,
        naive=naive,
        defers_polls=not naive,
        ledger=ledger,
    )


@dataclass(frozen=True)
class _IdentityKey:
    """A cache key that compares scenarios by identity, since all seeds of a sweep pass the same scenario object.

    Holding the scenario keeps its id from being reused.
    """

    id: int
    scenario: Scenario = field(compare=False)


def default_end_time(scenario: Scenario, policy: Policy | None = None, until: int | None = None) -> int:
    """Return the end time of the unseeded run, which bounds the times drawn for `may:` faults."""
    stated = scenario.until if until is None else until
    return _find_unseeded_end(_IdentityKey(id(scenario), scenario), policy) if stated is None else stated


@lru_cache(maxsize=32)
def _find_unseeded_end(key: _IdentityKey, policy: Policy | None) -> int:
    return ActiveRun(key.scenario, policy=policy, make_backend=SimulatedBackend).finish()[-1].at


def run(
    scenario: Scenario,
    *,
    seed: int | None = None,
    policy: Policy | None = None,
    until: int | None = None,
    source: ChoiceSource | None = None,
    naive: bool = False,
) -> tuple[tuple[AnyEvent, ...], dict[str, int]]:
    """Run a scenario. Return its history and its non-default choices, which are enough to replay it."""
    running = start_run(scenario, seed=seed, policy=policy, until=until, source=source, naive=naive)
    return running.finish(), running.world.choices.taken


def collect_final_images(
    scenario: Scenario, *, seed: int | None = None, policy: Policy | None = None, until: int | None = None
) -> dict[str, bytes]:
    """Run a scenario and return the final bytes of each file in the quorum disk's store."""
    running = start_run(scenario, seed=seed, policy=policy, until=until)
    running.finish()
    assert isinstance(running.world.disk, QuorumDisk)
    return running.world.disk.images()
