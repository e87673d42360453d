"""The search over cases, and the rule that turns them into one result."""

import io
import re

import pytest
from click.testing import CliRunner

import failsim
from failsim.api import run_and_blame
from failsim.cli import main
from failsim.report.console.terminal import console
from failsim.scripts.runbook import owners, search
from tests.runbook.small_checks import try_only
from tests.support.runs import run_once
from tests.support.two_role_checks import EDIT, START, STOP, UNDO, check, cluster, shown

BUSY = "Get-Process Backup"


@pytest.mark.parametrize("every", [False, True])
@pytest.mark.parametrize(
    ("lines", "passed"),
    [
        pytest.param((f"if ({BUSY}) {{ {EDIT} }} else {{ {UNDO} }}",), True, marks=pytest.mark.long),
        pytest.param((f"if ({BUSY}) {{ throw 'busy' }}", EDIT, STOP, START), True, marks=pytest.mark.long),
        ((f"if ({BUSY}) {{ {STOP}; {EDIT}; {START} }}",), False),
        ((f"if ({BUSY}) {{ {STOP} }}", EDIT, START), None),
        ((f"$busy = {BUSY}", f"if ($busy) {{ {STOP} }}", f"if (-not $busy) {{ {EDIT} }}", START), True),
        ((f"if ({BUSY}) {{ {STOP} }}", f"if (-not ({BUSY})) {{ {EDIT} }}", START), None),
        ((EDIT, f"if ({BUSY}) {{ Reset-Everything }}"), None),
        ((EDIT, "throw 'always'"), None),
        ((EDIT, f"try {{ throw 'always'; {UNDO} }} catch {{ }}", f"if ({BUSY}) {{ return }}"), None),
        ((EDIT, f"foreach ($p in {BUSY}) {{ if ($false) {{ {UNDO} }} }}"), None),
        ((f"if ({BUSY}) {{ throw 'busy' }}", "Get-Date"), True),
    ],
)
def test_result(lines, passed, every):
    assert check(*lines, check=every).passed is passed


def test_a_failure_says_when_its_line_runs():
    result = check(f"if ({BUSY}) {{", STOP, EDIT, START, f"}} else {{ {EDIT} }}")
    assert f"Line 3 runs if `{BUSY}` on line 1 is true." in shown(result)
    assert result.to_json()["cases"]["conditions"] == [{"line": 3, "runs_if": f"`{BUSY}` on line 1 is true"}]


@pytest.mark.parametrize(
    "lines",
    [
        (f"if ({BUSY}) {{ throw 'busy' }}", STOP, EDIT, START),
        (f"if ({BUSY}) {{ return }}", STOP, EDIT, START),
        (f"if ({BUSY}) {{", STOP, EDIT, START, "}"),
        (STOP, f"if ({BUSY}) {{ {START}; exit 1 }}", EDIT, START),
        (EDIT.replace("Port", "Size"), f"if ({BUSY}) {{ exit 1 }}", STOP, EDIT, START),
    ],
)
def test_a_guard_is_not_named_as_the_cause_of_a_loss(lines):
    result = check(*lines)
    assert result.passed is False
    assert not result.to_json()["cases"]["conditions"]
    assert "runs if" not in shown(result) + "".join(each.message for each in result.findings())


@pytest.mark.parametrize("has_alternative", [False, True])
def test_a_batch_file_names_only_the_deciding_condition(has_alternative):
    edit = r"reg add HKLM\SOFTWARE\App /v Port /t REG_DWORD /d 8080 /f"
    lines = [r"if exist C:\hold.txt exit /b 1", "cluster res App /offline", edit, "cluster res App /online"]
    if has_alternative:
        lines.insert(1, rf"if exist C:\live.txt ({edit} & exit /b 0)")
    result = failsim.check_procedure("a.cmd", cluster(), text="\n".join(lines))
    assert result.passed is False
    assert re.findall(r"hold|live", str(result.to_json()["cases"]["conditions"])) == ["live"] * has_alternative


def test_a_guard_is_not_part_of_the_condition_of_a_rollback():
    result = check(f"if ({BUSY}) {{ throw 'busy' }}", EDIT, STOP, f"try {{ {START} -EA Stop }} catch {{ {UNDO} }}")
    (finding,) = result.findings()
    assert finding.message.endswith("; the line runs if App fails to start with its changed settings")
    assert BUSY not in shown(result)


@pytest.mark.parametrize("every", [False, True])
def test_losses_in_different_cases_are_all_reported(every):
    result = check(STOP, f"if ({BUSY}) {{", EDIT, "} else {", EDIT.replace("8080", "9090"), "}", START, check=every)
    assert [each.location.line for each in result.findings() if each.id == "offline-edit"] == [3, 5]
    assert "a.ps1:3: lost" in shown(result)
    assert "a.ps1:5: lost" in shown(result)


@pytest.mark.parametrize(("answer", "passed"), [("true", False), ("false", True)])
def test_a_comment_settles_the_deciding_condition(answer, passed):
    lines = f"if ({BUSY}) {{ {STOP} }}", EDIT, START
    assert f"lost (offline-edit) if `{BUSY}` on line 1 is true" in check(*lines).reasons[0]
    settled = check(f"# failsim: assume {answer}", *lines)
    assert settled.passed is passed
    assert f"assumed to be {answer} by a comment" in shown(settled)


def test_an_invalid_assumption_is_an_error():
    with pytest.raises(failsim.ScenarioError, match=r"a.ps1:1:1: 'failsim: assume' needs an answer"):
        check("# failsim: assume yes", EDIT)


def test_the_hint_names_the_argument_that_makes_the_change():
    lines = "param([switch]$Apply)", "if (-not $Apply) {", "  Write-Host 'Dry run'", "  return", "}", EDIT
    assert "'-- -Apply'" in check(*lines).reasons[0]
    assert check(*lines, arguments=["-Apply"]).passed


def test_a_rollback_after_a_failed_start_is_lost():
    restart = f"{EDIT}; {STOP}; {START} -ErrorAction Stop"
    result = check(f"try {{ {restart} }}", f"catch {{ {UNDO}; {START} }}")
    assert result.passed is False
    assert "(line 2) is lost; the rollback runs if App fails to start with its changed settings." in shown(result)
    assert check(f"try {{ {restart} }}", "catch { Write-Error $_; exit 1 }", EDIT.replace("Port", "Done")).passed


def test_unexplored_cases_rule_out_a_pass(monkeypatch):
    lines = [f"if ({BUSY}{number}) {{ {EDIT[:-1]}{number} }}" for number in range(3)]
    assert check(*lines).to_json()["cases"]["checked"] == 8
    monkeypatch.setattr(search, "MAX_CASES", 7)
    result = check(*lines)
    assert (result.passed, [each.id for each in result.findings()]) == (None, ["incomplete-check"])


def test_a_certain_failure_ends_the_search_early(monkeypatch):
    monkeypatch.setattr(search, "ENOUGH_FOR_FAILURE", 8)
    result = check(STOP, *(f"if ({BUSY}{number}) {{ {EDIT}{number} }}" for number in range(4)), START)
    assert result.passed is False
    assert result.to_json()["cases"]["checked"] == search.ENOUGH_FOR_FAILURE


@pytest.mark.parametrize(("nodes", "passed"), [("'A', 'B'", None), ("'A', 'A'", False)])
def test_an_incomplete_search_does_not_fail_a_change_that_each_node_can_get(monkeypatch, nodes, passed):
    """Only a case with two other answers makes the change on both nodes, and the search does not reach it."""
    monkeypatch.setattr(search, "ENOUGH_FOR_FAILURE", 3)
    change = "icm $node { Set-Service Agent -StartupType Manual }"
    guard = f"function Test-Idle {{ $busy = {BUSY}; if ($busy) {{ return $false }} else {{ return $true }} }}"
    result = check(guard, f"foreach ($node in {nodes}) {{", f"if (Test-Idle) {{ {change} }}", "}")
    assert result.passed is passed


SAME_OWNER = (
    "$g, $h = (Get-ClusterGroup G).OwnerNode.Name, (Get-ClusterGroup H).OwnerNode.Name",
    f"if ($g -eq $h) {{ {EDIT} }} else {{ Invoke-Command $g {{ {EDIT} }} }}",
)


def test_owners_of_roles_that_are_only_read_are_combined():
    (condition,) = check(*SAME_OWNER).context.conditions
    assert "if B owns H as well" in condition.others[0].why
    assert check(*SAME_OWNER, any_owner=True).passed is False


def test_untried_owners_rule_out_a_pass_with_any_owner(monkeypatch):
    safe = SAME_OWNER[0], f"Invoke-Command $g {{ {EDIT} }}"
    assert check(*safe, any_owner=True).passed
    monkeypatch.setattr(owners, "MAX_ASSIGNMENTS", 1)
    assert check(*safe, any_owner=True).passed is None


def test_owners_and_conditions_are_combined():
    remote = f"Invoke-Command (Get-ClusterGroup G).OwnerNode.Name {{ {EDIT} }}"
    lines = (f"if ({BUSY}) {{ {remote} }} else {{ {EDIT} }}",)
    assert (check(*lines).passed, check(*lines, any_owner=True).passed) == (True, False)


def test_each_case_fails_over_from_its_own_owner():
    result = check(
        f"if ({BUSY}) {{ Move-ClusterGroup G -Node B }}", f"if ({BUSY}2) {{ Invoke-Command B {{ {EDIT} }} }}"
    )
    nodes = {case.scenario.steps[-1].act.node for case in _search(result.scenario).cases}
    assert nodes == {"A", "B"}


def _search(scenario):
    return search.CaseSearch(scenario, search.RunSettings()).search()


def test_a_saved_scenario_checks_every_case_and_its_token_replays_one():
    saved = failsim.loads(check(f"if (-not ({BUSY})) {{ return }}", STOP, EDIT, START).scenario.text)
    run, checked = run_once(saved), failsim.check(saved)
    assert (run.passed, checked.passed) == (False, False)
    for again in (failsim.replay(run.replay), failsim.replay(checked.counterexample, saved)):
        assert (again.diverged, again.failures) == (None, run.failures)


def test_a_sweep_does_not_pass_on_one_of_several_cases():
    scenario = check(f"if ({BUSY}) {{ {EDIT} }} else {{ {UNDO} }}").scenario
    assert failsim.sweep(scenario, seeds=1, jobs=1).passed is None


def test_a_scenario_without_cases_skips_both_branches():
    text = check(f"if ({BUSY}) {{ {EDIT} }} else {{ {UNDO} }}").scenario.text
    run = run_once(failsim.loads(text.replace("cases: all\n", "")))
    assert (run.passed, len(run.writes)) == (None, 0)


@pytest.mark.parametrize("cases", ["{owner/G: C}", "{checkpoint/X: App}", "{failover: C}", "some"])
def test_an_invalid_case_is_an_error(cases):
    with pytest.raises(failsim.ScenarioError, match="case"):
        failsim.loads(check(EDIT).scenario.text.replace("cases: all", f"cases: {cases}"))


def test_a_fix_is_verified_in_every_case():
    lines = f"if ({BUSY}) {{ throw 'busy' }}", f"$port = ({BUSY}).Id", STOP, EDIT.replace("8080", "$port"), START
    fix = check(*lines, fix=True).fix
    assert (fix.summary, fix.verdict.passed) == (("move line 4 above line 3",), True)
    assert check(fix.text).passed


@pytest.mark.slow
def test_a_fix_that_exposes_a_lost_rollback_is_refused():
    lines = "try {", STOP, EDIT, f"{START} -ErrorAction Stop", "} catch {", UNDO, START, "}"
    fix = check(*lines, fix=True).fix
    assert bool(fix.refusal) is not bool(check(fix.text).passed)


@pytest.mark.long
@pytest.mark.slow
def test_a_rollback_that_races_with_the_restart_of_a_failed_resource_gets_a_fix():
    lines = EDIT, STOP, "try {", f"{START} -ErrorAction Stop", "} catch {", UNDO, START, "throw", "}"
    fix = check(*lines, fix=True).fix
    assert fix.keeps_everything
    assert f"{UNDO}\n}} -StopFailed" in fix.text  # the routine encloses the rollback

    remove = r"Remove-ClusterCheckpoint -Force -ResourceName App -CheckpointName SOFTWARE\App"
    add = r"Add-ClusterCheckpoint -ResourceName App -RegistryCheckpoint SOFTWARE\App"
    assert check(*lines[:5], STOP, remove, f"Invoke-Command A, B {{ {UNDO} }}", add, *lines[6:]).passed


@pytest.mark.slow
def test_a_disturbance_is_checked_in_every_case(monkeypatch):
    try_only(monkeypatch, "A fails")
    result = check(f"if ({BUSY}) {{ return }}", f"if (-not ({BUSY}2)) {{ {EDIT} }}", check=True, disturbed=True)
    assert (result.check.passed, result.disturbed["A fails"].passed, result.passed) == (True, False, False)


@pytest.mark.parametrize(
    ("options", "error"),
    [
        ({"chek": True}, "did you mean 'check'"),
        ({"disturbed": True}, "requires check=True"),
        ({"check": True, "tolerate": "1s"}, "disturbed=True"),
        ({"check": True, "seed": 1}, "cannot be used with check"),
        ({"check": True, "at_most": 0}, "at least 1"),
        ({"on": "C"}, "no such node"),
    ],
)
def test_invalid_options(options, error):
    with pytest.raises((TypeError, ValueError), match=error):
        check(EDIT, **options)


def test_the_result_has_the_outputs_of_the_command():
    result = check(STOP, EDIT, strict=True, policy="overwrite", pace=1_000_000)
    assert repr(result).startswith("<check of 'a.ps1': FAIL; line 2: ")
    assert {each.id for each in result.findings()} == {"unflushed", "left-offline"}
    assert result.to_json()["passed"] is False
    assert "<h1>FAIL" in result.to_html()


def test_the_package_does_not_replace_the_function_of_the_same_name():
    assert failsim.runbook is failsim.api.runbook


def test_an_unknown_name_is_shown_as_its_expression():
    result = check(f"$name = ({BUSY}).Name", STOP, EDIT.replace("Port", "$name"), START)
    out = io.StringIO()
    result.show(console(out, width=200), timeline=True)
    assert "<$name> = 8080" in out.getvalue()
    assert not re.search(r"unknown [0-9a-f]{12}", out.getvalue() + result.to_html())


def test_a_rejection_after_an_unknown_program_is_not_called_unanalyzed():
    result = check("setup.exe /install", EDIT.replace("App", r"App\Plugins"))
    assert [each.kind for each in result.findings()] == ["not analyzed", "may be rejected"]
    assert "INCONCLUSIVE: 1 line could not be analyzed; 1 command may be rejected." in shown(result)


def test_each_call_of_a_function_is_its_own_change():
    function = f"function Set-Port {{ {EDIT} }}"
    result = check(function, f"if ({BUSY}) {{ Set-Port; throw 'busy' }}", STOP, "Set-Port", START)
    assert result.passed is False
    assert "not reached" not in shown(result)


@pytest.mark.long
def test_a_checkpoint_fix_is_not_refused_because_another_case_stops_before_it():
    lines = f"if ({BUSY}) {{ throw 'busy' }}", STOP, r"Copy-Item D:\a.dll D:\b.dll", EDIT, START
    assert check(*lines, fix=True).fix.summary == (
        "remove the checkpoint of App before line 4 and add it back afterward",
    )


def test_a_loss_in_a_loop_needs_a_list_that_is_not_empty():
    loop = f"foreach ($p in {BUSY}) {{ {STOP}; {EDIT}; {START} }}"
    assert "on line 1 is not empty." in shown(check(loop, EDIT.replace("Port", "Size")))


@pytest.mark.parametrize("every", [False, True])
def test_warning_of_any_case_fails_strict_and_names_its_condition(every):
    result = check(EDIT, STOP, f"if (-not ({BUSY})) {{ {START} }}", strict=True, check=every)
    assert result.passed is False
    assert [each.id for each in result.findings()] == ["left-offline"]
    result = check(EDIT, STOP, f"if ({BUSY}) {{ return }}", START, strict=True, check=every)
    assert result.passed is False
    assert f"App is Offline at the end if `{BUSY}` on line 3 is true." in shown(result)


@pytest.mark.long
def test_resource_that_only_a_rollback_leaves_offline_is_not_blamed_on_a_normal_run():
    result = check(EDIT, f"if ({BUSY}) {{ {UNDO}; {STOP}; throw 'busy' }}")
    assert result.passed is True
    assert "App is Offline after the script stops with an error." in shown(result)


def test_case_that_stops_with_an_error_adds_no_warning():
    assert check(EDIT, STOP, f"if ({BUSY}) {{ throw 'busy' }}", START, strict=True).passed is True


def test_assumed_start_failure_is_no_warning_and_the_finding_names_it():
    (finding,) = check(EDIT, STOP, f"try {{ {START} -ErrorAction Stop }} catch {{ {UNDO} }}").findings()
    assert finding.message.endswith("; the line runs if App fails to start with its changed settings")


def test_conditional_loss_finding_shows_the_command_and_not_its_line_again():
    (finding,) = check(f"if ({BUSY}) {{ {STOP} }}", EDIT, START).findings()
    assert finding.message.startswith("Set-ItemProperty")


@pytest.mark.long
def test_saved_scenario_names_its_conditional_loss_and_replays_without_a_warning(tmp_path):
    saved = tmp_path / "saved.yaml"
    saved.write_text(check(f"if ({BUSY}) {{ {STOP} }}", EDIT, START).scenario.text)
    output = " ".join(CliRunner().invoke(main, ["check", str(saved)]).output.split())
    assert "Inconclusive: line 2: this change is lost (offline-edit) if `Get-Process Backup` on line 1" in output
    assert "warning" not in CliRunner().invoke(main, ["replay", run_once(saved).replay]).output


@pytest.mark.slow
def test_blame_looks_at_the_case_that_shows_the_loss():
    result = check(f"if ({BUSY}) {{ {EDIT} }}", f"else {{ {STOP}", EDIT, f"{START} }}")
    assert list(failsim.blame(result.scenario)) == ["line 3"]
    shown, fixes = run_and_blame(result.scenario, None, None, None, at_most=1)
    assert (shown.failures, list(fixes)) == (result.verdict.failures, ["line 3"])


@pytest.mark.parametrize(
    "lookup",
    [
        r"$data = (Get-ChildItem Cert:\LocalMachine\My -DnsName app.example -SSLServerAuthentication).Thumbprint",
        r"$data = Get-Content D:\a.pfx; [IO.File]::WriteAllBytes((New-TemporaryFile), $data)",
    ],
)
def test_certificate_lookups_raise_no_error(lookup):
    assert check("$ErrorActionPreference = 'Stop'", lookup, EDIT.replace("8080", "$data")).passed


@pytest.mark.parametrize(("nodes", "passed"), [("(Get-ClusterNode).Name", True), ("$env:COMPUTERNAME", False)])
def test_each_node_may_compute_its_own_unknown_data(nodes, passed):
    edit = r"Set-ItemProperty HKLM:\SYSTEM\CurrentControlSet\Control\Lsa Thumb (Get-Content D:\own.txt)"
    assert check(f"Invoke-Command {nodes} {{ {edit} }}").passed is passed


def test_an_optional_batch_argument_needs_no_input():
    text = (
        'set PORT=8080\nif not "%~1"=="" set "PORT=%~1"\nreg add HKLM\\SOFTWARE\\App /v Port /t REG_DWORD /d %PORT% /f'
    )
    assert failsim.check_procedure("a.cmd", cluster(), text=text).passed
    checked = text.replace("reg add", "if not exist D:\\ready exit /b 1\nreg add")
    assert failsim.check_procedure("a.cmd", cluster(), text=checked).passed
    required = checked.replace("reg add", 'if "%1"=="" exit /b 0\nreg add')
    assert failsim.check_procedure("a.cmd", cluster(), text=required).passed is None


def test_two_prompts_for_two_nodes_may_differ():
    edit = r"Set-ItemProperty HKLM:\SYSTEM\CurrentControlSet\Control\Lsa Level (Read-Host)"
    nodes = cluster().cluster.nodes
    assert check(*(f"Invoke-Command {node} {{ {edit} }}" for node in nodes)).passed is False
