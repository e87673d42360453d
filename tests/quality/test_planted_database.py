"""Mistakes in the cluster database, each planted on purpose, and what catches it: stories, laws, random timelines.

Stories: `tests/cluster/databases`.
"""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from typing import Any

import pytest
from msgspec.structs import replace

from failsim.checkpoint.effects import Op
from failsim.checkpoint.files import DatabaseFile, LogFile, LogRecord, read_file
from failsim.checkpoint.store import Tenure, aside_name, put
from failsim.cluster import effects, global_update, quorum_log
from failsim.cluster.global_update import CompleteUpdate, DatabaseCopy, GlobalUpdate, propagate_update
from failsim.driver import interpreter
from failsim.driver.core.world import World
from failsim.driver.handlers import database_disk, global_updates, joining
from failsim.history.ledger import HistoryError
from failsim.simulated.run import run, start_run
from tests.cluster.databases import STORIES, describe_history, fates
from tests.laws import test_database as laws
from tests.reference.timeline import with_updates
from tests.support.reference import differences

Break = Callable[[pytest.MonkeyPatch], None]

TAKE, REPLAYED, CHECKPOINT, FORM = (
    quorum_log.take_checkpoint,
    quorum_log.replay_log,
    database_disk.checkpoint,
    joining._form,
)
MOST = 100
"""Random timelines that are tried."""


def nothing(*_: object, **__: object) -> Op[None]:
    yield from ()


def put_at(place: Any, name: str, value: Any) -> Break:
    return lambda patch: patch.setattr(place, name, value)


def performed(effect: type, how: Callable[..., Any]) -> Break:
    return lambda patch: patch.setitem(interpreter.PERFORMERS, effect, how)


def twice(checkpoint: DatabaseFile, records: tuple[LogRecord, ...]) -> Any:
    found = REPLAYED(checkpoint, records)
    assert found.copy is not None
    again = tuple(replace(each, sequence=each.sequence + len(records)) for each in records)
    return REPLAYED(checkpoint, (*records, *again))


def keeping_records(tenure: Tenure, copy: DatabaseCopy) -> Op[Any]:
    """A checkpoint whose log still has what was in the old one."""
    old = yield from read_file(quorum_log.LOG)
    log = yield from TAKE(tenure, copy)
    if not isinstance(old, LogFile) or not isinstance(log, LogFile):
        return log
    longer = replace(log, records=old.records)
    yield from put("", quorum_log.LOG, longer, aside_name(tenure, quorum_log.LOG))
    return longer


def log_first(tenure: Tenure, copy: DatabaseCopy) -> Op[Any]:
    """The log names a checkpoint that is not durable yet."""
    checkpoint = DatabaseFile(sequence=copy.sequence, tree=quorum_log.get_database_tree(copy))
    log = LogFile(checkpoint="Chk009.tmp", digest=quorum_log.digest(checkpoint))
    yield from put("", quorum_log.LOG, log, aside_name(tenure, quorum_log.LOG))
    yield from put("", "Chk009.tmp", checkpoint, aside_name(tenure, "Chk009.tmp"))
    return log


def not_when_a_node_goes(world: World, trigger: str, because: tuple[int, ...]) -> None:
    if trigger != "node-down":
        CHECKPOINT(world, trigger, because)


def newer_clusdb(world: World, running: Any, effect: effects.FormDatabase) -> None:
    """The local copy is preferred where it is newer."""
    found = world.disk.recovered(effect.nodes[0]).copy
    if found is None or found.sequence >= world.database.copies[effect.nodes[0]].sequence:
        FORM(world, running, effect)


def without_advance(copy: DatabaseCopy, update: LogRecord) -> DatabaseCopy:
    return DatabaseCopy(copy.sequence, global_updates.apply_update_to_root(copy.root, update))


def locker_last(self: GlobalUpdate, members: tuple[str, ...]) -> Op[Any]:
    yield global_update.WriteAhead(self.ticket)
    yield from propagate_update(members[::-1], self.ticket, self.subject)
    return None


def locker_alone(self: GlobalUpdate, members: tuple[str, ...]) -> Op[Any]:
    """Acknowledged when the locker has it."""
    yield global_update.WriteAhead(self.ticket)
    yield from propagate_update(members[:1], self.ticket, self.subject)
    return None


MISTAKES: dict[str, tuple[Break, set[str]]] = {
    "log replayed twice": (put_at(quorum_log, "replay_log", twice), {"crash of the disk"}),
    "replay skips the last record": (
        put_at(quorum_log, "replay_log", lambda checkpoint, records: REPLAYED(checkpoint, records[:-1])),
        {"log saves", "logged in order", "crash of the disk"},
    ),
    "checkpoint not verified": (
        put_at(quorum_log, "digest", lambda checkpoint: f"{checkpoint.sequence}-"),
        {"another checkpoint"},
    ),
    "log off while a node is down": (
        put_at(database_disk, "is_logging", lambda _: False),
        {"log saves", "joiner", "random"},
    ),
    "log on while all are up": (
        put_at(database_disk, "is_logging", lambda world: world.cluster.quorum_owner is not None),
        {"everybody", "outdated start"},
    ),
    "log not reset at a checkpoint": (put_at(quorum_log, "take_checkpoint", keeping_records), {"full log"}),
    "log that is full not noticed": (
        put_at(global_updates, "_checkpoint_if_due", lambda *_: None),
        {"full log", "interval"},
    ),
    "log names a checkpoint before it is there": (
        put_at(quorum_log, "take_checkpoint", log_first),
        {"crash of the disk"},
    ),
    "no checkpoint when a node goes": (
        put_at(database_disk, "checkpoint", not_when_a_node_goes),
        {"checkpoint when a node goes"},
    ),
    "no checkpoint at the interval": (put_at(database_disk.TakeCheckpoints, "run", nothing), {"interval"}),
    "a newer CLUSDB preferred": (performed(effects.FormDatabase, newer_clusdb), {"outdated start"}),
    "the log never asked": (performed(effects.FormDatabase, lambda *_: None), {"log saves", "log damaged"}),
    "joiner keeps its own copy": (performed(effects.JoinDatabase, lambda *_: None), {"joiner", "random"}),
    "number of the update not advanced": (put_at(global_updates, "apply_update", without_advance), {"numbers"}),
    "members apply before the locker": (put_at(GlobalUpdate, "spread", locker_last), {"locker first"}),
    "acknowledged by the locker alone": (put_at(GlobalUpdate, "spread", locker_alone), {"everybody", "random"}),
    "a silent member is skipped": (put_at(global_update, "wait_for", nothing), {"frozen member", "minority"}),
    "an update that its sender leaves is dropped": (
        put_at(CompleteUpdate, "run", nothing),
        {"two deaths"},
    ),
    "what cannot be logged is made": (
        performed(global_update.WriteAhead, lambda *_: None),
        {"not logged, not made", "log saves"},
    ),
    "who dies in an update keeps it": (put_at(global_updates, "roll_back_node", lambda *_: None), {"old copy"}),
}
"""Mistake → what it is, and the stories and laws that are named for it; "random": some timeline of MOST."""


def whoever_dies() -> None:
    for node in ("N1", "N2", "N3"):
        laws.test_an_update_is_in_every_member_or_in_none_whoever_dies(node, "crash")


def two_deaths() -> None:
    for second in range(10_000, 10_400, 50):
        laws.test_two_deaths_in_an_update(second)


LAWS: dict[str, Callable[[], object]] = {
    "crash of the disk": laws.test_a_crash_at_any_point_leaves_what_was_acknowledged_or_what_was_on_its_way,
    "another checkpoint": laws.test_a_checkpoint_that_is_not_the_logs_own_is_not_used,
    "full log": laws.test_a_full_log_is_begun_anew,
    "numbers": laws.test_a_copy_has_the_number_of_its_updates,
    "locker first": laws.test_the_locker_applies_first,
    "whoever dies": whoever_dies,
    "two deaths": two_deaths,
    "old copy": laws.test_a_node_that_dies_during_an_update_keeps_its_old_copy,
}


def seeds_needed() -> int | None:
    """How many random timelines it takes until one turns red."""
    for seed in range(MOST):
        checks: tuple[Callable[[int], None], ...] = (laws.judged_whole, agrees)
        if any(breaks(partial(check, seed)) for check in checks):
            return seed + 1
    return None


def agrees(seed: int) -> None:
    """The independent reference finds the same fates (tests/reference)."""
    assert not differences(with_updates(seed))


def breaks(check: Callable[[], object]) -> bool:
    try:
        check()
    except AssertionError, HistoryError, KeyError, StopIteration:
        return True
    return False


def tells(name: str) -> None:
    story = STORIES[name]
    assert fates(story.scenario()) == story.fates
    if story.tells:
        assert describe_history(run(story.scenario())[0]) == story.tells
    start_run(story.scenario()).finish()


def caught(name: str) -> bool:
    """Whether the story, the law or the random timelines turn red."""
    if name == "random":
        return seeds_needed() is not None
    return breaks(LAWS[name] if name in LAWS else lambda: tells(name))


@pytest.mark.sampled(one_in=4)
@pytest.mark.parametrize("mistake", MISTAKES)
@pytest.mark.slow
def test_planted_mistake_is_caught_by_its_listed_checks(mistake: str, monkeypatch: pytest.MonkeyPatch) -> None:
    plant, catchers = MISTAKES[mistake]
    plant(monkeypatch)
    assert not {name for name in catchers if not caught(name)}
