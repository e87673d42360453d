"""Lists of nodes, sites, `owner_of` and `repeat`."""

from __future__ import annotations

import pytest
from msgspec.structs import replace

import failsim
from failsim.explore.runs.pinned_scenario import inline_choices
from failsim.explore.runs.scenario_codec import pack_scenario, unpack_scenario
from failsim.history import events
from failsim.scenario.model import Scenario
from tests.explore.both_searches import differing
from tests.support.runs import run_once

SECOND = 1_000_000
EAST = "{East: [E1, E2, witness], West: [W1, W2]}"
WEST = "{East: [E1, E2], West: [W1, W2, witness]}"
CLOUD = "{East: [E1, E2], West: [W1, W2], Cloud: [witness]}"
NOWHERE = "{East: [E1, E2], West: [W1, W2]}"
SHARE = r"{model: NodeAndFileShareMajority, witness: '\\FS9\Witness'}"
EDIT = r"reg add HKLM\SOFTWARE\Ledger /v Port /d 1 /f"


def scenario(*steps: str, sites: str = EAST, quorum: str = SHARE, more: str = "") -> Scenario:
    groups = r"{Billing: {resources: {Ledger: {checkpoints: ['SOFTWARE\Ledger']}}}}"
    cluster = f"{{release: 2022, sites: {sites}, quorum: {quorum}, groups: {groups}}}"
    registry = r"{all: {HKLM\SOFTWARE\Ledger: {Port: 80}}}"
    return failsim.loads(f"cluster: {cluster}\nregistry: {registry}\nsteps: [{', '.join(steps)}]\n{more}")


def faults(loaded: Scenario) -> list[tuple[int, str, str | None]]:
    history = run_once(loaded).history
    return [(each.at // SECOND, each.fault, each.node) for each in history if isinstance(each, events.Fault)]


def host(loaded: Scenario) -> str | None:
    """Return the node on which Ledger is online at the end."""
    states = [each for each in run_once(loaded).history if isinstance(each, events.ResourceState)]
    return "E1" if not states else states[-1].node if states[-1].state == "Online" else None


def test_a_list_of_nodes_fails_and_returns_at_one_instant() -> None:
    found = faults(scenario("{at: 20s, fault: crash, node: [E1, w2], for: 30s}"))
    assert found == [(20, "crash", "E1"), (20, "crash", "W2"), (50, "boot", "E1"), (50, "boot", "W2")]


@pytest.mark.parametrize("quorum", [SHARE, "{model: NodeAndDiskMajority}"])
@pytest.mark.parametrize(
    ("sites", "fault", "expected"),
    [
        (EAST, "crash, site: East", None),
        (EAST, "crash, site: West", "E1"),
        (EAST, "crash, node: [E1, E2]", "W1"),
        (EAST, "stop-service, site: East", "W1"),
        (WEST, "crash, site: East", "W1"),
        (NOWHERE, "crash, site: East", "W1"),
        (CLOUD, "crash, site: Cloud", "E1"),
        (EAST, "partition, between: [East, West]", "E1"),
        (WEST, "partition, between: [East, West]", "W1"),
        (WEST, "partition, between: [[E1, E2], [W1, W2]]", "W1"),
        (NOWHERE, "partition, between: [East, West]", "E1"),
        (CLOUD, "partition, between: [East, [West, Cloud]]", "W1"),
        (CLOUD, "partition, between: [East, West, Cloud]", None),
    ],
)
def test_the_witness_shares_the_fate_of_its_site(sites: str, fault: str, expected: str | None, quorum: str) -> None:
    assert host(scenario(f"{{at: 20s, fault: {fault}}}", sites=sites, quorum=quorum)) == expected


@pytest.mark.parametrize(
    "steps",
    [
        ["{at: 20s, fault: crash, site: East, for: 2min}"],
        ["{at: 20s, fault: crash, site: East}", "{at: 140s, fault: boot, site: East}"],
    ],
)
def test_a_site_returns_with_its_witness(steps: list[str]) -> None:
    loaded = scenario(*steps, more="until: 10min")
    assert faults(loaded)[3:] == [(140, "share-online", None), (140, "boot", "E1"), (140, "boot", "E2")]
    assert host(loaded) is not None


def test_each_repetition_finds_the_current_owner() -> None:
    loaded = scenario(
        "{at: 10s, fault: crash, node: {owner_of: billing}, for: 90s, repeat: 2, every: 100s}", "{fault: heal}"
    )
    assert faults(loaded)[:4] == [(10, "crash", "E1"), (100, "boot", "E1"), (110, "crash", "E2"), (110, "heal", None)]


@pytest.mark.parametrize("action", [f"do: '{EDIT}'", f"script: '{EDIT}'", f"do: 'if 1==2 (echo a) else {EDIT}'"])
def test_a_command_runs_on_the_owner(action: str) -> None:
    move = "{at: 10s, do: Move-ClusterGroup Billing -Node W2}"
    history = run_once(scenario(move, f"{{on: {{owner_of: Billing}}, {action}, repeat: 2, every: 2h}}")).history
    assert [each.node for each in history if isinstance(each, events.Command) and each.step == 2] == ["W2", "W2"]


def test_without_a_running_owner_the_last_owner_is_used() -> None:
    loaded = scenario(
        "{at: 10s, fault: crash, site: East}", f"{{at: 60s, on: {{owner_of: Billing}}, do: '{EDIT}', as: edit}}"
    )
    assert run_once(loaded).writes["edit"].fate == "rejected"


@pytest.mark.slow
@pytest.mark.parametrize("target", ["node: {owner_of: Billing}", "node: [E1, W1]", "site: East"])
def test_check_finds_the_loss_and_its_token_replays_and_shrinks(target: str) -> None:
    edit = f"{{at: 10s, on: {{owner_of: Billing}}, do: '{EDIT}', as: edit, repeat: 2, every: 1s}}"
    crash = f"{{at: {{between: [11s, 12s]}}, fault: crash, {target}}}"
    loaded = scenario(
        edit.replace("/d 1", "/d 2"),
        crash,
        sites="{East: [E1], West: [W1, W2, witness]}",
        more="expect: {writes: {edit: kept}}",
    )
    token = failsim.check(loaded).counterexample
    assert token is not None
    assert failsim.replay(token).passed is False
    assert run_once(failsim.shrink(token).scenario).passed is False


@pytest.mark.long
@pytest.mark.parametrize(
    "step",
    [
        "{at: {between: [10s, 12s]}, fault: crash, node: {owner_of: Billing}, for: 1s, repeat: 2, every: 20s}",
        "{at: {between: [10s, 12s]}, fault: crash, site: East, for: 5s}",
        "{at: {between: [10s, 12s]}, fault: crash, site: West}",
        "{at: {between: [10s, 12s]}, fault: partition, between: [East, West]}",
        "{at: {between: [9s, 11s]}, do: Move-ClusterGroup Billing, repeat: 2, every: 1s}",
    ],
)
def test_the_reductions_of_check_change_no_result(step: str) -> None:
    edit = f"{{at: 10s, on: {{owner_of: Billing}}, do: '{EDIT}', as: edit}}"
    assert differing(scenario(edit, step, sites="{East: [E1], West: [W1, witness]}"), 3000) is None


def test_a_pinned_run_keeps_the_duration_of_each_repetition() -> None:
    step = {"fault": "freeze", "node": "E1", "for": {"between": ["1s", "5s"]}, "repeat": 2, "every": "9s"}
    pinned = inline_choices({"steps": [step]}, {"for/step 1/1": 2 * SECOND}, 60 * SECOND)
    assert (pinned["steps"], pinned["choices"]) == ([step], {"for/step 1/1": "2s"})


def test_each_repetition_is_its_own_transaction() -> None:
    edit = f"{{at: 5s, do: '{EDIT}', repeat: 2, every: 2s}}"
    run = run_once(scenario(edit, "{at: 7001ms, fault: crash, node: E1}"))
    assert [each.repetition for each in run.history if isinstance(each, events.Command)] == [1, 2]
    assert "torn-save" not in [each.kind for each in run.anomalies]


def test_the_new_fields_survive_a_token_without_text() -> None:
    steps = "{at: 1s, fault: crash, site: East, repeat: 2}", f"{{on: {{owner_of: Billing}}, do: '{EDIT}'}}"
    loaded = replace(scenario(*steps), text="")
    assert unpack_scenario(pack_scenario(loaded)).steps == loaded.steps


@pytest.mark.parametrize(
    ("step", "sites", "message"),
    [
        ("{fault: crash, site: Easst}", EAST, "unknown site 'Easst'; did you mean 'East'"),
        ("{fault: crash, node: East}", EAST, "write 'site: East'"),
        ("{fault: crash, node: E1, site: East}", EAST, "both 'node' and 'site'"),
        ("{fault: crash, node: [E1, e1]}", EAST, "duplicate node"),
        ("{fault: heal, site: East}", EAST, "'site' cannot be used"),
        ("{fault: crash, node: {owner_of: Ledger}}", EAST, "unknown role 'Ledger'"),
        ("{fault: partition, between: [East, E1]}", EAST, "'E1' appears twice"),
        ("{fault: heal, every: 5s}", EAST, "'every' requires 'repeat'"),
        ("{fault: crash, node: E1, for: 5s, repeat: 2, every: 5s}", EAST, "make 'every' longer than 'for'"),
        ("{fault: heal, repeat: 3, every: 1min}", EAST, "later than 'until'"),
        ("{fault: heal}", "{A: [E1, witness], B: [E2, witness]}", "appears twice in 'sites'"),
        ("{fault: heal}", "{E1: [E1]}", "duplicate site or node name"),
        ("{fault: heal}", "{}", "missing required key 'nodes'"),
    ],
)
def test_wrong_input_names_the_remedy(step: str, sites: str, message: str) -> None:
    with pytest.raises(failsim.ScenarioError, match=message):
        scenario(step, sites=sites, more="until: 100s")


def test_sql_server_runs_on_the_nodes_of_the_sites() -> None:
    cluster = {"sites": {"East": ["E1", "E2"], "West": ["W1"]}, "sql_server": {"version": 2019, "network_name": "SQL"}}
    run = run_once({"cluster": {"release": 2022, **cluster}, "steps": [{"fault": "crash", "node": "E1"}]})
    assert [(role.failovers, role.online) for role in run.availability.roles.values()] == [(1, True)]


@pytest.mark.parametrize(
    ("settings", "ignored"),
    [({"profile": "nt4"}, True), ({"quorum": {"model": "NodeMajority"}}, True), ({"release": 2022}, False)],
)
def test_a_site_with_a_witness_that_does_not_exist_gets_a_warning(settings: dict[str, object], ignored: bool) -> None:
    [loaded] = failsim.variants({"cluster": {"sites": {"East": ["E1", "witness"], "West": ["W1"]}, **settings}})
    assert ["'sites.witness' is ignored" in note.text for note in loaded.notes] == [True] * ignored
