"""An initially offline resource behaves like one that was taken offline by a command.

Its keys are not watched, and it stays offline until it is brought online, which overwrites earlier edits (fact 4).
"""

from __future__ import annotations

from pathlib import Path

import pytest

import failsim
from failsim.history import events
from failsim.history.jsonl import to_lines
from failsim.simulated.run import run as run_as
from tests.support.builder import Data, do, fault, nodes
from tests.support.command_line import called
from tests.support.runs import run_once

CLUSTER = (
    nodes("NODE1", "NODE2")
    .resource("Print Group", "Spooler", state="Offline")
    .checkpoint("Print Group", "Spooler", r"SOFTWARE\Contoso\Spooler", Port=80)
    .checkpoint("Print Group", "Web", r"SOFTWARE\Contoso\Web", Port=80)
)
EDIT = r"reg add HKLM\SOFTWARE\Contoso\Spooler /v Port /t REG_DWORD /d 8080 /f"
MOVE = 'cluster group "Print Group" /moveto:NODE2 /wait'
ONLINE = "cluster resource Spooler /online /wait"
profiles = pytest.mark.parametrize("profile", ["nt4", "wsfc"])


def cluster(profile: str, *steps: Data) -> failsim.Scenario:
    return CLUSTER.cluster(profile=profile).steps(*steps).load()


@pytest.mark.quick(one_in=2)
@profiles
def test_an_edit_is_undone_by_the_next_online(profile: str) -> None:
    scenario = cluster(profile, do(EDIT, at="1min", as_="edit"), do(ONLINE, at="2min"))
    verdict = run_once(scenario)
    assert verdict.begin.resources["Spooler"].state == "Offline"
    assert (verdict.writes["edit"].fate, verdict.writes["edit"].cause) == ("lost", "offline-edit")
    assert verdict.resources["Spooler"] == {"state": "Online", "node": "NODE1"}
    assert not [each for each in verdict.history if isinstance(each, events.Saved)]
    checked = failsim.check(scenario).to_json()
    assert set(checked["writes"]["edit"]["fates"]) == {"lost"}


@pytest.mark.slow
@profiles
@pytest.mark.parametrize("lines", [(EDIT,), (EDIT, ONLINE), (EDIT, MOVE, ONLINE), (MOVE, EDIT)])
def test_runbook_does_not_report_an_offline_edit_as_kept(
    profile: str, lines: tuple[str, ...], tmp_path: Path, capsys
) -> None:
    text, under = tmp_path / "change.txt", tmp_path / "my.yaml"
    text.write_text("\n".join(lines), encoding="utf-8")
    under.write_text(CLUSTER.cluster(profile=profile).to_yaml(), encoding="utf-8")
    status, out, _ = called(capsys, "runbook", str(text), "--cluster", str(under))
    assert status == 1
    assert "offline-edit" in out
    text.write_text("\n".join([ONLINE, *lines[:1]]), encoding="utf-8")
    assert called(capsys, "runbook", str(text), "--cluster", str(under))[0] == 0, "online first, it is saved"


@profiles
def test_resource_stays_offline_across_moves_and_failovers(profile: str) -> None:
    moved = run_once(cluster(profile, do(MOVE, at="1min")))
    crashed = run_once(cluster(profile, fault("crash", "NODE1", at="1min")))
    for verdict in (moved, crashed):
        assert verdict.resources["Spooler"] == {"state": "Offline", "node": "NODE2"}
        assert verdict.resources["Web"] == {"state": "Online", "node": "NODE2"}
        started = {each.resource for each in verdict.history if isinstance(each, events.ProcessStarted)}
        assert started == {"Web"}


@pytest.mark.quick(one_in=2)
@profiles
def test_skipping_heartbeats_preserves_history(profile: str) -> None:
    edit = do(EDIT, at="1min")
    scenario = cluster(profile, edit, fault("crash", "NODE1", at="2min"), do(ONLINE, at="5min", on="NODE2"))
    for seed in (None, 1, 2):
        assert to_lines(run_as(scenario, seed=seed)[0]) == to_lines(run_as(scenario, seed=seed, naive=True)[0])


def test_unmet_registry_needs_are_allowed_only_while_offline() -> None:
    needs = {r"HKLM\SOFTWARE\Contoso\Spooler": {"Port": 81}}
    unmet = CLUSTER.cluster(profile="nt4").resource("Print Group", "Spooler", needs=needs)
    assert unmet.run().resources["Spooler"]["state"] == "Offline"
    with pytest.raises(failsim.ScenarioError, match="where the resource is online"):
        unmet.resource("Print Group", "Spooler", state="Online").load()


@profiles
@pytest.mark.parametrize("node", ["NODE1", "NODE2"])
@pytest.mark.parametrize("then", [(), (ONLINE,), (ONLINE, MOVE), (MOVE, ONLINE)])
def test_edit_equal_to_an_unread_image_has_unknown_fate(profile: str, node: str, then: tuple[str, ...]) -> None:
    """The scenario says what the nodes have, not what the checkpoint holds."""
    same = EDIT.replace("8080", "80")
    steps = (do(line, at=f"{number}min") for number, line in enumerate(then, 2))
    verdict = run_once(cluster(profile, do(same, at="1min", on=node, as_="edit"), *steps))
    edit = verdict.writes["edit"]
    assert edit.fate == "unknown"
    assert any("collect the cluster again" in sentence for sentence in edit.why)
    assert edit.advised.fate == "kept"


@profiles
def test_value_set_while_online_has_a_known_fate(profile: str) -> None:
    same = EDIT.replace("8080", "80")
    verdict = run_once(cluster(profile, do(ONLINE, at="1min"), do(same, at="2min", as_="edit")))
    assert verdict.writes["edit"].fate == "kept"
    again = cluster(profile, do(ONLINE, at="1min"), do(same, at="2min", on="NODE2", as_="edit"))
    assert run_once(again).writes["edit"].fate == "unknown", "NODE1 has what was restored, which nobody has read"


@profiles
def test_write_equal_to_an_unread_image_is_saved_during_another_save(profile: str) -> None:
    """It is a change if the image held something else: the save in flight has read the key before."""
    other = EDIT.replace("Port", "Max")
    same = EDIT.replace("8080", "80")
    steps = (do(ONLINE), do(other, at="+10s"), do(same, at="+100ms", as_="same"))
    verdict = run_once(cluster(profile, *steps))
    saves = [each.writes for each in verdict.history if isinstance(each, events.Saved)]
    assert saves[:2] == [(1,), (1, 2)]
    assert verdict.writes["same"].fate == "kept"
