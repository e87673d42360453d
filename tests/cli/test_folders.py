"""The scenario commands take files and folders alike, and share their options."""

import json
from pathlib import Path

import pytest
from click.testing import CliRunner

from failsim.cli import main
from failsim.history.fates import AnomalyKind

CLUSTER = "cluster: {release: 2022, nodes: [A, B], quorum: NodeAndDiskMajority, roles: {Web: {resources: {Web: {}}}}}\n"
CRASH = CLUSTER + "steps: [{fault: crash, node: A}]\n"
COMMANDS = ["run", "check", "sweep --seeds 1 --jobs 1"]


def call(words):
    return CliRunner().invoke(main, words.split(), catch_exceptions=False)


@pytest.fixture(autouse=True)
def suite(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("sub").mkdir()
    Path("crash.yaml").write_text(CRASH, "utf-8")
    Path("sub/wide.YML").write_text(CRASH, "utf-16")
    Path("cluster.yaml").write_text(CLUSTER, "utf-8")
    Path("pipeline.yml").write_text("steps: [{script: pytest}]", "utf-8")
    Path("crash.txt").write_text("scenario: a golden verdict", "utf-8")


@pytest.mark.parametrize("command", COMMANDS)
def test_a_folder_gives_only_its_scenarios(command):
    result = call(f"{command} . --json")
    assert (result.exit_code, len(json.loads(result.stdout))) == (0, 2)
    assert "cluster.yaml: skipped" in result.stderr
    assert "pipeline.yml: skipped" in result.stderr


@pytest.mark.parametrize("command", COMMANDS)
@pytest.mark.parametrize("files", [".", "bad.yaml crash.yaml"])
def test_an_invalid_file_prevents_a_pass_but_stops_no_other(command, files):
    Path("bad.yaml").write_text(CRASH.replace("steps", "stepz"), "utf-8")
    result = call(f"{command} {files}")
    assert result.exit_code == 2
    assert "crash.yaml" in result.stdout
    assert "bad.yaml" in result.stdout.partition("INCONCLUSIVE")[2]


@pytest.mark.parametrize("words", ["run empty", "check empty", "run . --page a.html", "check . --page a.html"])
def test_a_folder_needs_a_scenario_and_has_no_single_page(words):
    Path("empty").mkdir()
    result = call(words)
    assert (result.exit_code, result.stdout) == (2, "")
    assert ("found a folder" if "empty" in words else "only one scenario") in result.stderr


@pytest.mark.parametrize("command", [*COMMANDS, "blame"])
def test_a_hint_names_the_key_of_the_step(command):
    step = CLUSTER + "steps: [{on: A, shell: powershell, script: Send-Note x%s}]"
    Path("a.yaml").write_text(step % "", "utf-8")
    shown = " ".join(call(f"{command} a.yaml").stdout.split())
    assert "add 'harmless: [Send-Note]' to the step" in shown
    assert "--harmless" not in shown
    Path("a.yaml").write_text(step % ", harmless: [Send-Note]", "utf-8")
    assert call(f"{command} a.yaml").exit_code == 0


def test_faults_need_no_label():
    assert "label" not in call("check crash.yaml").stdout


def test_every_anomaly_is_explained():
    assert all(call(f"explain {kind}").stdout.startswith(f"{kind}: ") for kind in AnomalyKind)


def test_every_help_gives_exit_codes():
    assert [name for name in main.commands if "Exit code" not in call(f"{name} --help").stdout] == []


def test_run_writes_the_page_of_report():
    call("run crash.yaml --page a.html")
    call("report crash.yaml --format page --out out")
    assert Path("a.html").read_bytes() == Path("out/crash.html").read_bytes()


def test_compare_prints_json_and_warns_about_a_file_without_steps():
    result = call("compare crash.yaml cluster.yaml --json")
    assert list(json.loads(result.stdout)) == ["crash.yaml", "cluster.yaml"]
    assert "cluster.yaml: warning: no steps" in result.stderr
