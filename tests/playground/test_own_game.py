"""`failsim play CLUSTER` without a browser: the actions, the download, and bad input."""

import pytest

from tests.playground.own_player import COLLECTED, SQL_INSTANCE, TWO_SITES, Player, copy_cluster
from tests.support.click_runner import call
from tests.support.runs import run_once

LYON1, LYON2, LILLE1, LILLE2 = "FAB-LYO-APPSRV1", "FAB-LYO-APPSRV2", "FAB-LIL-APPSRV1", "FAB-LIL-APPSRV2"
DISPATCH, LABELS = "Dispatch (Production)", "Driver's Labels"
PORT = {"key": r"SOFTWARE\Fabrikam\Dispatch", "name": "Port", "type": "DWord", "data": "9443"}


@pytest.fixture
def player(tmp_path):
    return Player(copy_cluster(TWO_SITES, tmp_path))


def list_roles(player):
    return [(role["node"], role["state"]) for role in player.picture["roles"]]


def list_cut_off(player):
    return [node["name"] for node in player.picture["nodes"] if node.get("is_cut_off")]


def test_the_values_of_checkpointed_keys_are_offered(player):
    assert [(each["name"], each["type"], each["data"]) for each in player.menu["settings"]] == [
        ("Database", "String", "Server=FAB-SQL01;Database=Dispatch"),
        ("Port", "DWord", "8443"),
        ("Folder", "ExpandString", r"%ProgramData%\Dispatch"),
        ("Example", "String", ""),
    ]


@pytest.mark.sampled(one_in=3)
@pytest.mark.parametrize("data", ["", "007", 'it\'s $(Get-Date); "x"', "-Force", "Financi\u00ebn"])
def test_a_string_is_written_as_typed(player, data):
    player.do("set", node=LYON1, setting=PORT | {"name": "Database", "type": "String", "data": data})
    assert run_once(player.download()).to_json()["registry"][LYON1][rf"HKLM\{PORT['key']}"]["Database"] == data


def test_a_pulled_cable_unplugs_only_that_node(player):
    player.do("unplug", node=LYON1)
    assert [node["name"] for node in player.picture["nodes"] if node.get("is_unplugged")] == [LYON1]
    assert all(node != LYON1 and state == "online" for node, state in list_roles(player))


@pytest.mark.long
@pytest.mark.slow
def test_cables_are_reconnected_one_at_a_time(player):
    player.do("unplug", node=LYON1)
    player.do("unplug", node=LILLE2)
    player.do("unplug", network="Office")
    player.do("reconnect", node=LYON1)
    assert (list_cut_off(player), list_roles(player)[0][1] == "online") == ([LILLE2], False)

    player.do("reconnect", network="Office")
    player.do("reconnect", node=LILLE2)
    player.do("start", role=DISPATCH)
    assert (list_cut_off(player), list_roles(player)[0][1]) == ([], "online")
    assert run_once(player.download(), strict=True).passed


def test_a_site_fails_and_returns(player):
    player.do("crash", site="Lille")
    assert {node for node, state in list_roles(player) if state == "online"} <= {LYON1, LYON2}
    assert [node["state"] for node in player.picture["nodes"]] == ["up", "up", "off", "off"]
    player.do("boot", site="Lille")
    assert [node["state"] for node in player.picture["nodes"]] == ["up"] * 4


def test_a_click_continues_the_simulation_and_undo_leaves_no_trace(player):
    player.do("move", role=LABELS, node=LILLE2)
    session = player.game._session
    first = player.do("crash", node=LYON1)
    assert player.game._session is session

    player.undo()
    player.do("stop", role=DISPATCH)
    player.undo()
    assert player.do("crash", node=LYON1) == first


@pytest.mark.parametrize(
    ("old", "new", "failure"),
    [
        ("checkpoints: ['SOFTWARE\\Fabrikam\\Dispatch']", "", "edit-1: expected kept"),
        ("resource_online: 12s", "resource_online: 40s", "of downtime"),
        ("timing: {resource_online: 12s}", f"possible_owners: [{LYON1}]", DISPATCH),
        (f"preferred_owners: [{LYON1}, {LYON2}]", f"preferred_owners: [{LYON1}, {LILLE2}]", f"expected on {LYON2}"),
    ],
)
def test_the_download_fails_after_a_harmful_change(player, old, new, failure):
    player.do("set", node=LYON1, setting=PORT)
    player.do("crash", node=LYON1)
    path = player.download()
    assert run_once(path, strict=True).passed

    player.game.path.write_text(TWO_SITES.read_text("utf-8").replace(old, new), "utf-8")
    assert failure in "\n".join(run_once(path, strict=True).failures)


def test_a_warning_is_shown_once_and_accepted_unless_it_is_undone(player):
    player.do("crash", node=LILLE2)
    player.do("move", role=DISPATCH, node=LILLE2)
    player.do("boot", node=LILLE2)
    (warning,) = player.list_shown("sentence", "warning")
    assert warning.startswith("Warning: 'Move-ClusterGroup")
    assert "accept_warnings: [rejected]\n" in player.download().read_text("utf-8")

    del player.actions[1:]
    assert "accept_warnings" not in player.download().read_text("utf-8")


@pytest.mark.long
def test_a_command_can_last_longer_than_its_action(player):
    player.do("command", node=LYON1, text="Start-Sleep 900")
    assert "is still running" in player.list_shown("output")[-1]
    assert "Start-Sleep" in player.ask("download", player.actions)["problem"]
    player.do("witness-offline")
    assert run_once(player.download(), strict=True).passed


def test_a_collected_cluster_can_be_named_by_its_json_file(tmp_path):
    player = Player(copy_cluster(COLLECTED, tmp_path) / "cluster.json")
    player.do("set", node="NODE1", setting=player.menu["settings"][0] | {"data": "7"})
    player.do("crash", node="NODE1")
    assert call("run", "--strict", player.download()).exit_code == 0


def test_the_download_says_if_it_depends_on_an_assumed_checkpoint(tmp_path):
    player = Player(copy_cluster(SQL_INSTANCE, tmp_path))
    key = r"HKLM\SOFTWARE\Microsoft\Microsoft SQL Server\MSSQL15.ORDERS\CPE"
    player.do("command", node="FAB-SQLPROD-01", text=f'reg add "{key}" /v A /d 1 /f')
    assert "not checkpointed" in player.ask("download", player.actions)["problem"]


@pytest.mark.parametrize(
    "action",
    [
        {"do": "crash"},
        {"do": "crash", "node": "NODE9"},
        {"do": "crash", "site": "Paris"},
        {"do": "reconnect", "node": LYON1},
        {"do": "move", "role": "Payroll", "node": LYON1},
        {"do": "set", "node": LYON1},
        {"do": "set", "node": LYON1, "setting": PORT | {"data": "many"}},
        {"do": "command", "node": LYON1, "text": ""},
        {"do": "command", "node": LYON1, "text": "Invoke-Frobnicator"},
        {"do": "command", "node": LYON1, "text": "reg import port.reg"},
        {"do": "command", "node": LYON1, "text": r".\port.ps1"},
        {"do": "crash", "node": LYON1, "file": "port.reg"},
    ],
    ids=str,
)
def test_a_bad_action_gets_one_line_and_changes_nothing(player, action, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    key = rf"HKEY_LOCAL_MACHINE\{PORT['key']}"
    (tmp_path / "port.reg").write_text(f'REGEDIT4\n\n[{key}]\n"Port"=dword:1\n', "utf-8")
    (tmp_path / "port.ps1").write_text(f"reg add {key} /v Port /d 1 /f", "utf-8")
    expected = player.ask("own", [{"do": "drain", "node": LYON1}])

    (line,) = player.ask("own", [action])["error"].splitlines()
    assert "internal" not in line
    assert player.do("drain", node=LYON1) == expected


def test_a_scenario_gives_its_cluster_in_the_first_variant(tmp_path):
    path = tmp_path / "drill.yaml"
    more = f"matrix: {{release: [2019, 2022]}}\nsteps: [{{at: 1s, fault: crash, node: {LYON1}}}]\n"
    path.write_text(TWO_SITES.read_text("utf-8").replace("  release: 2022\n", "") + more, "utf-8")
    player = Player(path)
    player.do("drain", node=LYON1)
    assert [node["state"] for node in player.picture["nodes"]] == ["paused", "up", "up", "up"]
    assert call("run", "--strict", player.download()).exit_code == 0


@pytest.mark.parametrize(
    ("name", "text", "problem"),
    [
        ("cluster.yaml", None, "not found"),
        ("cluster.yaml", "cluster: {nodes: [A, B], quorom: {}}", "cluster.yaml:1:26: "),
        ("cluster.json", "{", "cluster.json"),
    ],
)
def test_a_bad_cluster_gets_one_line_before_the_server_starts(tmp_path, name, text, problem):
    if text:
        (tmp_path / name).write_text(text, "utf-8")
    done = call("play", "--no-browser", tmp_path / name)
    (line,) = done.output.splitlines()
    assert (done.exit_code, problem in line) == (2, True), line


def test_levels_cannot_be_combined_with_a_cluster():
    assert call("play", TWO_SITES, "--levels", ".").output.startswith("failsim: --levels cannot be used with a cluster")
