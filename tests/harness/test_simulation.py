"""`failsim.Simulation`: driving, looking, judging and exporting."""

import json
from concurrent.futures import ThreadPoolExecutor

import pytest

import failsim
from failsim.commands.requests import DeleteValue, SetValue, Target
from failsim.history.account import Location
from failsim.registry import KeyPath, Win32
from tests.harness.random_simulations import KEY, NAMES, SUBKEY, VALUES, assert_export_is_equal, make_cluster, simulate
from tests.inventory.collected import Planted
from tests.sizes import sized
from tests.support.runs import run_once

EDIT = rf"Set-ItemProperty HKLM:\{SUBKEY} Port 8080"
TARGET = Target(KeyPath.parse(SUBKEY))


@pytest.fixture
def sim():
    return failsim.Simulation(make_cluster())


def lose_an_edit(sim):
    sim.do("Stop-ClusterResource Orders")
    sim.do(EDIT, label="edit")
    sim.do("Start-ClusterResource Orders")


def test_views_follow_a_failover(sim):
    sim.do(EDIT, on="NODE1")
    assert sim.checkpoints("Orders")[KEY]["Port"] == 80
    sim.advance("5s")
    assert (sim.now, sim.checkpoints("orders")[KEY]["Port"]) == (5_000_000, 8080)

    sim.fault("crash", node="NODE1")
    assert (sim.role("Orders").online, sim.node("NODE1").running, sim.node("NODE2").state) == (False, False, "Up")
    sim.advance_until(lambda: sim.role("Orders").online)
    assert (sim.role("Orders").owner, sim.role("Orders").resources) == ("NODE2", {"Orders": "Online"})
    assert sim.registry("node2")[KEY.lower()] == {"Port": 8080, "Jobs": 0}
    assert sim.votes == sim.result().at(sim.now).votes
    assert sim.result().outages["Orders"][0].length == sim.now - 5_000_000
    assert sim._session.boots == {"NODE1": 1, "NODE2": 0}


def test_a_lost_change_fails_unless_it_is_expected(sim):
    lose_an_edit(sim)
    expect = {"writes": {"edit": "lost"}}
    assert (sim.result().passed, sim.result(expect).passed) == (False, True)
    assert run_once(failsim.loads(sim.to_yaml(expect))).passed


def test_a_change_that_awaits_its_save_is_not_lost(sim):
    sim.do(EDIT, label="edit")
    early = sim.result()
    sim.fault("crash", node="NODE1")
    sim.advance("1min")
    assert (early.passed, early.writes["edit"].fate) == (True, "pending")
    assert (sim.result().passed, sim.result().writes["edit"].cause) == (False, "unsaved")


def test_result_has_the_advice_and_a_token_of_the_export(sim):
    lose_an_edit(sim)
    live, exported = sim.result(), run_once(failsim.loads(sim.to_yaml()))
    assert live.writes["edit"].advice == exported.writes["edit"].advice != ()
    assert failsim.replay(live.replay).fates == live.fates


def test_commands_and_scripts_report_their_failure(sim):
    assert sim.do(r"reg query HKLM\SOFTWARE\Missing").status == 1
    assert "0x50" in sim.do(f"reg query {KEY} /v Port").output
    assert (sim.script("exit 3").status, sim.script("throw 'no'").status) == (3, 1)
    assert sim.script("@echo hello", shell="cmd").output == "hello"


def test_a_fault_can_interrupt_a_command(sim):
    sim.do("Move-ClusterGroup Orders", wait=False)
    assert (sim.now, sim.role("Orders").resources) == (0, {"Orders": "OfflinePending"})


def test_an_assumed_checkpoint_is_as_uncertain_as_in_a_scenario():
    cluster = make_cluster()
    cluster["cluster"]["inferred"] = ["the checkpoint is a guess"]
    sim = failsim.Simulation(cluster)
    sim.do(EDIT)
    sim.advance("5s")
    assert sim.result().passed is None


@pytest.mark.parametrize("value", VALUES, ids=lambda value: value.show())
def test_every_name_and_value_is_exported(sim, value):
    for name in NAMES:
        assert sim._session.request("NODE1", SetValue(TARGET, name, value), application="Orders") is None
    assert all(sim._session.registry("NODE1").at(TARGET.key).value(name) == value for name in NAMES)
    assert_export_is_equal(sim)


def test_a_request_keeps_its_location_and_a_failed_one_is_no_step(sim):
    assert sim._session.request("NODE1", DeleteValue(TARGET, "Missing")) is Win32.FILE_NOT_FOUND
    sim._session.request("NODE2", DeleteValue(TARGET, "Port"), label="tool.py line 7", location=Location(7, "tool.py"))
    assert [(write.label, write.location) for write in sim.result().writes] == [
        ("tool.py line 7", Location(7, "tool.py"))
    ]


@pytest.mark.parametrize("options", [{"policy": "merge"}, {"profile": "nt4"}, {"seed": 5}])
def test_options_of_a_run_are_exported(options):
    cluster = make_cluster()
    del cluster["cluster"]["quorum"]
    sim = failsim.Simulation(cluster, **options)
    lose_an_edit(sim)
    assert_export_is_equal(sim)


@pytest.mark.slow
def test_a_collected_cluster_is_exported_with_its_registries(tmp_path):
    folder = Planted(3).write(tmp_path / "collected")
    sim = failsim.Simulation(folder)
    sim.fault("crash", node=sim.nodes[0])
    sim.advance("2min")
    assert failsim.loads(sim.to_yaml()).registry == failsim.import_cluster(folder).registry
    assert_export_is_equal(sim)


def test_export_repeats_random_simulations():
    for number in range(sized(5, 1000)):
        assert_export_is_equal(simulate(number))


@pytest.mark.parametrize(
    ("misuse", "message"),
    [
        (lambda sim: sim.registry("NODE9"), "unknown node 'NODE9'"),
        (lambda sim: sim.do(EDIT, on="NODE9"), "unknown node 'NODE9'"),
        (lambda sim: sim.role("Order"), "unknown role 'Order'; did you mean"),
        (lambda sim: sim.fault("crush", node="NODE1"), "crash"),
        (lambda sim: sim.do(EDIT, at="5s"), "use advance"),
        (lambda sim: sim.script("hostname", outside="PC"), "no computer outside"),
        (lambda sim: sim.script("Start-Sleep 90000"), r"step 1 \(script, line 1\) did not end"),
        (lambda sim: sim.do("RegSetValue(1)"), "invalid arguments"),
        (lambda sim: sim.advance("soon"), "time='soon'"),
        (lambda sim: sim.advance_until(False), "pass a function"),
        (lambda sim: sim.advance_until(lambda: False, "2min"), "did not hold within 2min"),
        (lambda sim: sim.advance_until(lambda: sim.advance("1s")), "cannot drive"),
        (lambda sim: sim.result({"writes": {"typo": "kept"}}), "no step has the label"),
        (lambda sim: ThreadPoolExecutor(1).submit(sim.advance, "1s").result(), "thread that created it"),
        (lambda sim: failsim.Simulation(make_cluster() | {"until": "5s"}), "takes no 'until'"),
    ],
)
def test_misuse_raises_one_error_and_leaves_the_simulation_usable(sim, misuse, message):
    with pytest.raises(failsim.SimulationError, match=message):
        misuse(sim)
    lose_an_edit(sim)
    assert_export_is_equal(sim)


def test_a_script_that_fails_without_an_exit_code_has_status_1(sim):
    assert sim.script("Write-Error 'no disk'").status == 1
    assert sim.script("Write-Output 'done'").status == 0


def test_checkpoints_show_only_the_keys_of_one_resource():
    document, other = make_cluster(), r"HKLM\SOFTWARE\Billing"
    document["cluster"]["groups"]["Orders"]["resources"]["Billing"] = {"checkpoints": [r"SOFTWARE\Billing"]}
    document["registry"]["all"][other] = {"Port": 90}
    sim = failsim.Simulation(document)
    assert {KEY, other} & set(sim.checkpoints("Orders")) == {KEY}
    assert {KEY, other} & set(sim.checkpoints("Billing")) == {other}


def test_commands_find_files_beside_the_cluster_file(tmp_path):
    (tmp_path / "cluster.yaml").write_text(json.dumps(make_cluster()), encoding="utf-8")
    (tmp_path / "port.reg").write_text(
        f'REGEDIT4\n\n[HKEY_LOCAL_MACHINE\\{SUBKEY}]\n"Port"=dword:00000001\n', encoding="utf-8"
    )
    sim = failsim.Simulation(tmp_path / "cluster.yaml")
    sim.do("reg import port.reg", on="NODE1")
    assert sim.registry("NODE1")[KEY]["Port"] == 1
