"""The whole output of ordinary calls, at 80 columns. `FAILSIM_UPDATE_SNAPSHOTS=1` rewrites it; read the diff."""

import json
import os
import re
from pathlib import Path

import pytest

from failsim.judge.failures.stored_failures import read_line
from failsim.judge.shown_failures import merge_failures
from tests.support.click_runner import call

FOLDER = Path(__file__).parent / "screens"

CALLS = {
    "run-cluster": (0, "run cluster.yaml"),
    "run-pass": (0, "run power-loss.yaml"),
    "run-no-outage": (0, "run heartbeat-cable-pulled.yaml"),
    "run-patch": (3, "run rolling-patch.yaml"),
    "run-deciding": (3, "run tight-limit.yaml"),
    "run-lost-edit": (1, "run offline-edit.yaml"),
    "run-misplaced": (1, "run misplaced-role.yaml"),
    "run-quorum": (1, "run witness-and-node.yaml"),
    "run-several": (1, "run power-loss.yaml tight-limit.yaml misplaced-role.yaml"),
    "check-several": (1, "check public-cable-pulled.yaml heartbeat-cable-pulled.yaml misplaced-role.yaml"),
    "check-pass": (0, "check power-loss.yaml"),
    "check-unmeasured": (3, "check public-cable-pulled.yaml"),
    "check-no-outage": (0, "check heartbeat-cable-pulled.yaml"),
    "check-lost-edit": (1, "check offline-edit.yaml"),
    "check-misplaced": (1, "check misplaced-role.yaml"),
    "check-quorum": (1, "check witness-and-node.yaml"),
    "sweep-pass": (0, "sweep power-loss.yaml --seeds 5 --jobs 1"),
    "sweep-quorum": (1, "sweep witness-and-node.yaml --seeds 5 --jobs 1"),
    "survive": (0, "survive cluster.yaml --require one-node --jobs 1"),
    "runbook-pass": (0, "runbook online-edit.ps1 --cluster cluster.yaml"),
    "runbook-lost-edit": (1, "runbook offline-edit.ps1 --cluster cluster.yaml"),
    "audit": (1, "audit ../../../scenarios/made-up-cluster"),
    "blame": (0, "blame offline-edit.yaml"),
}

# Assumptions, their count, warnings, legends and general hints, each with the lines that continue it.
NOTE = re.compile(
    r"^( *)(?:.*Assumed:|Note:|Warning:|Hint:|Left out:|Settings:|Simulated:|Not checked"
    r"|.*--verbose|.*'failsim check'|.*--check"
    r"|This result depends|Other timings|Next step|yes: .*\n).*\n(?:\1 .*\n|[a-z][^:\n]*\n)*",
    re.MULTILINE,
)


@pytest.fixture(autouse=True)
def _screen(monkeypatch):
    monkeypatch.chdir(FOLDER)
    monkeypatch.setenv("COLUMNS", "80")


@pytest.mark.parametrize("name", CALLS)
def test_whole_output(name):
    code, command = CALLS[name]
    result, snapshot = call(*command.split()), FOLDER / f"{name}.txt"
    if os.environ.get("FAILSIM_UPDATE_SNAPSHOTS"):
        snapshot.write_text(result.stdout, encoding="utf-8", newline="\n")
    assert result.stdout == snapshot.read_text(encoding="utf-8")
    assert result.exit_code == code


def test_notes_are_at_most_a_quarter_of_the_lines():
    outputs = [(FOLDER / f"{name}.txt").read_text(encoding="utf-8") for name in CALLS]
    notes = sum(note[0].count("\n") for output in outputs for note in NOTE.finditer(output))
    lines = sum(bool(line) for output in outputs for line in output.splitlines())
    assert 0 < notes <= lines / 4


@pytest.mark.sampled(one_in=2)
@pytest.mark.parametrize("command", ["run", "check", "sweep --seeds 2 --jobs 1"])
def test_verbose_and_json_have_what_is_counted(command):
    words = [*command.split(), "tight-limit.yaml"]
    summary = json.loads(call(*words, "--json").stdout)["summary"]
    default, verbose = (" ".join(call(*words, *flags).stdout.split()) for flags in ([], ["--verbose"]))

    assert f"{len(summary['counted'])} more assumption" in default
    assert all(note["text"] in verbose and note["text"] not in default for note in summary["counted"])
    shown = [note for note in summary["shown"] if note["code"] != "timings"]  # that is for pages
    assert all(note["text"] in verbose and note["brief"] in default for note in shown)
    assert "timing.heartbeats_missed" in [note["key"] for note in summary["shown"]]


def test_a_misplaced_role_is_one_failure_for_all_wrong_owners():
    failures = [read_line(f"resources: Disk: expected on A, found on {node}") for node in "BC"]
    assert list(map(str, merge_failures(failures))) == ["resources: Disk: expected on A, found on B or on C"]


@pytest.mark.parametrize("command", ["run", "check", "sweep --seeds 2 --jobs 1"])
def test_an_exported_procedure_has_a_summary(command, tmp_path):
    scenario, page = str(tmp_path / "procedure.yaml"), tmp_path / "result.html"
    call("runbook", "online-edit.ps1", "--cluster", "cluster.yaml", "--scenario", scenario)
    result = call(*command.split(), scenario, "--page", str(page))

    assert result.exit_code == 0
    word = "NO FAILURE FOUND: " if "sweep" in command else "PASS: "
    assert result.stdout.splitlines()[-1].startswith(word)
    assert word in page.read_text(encoding="utf-8")
