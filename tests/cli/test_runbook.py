"""`failsim runbook`: checking a written procedure against a cluster that is given as a scenario."""

from __future__ import annotations

import io
import json
import re
import sys
from pathlib import Path

import pytest
from rich.console import Console

import failsim
from failsim.cli import main
from failsim.scripts.report.runbook_result import RunbookContext, show_result
from failsim.scripts.runbook.result import to_checked_timings
from tests.library import ROOT, RUNBOOKS, build_scenario, scenario
from tests.support.runs import run_once

CLUSTER = str(ROOT / "scenarios" / "offline-edit.yaml")
TIDY = str(ROOT / "scenarios" / "tidy-change.txt")
SAFE = str(ROOT / "scenarios" / "change-then-restart.txt")
SPOOLER = r"HKLM\SOFTWARE\Contoso\Spooler"
ONLINE = ("--cluster", CLUSTER)


def called(capsys: pytest.CaptureFixture[str], *arguments: str) -> tuple[int, str, str]:
    """Status, standard output and standard error of `failsim runbook`."""
    with pytest.raises(SystemExit) as end:
        main(["runbook", *arguments], prog_name="failsim")
    out, err = capsys.readouterr()
    return int(end.value.code or 0), out, err


def test_reverted_line_is_reported_with_one_fix(capsys: pytest.CaptureFixture[str]) -> None:
    status, out, err = called(capsys, TIDY, *ONLINE)
    assert (status, err) == (1, "")
    assert "Assumed: 30 s between lines (--pace)." in " ".join(out.split())
    assert out.startswith(f"{TIDY}:7: lost (offline-edit): Port = 8080 reverts to 80\n")
    assert (out.count("Fix: "), "reg add" in out) == (1, False)


def test_step_below_a_pasted_prompt_is_not_treated_as_output(
    capsys: pytest.CaptureFixture[str], tmp_path: Path
) -> None:
    ticket = tmp_path / "CHG0041877.txt"
    ticket.write_text(
        "Saturday 22:00\n1. Look who owns what:\n   PS C:\\> Get-ClusterGroup\n2. cluster res Spooler /offline\n"
        f"3. reg add {SPOOLER} /v Port /t REG_DWORD /d 8080 /f\n4. cluster res Spooler /online\n",
        encoding="utf-8",
    )
    status, out, _ = called(capsys, str(ticket), *ONLINE)
    assert (status, f"{ticket}:5: may be lost" in out) == (3, True)


def test_surviving_edit_exits_0_in_every_schedule(capsys: pytest.CaptureFixture[str]) -> None:
    status, out, _ = called(capsys, SAFE, *ONLINE)
    assert (status, "PASS: 1 registry change survives a failover" in out) == (0, True)
    status, out, _ = called(capsys, SAFE, *ONLINE, "--check")
    assert (status, f"{SAFE}:5: kept: " in out) == (0, True)


def test_applying_the_advice_fixes_the_procedure(tmp_path: Path) -> None:
    lines = Path(TIDY).read_text(encoding="utf-8").splitlines()
    lost = run_once(failsim.runbook(TIDY, scenario("offline-edit")))
    lines[6:7] = lost.writes["line 7"].advice
    assert run_once(failsim.runbook("cured.txt", scenario("offline-edit"), text="\n".join(lines))).passed


@pytest.mark.parametrize("every", [(), ("--check",)])
def test_json_matches_run_and_check(capsys: pytest.CaptureFixture[str], every: tuple[str, ...]) -> None:
    status, out, _ = called(capsys, TIDY, *ONLINE, "--json", *every)
    document = json.loads(out)
    assert (status, document["passed"], document["file"]) == (1, False, TIDY)
    assert document["failures"][0].startswith("writes: line 7: expected kept or superseded, found lost (offline-edit)")
    optional = {"roles_with_stated_times", "scenario_notes"}
    assert set(document) - optional == set(json.loads(_json_of("check" if every else "run", capsys))) - optional


def _json_of(command: str, capsys: pytest.CaptureFixture[str]) -> str:
    with pytest.raises(SystemExit):
        main([command, CLUSTER, "--json"], prog_name="failsim")
    return capsys.readouterr().out


def test_procedure_is_read_from_a_pipe(capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch) -> None:
    text = f"reg add {SPOOLER} /v Port /d 8080 /f\r\ncluster resource Spooler /ofline\r\n"
    monkeypatch.setattr(sys, "stdin", io.TextIOWrapper(io.BytesIO(text.encode("utf-16"))))
    status, out, err = called(capsys, "-", *ONLINE)
    assert (status, out) == (2, "")
    assert err == "<stdin>:2:26: 'cluster resource' has no switch '/ofline'; did you mean '/offline'?\n"


@pytest.mark.parametrize("profile", ["nt4", "wsfc"])
def test_procedure_converts_to_a_scenario_for_other_commands(
    capsys: pytest.CaptureFixture[str], tmp_path: Path, profile: str
) -> None:
    """The result is identical, and its token needs no file."""
    file = tmp_path / "my.yaml"
    for window in ("30s", "5s-10min"):
        called(capsys, TIDY, *ONLINE, "--profile", profile, "--pace", window, "--scenario", str(file))
        found = failsim.loads(file.read_bytes())
        typed = failsim.runbook(TIDY, scenario("offline-edit"), pace=window)
        for seed in (None, 3):
            run = run_once(typed, seed=seed, profile=profile)
            assert run_once(found, seed=seed).history == run.history
            assert failsim.replay(run.replay).history == run.history


def test_procedure_that_needs_another_file_is_run_but_not_written(
    capsys: pytest.CaptureFixture[str], tmp_path: Path
) -> None:
    """A ticket names the file by the path that it has there; here it lies beside the runbook."""
    key = SPOOLER.replace("HKLM", "HKEY_LOCAL_MACHINE")
    (tmp_path / "port.reg").write_text(f'REGEDIT4\n\n[{key}]\n"Port"=dword:1F90\n')
    text = f"reg export {SPOOLER} C:\\backup\\before.reg /y\nreg import \\\\files\\4711\\port.reg\n"
    (tmp_path / "x.txt").write_text(text)
    assert called(capsys, str(tmp_path / "x.txt"), *ONLINE)[0] == 0
    status, out, err = called(capsys, str(tmp_path / "x.txt"), *ONLINE, "--scenario", str(tmp_path / "my.yaml"))
    assert (status, out) == (2, "")
    assert "reads other files" in err


REG_ADD = f"reg add {SPOOLER} /v Port /t REG_DWORD /d 8080 /f"
SCRIPTED = {
    "list.txt": f"1. Stop-ClusterResource Spooler\n2. On NODE1:\n   {REG_ADD}\n3. Start-ClusterResource Spooler\n",
    "change.ps1": f"Stop-ClusterResource Spooler\n{REG_ADD}\nStart-ClusterResource Spooler\n",
    "change.cmd": f"@echo off\nset KEY={SPOOLER}\n{REG_ADD.replace(SPOOLER, '%KEY%')}\n",
}


@pytest.mark.parametrize("name", SCRIPTED)
def test_script_gives_the_same_result_as_a_scenario_and_in_a_check(
    capsys: pytest.CaptureFixture[str], tmp_path: Path, name: str
) -> None:
    """Its pace is a time, or a window of times; both are written into the scenario."""
    file, made = tmp_path / name, tmp_path / "my.yaml"
    file.write_text(SCRIPTED[name])
    for pace in ((), ("--pace", "5s-10min")):
        status, out, _ = called(capsys, str(file), *ONLINE, *pace, "--scenario", str(made), "--json")
        writes = json.loads(out)["writes"]
        again = run_once(failsim.load(str(made)))
        assert writes
        assert (again.to_json()["writes"], again.passed) == (writes, status == 0)
    checked, out, err = called(capsys, str(file), *ONLINE, "--check", "--at-most", "50")
    assert (checked, err) == (status, "")
    assert "in every simulated timing" in out or "1 timing checked" in out


def test_unanalyzed_step_prevents_a_pass(capsys: pytest.CaptureFixture[str], tmp_path: Path) -> None:
    (tmp_path / "x.txt").write_text(f"1. Put the Spooler into maintenance.\n2. On NODE1: {REG_ADD}\n")
    status, out, _ = called(capsys, str(tmp_path / "x.txt"), *ONLINE)
    assert (status, "PASS" in out) == (3, False)
    assert "x.txt:1: not analyzed (unsupported-command): Put the Spooler into maintenance." in " ".join(out.split())


def test_procedure_without_writes_is_not_reported_as_safe(capsys: pytest.CaptureFixture[str], tmp_path: Path) -> None:
    (tmp_path / "x.txt").write_text(f"reg query {SPOOLER}")
    status, out, _ = called(capsys, str(tmp_path / "x.txt"), *ONLINE)
    assert status == 0
    assert "PASS: no line changes the registry" in out
    assert "survives" not in out


def test_a_later_line_may_replace_an_earlier_one() -> None:
    text = "\n".join(f"reg add {SPOOLER} /v Port /t REG_DWORD /d {port} /f" for port in (81, 82))
    run = run_once(failsim.runbook("x.txt", scenario("offline-edit"), text=text))
    assert (run.writes["line 1"].fate, run.writes["line 2"].fate) == (failsim.Fate.SUPERSEDED, failsim.Fate.KEPT)
    assert run.passed


@pytest.mark.parametrize("width", [40, 60, 80])
@pytest.mark.parametrize("path", RUNBOOKS, ids=lambda path: path.stem)
def test_output_fits_the_terminal(path: Path, width: int) -> None:
    out = io.StringIO()
    found = build_scenario(path)
    context = RunbookContext(file="FILE", timeline=True)
    verdict = run_once(found)
    show_result(to_checked_timings(verdict), {}, verdict, context, Console(file=out, width=width, highlight=False))
    for line in out.getvalue().splitlines()[:-1]:  # findings, commands and the last line are never wrapped
        assert len(line) <= width or re.match("      |FILE:|  Hint: ", line) or " " not in line.strip(), line


def test_script_check_reports_each_line(tmp_path):
    (tmp_path / "x.cmd").write_text(
        "set P=8080\nreg add HKLM\\SOFTWARE\\Contoso\\Spooler /v Port /t REG_DWORD /d %P% /f\n", encoding="utf-8"
    )
    checked = failsim.check(failsim.runbook(tmp_path / "x.cmd", scenario("offline-edit")))
    assert {label: found.always for label, found in checked.writes.items()} == {"line 2": "kept"}


STOPS = r"""$key = 'HKLM:\SOFTWARE\Contoso\Spooler'
Stop-ClusterResource Spooler
Set-ItemProperty $key Port 8080
Start-ClusterResource Spooler
"""


@pytest.fixture
def change(tmp_path: Path) -> str:
    """A script that edits while the service is offline."""
    path = tmp_path / "change.ps1"
    path.write_text(STOPS, encoding="utf-8", newline="\n")
    return str(path)


@pytest.mark.slow
def test_fix_prints_only_the_fixed_text_which_loses_nothing(
    capsys: pytest.CaptureFixture[str], change: str, tmp_path: Path
) -> None:
    status, out, err = called(capsys, change, *ONLINE, "--fix")
    assert (status, sorted(out.splitlines())) == (0, sorted(STOPS.splitlines()))
    assert err.startswith(f"{change}: fix: ")
    fixed = tmp_path / "fixed.ps1"
    fixed.write_text(out, encoding="utf-8", newline="\n")
    assert called(capsys, change, *ONLINE)[0] == 1
    assert called(capsys, str(fixed), *ONLINE, "--check")[0] == 0
    proved, same, err = called(capsys, change, *ONLINE, "--fix", "--check")
    assert (proved, same, err.splitlines()[-1].startswith("PASS: with the fix, ")) == (0, out, True)


@pytest.mark.parametrize(
    ("name", "text", "first", "ending"),
    [
        ("a.ps1", "sp HKLM:\\SOFTWARE\\Contso\\Spooler Port 1", "# NOT CORRECTED. Do not run this text: a change ", 1),
        ("a.cmd", "reg delete HKLM\\SOFTWARE\\Contso /f", "@rem NOT CORRECTED. Do not run this text: a change ", 1),
        ("a.txt", "reg delete HKLM\\SOFTWARE\\Contso /f", "// NOT CORRECTED. Do not run this text: a change ", 1),
        (
            "b.txt",
            "Hurl Spooler.\n\nreg add HKLM\\SOFTWARE\\Contoso\\Spooler /v Port /t REG_DWORD /d 1 /f",
            "// NOT VERIFIED: part of ",
            3,
        ),
    ],
)
def test_incomplete_fix_is_flagged_in_its_first_line(capsys, tmp_path, name, text, first, ending):
    file = tmp_path / name
    file.write_text(f"{text}\n", encoding="utf-8", newline="\n")
    status, out, err = called(capsys, str(file), *ONLINE, "--fix")
    assert (status, out.partition("\n")[2], f"{name}:1:1: " in err) == (ending, f"{text}\n", True)
    assert out.startswith(first)
    file.write_text(out, encoding="utf-8", newline="\n")
    assert called(capsys, str(file), *ONLINE)[0] == ending
    assert called(capsys, str(file), *ONLINE, "--fix")[:2] == (ending, out)


def test_findings_are_formatted_for_editors_and_ci(capsys: pytest.CaptureFixture[str], change: str) -> None:
    status, out, _ = called(capsys, change, *ONLINE, "--format", "lines")
    assert (status, out.startswith(f"{change}:3:1: lost: ")) == (1, True)
    (result,) = json.loads(called(capsys, change, *ONLINE, "--format", "sarif")[1])["runs"][0]["results"]
    place = result["locations"][0]["physicalLocation"]
    assert (result["ruleId"], place["region"]["startLine"]) == ("lost", 3)


@pytest.mark.slow
@pytest.mark.parametrize("more", [("--pace", "0s-1min"), pytest.param(("--disturbed",), marks=pytest.mark.long)])
def test_check_findings_use_the_same_format(capsys, tmp_path, more):
    file = tmp_path / "change.txt"
    file.write_text(f"reg add {SPOOLER} /v Port /t REG_DWORD /d 8080 /f\n", encoding="utf-8", newline="\n")
    checked = (str(file), *ONLINE, "--check", "--format")
    assert called(capsys, *checked, "lines")[:2] == (0, "")
    status, out, _ = called(capsys, *checked, "lines", *more)
    assert (status, {line.partition(": ")[0] for line in out.splitlines()}) == (1, {f"{file}:1:1"})
    status, out, _ = called(capsys, *checked, "lines", "--pace", "1s-1min", "--at-most", "1")
    assert (status, ": not decided: " in out) == (3, True)
    file.write_text("1. Get-ClusterGroup\n2. Run setup.exe\n", encoding="utf-8")
    status, out, _ = called(capsys, *checked, "sarif")
    assert (status, [each["ruleId"] for each in json.loads(out)["runs"][0]["results"]]) == (3, ["not-run"])


def test_fix_uses_the_given_policy(capsys, change):
    merging = (change, *ONLINE, "--policy", "merge")
    assert called(capsys, *merging)[0] == 0
    assert called(capsys, *merging, "--fix")[:2] == (0, Path(change).read_text(encoding="utf-8"))


def test_page_shows_the_procedure_for_approval(capsys: pytest.CaptureFixture[str], change: str, tmp_path: Path) -> None:
    page = tmp_path / "change.html"
    assert called(capsys, change, *ONLINE, "--page", str(page))[0] == 1
    text = page.read_text(encoding="utf-8")
    assert re.search(r"<code>Set-ItemProperty \$key Port 8080</code>.*\n?.*failed.>lost", text)
    assert "<ins>Set-ItemProperty $key Port 8080</ins>" in text
    assert "one run" in text
    assert called(capsys, change, *ONLINE, "--check", "--page", str(page))[0] == 1
    assert "Result of --check: writes: line 3" in page.read_text(encoding="utf-8")


def test_check_is_inconclusive_with_an_unanalyzed_line(capsys, tmp_path):
    text = "Put Spooler in maintenance.\n\nreg add HKLM\\SOFTWARE\\Contoso\\Spooler /v Port /t REG_DWORD /d 8080 /f\n"
    (tmp_path / "x.txt").write_text(text, encoding="utf-8", newline="\n")
    cluster = str(ROOT / "scenarios" / "offline-edit.yaml")
    for more in ((), ("--check",)):
        status, out, err = called(capsys, str(tmp_path / "x.txt"), "--cluster", cluster, "--pace", "30s", *more)
        assert (status, err, "x.txt:1: not analyzed" in out) == (3, "", True), out
        assert "PASS" not in out


@pytest.mark.parametrize("name", ["change.txt", "change.cmd", "change.ps1"])
def test_import_omissions_are_reported_however_it_is_invoked(
    capsys: pytest.CaptureFixture[str], tmp_path: Path, name: str
) -> None:
    """reg.exe takes what it can of a file: so does a script's, and what is not taken is no promise."""
    (tmp_path / name).write_text("reg import Change.REG\n", encoding="utf-8")
    key = r"[HKEY_LOCAL_MACHINE\SOFTWARE\Contoso\Spooler]"
    text = f'REGEDIT4\n\n[HKEY_CURRENT_USER\\Software\\Me]\n"A"="1"\n\n{key}\n"Max"=dword:0x5\n"Port"=dword:00000050\n'
    (tmp_path / "change.reg").write_bytes(text.encode("ascii"))
    status, _, err = called(capsys, str(tmp_path / name), *ONLINE)
    err = err.replace("Change.REG", "change.reg")
    assert status == 0
    assert "change.reg:3:1: ignored 1 key under HKEY_CURRENT_USER; checkpoints cover only HKLM" in err
    assert "change.reg:7:14: line skipped: " in err


def test_fix_for_another_cluster_is_reported(capsys: pytest.CaptureFixture[str], tmp_path: Path) -> None:
    file = tmp_path / "fax.cmd"
    file.write_text(r"reg add HKLM\SOFTWARE\Harbour\FaxQueue /v Retries /t REG_DWORD /d 5 /f", encoding="utf-8")
    status, out, err = called(capsys, str(file), *ONLINE, "--fix")
    assert (status, out.count("reg add")) == (0, 2)
    assert f"{file}: HKLM\\SOFTWARE\\Harbour does not exist on any node. Is this the right cluster?\n" in err
