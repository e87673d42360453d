"""A script means the same in a scenario as in `runbook`. `cases:` decides only whether other answers are searched."""

import json

import pytest
from msgspec.structs import replace

import failsim
from failsim.registry import EMPTY
from tests.library import ROOT
from tests.runbook.procedures import PROCEDURES
from tests.support.clean_python import python
from tests.support.clusters import ORDERS
from tests.support.runs import run_once

KEY = r"HKLM:\SOFTWARE\Contoso\Orders"
EDIT = f"Set-ItemProperty {KEY} Port 8080"


def embed(*lines, expect=None, **more):
    step = {"at": "10s", "on": "NODE1", "script": "\n".join(lines)}
    return ORDERS | {"steps": [step], "expect": expect or {"changes": "survive"}} | more


@pytest.mark.parametrize(
    ("lines", "passed"),
    [
        (["Move-ClusterGroup Orders -Node NODE2 -Wait 0", "Suspend-ClusterNode NODE1 -Drain -Wait", EDIT], False),
        (["net stop Orders", EDIT, "net start Orders"], False),
        ([EDIT, r"$acl = Get-Acl D:\Data", r"Set-Acl D:\Data $acl"], True),
        ([f"if (1 -eq 2) {{ {EDIT} }}"], None),
        ([EDIT, "throw 'always'"], False),
    ],
)
@pytest.mark.parametrize("cases", [{}, {"cases": "all"}], ids=["plain", "cases"])
def test_the_result_does_not_depend_on_the_setting(lines, passed, cases):
    assert failsim.check(embed(*lines, **cases)).passed is passed


@pytest.mark.parametrize(
    ("settings", "passed"), [({}, None), ({"accept_warnings": ["not-reached"]}, True), ({"cases": "all"}, True)]
)
def test_only_a_search_of_all_cases_shows_that_a_branch_is_dead(settings, passed):
    lines = f"if (1 -eq 2) {{ {EDIT}1 }} else {{ {EDIT} }}", "Stop-ClusterGroup Orders; Start-ClusterGroup Orders"
    scenario = embed(*lines, **settings)
    assert failsim.check(scenario).passed is failsim.run(scenario).passed is passed


@pytest.mark.parametrize(
    "lines",
    [
        [r"if (Test-Path D:\flag) { Stop-ClusterResource Orders }", EDIT, "Start-ClusterResource Orders"],
        [
            r"try { Copy-Item D:\a E:\b -ea Stop } catch { Stop-ClusterResource Orders }",
            EDIT,
            "Start-ClusterResource Orders",
        ],
        [r"foreach ($f in Get-ChildItem D:\) { Stop-ClusterResource Orders }", EDIT, "Start-ClusterResource Orders"],
        ["net stop Orders", EDIT, "net start Orders"],
        [
            "Stop-ClusterResource Orders; Start-ClusterResource Orders",
            EDIT,
            f"try {{ Stop-ClusterGroup Orders; Start-ClusterGroup Orders -ea Stop }} catch {{ {EDIT}1 }}",
        ],
        [EDIT, r"Remove-Item HKLM:\SOFTWARE\Other -Recurse"],
    ],
    ids=["condition", "outcome", "list", "poll", "start", "unlisted key"],
)
def test_an_open_question_is_inconclusive_and_names_the_setting(lines):
    verdict = run_once(embed(*lines))
    assert verdict.passed is None
    assert any("cases: all" in each.remedy and each.location.line for each in verdict.unresolved)


RESTART = "Stop-ClusterGroup Orders; Start-ClusterGroup Orders -ea Stop"
REG_ADD = r"reg add HKLM\SOFTWARE\Contoso\Orders /f /v Port /t REG_DWORD /d"
BATCH_RESTART = "cluster group Orders /off\ncluster group Orders /on"


@pytest.mark.parametrize(
    ("shell", "scripts"),
    [
        ("powershell", [f"function Undo {{ {EDIT}1 }}\n{EDIT}\ntry {{ {RESTART} }} catch {{ Undo }}"]),
        ("powershell", [f"trap {{ {EDIT}1 }}\n{EDIT}\n{RESTART}"]),
        ("cmd", [f"goto go\n:undo\n{REG_ADD} 2\nexit /b 1\n:go\n{REG_ADD} 1\n{BATCH_RESTART} || goto undo"]),
        ("powershell", [f"{EDIT}\n{RESTART}", f"if ((Get-ClusterResource Orders).State -ne 'Online') {{ {EDIT}1 }}"]),
    ],
    ids=["function", "trap", "label", "later step"],
)
def test_a_rollback_after_a_failed_start_is_found_wherever_it_is_written(shell, scripts):
    steps = [{"at": f"{at}min", "on": "NODE1", "shell": shell, "script": text} for at, text in enumerate(scripts, 1)]
    verdict = run_once(embed() | {"steps": steps})
    assert verdict.passed is None
    assert any("cases: all" in each.remedy for each in verdict.unresolved)


@pytest.mark.parametrize("call", [run_once, failsim.check])
@pytest.mark.parametrize(
    ("first", "passed"),
    [
        (r"if (Test-Path D:\flag) { Stop-ClusterGroup Orders; Start-ClusterGroup Orders }", True),
        (r"if (Test-Path D:\flag) { Stop-ClusterResource Orders }", None),
        (r"if (Test-Path D:\flag) { Stop-ClusterResource Orders } else { Stop-ClusterGroup Orders }", False),
    ],
)
def test_cases_work_with_plain_expectations(call, first, passed):
    lines, expect = (first, EDIT, "Start-ClusterResource Orders"), {"writes": {"line 2": "kept"}}
    assert call(embed(*lines, expect=expect)).passed is None
    assert call(embed(*lines, expect=expect, cases="all")).passed is passed


@pytest.mark.parametrize("cases", [{}, {"cases": "all"}], ids=["plain", "cases"])
def test_an_expected_loss_passes(cases):
    lines = "Stop-ClusterResource Orders", EDIT, "Start-ClusterResource Orders"
    assert failsim.check(embed(*lines, expect={"writes": {"line 2": "lost"}}, **cases)).passed is True


def test_cases_keep_the_crash_that_a_scenario_states():
    scenario = embed(EDIT, expect={"resources": {"Orders": {"node": "NODE1"}}}, cases="all")
    scenario["steps"].append({"at": "1min", "fault": "crash", "node": "NODE2"})
    scenario["cluster"] = scenario["cluster"] | {"nodes": ["NODE1", "NODE2", "NODE3"]}
    assert run_once(scenario).passed is True


def test_an_assumed_delay_does_not_run_into_the_stated_end():
    lines = "Stop-ClusterResource Orders -Wait 0", "Get-ClusterResource Orders", "Write-Host done"
    assert failsim.check(embed(*lines, expect={"anomalies": []}, until="20s")).passed is True


@pytest.mark.parametrize(
    ("version", "read", "throws"),
    [
        ("1", '"a$unset"', False),
        ("1", '"a$($unset + 1)"', False),
        ("2", '"a$unset"', True),
        ("1", "$LASTEXITCODE", True),
        ("1", "$global:LASTEXITCODE", True),
        ("Latest", "$env:unset", False),
    ],
)
def test_strict_mode_rejects_what_powershell_rejects(version, read, throws):
    lines = f"Set-StrictMode -Version {version}", f"try {{ $a = {read}; {EDIT}1 }} catch {{ {EDIT}2 }}"
    registry = run_once(embed(*lines)).to_json()["registry"]["NODE1"]
    assert registry[KEY.replace(":", "")]["Port"] == (80802 if throws else 80801)


@pytest.mark.long
def test_a_scenario_without_scripts_imports_no_interpreter():
    code = (
        "import sys, failsim, failsim.cli.run; failsim.run('scenarios/offline-edit.yaml').to_json(); "
        "failsim.check('scenarios/offline-edit.yaml'); "
        "print(*sorted({m.split('.')[2] for m in sys.modules if 'failsim.scripts.' in m}))"
    )
    assert python(ROOT, "-c", code, path=ROOT / "sim") == (0, "runbook\n", "")


def list_fates(check):
    return {label: (sorted(each.fates), sorted(each.causes)) for label, each in check.writes.items()}


@pytest.mark.sampled(first=9, one_in=3)
@pytest.mark.parametrize(
    "script", [each for each in PROCEDURES if each.file.endswith((".ps1", ".cmd"))], ids=lambda each: each.file
)
def test_an_embedded_script_has_the_fates_of_runbook(script, tmp_path):
    path = tmp_path / script.file
    path.write_text(script.text, encoding="utf-8")
    procedure = failsim.check_procedure(path, failsim.loads(script.cluster), check=True, at_most=300)
    scenario, searched = procedure.scenario, procedure.check
    if scenario.case.answers or scenario.assumed_values != EMPTY or scenario.open_keys != EMPTY:
        pytest.skip("the result depends on other owners or on example data")

    # The text of a scenario that reads other files is not stored.
    text = scenario.text.removesuffix("cases: all\n")
    plain = failsim.check(failsim.loads(text) if text else replace(scenario, case=None), at_most=300)

    if not (plain.questions or searched.questions):
        assert (list_fates(plain), plain.passed) == (list_fates(searched), searched.passed)
    elif plain.passed is not None:
        assert plain.passed is searched.passed


@pytest.mark.parametrize(
    "change",
    [
        f"New-ItemProperty {KEY} -Name Port -Value 8080 -ErrorAction Stop",
        r"[Microsoft.Win32.Registry]::LocalMachine.DeleteSubKey('SOFTWARE\Contoso')",
    ],
)
def test_a_real_error_reaches_its_handler_although_other_failures_are_not_searched(change):
    verdict = run_once(embed(f"try {{ {change} }}", f"catch {{ {EDIT} }}"))
    assert verdict.to_json()["registry"]["NODE1"][KEY.replace(":", "")] == {"Port": 8080}


def test_a_write_in_a_catch_block_of_tsql_names_the_setting():
    cluster = (ROOT / "scenarios/sql-port-change.yaml").read_text("utf-8").split("steps:")[0]
    key = r"Software\Microsoft\MSSQLServer\MSSQLServer"
    write = f"EXEC xp_instance_regwrite 'HKEY_LOCAL_MACHINE', '{key}', 'A', REG_DWORD, 1"
    script = f"BEGIN TRY\nDELETE FROM t\nEND TRY BEGIN CATCH\n{write}\nEND CATCH"
    steps = json.dumps([{"at": "10s", "on": "SQL01", "shell": "tsql", "script": script}])
    verdict = run_once(failsim.loads(f"{cluster}steps: {steps}\nexpect: {{changes: survive}}\n"))
    assert [each.location.line for each in verdict.unresolved if "cases: all" in each.remedy] == [4]


def test_a_counter_of_a_skipped_loop_is_unknown():
    lines = "set N=0", r"for %%f in (D:\*.err) do set /a N+=1", "if %N% GTR 5 cluster res Orders /offline /wait"
    scenario = embed(*lines, expect={"anomalies": []})
    scenario["steps"][0]["shell"] = "cmd"
    assert [each.location.line for each in run_once(scenario).unresolved] == [3]
