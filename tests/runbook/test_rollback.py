"""A script's change and its rollback are reported separately."""

import re
from io import StringIO

import pytest

import failsim
from failsim.report.console.terminal import console
from tests.support.builder import nodes

CLUSTER = (
    nodes("A", "B", release=2022)
    .resource("LEDGER", "Ledger", type="Generic Service")
    .checkpoint("LEDGER", "Ledger", r"SOFTWARE\Ledger", Port=80)
)
CHANGE, UNDO = (rf"Set-ItemProperty HKLM:\SOFTWARE\Ledger Port {port}" for port in (8080, 80))
STOP, START = "Stop-ClusterResource Ledger", "Start-ClusterResource Ledger"
IF = r"if (Test-Path C:\bad)"
TRIGGER = r"`Test-Path C:\bad` on line 2 is true"


@pytest.fixture
def check(tmp_path):
    def check(script, **options):
        (tmp_path / "cluster.yaml").write_text(CLUSTER.to_yaml())
        (tmp_path / "change.ps1").write_text(script)
        result, out = failsim.check_procedure(tmp_path / "change.ps1", tmp_path / "cluster.yaml", **options), StringIO()
        result.show(console(out, width=300))
        return result, [line.rpartition("change.ps1:")[2] for line in out.getvalue().splitlines() if line]

    return check


def test_the_normal_run_comes_first_and_is_not_superseded(check):
    _, lines = check(f"{CHANGE}\n{IF} {{ {UNDO} }}")
    assert lines[:2] == ["1: kept: Port = 8080", "2: kept: Port = 80 (rollback)"]
    assert lines[2] == f"The rollback (line 2) runs if {TRIGGER}."


@pytest.mark.parametrize(
    "test",
    [
        r"if ((Get-ItemProperty HKLM:\SOFTWARE\Ledger).Port -ne 8080)",
        r"$saved = Get-ItemPropertyValue HKLM:\SOFTWARE\Ledger Port; if ($saved -ne 8080)",
    ],
)
def test_a_rollback_is_checked_if_the_value_may_read_back_wrong(check, test):
    lost, _ = check(f"{CHANGE}\n{test} {{ {STOP}; {CHANGE}; {START} }}")
    kept, _ = check(f"{CHANGE}\n{test} {{ {UNDO} }}")
    assert (lost.passed, kept.passed) == (False, True)


def test_a_test_of_another_value_is_no_reason_to_fail(check):
    other = r"if ((Get-ItemProperty HKLM:\SOFTWARE\Ledger).Report -eq 'never')"
    result, _ = check(f"{CHANGE}\n{other} {{ {UNDO} }}")
    assert "outcome" not in [each.kind.value for each in result.verdict.uncertainty.cases.questions]


def test_a_lost_rollback_is_not_reported_as_a_lost_change(check):
    result, lines = check(f"{CHANGE}\n{IF} {{ {STOP}; {UNDO}; {START} }}")
    assert lines[0] == "1: kept: Port = 8080"
    summary = "FAIL: the change survives a failover, but its rollback (line 2) is lost; the rollback runs if"
    assert lines[-1] == f"{summary} {TRIGGER}."
    page = result.to_html()
    overview = page[page.index('<section class="panel overview">') : page.index("Line by line")]
    assert summary in page
    assert re.findall(r"<td>(\d+)</td><td>(\d+)</td><td[^>]*>(\w+)", overview) == [
        ("80", "8080", "kept"),
        ("8080", "80", "lost"),
    ]
    assert "interrupts the role" in overview


def test_the_change_is_not_called_safe_if_a_line_was_not_analyzed(check):
    _, lines = check(f"{CHANGE}\n{IF} {{ {STOP}; {UNDO}; {START} }}\n& C:\\tools\\configure.exe")
    assert lines[-1].startswith("FAIL: the rollback (line 2) is lost;")


def test_a_lost_change_is_not_blamed_on_its_rollback(check):
    _, lines = check(f"{STOP}; {CHANGE}; {START}\n{IF} {{ {UNDO} }}")
    assert lines[-1].endswith("the change itself fails, not its rollback.")


@pytest.mark.sampled(one_in=2)
@pytest.mark.parametrize("script", [f"{CHANGE}\n{IF} {{ {UNDO}90 }}", f"{IF} {{ {CHANGE} }} else {{ {UNDO} }}"])
def test_another_value_or_an_alternative_is_no_rollback(check, script):
    _, lines = check(script)
    assert not any("rollback" in line for line in lines)


@pytest.mark.sampled(one_in=2)
@pytest.mark.parametrize(
    ("script", "condition"),
    [
        (f"{IF} {{ throw 'no' }}\n{CHANGE}; {STOP}; {START}", ""),
        (f"\n{IF} {{ {CHANGE}; {STOP}; {START} }}", ""),
        (f"{CHANGE}\n{IF} {{ {STOP}; {START} }}", f" if {TRIGGER}"),
    ],
)
def test_an_outage_has_a_condition_only_if_the_change_can_be_made_without_it(check, script, condition):
    result, _ = check(script)
    assert result.context.outage == f"Outage: the procedure interrupts the role 'LEDGER' at line 2{condition}."


def test_one_function_can_make_both_the_change_and_its_rollback(check):
    function = r"function Set-Port($port) { Set-ItemProperty HKLM:\SOFTWARE\Ledger Port $port }"
    _, lines = check(f"{function}; Set-Port 8080\n{IF} {{ {STOP}; Set-Port 80; {START} }}")
    assert lines[:2] == ["1: kept: Port = 8080", "1: lost (offline-edit): Port = 80 reverts to 8080 (rollback)"]
    assert "its rollback (line 2) is lost" in lines[-1]


COPY = r"Copy-Item \\files\a.dat C:\a.dat"


def test_a_rollback_in_catch_is_not_excused_by_a_change_that_failed(check):
    handler = f"catch {{ {STOP}; {UNDO}; {START} }}"
    result, lines = check(f"$ErrorActionPreference = 'Stop'\ntry {{ {CHANGE}\n{COPY} }}\n{handler}")
    assert lines[-1].startswith("FAIL: the change survives a failover, but its rollback (line 4) is lost; the rollback")
    assert lines[-1].endswith(f"runs if `{COPY}` on line 3 fails.")
    expected = {"lines": [4], "if": f"`{COPY}` on line 3 fails", "passed": False, "change_passed": True}
    assert result.to_json()["rollback"] == expected


def test_a_rollback_in_finally_fails_if_one_failure_loses_it(check):
    _, lines = check(f"{CHANGE}\ntry {{ {STOP}; {COPY} -ErrorAction Stop; {START} }}\nfinally {{ {UNDO}; {START} }}")
    assert lines[-1].startswith("FAIL: ")
    assert lines[-1].endswith(f"rollback (line 3) is lost if `{COPY} -ErrorAction Stop` on line 2 fails.")


def test_a_rollback_that_an_unknown_condition_decides_stays_inconclusive(check):
    handler = f"catch {{ {IF} {{ {STOP} }}\n{UNDO}; {START} }}"
    result, lines = check(f"$ErrorActionPreference = 'Stop'\ntry {{ {CHANGE}\n{COPY} }}\n{handler}")
    assert result.passed is result.to_json()["rollback"]["passed"] is None
    assert f"which runs if `{COPY}` on line 3 fails, may not survive" in lines[-1]


def test_a_rollback_in_a_trap_is_named_by_its_own_line(check):
    _, lines = check(f"trap {{ {STOP}; {UNDO}; {START}; exit 1 }}\n{CHANGE}\nCopy-Item a b -ErrorAction Stop")
    assert "rollback (line 1) is lost" in lines[-1]
