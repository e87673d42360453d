"""The terminal output of `runbook` and `run`: short, findings first, and a last line that matches the exit code."""

import json
import shutil
from pathlib import Path

import pytest

from tests.library import ROOT
from tests.support.click_runner import EDIT, PATH, call
from tests.support.runbook_command import CLUSTER, KEY, SET, START, STOP, folder, runbook  # noqa: F401 - the fixture

DATA = Path(__file__).parent / "data"
LOSING = f"{STOP}\n{EDIT}\n{START}\n"
WORDS = {0: "PASS: ", 1: "FAIL: ", 3: "INCONCLUSIVE: "}


@pytest.fixture(autouse=True)
def columns(monkeypatch):
    monkeypatch.setenv("COLUMNS", "100")


def sql(*options):
    shutil.copy(DATA / "Set-SqlPort.ps1", ".")
    return call("runbook", "Set-SqlPort.ps1", "--cluster", DATA / "sql-cluster.yaml", *options).output.splitlines()


@pytest.mark.slow
def test_two_lost_edits_share_one_reason():
    assert sql() == [
        "Set-SqlPort.ps1:21: lost (offline-edit): TCP port 14330 reverts to 1433",
        "Set-SqlPort.ps1:25: lost (offline-edit): startup parameter -T3226 is reverted",
        "",
        "SQL Server (PROD) is offline from line 19, so the cluster does not save these changes.",
        "Line 27 brings it online, and the cluster restores its old checkpoint.",
        "",
        "Fix: move lines 21, 23-25 above line 19. --fix prints the corrected procedure.",
        "Outage: the procedure interrupts the role 'SQL Server (PROD)' at line 19.",
        "Assumed: the script runs on SQL01, which initially owns SQL Server (PROD).",
        "2 more assumptions (--verbose)",
        "",
        "FAIL: 2 of 3 registry changes are lost.",
    ]


@pytest.mark.long
@pytest.mark.slow
@pytest.mark.parametrize(("options", "most"), [((), 15), (("--check",), 25), (("--check", "--pace", "5s-10min"), 25)])
def test_two_lost_edits_fit_on_one_screen(options, most):
    lines = sql(*options)
    assert len((DATA / "Set-SqlPort.ps1").read_text("utf-8").splitlines()) == 28
    assert len(lines) <= most
    assert max(map(len, lines)) <= 100
    assert [line.partition(": ")[0] for line in lines[:2]] == ["Set-SqlPort.ps1:21", "Set-SqlPort.ps1:25"]


@pytest.mark.parametrize(
    ("text", "finding", "reason"),
    [
        (
            f"{STOP}\nRemove-ItemProperty {PATH} Port\n{START}",
            "2: lost (offline-edit): deleted value Port comes back as 80",
            "line 1",
        ),
        (f"{STOP}\nNew-Item {PATH}\\Q\n{START}", f"2: lost (offline-edit): new key {KEY}\\Q is deleted", "Line 3"),
        (
            f"{STOP}\n{EDIT}",
            "2: stranded (offline-edit): Port = 8080 will revert to 80",
            "The next time Spooler comes online",
        ),
        (f"Invoke-Command NODE2 {{ {EDIT} }}", "1: lost (wrong-node): Port = 8080 reverts to 80", "NODE2 is a passive"),
        (r"sp HKLM:\SOFTWARE\Contoso A 1", "1: unprotected: A = 1: this change is not made on NODE2", "No checkpoint"),
        (
            f"{STOP}\n{SET.format(1)}\n{EDIT}\n{START}",
            "2: superseded: Port = 1; a later change on line 3 replaces it",
            "Even with",
        ),
        (f"New-Item {PATH}", f"1: rejected: New-Item -Path {PATH}", "The command on line 1 fails with error 183"),
        (
            f"Remove-Item {PATH}",
            "1: stranded (watch-ended): deleted value Port will come back as 80",
            "stops monitoring the key",
        ),
    ],
    ids=["value deleted", "key created", "stranded", "passive node", "unprotected", "masked", "rejected", "watch"],
)
def test_a_finding_says_what_happens_to_the_value_and_why(text, finding, reason):
    shown = runbook("a.ps1", text).stdout
    assert shown.startswith(f"a.ps1:{finding}")
    assert reason in " ".join(shown.split())


@pytest.mark.sampled(first=8)
@pytest.mark.slow
@pytest.mark.parametrize(
    "options",
    [
        "",
        "--check",
        "--any-owner",
        "--check --any-owner",
        "--check --disturbed",
        "--fix",
        "--fix --check",
        "--timeline",
    ],
)
@pytest.mark.parametrize("text", [EDIT, LOSING, f"{EDIT}\nReset-Everything", "Get-Date"], ids=range(4))
def test_the_last_line_matches_the_exit_code(text, options):
    result = runbook("a.ps1", text, *options.split())
    shown = result.stderr if "--fix" in options else result.stdout
    assert shown.splitlines()[-1].startswith(WORDS[result.exit_code])
    assert "--fix" not in options or WORDS[result.exit_code] not in result.stdout


def test_a_pass_names_the_owner_that_it_needs():
    for options in ((), ("--check",), ("--fix",)):
        ending = "; 1 timing checked" * ("--check" in options)
        assert runbook("a.ps1", EDIT, *options).output.endswith(f", if NODE1 owns Print Group{ending}.\n")


def test_an_unfinished_check_is_inconclusive_and_says_how_to_finish():
    result = runbook("a.ps1", EDIT, "--check", "--pace", "1s-1min", "--at-most", "1")
    assert (result.exit_code, "raise --at-most" in result.stdout) == (3, True)
    assert result.stdout.splitlines()[-1].startswith("INCONCLUSIVE: the check is incomplete")


@pytest.mark.slow
def test_a_loss_that_depends_on_the_timing_names_one():
    lines = runbook("a.ps1", EDIT, "--check", "--pace", "0s-1min").stdout.splitlines()
    assert lines[0].startswith(
        "a.ps1:1: lost (unsaved): Port = 8080 reverts to 80 (for example with the default timing)"
    )
    assert "in at least one timing" in lines[-1]


@pytest.mark.long
@pytest.mark.slow
def test_a_disturbance_does_not_repeat_findings():
    shown = runbook("a.ps1", EDIT, "--check", "--disturbed").stdout
    assert (shown.count("a.ps1:1: lost (unsaved)"), "same findings as if NODE1 fails" in shown) == (1, True)


@pytest.mark.slow
def test_a_failed_disturbance_rules_out_a_pass():
    assert runbook("a.ps1", EDIT, "--check").exit_code == 0
    result = runbook("a.ps1", EDIT, "--check", "--disturbed")
    assert (result.exit_code, "PASS" in result.stdout, ": kept: " in result.stdout) == (1, False, False)
    assert result.stdout.splitlines()[-1].startswith("FAIL: the procedure can fail under ")


@pytest.mark.slow
def test_many_findings_are_counted_but_every_unresolved_line_is_listed():
    edits = "".join(f"Set-ItemProperty {PATH} V{n} 1\n" for n in range(30))
    text = f"{STOP}\n{edits}{START}\n" + "".join(f"Reset-Thing {n}\n" for n in range(12))
    shown = runbook("a.ps1", text).stdout
    assert (shown.count("lost (offline-edit): V"), shown.count(": not analyzed (")) == (10, 12)
    assert "... and 20 more: lost (offline-edit) on lines 12-31." in shown
    assert shown.endswith("FAIL: 30 of 30 registry changes are lost; 12 lines could not be analyzed.\n")
    assert runbook("a.ps1", text, "--verbose").stdout.count("lost (offline-edit): V") == 30


@pytest.mark.long
@pytest.mark.slow
def test_a_long_token_needs_verbose_and_is_printed_once():
    token = json.loads(runbook("a.ps1", LOSING, "--check", "--json").stdout)["counterexample"]
    short = runbook("a.ps1", LOSING, "--check").stdout
    assert token not in short
    assert runbook("a.ps1", LOSING, "--check", "--verbose").stdout.count(f"failsim replay {token}\n") == 1
    assert "replay" not in runbook("a.ps1", EDIT, "--check", "--verbose").stdout


@pytest.mark.long
@pytest.mark.slow
def test_the_timeline_is_optional_and_membership_needs_verbose():
    assert "checkpoint restored" not in runbook("a.ps1", LOSING).stdout
    runbook("a.ps1", LOSING, "--scenario", "a.yaml")
    for command in (("runbook", "a.ps1", "--cluster", "cluster.yaml", "--timeline"), ("run", "a.yaml")):
        plain, verbose = call(*command).stdout, call(*command, "--verbose").stdout
        assert "checkpoint restored" in plain
        assert [(word in plain, word in verbose) for word in ("Pending", "members", "(version")] == [(False, True)] * 3


def test_a_narrow_cp1252_console_wraps_neither_findings_nor_commands(monkeypatch):
    monkeypatch.setenv("COLUMNS", "40")
    guard = json.loads(runbook("a.ps1", SET.format("'Ω  é'"), "--json").stdout)["owner_conditions"][0]["guard"]
    lines = call("runbook", "a.ps1", "--cluster", "cluster.yaml", "--timeline", charset="cp1252").stdout.splitlines()
    assert {'a.ps1:1: kept: Port = "?  é"', f"    {guard}"} <= set(lines)
    assert lines[-1].startswith("PASS: ")


def test_an_expected_loss_is_called_a_loss():
    lost, kept = (ROOT / "scenarios" / name for name in ("offline-edit.yaml", "safe-procedure.yaml"))
    assert call("run", lost).stdout.endswith(
        "\nPASS: Port = 8080 is lost, as expected, because it was set while Spooler was offline.\n"
    )
    assert call("run", lost, kept).stdout.endswith(
        "\nPASS: 2 of 2 scenarios passed; each proved for every timing; in 1 of them a change is lost, as expected.\n"
    )
    assert call("run", lost, "--policy", "merge").stdout.splitlines()[-1].startswith("FAIL: ")
    assert "\nFAIL: 1 of 2 scenarios failed; 1 passed" in call("run", lost, kept, "--policy", "merge").stdout


@pytest.mark.parametrize("expect", ["", "expect: {resources: {Spooler: {state: Online}}}"])
def test_a_loss_that_nothing_expects_is_not_called_expected(expect):
    Path("a.yaml").write_text(CLUSTER.steps(*LOSING.splitlines()).to_yaml() + expect, "utf-8")
    last = call("run", "a.yaml").stdout.splitlines()[-1]
    assert last == "FAIL: Port = 8080 is lost, because it was set while Spooler was offline."
