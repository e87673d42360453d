"""When a step completes, what it records, and when it gets a warning (the manual's scenarios.md)."""

import pytest

from failsim.history import events
from tests.driver.small_cluster import EDIT, KEY, PS_KEY, answers, fates, run, script, select, times
from tests.support.builder import do, fault

OFFLINE = "cluster res Web /offline"


SECONDS_OF_COMMANDS = {
    "a stop without /wait returns after 10 s": ([OFFLINE, EDIT], [0, 10]),
    "the commands of one step take turns": ([{"do": [OFFLINE, EDIT]}], [0, 10]),
    "a repetition waits for the previous one": ([do(OFFLINE, repeat=2)], [0, 10]),
    "a step with its own time does not wait": ([OFFLINE, do(EDIT, at="2s")], [0, 2]),
    "/wait lasts as long as the stop": ([f"{OFFLINE} /wait", EDIT], [0, 30]),
    "a move without /wait returns after 20 s": (["cluster group H /moveto:B", EDIT], [0, 20]),
    "the cmdlet waits for the whole move": (["Move-ClusterGroup H -Node B", EDIT], [0, 31]),
    "adding a checkpoint waits for its save": ([r"cluster res Web /addcheck:SOFTWARE\App", EDIT], [0, 0.2]),
    "starting a node waits until it joins": (["Stop-ClusterNode C", "Start-ClusterNode C", EDIT], [0, 0, 5]),
    "repetitions keep their interval": ([do(EDIT, repeat=3, every="2h")], [0, 7200, 14400]),
}
"""The steps, and the second at which each of their commands is issued. Web takes 30 s to stop."""


@pytest.mark.parametrize(("steps", "issued"), SECONDS_OF_COMMANDS.values(), ids=SECONDS_OF_COMMANDS.keys())
def test_the_next_command_waits_for_a_slow_one(steps, issued):
    assert times(run(*steps, web={"timing": {"resource_offline": "30s"}}), events.Command) == issued


@pytest.mark.parametrize(
    ("commands", "output"),
    [
        ([{"do": "net stop clussvc", "on": "A"}], "The Cluster Service service was stopped successfully."),
        (
            [{"do": "net stop clussvc", "on": "A"}, {"do": "net start clussvc", "on": "A"}],
            "The Cluster Service service was started successfully.",
        ),
        (["Stop-ClusterNode C"], ""),
        (["Stop-Service Web"], ""),
        (["Stop-ClusterResource Web"], "Name State OwnerGroup ResourceType Web Offline H Generic Service"),
        ([f"{OFFLINE} /wait"], "Resource Group Node Status Web H A Offline"),
        (["Get-ClusterNode B"], "Name ID State B 2 Up"),
        (["Move-ClusterGroup H -Node B", "cluster group /node:B"], "Group Node Status H B Online"),
        (["cluster res App /listdep"], "Resource Group Node Status Base G A Online"),
    ],
)
def test_the_final_output(commands, output):
    assert answers(run(*commands))[-1].output.replace("-", "").split() == output.split()


FAULTS = {
    "boot of a running node": ([fault("boot", "B", at="1s")], True),
    "heal without a partition": ([fault("heal", at="1s")], True),
    "heal after a partition": ([fault("partition", at="1s", between=[["A"], ["B"]]), fault("heal", at="2s")], False),
    "loss of the witness": ([fault("quorum-offline", at="1s")], False),
    "repair of a working witness": ([fault("quorum-online", at="1s")], True),
    "loss of a removed witness": (["Set-ClusterQuorum -NoWitness", fault("quorum-offline", at="1s")], True),
    "loss of a replaced witness disk": (
        [r"Set-ClusterQuorum -FileShareWitness \\FILES\Vote", fault("quorum-offline", at="1s")],
        True,
    ),
    "failure of an online resource": ([fault("fail", at="1s", resource="Web")], False),
    "failure of an offline resource": (["Stop-ClusterGroup H", fault("fail", at="5s", resource="Web")], True),
    "hang of an offline resource": (["Stop-ClusterGroup H", fault("hang", at="5s", resource="Web")], True),
    "closing an open key": (
        [fault("open-key", "A", at="1s", key=KEY), fault("close-key", "A", at="2s", key=KEY)],
        False,
    ),
    "closing a closed key": ([fault("close-key", "A", at="1s", key=KEY)], True),
}
"""The steps, and whether a fault among them changes nothing."""


@pytest.mark.parametrize(("steps", "warns"), FAULTS.values(), ids=FAULTS.keys())
def test_a_fault_that_changes_nothing_gets_a_warning(steps, warns):
    notes = run(*steps, nodes=["A", "B"]).scenario_notes
    assert any("changed nothing" in note.text for note in notes) is warns


READS = {
    "the value": (f"reg query {KEY} /v Port", [], True),
    "the whole key": (f"reg query {KEY}", [], True),
    "a search for another name": (f"reg query {KEY} /f Name", [], False),
    "the key on another node": (rf"reg query \\B\{KEY}", [], False),
    "a property of the key": (f"(Get-ItemProperty {PS_KEY}).Port", [], True),
    "an item whose property is not used": (f"Get-ItemProperty {PS_KEY}", [], False),
    "a value that changes afterward": (f"reg query {KEY}", [do(f"{EDIT}0", at="2s")], False),
}
"""The read, the steps between it and the write, and whether the process knows the data that it overwrites."""


@pytest.mark.parametrize(("read", "meanwhile", "reread"), READS.values(), ids=READS.keys())
def test_whether_a_child_process_has_read_the_value_that_it_overwrites(read, meanwhile, reread):
    child = {"script": f'powershell -Command "{read}; Start-Sleep 5; {EDIT}"', "shell": "process", "app": "App"}
    last = select(run(child, *meanwhile), events.Command)[-1]
    assert (last.by, last.reread) == ("App", reread)


SECTIONS = {
    "an existing key": ("[{}]", []),
    "a new key": (r"[{}\New]", ["create"]),
    "a value in a new key": ('[{}\\New]\n"Size"="1"', ["set"]),
    "deleting a value": ('[{}]\n"Port"=-', ["delete"]),
    "deleting a missing value": ('[{}]\n"Size"=-', []),
    "deleting a key with a value": (r"[-{}\Sub]", ["delete", "delete"]),
    "deleting a missing key": (r"[-{}\New]", []),
}
"""A section of a `.reg` file, and the changes that importing it makes."""


@pytest.mark.parametrize(("section", "changes"), SECTIONS.values(), ids=SECTIONS.keys())
def test_an_import_skips_what_is_already_created_or_deleted(section, changes, tmp_path, monkeypatch):
    text = section.format(KEY.replace("HKLM", "HKEY_LOCAL_MACHINE"))
    (tmp_path / "change.reg").write_text(f"REGEDIT4\n\n{text}\n", encoding="utf-8", newline="\r\n")
    monkeypatch.chdir(tmp_path)
    registry = {"all": {KEY: {"Port": 80}, rf"{KEY}\Sub": {"Size": 1}}}
    result = run("reg import change.reg", registry=registry, expect={"changes": "survive"})
    assert [write.change for write in result.writes] == changes
    assert fates(result) == ["kept"] * len(changes)


@pytest.mark.quick(one_in=3)
@pytest.mark.parametrize("wait", ["", " -Wait"])
@pytest.mark.parametrize(("owners", "codes"), [(["A"], ["rejected"]), (["A", "B"], [])])
def test_a_drain_that_leaves_a_role_is_a_warning(wait, owners, codes):
    result = run(f"Suspend-ClusterNode A -Drain{wait}", web={"possible_owners": owners})
    assert [warning.code for warning in result.all_warnings] == codes


@pytest.mark.parametrize(
    ("line", "codes"),
    [
        (f"reg query {KEY} /v Port", ["rejected"]),
        (f"reg query {KEY} /v Port | Out-Null", ["rejected"]),
        (rf"$found = reg query \\C\{KEY}", ["rejected"]),
        (f"reg query {KEY}", []),
        (f"reg query {KEY} /v Port 2>$null", []),
        (f"reg query {KEY} /v Port; if ($LASTEXITCODE) {{ 'missing' }}", []),
        (f"if (-not (reg query {KEY} /v Port)) {{ 'missing' }}", []),
    ],
)
def test_a_failed_query_that_nothing_tests_is_a_warning(line, codes):
    result = run(fault("crash", "C", at="1s"), script(f"Remove-ItemProperty {PS_KEY} Port", line, at="1min"))
    assert [warning.code for warning in result.all_warnings] == codes
