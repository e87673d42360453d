"""Notes about ignored settings. The table is checked by experiment: a setting either changes a run or has a warning."""

from __future__ import annotations

import json
from functools import cache
from pathlib import Path
from typing import Any

import pytest
from msgspec.structs import replace

import failsim
from failsim.api import as_scenario
from failsim.cli import main
from failsim.cluster.profile import COUNTS, TIMERS, Profile
from failsim.history import events
from failsim.report.page import page
from failsim.scenario import schema
from failsim.scenario.model import FaultKind
from failsim.scenario.notes import IGNORED
from tests.support.runs import run_once

SHARE = {"model": "NodeAndFileShareMajority", "witness": r"\\FS\Witness"}
CLUSTERS: dict[str, dict[str, Any]] = {
    "nt4": {"release": "2003"},
    "2008-disk": {"release": "2008 R2"},
    "2022-share": {"release": 2022, "quorum": SHARE},
    "2022-majority": {"release": 2022, "quorum": {"model": "NodeMajority"}},
    "2022-disk-only": {"release": 2022, "quorum": {"model": "DiskOnly"}},
}
KEY = r"HKLM\SOFTWARE\App"
STEPS = [
    {"at": "10s", "on": "A", "do": rf"reg add {KEY} /v Port /d 1 /f"},
    {"at": "20s", "fault": "fail", "resource": "App"},
    {"at": "100s", "fault": "partition", "between": [["A", "B"], ["C", "D"]], "for": "60s"},
    {"at": "300s", "fault": "crash", "node": "A", "for": "30s"},
    {"at": "500s", "fault": "stop-service", "node": "D", "for": "30s"},
]
SETTINGS: dict[str, tuple[str, str, Any]] = {
    **{f"timing.{name}": ("timing", name, "2s") for name in TIMERS},
    **{f"timing.{name}": ("timing", name, 1) for name in COUNTS},
    "quorum.witness": ("quorum", "witness", "Disk 9"),
    "quorum.dynamic": ("quorum", "dynamic", False),
    "quorum.dynamic_witness": ("quorum", "dynamic_witness", False),
    "quorum.without_vote": ("quorum", "without_vote", ["B"]),
    "quorum.lower_priority": ("quorum", "lower_priority", "C"),
}
FAULTS: dict[str, dict[str, Any]] = {
    **{
        f"fault: {kind}": {"fault": str(kind)}
        for kind in FaultKind
        if kind.startswith(("quorum-", "share-", "ignore-"))
    },
    "fault: quorum-slow": {"fault": "quorum-slow", "by": "3s"},
    "fault: quorum-damage": {"fault": "quorum-damage", "file": "00000001.CPT"},
    "file: quolog.log": {"fault": "quorum-damage", "file": "quolog.log"},
    "file: chk.tmp": {"fault": "quorum-damage", "file": "chk.tmp"},
}
IN_TABLE = {key for keys, _, _ in IGNORED for key in keys}
ALWAYS_USED = {
    "cluster": "profile release defaults policy engine nodes code_page name collected inferred init_command starts_at "
    "assumed clocks sql_server groups networks timing sites site_aware properties isolated_vms_run storage "
    "file node_properties",
    "quorum": "model force_reverts_checkpoints",
    "timing": "heartbeat heartbeats_missed regroup_activate regroup_closing regroup_pruning regroup_cleanup_1 "
    "regroup_cleanup_2 looks_alive is_alive pending_timeout node_boot service_start resource_online resource_offline "
    "replica_synchronization call_timeout join_timeout live_migration "
    "application_exit checkpoint_save checkpoint_restore checkpoint_retry registry_flush global_update registry_write",
}


def scenario(cluster: str, key: str = "") -> dict[str, Any]:
    groups = {"Role": {"resources": {"App": {"checkpoints": [r"SOFTWARE\App"]}}}}
    found: dict[str, Any] = {"nodes": list("ABCD"), "groups": groups, **CLUSTERS[cluster]}
    if key in SETTINGS:
        part, name, value = SETTINGS[key]
        found[part] = {**found.get(part, {}), name: value}
    if key == "quorum.witness" and cluster == "2022-majority":  # the model is implied by an odd number of nodes
        found |= {"nodes": list("ABCDE"), "quorum": {"witness": "Disk 9"}}
    # An idle step keeps the step numbers the same.
    faults = [{"at": "5s", **FAULTS.get(key, {"fault": "heal"})}]
    sections = {"registry": {"all": {KEY: {"Port": 80}}}, "steps": faults + STEPS, "until": "900s"}
    return {"cluster": found, "scenario": "Failure of A", **sections}  # in an export, an ignored fault is no error


def happenings(document: dict[str, Any]) -> list[object]:
    history = run_once(document).history
    # Event IDs shift when a fault is recorded, so compare only what happens, where and when.
    kept = (each for each in history if not isinstance(each, events.Begin | events.Fault))
    return [(type(each), each.at, each.node, getattr(each, "state", None)) for each in kept]


@cache
def baseline(cluster: str) -> list[object]:
    return happenings(scenario(cluster))


def is_warned(document: dict[str, Any]) -> bool:
    return any(note.code != "assumed-setting" for note in as_scenario(document).notes)


def test_every_key_is_in_the_table_or_known_to_be_used() -> None:
    keys = {
        "cluster": {name: name for name in schema.CLUSTER["properties"]},
        "quorum": {name: f"quorum.{name}" for name in schema.QUORUM["properties"]},
        "timing": {name: f"timing.{name}" for name in (*TIMERS, *COUNTS)},
    }
    for part, names in keys.items():
        unclassified = [name for name, key in names.items() if (key in IN_TABLE) == (name in ALWAYS_USED[part].split())]
        assert not unclassified, "add each to failsim.scenario.notes.IGNORED or to ALWAYS_USED"


@pytest.mark.sampled(one_in=5)
@pytest.mark.slow
@pytest.mark.parametrize("cluster", CLUSTERS)
def test_a_setting_with_a_warning_changes_nothing(cluster: str) -> None:
    warned = [key for key in (*SETTINGS, *FAULTS) if is_warned(scenario(cluster, key))]
    assert warned
    # The scenario for the witness has other nodes than the baseline.
    assert [
        key for key in warned if key != "quorum.witness" and happenings(scenario(cluster, key)) != baseline(cluster)
    ] == []


@pytest.mark.sampled(one_in=4)
@pytest.mark.slow
@pytest.mark.parametrize("key", sorted(key for key in SETTINGS if key.startswith("timing.") and key not in IN_TABLE))
def test_a_timer_without_a_warning_acts_alike_in_both_profiles(key: str) -> None:
    acts = {cluster: happenings(scenario(cluster, key)) != baseline(cluster) for cluster in ("nt4", "2008-disk")}
    assert len(set(acts.values())) == 1, acts


TEXT = """\
cluster:
  nodes: [A, B, C]
  groups: {Role: {resources: {App: {}}}}
  timing: {witness_check: 1s}
steps:
  - {at: 5s, fault: share-offline}
scenario: Failure of the witness  # in an export, an ignored fault is no error
"""


@pytest.mark.parametrize("command", [["run"], ["check"], ["sweep", "--seeds", "2"], ["runbook", "s.cmd", "--cluster"]])
def test_reports_have_the_notes(
    command: list[str], tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.chdir(tmp_path)
    Path("c.yaml").write_text(TEXT)
    Path("s.cmd").write_text("echo hello\n")
    with pytest.raises(SystemExit, match="0"):
        main([*command, "c.yaml"])
    out, err = capsys.readouterr()
    assert (out.count("NT 4.0"), err) == (1, "")
    assert "Warning: c.yaml:4: 'timing.witness_check' is ignored" in out
    assert ("c.yaml:6: 'fault: share-offline'" in out) == (command[0] != "runbook")
    with pytest.raises(SystemExit, match="0"):
        main([*command, "c.yaml", "--json"])
    document = json.loads(capsys.readouterr().out)
    notes = (document[0] if isinstance(document, list) else document)["scenario_notes"]
    assert [(each["code"], each["line"]) for each in notes[:2]] == [("default-release", 0), ("ignored-setting", 4)]


@pytest.mark.parametrize(("nodes", "why"), [("A, B", "a disk witness is simulated"), ("A, B, C", "has no witness")])
def test_a_share_without_a_model_has_a_warning(nodes: str, why: str) -> None:
    (note,) = failsim.loads(f"cluster:\n  nodes: [{nodes}]\n  quorum: {{witness: '{SHARE['witness']}'}}\n").notes
    assert (note.line, why in note.text) == (3, True)


def test_the_page_has_the_notes() -> None:
    assert "line 4: &#x27;timing.witness_check&#x27; is ignored" in page(run_once(failsim.loads(TEXT)))


def test_notes_follow_a_profile_override() -> None:
    loaded = as_scenario(scenario("2022-share"))
    assert not loaded.notes
    assert [each.key for each in loaded.under(Profile.NT4).notes] == ["release", "quorum"]
    assert "release" not in [each.key for each in failsim.loads(TEXT).under(Profile.WSFC).notes]


def test_a_quorum_section_selects_wsfc_and_an_older_token_needs_the_profile() -> None:
    loaded = failsim.loads("cluster: {nodes: [A, B, C], quorum: {model: NodeMajority}}\n")
    assert (loaded.cluster.profile, loaded.notes) == (Profile.WSFC, ())
    assert failsim.replay(run_once(loaded).replay).diverged is None
    older = run_once(replace(loaded.under(Profile.NT4), generation=None)).replay
    assert failsim.replay(older).diverged
    assert failsim.replay(older, failsim.loads(loaded.text.replace("{nodes", "{profile: nt4, nodes"))).diverged is None


@pytest.mark.parametrize(
    ("step", "line"),
    [
        ("do: Restart-Computer -Force", 3),
        ("script: Restart-Computer -Force", 3),
        ("script: |\n      $x = 1\n      Restart-Computer -Force", 6),
        ("line: 40\n    script: |\n      Restart-Computer -Force", 40),
    ],
)
def test_an_assumption_cites_the_line_in_the_file(step: str, line: int) -> None:
    loaded = failsim.loads(f"cluster: {{release: 2022, nodes: [A, B, C]}}\nsteps:\n  - on: B\n    {step}\n")
    for result in (run_once(loaded), failsim.check(loaded)):
        assert [each.location.line for each in result.assumptions] == [line]


def test_isolating_a_node_says_that_it_still_serves_clients() -> None:
    document = {"cluster": {"release": 2022, "nodes": ["A", "B"]}, "steps": [{"fault": "partition", "node": "A"}]}
    assert "still reach their clients" in json.dumps(run_once(document).to_json())
