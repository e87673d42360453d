"""When a step completes, what it records, and when it gets a warning (the manual's scenarios.md)."""

import pytest

from failsim.history import events
from tests.driver.small_cluster import EDIT, KEY, PS_KEY, answers, do, fates, fault, run, script, select, times

OFFLINE = "cluster res Web /offline"


@pytest.mark.parametrize(
    ("steps", "issued"),
    [
        ([OFFLINE, EDIT], [0, 10]),
        ([{"do": [OFFLINE, EDIT]}], [0, 10]),
        ([{"do": OFFLINE, "repeat": 2}], [0, 10]),
        ([OFFLINE, do(2, EDIT)], [0, 2]),
        ([f"{OFFLINE} /wait", EDIT], [0, 30]),
        (["cluster group H /moveto:B", EDIT], [0, 20]),
        (["Move-ClusterGroup H -Node B", EDIT], [0, 31]),
        ([r"cluster res Web /addcheck:SOFTWARE\App", EDIT], [0, 0.2]),
        (["Stop-ClusterNode C", "Start-ClusterNode C", EDIT], [0, 0, 5]),
        ([{"do": EDIT, "repeat": 3, "every": "2h"}], [0, 7200, 14400]),
    ],
)
def test_the_next_command_waits_for_a_slow_one(steps, issued):
    assert times(run(*steps, web={"timing": {"resource_offline": "30s"}}), events.Command) == issued


@pytest.mark.parametrize(
    ("commands", "output"),
    [
        (["net stop clussvc"], "The Cluster Service service was stopped successfully."),
        (
            ["net stop clussvc", {"do": "net start clussvc", "on": "A"}],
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


@pytest.mark.parametrize(
    ("steps", "warns"),
    [
        ([fault(1, "boot", node="B")], True),
        ([fault(1, "heal")], True),
        ([fault(1, "partition", between=[["A"], ["B"]]), fault(2, "heal")], False),
        ([fault(1, "quorum-offline")], False),
        ([fault(1, "quorum-online")], True),
        (["Set-ClusterQuorum -NoWitness", fault(1, "quorum-offline")], True),
        ([r"Set-ClusterQuorum -FileShareWitness \\FILES\Vote", fault(1, "quorum-offline")], True),
        ([fault(1, "fail", resource="Web")], False),
        (["Stop-ClusterGroup H", fault(5, "fail", resource="Web")], True),
        (["Stop-ClusterGroup H", fault(5, "hang", resource="Web")], True),
        ([fault(1, "open-key", node="A", key=KEY), fault(2, "close-key", node="A", key=KEY)], False),
        ([fault(1, "close-key", node="A", key=KEY)], True),
    ],
)
def test_a_fault_that_changes_nothing_gets_a_warning(steps, warns):
    notes = run(*steps, nodes=["A", "B"]).scenario_notes
    assert any("changed nothing" in note.text for note in notes) is warns


@pytest.mark.parametrize(
    ("read", "meanwhile", "reread"),
    [
        (f"reg query {KEY} /v Port", [], True),
        (f"reg query {KEY}", [], True),
        (f"reg query {KEY} /f Name", [], False),
        (rf"reg query \\B\{KEY}", [], False),
        (f"(Get-ItemProperty {PS_KEY}).Port", [], True),
        (f"Get-ItemProperty {PS_KEY}", [], False),
        (f"reg query {KEY}", [do(2, f"{EDIT}0")], False),
    ],
)
def test_whether_a_child_process_has_read_the_value_that_it_overwrites(read, meanwhile, reread):
    child = {"script": f'powershell -Command "{read}; Start-Sleep 5; {EDIT}"', "shell": "process", "app": "App"}
    last = select(run(child, *meanwhile), events.Command)[-1]
    assert (last.by, last.reread) == ("App", reread)


@pytest.mark.parametrize(
    ("section", "changes"),
    [
        ("[{}]", []),
        (r"[{}\New]", ["create"]),
        ('[{}\\New]\n"Size"="1"', ["set"]),
        ('[{}]\n"Port"=-', ["delete"]),
        ('[{}]\n"Size"=-', []),
        (r"[-{}\Sub]", ["delete", "delete"]),
        (r"[-{}\New]", []),
    ],
)
def test_an_import_skips_what_is_already_created_or_deleted(section, changes, tmp_path, monkeypatch):
    text = section.format(KEY.replace("HKLM", "HKEY_LOCAL_MACHINE"))
    (tmp_path / "change.reg").write_text(f"REGEDIT4\n\n{text}\n", encoding="utf-8", newline="\r\n")
    monkeypatch.chdir(tmp_path)
    registry = {"all": {KEY: {"Port": 80}, rf"{KEY}\Sub": {"Size": 1}}}
    result = run("reg import change.reg", registry=registry, expect={"changes": "survive"})
    assert [write.change for write in result.writes] == changes
    assert fates(result) == ["kept"] * len(changes)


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
    result = run(fault(1, "crash", node="C"), script(f"Remove-ItemProperty {PS_KEY} Port", line, at="1min"))
    assert [warning.code for warning in result.all_warnings] == codes
