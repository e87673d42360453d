"""An unanalyzed line prevents a pass, whichever entry point judges the scenario."""

import json
import zlib

import pytest

import failsim
from failsim.cli import main
from tests.support.runs import run_once

SCENARIO = r"""
scenario: An installer runs where the spooler is found offline
cluster:
  nodes: [NODE1, NODE2]
  groups:
    Print Group:
      resources:
        Spooler: {checkpoints: ['SOFTWARE\Contoso\Spooler']}
registry:
  all: {HKLM\SOFTWARE\Contoso\Spooler: {Port: 80}}
steps:
  - at: {between: [10s, 70s]}
    on: NODE1
    script: |
      if ((Get-ClusterResource Spooler).State -eq 'Offline') { foreach ($n in 1..3) { D:\setup.exe /q } }
  - at: 50s
    do: Stop-ClusterResource Spooler
until: 80s
expect:
  anomalies: []
"""
LATE = SCENARIO.replace("{between: [10s, 70s]}", "70s")


def called(capsys, tmp_path, text, command, *arguments):
    file = tmp_path / "installer.yaml"
    file.write_text(text, encoding="utf-8")
    with pytest.raises(SystemExit) as end:
        main([command, str(file), *arguments], prog_name="failsim")
    return end.value.code or 0, capsys.readouterr().out


@pytest.mark.slow
@pytest.mark.parametrize(
    ("text", "call"),
    [(LATE, "run"), (SCENARIO, "check"), (SCENARIO, "check --map step/1/1"), (SCENARIO, "sweep --seeds 20")],
    ids=["run", "check", "map", "sweep"],
)
def test_unanalyzed_line_is_reported_once_and_is_inconclusive(capsys, tmp_path, text, call):
    status, out = called(capsys, tmp_path, text, *call.split())
    assert (status, out.count("line 1 was not analyzed"), "PASS" in out) == (3, 1, False)
    assert json.loads(called(capsys, tmp_path, text, *call.split(), "--json")[1])["passed"] is None


@pytest.mark.slow
def test_unanalyzed_line_is_inconclusive_on_real_processes(capsys, tmp_path):
    always = LATE.replace("-eq 'Offline'", "-ne 'Unknown'")
    assert called(capsys, tmp_path, always, "live", "--dir", str(tmp_path / "nodes"))[0] == 3


def test_unanalyzed_line_does_not_hide_a_failure():
    failing = failsim.loads(LATE.replace("anomalies: []", "resources: {Spooler: {state: Online}}"))
    assert (run_once(failing).passed, failsim.sweep(failing, seeds=2).passed) == (False, False)


def test_notebook_reports_the_unanalyzed_line():
    late = failsim.loads(LATE)
    for each in (run_once(late), failsim.sweep(late, seeds=2)):
        assert "line 1 was not analyzed" in each._repr_html_().partition("INCONCLUSIVE")[2]


@pytest.mark.slow
def test_sweep_reports_the_first_seed_among_its_own_seeds(tmp_path):
    scenario = failsim.loads(SCENARIO.replace("at: 50s", "at: 62s"))
    first = next(seed for seed in range(60) if run_once(scenario, seed=seed).passed_over)
    (left,) = failsim.sweep(scenario, seeds=60, out=tmp_path).left
    assert left.endswith(f"first with seed {first}")
    shorter = failsim.sweep(scenario, seeds=first, out=tmp_path)
    assert shorter.left == ()
    assert [doubt.code for doubt in shorter.conclusion.doubts] == ["not-reached"]


@pytest.mark.slow
def test_stored_sweep_without_unanalyzed_lines_is_rerun(tmp_path):
    scenario, log = failsim.loads(SCENARIO), tmp_path / "sweep.log"
    whole = failsim.sweep(scenario, seeds=20, out=tmp_path)
    heading, *batches = log.read_bytes().splitlines(keepends=True)
    older = [json.dumps(json.loads(line.partition(b" ")[2])[:3]).encode() for line in batches]
    log.write_bytes(heading + b"".join(b"%08x %b\n" % (zlib.crc32(line), line) for line in older))
    assert whole.left
    assert failsim.sweep(scenario, seeds=20, out=tmp_path).to_json() == whole.to_json()


@pytest.mark.parametrize(
    ("before", "passed"),
    [
        ("$stop = $true; function f { $global:stop = $false }; f", None),
        ("$global:stop = $true; $script:stop = $true; $global:stop = $false", None),
        ("$global:stop = $true; function f { $global:stop = $false; $stop = $true }; f", True),
        ("$stop = $true; function f { $script:stop = $false }; f", True),
        ("$stop = $true; Set-Variable stop $false -Scope Global", None),
        ("$other = 1; $global:other = 2", True),
        ("reg query HKLM\\SOFTWARE; $global:LASTEXITCODE = 0; $stop = $LASTEXITCODE", True),
        ("$global:ErrorActionPreference = 'Stop'; $stop = $ErrorActionPreference -ne 'Stop'", True),
    ],
)
def test_variable_in_both_global_and_script_scope_is_inconclusive(before, passed):
    line = next(each.strip() for each in LATE.splitlines() if "setup.exe" in each)
    script = f"{before}; if ($stop) {{ Start-ClusterResource Spooler }}"
    assert run_once(failsim.loads(LATE.replace(line, script))).passed is passed
