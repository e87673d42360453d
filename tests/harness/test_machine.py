"""`ClusterMachine` fails on a lost update, and its own rules cause none."""

import random

import pytest
from hypothesis import Phase, seed, settings
from hypothesis.stateful import run_state_machine_as_test

import failsim
from failsim import winreg
from failsim.strategies import ClusterMachine

KEY = r"SOFTWARE\Contoso\Orders"
ROLES = {"Order's and Bob\u2019s Role": {"resources": {"Orders": {"checkpoints": [KEY]}}}}
(ROLE,) = ROLES


def read(name):
    with winreg.OpenKey(winreg.HKEY_LOCAL_MACHINE, KEY) as key:
        return winreg.QueryValueEx(key, name)[0]


def write(name, number):
    with winreg.OpenKey(winreg.HKEY_LOCAL_MACHINE, KEY, 0, winreg.KEY_SET_VALUE) as key:
        winreg.SetValueEx(key, name, 0, winreg.REG_DWORD, number)


def counts(process):
    try:
        while True:
            yield process.sleep("7s")
            write("Jobs", read("Jobs") + 1)
    except failsim.Stopping:
        write("Jobs", read("Jobs"))


def overwrites(process):
    port = read("Port")
    try:
        while True:
            yield process.sleep("1h")
    except failsim.Stopping:
        write("Port", port)


def raises(process):
    yield process.sleep("1s")
    raise RuntimeError("no disk")


def machine_class(application=None, nodes=2, **attributes):
    cluster = {
        "cluster": {"release": 2022, "nodes": [f"NODE{each + 1}" for each in range(nodes)], "groups": ROLES},
        "registry": {"all": {rf"HKLM\{KEY}": {"Port": 80, "Jobs": 0, "Mode": "fast"}}},
    }
    applications = {"Orders": application} if application else {}
    return type("Orders", (ClusterMachine,), {"cluster": cluster, "applications": applications, **attributes})


def test_edits_change_numbers_and_strings():
    machine = machine_class()()
    machine.edit("Mode")
    machine.edit_and_move("Port", ROLE)
    assert machine.sim.registry("NODE2")[rf"HKLM\{KEY}"] == {"Port": 1080, "Jobs": 0, "Mode": "fastx"}


def test_crashes_also_quote_the_role_that_they_start():
    def writes_once(process):
        yield process.sleep("1s")
        write("Jobs", 1)
        yield process.sleep("1h")

    def stop(sim):
        sim.do(f'Stop-ClusterGroup "{ROLE}"')

    def during(sim):
        sim.advance("2s")
        stop(sim)

    sims = failsim.crashes(machine_class().cluster, applications={"Orders": writes_once}, during=during)
    assert {sim.role(ROLE).online for sim in sims} == {True}


def test_it_fails_on_an_overwrite():
    machine = machine_class(overwrites)()
    machine.edit("Port")
    machine.drain("NODE1")
    with pytest.raises(AssertionError, match="earlier value 80"):
        machine.check_updates()


@pytest.mark.parametrize(("node", "cause"), [("NODE2", "wrong-node"), ("NODE1", "unsaved")])
def test_it_fails_on_a_change_that_a_rule_of_the_user_loses(node, cause):
    machine = machine_class()()
    with machine.sim.on(node):
        write("Port", 1)
    machine.crash("NODE1")
    with pytest.raises(AssertionError, match=cause):
        machine.check_updates()


def test_it_fails_on_an_exception_of_an_application():
    machine = machine_class(raises)()
    machine.wait(2)
    with pytest.raises(AssertionError, match="no disk"):
        machine.check_updates()


def test_it_accepts_a_saved_edit_that_is_replaced_after_a_power_loss():
    machine = machine_class(nodes=3)()
    machine.edit("Port")
    machine.crash("NODE1")
    machine.edit("Port")
    machine.recover()
    machine.check_updates()
    assert machine.sim.checkpoints("Orders")[rf"HKLM\{KEY}"]["Port"] == 2080


def test_an_unknown_editable_value_is_an_error():
    with pytest.raises(ValueError, match=r"no checkpoint has the value 'Prot'.*Port"):
        machine_class(editable=["Prot"])()


@pytest.mark.sampled(first=3)
@pytest.mark.parametrize("number", range(12))
def test_its_own_rules_lose_nothing_with_a_correct_service(number):
    chooser, machine = random.Random(number), machine_class(counts, nodes=2 + number % 3, seeds=[number or None])()
    for _ in range(10):
        node = chooser.choice(machine.sim.nodes)
        rules = [("move", ROLE), ("recover",), ("wait", 7), ("drain", node), ("crash", node), ("partition", node)]
        rules.append(("kill", "Orders"))
        name, *arguments = chooser.choice(rules if machine._is_partitioned else [*rules, *[("edit", "Port")] * 3])
        getattr(machine, name)(*arguments)
        machine.check_updates()


@pytest.mark.long
def test_a_failure_shrinks_to_at_most_two_steps():
    seeds = set()
    machine = seed(1)(machine_class(overwrites, teardown=lambda self: seeds.add(self.sim.result().begin.seed)))
    options = settings(stateful_step_count=5, deadline=None, database=None, phases=[Phase.generate, Phase.shrink])
    with pytest.raises(AssertionError, match="Lost update") as caught:
        run_state_machine_as_test(machine, settings=options)
    steps = [each for each in caught.value.__notes__ if each.startswith("state.") and "=" in each]
    assert 1 <= len(steps) <= 2
    assert len(seeds) > 1


def test_it_fails_on_a_stranded_change():
    machine = machine_class()()
    machine.sim.do("Stop-ClusterResource Orders")
    with machine.sim.on("NODE1"):
        write("Port", 1)
    machine.move(ROLE)
    machine.sim.do("Start-ClusterResource Orders")
    with pytest.raises(AssertionError, match=r"Port = 1 is stranded \(offline-edit\)"):
        machine.check_updates()
