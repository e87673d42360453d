"""Each way in which a bystander can affect a result has a scenario that a slice without that mechanism gets wrong.

A slice's outcomes are replayed on the full cluster, which exposes most mistakes. So in each scenario the earliest
timing is the same on both, and only a later one depends on the bystanders. A crashes at 1 s, and B takes over at 13 s.
"""

from __future__ import annotations

import json
from typing import Any, NamedTuple

import pytest
from msgspec.structs import replace

import failsim
from failsim.explore.check import check
from failsim.explore.checker import refinement, slicing, slicing_plan
from failsim.explore.checker.search import DEFAULT_REDUCTIONS, Reduction
from failsim.explore.checker.slicing import SliceState
from failsim.scenario.model import Scenario
from failsim.scripts.powershell.library import failover
from failsim.scripts.runbook.disturbances.slicing import find_idle_groups
from tests.support.builder import Data, merged

WRITE = r"reg add HKLM\SOFTWARE\Contoso\R /v V /t REG_DWORD /d 1 /f"
CRASH_A = {"fault": "crash", "node": "A"}
CRASH_B = {"fault": "crash", "node": "B"}
TAKEOVER = {"at": "1s", **CRASH_A}
UNVARIED = {"changes": "survive-unless-rejected"}
"""As under a disturbance, no command is late. Otherwise a script that runs during the takeover needs the bystanders."""


def scenario(*steps: Data, cluster: Data | None = None, **more: Any) -> Data:
    """R is on node B, and the bystanders X0 and X1 are on A. On B, the key of X0 is out of date."""
    groups = {
        f"G{name}": {"preferred_owners": owners, "resources": {name: {"checkpoints": [rf"SOFTWARE\Contoso\{name}"]}}}
        for name, owners in (("R", ["B"]), ("X0", ["A", "B"]), ("X1", ["A", "B"]))
    }
    keys = {rf"HKLM\SOFTWARE\Contoso\{name}": {"V": 0} for name in ("R", "X0", "X1")}
    plan = merged({"profile": "wsfc", "nodes": ["A", "B"], "groups": groups}, cluster or {})
    registry = {"all": keys, "A": {r"HKLM\SOFTWARE\Contoso\X0": {"V": 5}}}
    return {"scenario": "s", "cluster": plan, "registry": registry, "steps": steps, **more}


def between(low: float, high: float) -> Data:
    return {"at": {"between": [f"{round(low * 1000)}ms", f"{round(high * 1000)}ms"]}}


def write(when: Data, command: str = WRITE) -> Data:
    return {**when, "on": "B", "do": command, "as": "w"}


def resources(group: str, **members: Data) -> Data:
    return {"groups": {group: {"resources": members}}}


def writes_if(condition: str, cluster: Data | None = None, before: str = "") -> Data:
    """A script that runs before or after the takeover, and writes only if it sees its effect."""
    step = {**between(12, 15), "on": "B", "script": f"{before}\nif ({condition}) {{\n{WRITE}\n}}"}
    return scenario(TAKEOVER, step, cluster=cluster, until="16s", expect=UNVARIED)


class Mistake(NamedTuple):
    """A scenario, and the attribute that is replaced to disable the mechanism that it needs."""

    document: Data
    owner: object
    name: str
    wrong: object


def nothing(*_: object) -> None:
    """Stands for a check that is left out."""


def unguarded(_: object, world: object, found: object, *__: object) -> object:
    return found


def not_widened(*timers: str) -> object:
    widen = SliceState.widen
    return lambda self, world, timer, node, span: span if timer in timers else widen(self, world, timer, node, span)


def ignoring_keys(of: Scenario, policy: object, candidates: frozenset[str], *, volatile: bool) -> object:
    return slicing_plan.Slice(candidates - {"GR"}, frozenset(), ()) if candidates else None


def product_key_only(self: SliceState, key: Any, check_read: Any = SliceState.check_read) -> None:
    check_read(self, key) if "MICROSOFT" in key.folded else None


def without_drained(self: SliceState, world: Any, after_step: Any = SliceState.after_step) -> None:
    cluster = world.cluster
    world.cluster = replace(cluster, nodes={name: replace(each, drained=()) for name, each in cluster.nodes.items()})
    after_step(self, world)
    world.cluster = cluster


LATE_RESTORE = resources("GX0", Disk={}, X0={"depends_on": ["Disk"]})
"""X0 is restored when its disk is online."""

SQL = {"version": 2019, "network_name": "SQL", "owner": "B", "agent": False, "checkpoints_on": "sql-server"}
READ_IN_SQL = r"""DECLARE @v int
EXEC xp_regread 'HKEY_LOCAL_MACHINE', 'SOFTWARE\Contoso\X0', 'V', @v OUTPUT
IF @v = 5 EXEC xp_regwrite 'HKEY_LOCAL_MACHINE', 'SOFTWARE\Contoso\R', 'V', 'REG_DWORD', 1"""

LOST_IF_LATE = f"""{WRITE.replace("/v V", "/v Kept")}
if ((Get-Service Plain).Status -eq 'Running') {{
    Stop-ClusterResource R
    {WRITE}
    Start-ClusterResource R
}}"""

MISTAKES = {
    "a late command": Mistake(  # of the roles with checkpoints, only bystanders are in transition
        scenario(
            TAKEOVER,
            {**between(13.5, 13.6), "on": "B", "script": LOST_IF_LATE},
            cluster={"groups": {"GPlain": {"preferred_owners": ["A", "B"], "resources": {"Plain": {}}}}},
            expect={"changes": "survive"},
        ),
        SliceState,
        "check_varied_times",
        nothing,
    ),
    "a slow start": Mistake(  # the disk takes 20 s, so the save waits for the restore of X0
        scenario(
            TAKEOVER,
            {"at": "5s", "on": "B", "script": "Start-Sleep 27"},
            write(between(33.1, 33.2)),
            {"at": "+300ms", **CRASH_B},
            cluster=merged(
                merged(LATE_RESTORE, resources("GX1", X1={"checkpoints": []})), {"timing": {"checkpoint_restore": "1s"}}
            ),
        ),
        slicing,
        "has_running_script",
        nothing,
    ),
    "the quorum disk's queue": Mistake(  # from 14 s, the save waits for the restore of X0
        scenario(
            TAKEOVER,
            write(between(13.5, 14.5)),
            {"at": "15s", **CRASH_B},
            cluster=merged(
                merged(LATE_RESTORE, resources("GX1", X1={"checkpoints": []})), {"timing": {"checkpoint_restore": "2s"}}
            ),
        ),
        SliceState,
        "widen",
        not_widened(*slicing.TRANSFERS),
    ),
    "the lazy writer": Mistake(  # the restore of X0 starts a flush that ends at 18.1 s
        scenario(
            {"at": "0s", "do": "cluster resource R /offline"},
            TAKEOVER,
            write({"at": "15s"}),
            between(17, 19) | CRASH_B,
        ),
        SliceState,
        "widen",
        not_widened(slicing.FLUSH),
    ),
    "the end of the run": Mistake(  # only while X0 and X1 start is the run long enough for a crash after the flush
        scenario(
            TAKEOVER,
            write({"at": "20s"}),
            cluster={
                "engine": {"saves_on_change": False},
                "timing": {"registry_flush": "70s", "resource_online": "2min"},
            }
            | merged(resources("GX0", X0={"checkpoints": []}), resources("GX1", X1={"checkpoints": []})),
            may=[CRASH_B],
        ),
        SliceState,
        "_settle_time",
        lambda *_: 1,
    ),
    "overlapping keys": Mistake(  # the restore of X0 kills R
        scenario(
            TAKEOVER,
            write(between(0.5, 13.5)),
            cluster=resources("GR", R={"needs": {r"HKLM\SOFTWARE\Contoso\X0": {"V": 0}}, "reads": "always"}),
            until="20s",
        ),
        refinement,
        "plan_slice",
        ignoring_keys,
    ),
    "failback": Mistake(  # X0 is restored on A long after A has joined
        scenario(
            TAKEOVER | {"for": "20s"},
            write(between(190, 260)),
            {"at": "+1s", **CRASH_B},
            cluster={
                "timing": {"resource_offline": "2min", "checkpoint_restore": "2s"},
                "groups": {"GX0": {"properties": {"AutoFailbackType": 1}}},
            },
        ),
        slicing_plan,
        "group_property",
        lambda *_: 0,
    ),
    "a drain that waits for it": Mistake(  # GX0 cannot move, but is taken over while the drain waits for R
        scenario(
            {"at": "0s", "on": "B", "do": "Suspend-ClusterNode A -Drain -Wait"},
            write({"at": "+0s"}, WRITE.replace(r"\R ", r"\Local ")),
            between(0.5, 2) | CRASH_A,
            {"at": "30s", **CRASH_B},
            cluster=merged(
                resources("GX0", Local={"possible_owners": ["A"]}),
                {
                    "timing": {"resource_online": "20s"},
                    "groups": {"GR": {"preferred_owners": ["A", "B"]}, "GX1": {"preferred_owners": ["B"]}},
                },
            ),
            expect={"resources": {"R": {"state": "Offline"}}},
        ),
        SliceState,
        "after_step",
        without_drained,
    ),
    "a write to its key": Mistake(
        scenario(write({"at": "0s"}, WRITE.replace(r"\R ", r"\X1 ")), TAKEOVER, between(12, 14) | CRASH_B),
        SliceState,
        "check_write",
        nothing,
    ),
    "a read of its key": Mistake(
        writes_if(r"(Get-ItemProperty HKLM:\SOFTWARE\Contoso\X0).V -eq 5"), SliceState, "check_read", nothing
    ),
    "a search from a parent key": Mistake(
        writes_if("$LASTEXITCODE -eq 0", before=r"reg query HKLM\SOFTWARE\Contoso /s /f 5 /d /e"),
        SliceState,
        "check_read",
        nothing,
    ),
    "a read in T-SQL": Mistake(
        scenario(
            TAKEOVER,
            {**between(12, 15), "on": "B", "script": READ_IN_SQL, "shell": "tsql"},
            cluster={"sql_server": SQL},
            expect=UNVARIED,
        ),
        SliceState,
        "check_read",
        product_key_only,
    ),
    "the state in a listing": Mistake(
        writes_if("@(Get-ClusterResource | Where-Object State -eq Online).Count -gt 1"),
        SliceState,
        "withhold",
        unguarded,
    ),
    "the owner in a nested object": Mistake(
        writes_if("(Get-ClusterCheckpoint | Where-Object Name -like *X1).Resource.OwnerNode -eq 'B'"),
        SliceState,
        "withhold",
        unguarded,
    ),
    "a name with an escape": Mistake(
        writes_if("(Get-ClusterResource 'X`1' -ErrorAction Ignore).State -eq 'Online'"),
        failover,
        "_list_relevant_names",
        lambda names, patterns, only: tuple(patterns),
    ),
    "its service": Mistake(writes_if("(Get-Service X1).Status -eq 'Running'"), SliceState, "check_request", nothing),
    "its network name": Mistake(
        scenario(
            TAKEOVER,
            write(between(12, 15), WRITE.replace("HKLM", r"\\HOST\HKLM")),
            cluster=resources("GX0", **{"Name (HOST)": {"type": "Network Name"}}),
        ),
        SliceState,
        "guard",
        unguarded,
    ),
}

SLOWEST = ("a search from a parent key", "the owner in a nested object", "its service", "a slow start")


def results(of: Scenario, reductions: frozenset[Reduction] = DEFAULT_REDUCTIONS) -> object:
    found = check(of, reductions=reductions)
    assert found.complete, found.left
    return {label: (set(each.fates), set(each.causes)) for label, each in found.writes.items()}


@pytest.mark.slow
@pytest.mark.sampled(first=2)
@pytest.mark.parametrize(
    "mechanism", [pytest.param(name, marks=pytest.mark.long if name in SLOWEST else ()) for name in MISTAKES]
)
def test_slice_without_a_mechanism_gives_a_wrong_result(mechanism: str, monkeypatch: pytest.MonkeyPatch) -> None:
    mistake = MISTAKES[mechanism]
    of = failsim.loads(json.dumps(mistake.document))
    full = results(of, DEFAULT_REDUCTIONS - {Reduction.SLICED})
    assert results(of) == full
    monkeypatch.setattr(mistake.owner, mistake.name, mistake.wrong)
    assert results(of) != full


def test_write_that_only_a_late_command_reaches_is_lost() -> None:
    found = check(failsim.loads(json.dumps(MISTAKES["a late command"].document)))
    assert found.passed is False
    assert set(found.writes["line 4"].fates) == {"lost"}


@pytest.mark.slow
def test_role_whose_move_can_delay_a_save_is_disturbed(monkeypatch: pytest.MonkeyPatch) -> None:
    document = scenario(write({"at": "5s"}), {"at": "5250ms", **CRASH_B})
    calm, moved = (
        failsim.loads(json.dumps(document | more)) for more in ({}, {"may": [{"do": "Move-ClusterGroup GX0"}]})
    )
    assert results(moved, DEFAULT_REDUCTIONS - {Reduction.SLICED}) != results(calm)
    assert not find_idle_groups(calm, None, ["GX0", "GX1"])
    monkeypatch.setattr(SliceState, "widen", not_widened(*slicing.TRANSFERS))
    assert find_idle_groups(calm, None, ["GX0", "GX1"]) == {"GX0", "GX1"}
