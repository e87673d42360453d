"""A pass says on which owner it depends, the guard that it shows works, and `--any-owner` makes it a failure."""

import json
from pathlib import Path

import pytest

import failsim
from failsim.scripts.runbook import owners
from tests.support.builder import Draft, nodes
from tests.support.runbook_command import ADD, CLUSTER, KEY, SET, folder, runbook  # noqa: F401 - the fixture
from tests.support.runs import run_once

EDIT = SET.format(8080)
ON_THE_OWNER = f"Invoke-Command (Get-ClusterGroup 'Print Group').OwnerNode.Name {{ {EDIT} }}"
GUARD = "if ((Get-ClusterGroup 'Print Group').OwnerNode.Name -ne $env:COMPUTERNAME) {{ {} }}"


def passed(file, text, cluster=CLUSTER):
    return run_once(failsim.runbook(file, cluster.load(), text=text, any_owner=True)).passed


def conditions(text, cluster=CLUSTER, file="a.ps1"):
    return failsim.owner_conditions(file, cluster.load(), text=text)


@pytest.mark.parametrize("how", [(), ("--check",)], ids=["run", "check"])
@pytest.mark.parametrize("form", [(), ("--json",), ("--format", "lines"), ("--format", "sarif")], ids=str)
def test_every_output_has_the_guard_and_only_any_owner_fails(how, form):
    for more, status in (((), 0), (("--any-owner",), 1)):
        result = runbook("a.ps1", EDIT, *how, *form, *more)
        assert result.exit_code == status
        assert ".OwnerNode.Name -ne $env:COMPUTERNAME" in result.output
        assert "line 1 is lost (wrong-node)" in " ".join(result.output.split())


def test_the_page_has_the_condition_and_no_correction_for_the_other_owner():
    assert runbook("a.ps1", EDIT, "--page", "a.html").exit_code == 0
    assert "survives a failover, if NODE1 owns Print Group." in Path("a.html").read_text("utf-8")
    assert runbook("a.ps1", EDIT, "--page", "a.html", "--any-owner").exit_code == 1
    page = Path("a.html").read_text("utf-8")
    assert ("<h2>Owner of Print Group</h2>" in page, '<pre data-part="corrected"' in page) == (True, False)


def test_the_failing_owner_can_be_replayed_and_written():
    document = json.loads(runbook("a.ps1", EDIT, "--any-owner", "--json", "--scenario", "out.yaml").stdout)
    assert "with Print Group on NODE2" in document["scenario"]
    assert failsim.replay(document["replay"]).passed is run_once(failsim.load("out.yaml")).passed is False


GUARDED = {
    "PowerShell": ("a.ps1", EDIT, CLUSTER),
    "PowerShell on a named node": ("a.ps1", f"Invoke-Command NODE1 {{ {EDIT} }}", CLUSTER),
    "a role with a quote": (
        "a.ps1",
        EDIT,
        nodes("NODE1", "NODE2", profile="wsfc").checkpoint("Bob's 100% role", "Spooler", KEY, Port=80),
    ),
    "a batch file": ("a.cmd", ADD.format(8080), CLUSTER),
    "a batch file without cmdlets": ("a.cmd", ADD.format(8080), CLUSTER.cluster(profile="nt4")),
    "pasted lines": ("a.txt", ADD.format(8080), CLUSTER),
    "a numbered list": ("a.txt", f"1. {ADD.format(8080)}\n2. Wait 1 minute.", CLUSTER),
}


@pytest.mark.slow
@pytest.mark.parametrize(("file", "text", "cluster"), GUARDED.values(), ids=GUARDED)
def test_with_the_guard_it_passes_with_any_owner_and_still_makes_its_change(file, text, cluster):
    (condition,) = conditions(text, cluster, file)
    guarded = f"{condition.guard}\n{text}"
    assert (passed(file, text, cluster), passed(file, guarded, cluster)) == (False, True)
    assert run_once(failsim.runbook(file, cluster.load(), text=guarded)).writes


def test_a_loss_in_a_rare_timing_does_not_hide_a_failing_owner():
    resource, key = "cluster res Spooler", KEY.removeprefix("HKLM\\")
    rollback = (
        f"{resource} /offline /wait",
        f"{resource} /removecheckpoints:{key}",
        ADD.format(80),
        f"{resource} /addcheckpoints:{key}",
        'cluster group "Print Group" /online /wait',
        "exit /b 1",
    )
    restart = f"{resource} /offline /wait", f"{resource} /online /wait"
    text = "\n".join((ADD.format(8080), *restart, "if errorlevel 1 (", *rollback, ")"))

    assert run_once(failsim.runbook("a.cmd", CLUSTER.load(), text=text)).passed
    assert failsim.check_procedure("a.cmd", CLUSTER.load(), text=text).passed is False
    assert passed("a.cmd", text) is False


def test_a_scenario_cannot_stand_for_untried_owners(monkeypatch):
    monkeypatch.setattr(owners, "MAX_ASSIGNMENTS", 0)
    with pytest.raises(ValueError, match="any_owner cannot try every owner"):
        passed("a.ps1", EDIT)


def test_a_guarded_script_passes_every_schedule_with_any_owner():
    assert runbook("a.ps1", f"{GUARD.format('throw')}\n{EDIT}", "--check", "--any-owner").exit_code == 0


@pytest.mark.parametrize(
    ("text", "result"),
    [
        (ON_THE_OWNER, True),
        (f"{GUARD.format('return')}\n{EDIT}", True),
        (f"{GUARD.format('exit 1')}\n{EDIT}", True),
        (f"{EDIT}\n{GUARD.format('throw')}", False),
        (f"{GUARD.format('Write-Warning passive')}\n{EDIT}", False),
        (f"{GUARD.format('Reset-Everything; throw')}\n{EDIT}", None),
        (f"{GUARD.format('Stop-ClusterResource Spooler; throw')}\n{EDIT}", None),
    ],
    ids=["follows", "returns", "exits", "too late", "only warns", "unknown first", "changes first"],
)
def test_only_a_stop_before_any_change_is_safe(text, result):
    assert passed("a.ps1", text) is result
    assert bool(conditions(text)) is not result


@pytest.mark.slow
def test_a_script_that_writes_only_with_another_owner_is_judged_with_that_owner():
    result = runbook("a.ps1", GUARD.format(EDIT))
    assert result.exit_code == 1
    assert "Assumed: NODE2 owns Print Group (with the owners in the cluster file" in " ".join(result.output.split())


def test_only_possible_owners_are_tried():
    three = CLUSTER.cluster(nodes=["NODE1", "NODE2", "NODE3"]).resource(
        "Print Group", "Spooler", possible_owners=["NODE1", "NODE3"]
    )
    assert [[other.node for other in each.others] for each in conditions(EDIT, three)] == [["NODE3"]]


def test_the_other_owner_has_the_checkpointed_data_as_after_a_failover():
    stale = Draft(cluster=CLUSTER["cluster"]).key(KEY, on="NODE1", Port=80)
    assert conditions(ON_THE_OWNER, stale) == ()


def test_the_usual_call_tries_a_few_owners_and_names_the_rest():
    Path("cluster.yaml").write_text(
        CLUSTER.cluster(nodes=["NODE1", "NODE2", "N3", "N4", "N5", "N6"]).to_yaml(), "utf-8"
    )
    (condition,) = json.loads(runbook("a.ps1", ON_THE_OWNER, "--json").stdout)["owner_conditions"]
    assert (condition["others"], condition["untried"]) == ([], ["N6"])
    assert "owner_conditions" not in json.loads(runbook("a.ps1", ON_THE_OWNER, "--json", "--any-owner").stdout)
