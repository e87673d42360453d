"""A review says when an edit of a checkpointed key is lost."""

import json

import pytest

from failsim.design import edits
from failsim.design.components import with_roles
from failsim.design.edits import build_restart, describe_edits, simulate_edits
from failsim.design.risks import with_risks
from failsim.design.table import build_table
from failsim.explore.runs.deadline import use_deadline
from tests.design.command import run_survive
from tests.design.small_designs import KEY, MAJORITY, NT4, app, design, document, replicas, role, stated
from tests.support.runs import run_once

CHECKPOINTED = app(checkpoints=[KEY])
USUAL = {"owner": "kept", "passive": "lost", "offline": "lost", "move": "lost", "crash": "lost"}
SENTENCE = (
    rf"An edit of {KEY} is kept on the owner node while Web is online, but can be lost on a passive node, while Web is "
    "offline, during a move and just before a crash."
)


def edit(node, at):
    return {"at": at, "do": r"Set-ItemProperty HKLM:\SOFTWARE\App Installed 2", "on": node, "as": "edit"}


def command(text, at):
    return {"at": at, "do": text}


PLAIN = {
    "owner": [edit("A", "10s"), {"at": "5min", "fault": "crash", "node": "A", "for": "2min"}],
    "passive": [edit("B", "10s"), command("Move-ClusterGroup App -Node B", "1min")],
    "offline": [
        command("Stop-ClusterResource Web", "10s"),
        edit("A", "1min"),
        command("Start-ClusterResource Web", "2min"),
    ],
    "move": [
        command("Move-ClusterGroup App -Node B", "10s"),
        edit("A", "15s"),
        command("Move-ClusterGroup App -Node A", "2min"),
    ],
    "crash": [edit("A", "10s"), {"at": "10001ms", "fault": "crash", "node": "A", "for": "2min"}],
}


def find_fates(**settings):
    return [(each.resource, each.keys, each.fates) for each in simulate_edits(design(**settings))]


def describe(**settings):
    of = design(**settings)
    return list(describe_edits(of, list(simulate_edits(of))))


@pytest.mark.parametrize(
    "settings",
    [{}, NT4, {"policy": "merge"}, {"policy": "quarantine"}, {"nodes": "ABC"}, {"nodes": "A", "quorum": MAJORITY}],
    ids=str,
)
def test_each_fate_is_that_of_a_plain_scenario(settings):
    settings = settings | CHECKPOINTED | {"timing": {"resource_online": "20s"}}
    ((_, _, fates),) = find_fates(**settings)
    names = ["owner", "offline", "crash"] if settings.get("nodes") == "A" else PLAIN
    scenarios = {name: document(**settings) | {"steps": PLAIN[name], "until": "20min"} for name in names}
    assert fates == {name: run_once(each).writes["edit"].fate for name, each in scenarios.items()}


def test_the_sentence_follows_the_fates():
    assert describe(**CHECKPOINTED) == [SENTENCE]
    (merged,) = describe(policy="merge", **CHECKPOINTED)
    assert "while Web is offline" in merged.partition(", but can be lost")[0]


@pytest.mark.parametrize("settings", [{}, replicas()], ids=["service", "availability group"])
def test_nothing_is_said_without_checkpoints(settings):
    assert describe(**settings) == []


@pytest.mark.parametrize("state", ["Offline", "Failed"])
def test_a_role_that_is_down_is_tried_as_if_it_were_online(state):
    assert find_fates(**app(checkpoints=[KEY], state=state)) == [("Web", (KEY,), USUAL)]


def test_a_role_with_one_possible_owner_has_no_passive_node_and_no_move():
    ((_, _, fates),) = find_fates(**app(checkpoints=[KEY], possible_owners=["A"]))
    assert fates == {"owner": "kept", "offline": "lost", "crash": "lost"}


@pytest.mark.parametrize("name", ["MSSQL$A", "It's R&D", "%Path%", "a`b (c); d", "Größe"])
def test_any_key_can_be_edited(name):
    key = rf"{KEY}\{name}"
    assert find_fates(registry={"all": {key: {"A": 1}}}, **app(checkpoints=[key])) == [("Web", (key,), USUAL)]


def test_resources_can_have_the_same_key_or_nested_keys():
    inner = rf"{KEY}\Inner"
    resources = {"Web": {"checkpoints": [KEY, inner]}, "Queue": {"checkpoints": [KEY]}}
    settings = {"groups": {"App": {"resources": resources}}, "registry": {"all": {inner: {"A": 1}}}}
    assert find_fates(**settings) == [("Web", (KEY, inner), USUAL), ("Queue", (KEY,), USUAL)]
    (text,) = describe(**settings)
    assert text.startswith(f"An edit of {KEY} or {inner} is kept on the owner node while its resource is online")


def test_alike_roles_share_their_runs_and_one_sentence(monkeypatch):
    runs, run = [], edits.run_scenario
    monkeypatch.setattr(edits, "run_scenario", lambda scenario: runs.append(scenario) or run(scenario))
    keys = [f"{KEY}{number}" for number in range(12)]
    groups = {f"R{n}": role(f"S{n}", checkpoints=[key]) | {"owner": "AB"[n % 2]} for n, key in enumerate(keys)}
    (text,) = describe(groups=groups, registry={"all": {key: {"A": 1} for key in keys}})
    assert text.startswith(f"An edit of {KEY}0 or 11 other checkpointed keys is kept")
    assert len(runs) == 5


def test_roles_that_can_move_differently_do_not_share_runs():
    other = rf"{KEY}2"
    groups = {
        "App": role(checkpoints=[KEY], possible_owners=["A", "B"]),
        "Jobs": role("Queue", checkpoints=[other], possible_owners=["A"]),
    }
    found = find_fates(groups=groups, registry={"all": {KEY: {"A": 1}, other: {"A": 1}}})
    assert ["move" in fates for _, _, fates in found] == [True, False]


def test_only_the_documented_key_of_sql_server_is_named():
    instance = {"version": 2019, "instance": "PROD", "network_name": "SQLPROD", "address": "10.0.0.9"}
    text, rest = describe(groups={}, sql_server=instance)
    assert text.startswith(r"An edit of HKLM\SOFTWARE\Microsoft\Microsoft SQL Server\MSSQL15.PROD\MSSQLServer is kept")
    assert rest == "SQL Server (PROD) may have checkpointed keys that were not tried."


def test_an_excluded_role_is_not_tried():
    groups = {"App": role(checkpoints=[KEY]), "Jobs": role("Queue")}
    (narrowed,) = with_roles([design(groups=groups)], ["Jobs"])
    assert list(simulate_edits(narrowed)) == []


def test_a_situation_that_is_not_reached_has_an_unknown_fate():
    ((_, _, fates),) = find_fates(
        timing={"resource_offline": "2min"}, **app(checkpoints=[KEY], timing={"resource_online": "2h"})
    )
    assert (fates["move"], fates["offline"]) == ("unknown", "lost")


def test_no_run_starts_after_the_time_limit():
    with use_deadline(lambda: "--within 1s was reached"):
        (text,) = describe(**CHECKPOINTED)
    assert text.startswith(f"An edit of {KEY} has an unknown result on the owner node")


def test_designs_share_a_sentence_only_if_it_is_true_of_all():
    def list_lines(*designs):
        results = [with_risks(stated({}, **each)) for each in designs]
        return build_table(results, full=False, verbose=True).sections["Checkpoints"]

    assert list_lines(CHECKPOINTED, CHECKPOINTED | {"nodes": "ABC"}) == [SENTENCE]
    (line,) = list_lines(CHECKPOINTED, {"nodes": "ABC"})
    assert line.endswith(f": {SENTENCE}")


@pytest.mark.slow
def test_the_command_shows_the_fates_unless_only_some_failures_are_tried():
    content = document(**CHECKPOINTED)
    result = run_survive(content, "--jobs 1")
    lost = "can be lost on a passive node and while Web is offline"
    brief = f"Checkpoints: An edit of {KEY} is kept on the owner node while Web is online, but {lost}."
    assert (result.exit_code, brief in " ".join(result.stdout.split())) == (0, True)
    (review,) = json.loads(run_survive(content, "--jobs 1 --json").stdout)
    assert review["edits"] == [{"role": "App", "resource": "Web", "keys": [KEY], "fates": USUAL}]
    assert "Checkpoints" not in run_survive(content, "--jobs 1 --require one-node").stdout


@pytest.mark.slow
def test_an_error_in_the_runs_does_not_hide_the_review(monkeypatch):
    monkeypatch.setattr(edits, "run_scenario", lambda _: 1 / 0)
    result = run_survive(document(**CHECKPOINTED), "--jobs 1 --strict --accept broken-standby")
    text = " ".join(result.stdout.split())
    assert (result.exit_code, "Node " in text, "has an unknown result" in text) == (0, True, True)


@pytest.mark.parametrize("seconds", [1, 15, 100])
def test_the_restart_has_an_edit_before_during_and_after_it(seconds):
    of = design(timing={"resource_online": f"{seconds}s", "resource_offline": f"{seconds}s"}, **CHECKPOINTED)
    scenario = build_restart(of, next(simulate_edits(of)))
    _, start, window = (step.when.time for step in scenario.steps)
    runs = [run_once(scenario, choices={"step/3/1": at}) for at in (window.low, start - 1, window.high)]
    assert [run.writes["edit"].fate for run in runs] == ["kept", "lost", "kept"]
    assert 0 < window.high - runs[-1].availability.roles["App"].outages[-1].end <= 15_000_000
    assert start % 10_000_000 == window.high % 10_000_000 == 0
