"""The scenario commands take files and folders alike, and share their options."""

import json
from pathlib import Path

import pytest
from click.testing import CliRunner

from failsim.cli import main

CLUSTER = "cluster: {release: 2022, nodes: [A, B], groups: {Web: {resources: {Web: {}}}}}\n"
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
def test_refusals(words):
    Path("empty").mkdir()
    result = call(words)
    assert (result.exit_code, result.stdout) == (2, "")


def test_run_writes_the_page_of_report():
    call("run crash.yaml --page a.html")
    call("report . --format page --out out")
    assert Path("a.html").read_bytes() == Path("out/crash.html").read_bytes()


def test_compare_prints_json_and_warns_about_a_file_without_steps():
    result = call("compare crash.yaml cluster.yaml --json")
    assert list(json.loads(result.stdout)) == ["crash.yaml", "cluster.yaml"]
    assert "cluster.yaml: warning: no steps" in result.stderr
