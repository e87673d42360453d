"""Runs a scenario on real processes and files, with the same interpreter, engine and cluster model."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path

from failsim.checkpoint.policy import Policy
from failsim.cluster.plan import ClusterPlan
from failsim.declarations.faults import FAULT_SPECS
from failsim.driver.run import ActiveRun, RunError
from failsim.files.folders import make_folder
from failsim.history.events import AnyEvent, Begin
from failsim.history.ledger import Ledger
from failsim.json_types import Frozen
from failsim.live import wine
from failsim.live.backend import LiveBackend
from failsim.registry import KeyTree
from failsim.scenario.model import Fault, Scenario

SPEED = 60.0
"""Scenario seconds per real second."""

UNSUPPORTED_FAULTS = tuple(kind for kind, spec in FAULT_SPECS.items() if not spec.live)
"""Such as quorum disk faults that a folder cannot have, and a freeze, which needs simulated time."""


class LiveRun(Frozen):
    """The result of a live run: its history and its largest lag, in real seconds."""

    history: tuple[AnyEvent, ...]
    lag: float


def unsupported_reason(scenario: Scenario) -> str | None:
    """Return one sentence on why the scenario cannot run live, or None if it can."""
    if not scenario.cluster.is_nt4:
        return f"'live' does not support profile {scenario.cluster.profile.value!r}; use 'failsim run' to simulate it"
    if scenario.failure_rates:
        return "'live' does not support 'failure_rates'; use 'failsim sweep' to simulate them"
    faults = [step.act for step in scenario.steps if isinstance(step.act, Fault)]
    faults += [may.act for may in scenario.may if isinstance(may.act, Fault)]
    for fault in faults:
        if fault.kind in UNSUPPORTED_FAULTS:
            return f"'live' does not support fault {fault.kind.value!r}; use 'failsim run' to simulate it"
    return None


def run(
    scenario: Scenario,
    folder: Path,
    *,
    ground: str = "files",
    speed: float = SPEED,
    policy: Policy | None = None,
    until: int | None = None,
    watch: Callable[[LiveBackend], None] | None = None,
    ledger: Callable[[Begin], Ledger] = Ledger,
) -> LiveRun:
    """Run a scenario in an empty folder, with nodes on hive files or Wine prefixes. Raises RunError.

    `watch` is a test hook, called with the backend once its processes are running.
    """
    reason = unsupported_reason(scenario) or (wine.describe_missing_tools() if ground == "wine" else None)
    if reason is not None:
        raise RunError(reason)
    if folder.exists() and (not folder.is_dir() or any(folder.iterdir())):
        raise RunError(f"{folder} is not an empty folder; choose an empty or new folder")
    make_folder(folder)

    # The run creates the backend. Keep it here, so that its processes end even if the run fails to start.
    backends: list[LiveBackend] = []

    def make_backend(plan: ClusterPlan, registries: dict[str, KeyTree]) -> LiveBackend:
        backends.append(LiveBackend(plan, registries, folder, speed, ground))
        return backends[0]

    try:
        running = ActiveRun(scenario, policy=policy, until=until, make_backend=make_backend, ledger=ledger)
        if watch is not None:
            watch(backends[0])
        history = running.finish()
        backends[0].shut_down()
        return LiveRun(history, backends[0].clock.lag)
    finally:
        for backend in backends:
            backend.close()
