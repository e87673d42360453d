"""Each rule of the engine is broken on purpose, in one line, and the scenarios that are listed for it must fail."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import Any

import pytest

from failsim.checkpoint import effects, engine
from failsim.checkpoint.effects import Checkpoint, Op, Trigger
from failsim.checkpoint.policy import Policy
from failsim.registry import EMPTY, KeyTree, Registry
from tests.support.planted_bugs import scenario_fails

Break = Callable[[pytest.MonkeyPatch], None]


def without_save(trigger: Trigger) -> Break:
    """Leave out the saves of one kind."""
    save = engine.save

    def broken(checkpoint: Checkpoint, why: Trigger, policy: Policy) -> Op[Any]:
        if why is trigger:
            return None
        return (yield from save(checkpoint, why, policy))

    return lambda patch: patch.setattr(engine, "save", broken)


def nothing(*_: object) -> Op[None]:
    """An operation that does nothing."""
    yield from ()


def merging(registry: Registry, key: Any, tree: KeyTree, *, force: bool = False) -> None:
    """A restore that keeps what was added locally."""
    local = registry.root.at(key) or EMPTY
    for names, below in tree.walk():
        for name, value in below.values.items():
            local = local.with_value(names, name, value)
    registry.root = registry.root.with_key(key, local)


def read_then_rearm(checkpoint: Checkpoint, policy: Policy) -> Op[None]:
    """The engine's answer to a change, with the watch armed after the save instead of before the read."""
    yield from engine.save(checkpoint, Trigger.CHANGE, policy)
    yield effects.Rearm(checkpoint)


def save_and_forget(checkpoint: Checkpoint, policy: Policy) -> Op[None]:
    """The engine's answer to a change, with the watch never armed again."""
    yield from engine.save(checkpoint, Trigger.CHANGE, policy)


def no_rearm(patch: pytest.MonkeyPatch) -> None:
    from failsim.driver.handlers import images

    patch.setattr(images, "save_on_change", save_and_forget)


def late_rearm(patch: pytest.MonkeyPatch) -> None:
    from failsim.driver.handlers import images

    patch.setattr(images, "save_on_change", read_then_rearm)


def merge(patch: pytest.MonkeyPatch) -> None:
    """The restored data differs from the history. The ledger's end check or an expectation must notice."""
    patch.setattr(Registry, "restore_key", merging)


RULES: dict[str, tuple[Break, set[str]]] = {
    "no save on add": (without_save(Trigger.ADDED), {"checkpoint-added", "remove-edit-add"}),
    "no restore": (
        lambda patch: patch.setattr(engine, "restore", nothing),
        {"restore-at-online", "offline-edit", "vanished-subkey", "resurrected-value"},
    ),
    "no save on change": (
        without_save(Trigger.CHANGE),
        {"change-while-online", "changes-come-twice", "shared-key", "quorum-disk-recovers"},
    ),
    "no save on offline": (without_save(Trigger.OFFLINE), {"saved-at-offline"}),
    "no re-arm": (no_rearm, {"changes-come-twice"}),
    "re-arm after the read": (late_rearm, {"changes-come-twice"}),
    "restore merges instead of replacing": (merge, {"vanished-subkey"}),
}


@contextmanager
def broken(rule: str) -> Iterator[None]:
    with pytest.MonkeyPatch.context() as patch:
        RULES[rule][0](patch)
        yield


@pytest.mark.parametrize("rule", RULES)
def test_breaking_a_rule_fails_its_listed_scenarios(rule: str) -> None:
    listed = sorted(RULES[rule][1])
    assert not any(map(scenario_fails, listed)), "they pass before anything is broken"
    with broken(rule):
        assert list(filter(scenario_fails, listed)) == listed
