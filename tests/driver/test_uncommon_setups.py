"""Volatile subkeys, a checkpoint on an address, and scripts that look at the quorum."""

import json

import pytest
from msgspec.structs import replace

import failsim
from failsim.driver.execution.scripting.initial_state import doubt_skipped_force
from failsim.history import events
from failsim.history.account import Entry, Location, Status
from failsim.judge.tracking.monitor import monitor_history
from failsim.scenario.wrong_file_hints import suggest_command
from tests.support.runs import run_once

KEY = r"HKLM\SOFTWARE\App"
EDIT = {"at": "1s", "on": "A", "do": [f"reg delete {KEY} /v Old /f", f"reg add {KEY} /v New /d 2 /f"]}


def run(*steps, holder="App", **settings):
    resources = {
        "Address": {"type": "IP Address"},
        "Name": {"type": "Network Name", "depends_on": ["Address"]},
        "App": {"depends_on": ["Name"]},
    }
    resources[holder]["checkpoints"] = [r"SOFTWARE\App"]
    cluster = {"nodes": ["A", "B"], "release": 2019, "groups": {"Role": {"resources": resources}}, **settings}
    registry = {"all": {KEY: {"Old": 1}, rf"{KEY}\Session": {"volatile": True}}}
    return run_once(failsim.loads(json.dumps({"cluster": cluster, "registry": registry, "steps": steps})))


def test_a_deletion_beside_a_volatile_key_is_saved():
    result = run(EDIT)
    assert [event.writes for event in result.history if isinstance(event, events.Saved)][-1] == (1, 2)
    assert not result.anomalies


def test_a_stored_history_that_omits_such_a_deletion_opens():
    saves = events.Saved | events.SaveStarted
    stored = [replace(each, writes=each.writes[1:]) if isinstance(each, saves) else each for each in run(EDIT).history]
    assert monitor_history(stored).records[1].saved


@pytest.mark.quick(one_in=3)
@pytest.mark.parametrize("at", ["2s", "30s"])
@pytest.mark.parametrize("fault", ["crash", "disk-loss"])
def test_a_node_with_a_volatile_key_can_lose_power(fault, at):
    result = run(EDIT, {"at": at, "fault": fault, "node": "A"})
    assert [write.fate for write in result.writes] == ["kept", "kept"]


@pytest.mark.parametrize("holder", ["App", "Name", "Address"])
def test_a_stale_read_is_found_whichever_dependency_has_the_checkpoint(holder):
    result = run(EDIT | {"on": "B"}, {"at": "9s", "on": "A", "do": "Move-ClusterGroup Role"}, holder=holder)
    assert [anomaly.kind for anomaly in result.anomalies].count("stale-read") == 1


@pytest.mark.parametrize(
    ("release", "model", "shown"),
    [("2012 R2", "NodeMajority", "NodeMajority"), (2016, "NodeMajority", "Majority"), (2016, "DiskOnly", "DiskOnly")],
)
def test_the_quorum_type_depends_on_the_release(release, model, shown):
    script = f"if ((Get-ClusterQuorum).QuorumType -eq '{shown}') {{ reg add {KEY} /v New /d 2 /f }}"
    step = {"at": "1s", "on": "A", "script": script, "shell": "powershell"}
    assert len(run(step, release=release, quorum={"model": model}).writes) == 1


@pytest.mark.parametrize(
    ("arguments", "forces"), [("('N{0}' -f 2)", False), ("('N{0}' -f 2) -fq", True), ("'N2' -f", True)]
)
def test_the_format_operator_does_not_force_quorum(arguments, forces):
    entry = Entry(Status.NOT_REACHED, Location(1), f"Start-ClusterNode {arguments}", "", "")
    assert (doubt_skipped_force(entry).status is Status.UNRESOLVED) == forces


def test_a_folder_of_yml_files_is_not_taken_for_a_collected_cluster(tmp_path):
    (tmp_path / "failover.yml").touch()
    assert "*.yml" in suggest_command(str(tmp_path))
