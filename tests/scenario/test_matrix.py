"""`matrix:` in the loader, the API and the commands."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import pytest
from click.testing import CliRunner, Result

import failsim
from failsim.cli import main
from failsim.syntax.yaml_document import compose
from tests.support.runs import run_once

MATRIX = "{release: [2012 R2, 2022], quorum: [{model: NodeMajority, dynamic: false}, {model: NodeAndDiskMajority}]}"
TEXT = f"""\
scenario: A crash
cluster: {{nodes: [A, B], groups: {{Billing: {{resources: {{Ledger: }}}}}}}}
matrix: {MATRIX}
steps: [{{at: 10s, fault: crash, node: A}}]
expect: {{resources: {{Ledger: Online}}}}
"""
PASSED = {
    "2012R2-NodeMajority": False,
    "2012R2-NodeAndDiskMajority": True,
    "2022-NodeMajority": False,
    "2022-NodeAndDiskMajority": True,
}


@pytest.fixture(autouse=True)
def _in_folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    Path("my.yaml").write_text(TEXT, encoding="utf-8")


def call(line: str) -> Result:
    return CliRunner().invoke(main, line.split())


@pytest.mark.parametrize("source", [{"path": "my.yaml"}, {"text": TEXT}, {"path": compose(TEXT.encode(), "").data()}])
def test_each_variant_has_its_own_name_result_and_token(source: dict[str, Any]) -> None:
    runs = {each.variant: run_once(each) for each in failsim.variants(**source)}
    assert {name: run.passed for name, run in runs.items()} == PASSED
    for name, run in runs.items():
        again = failsim.replay(run.replay)
        assert (again.begin.scenario, again.diverged, again.passed) == (f"A crash [{name}]", None, PASSED[name])


def test_a_variant_that_reads_another_file_shrinks() -> None:
    Path("a.reg").write_text("REGEDIT4\n\n[HKEY_LOCAL_MACHINE\\SOFTWARE\\A]\n", encoding="utf-8")
    Path("my.yaml").write_text(TEXT + "registry: {all: {file: a.reg}}\n", encoding="utf-8")
    shrunk = failsim.shrink(run_once("my.yaml::2022-NodeMajority").replay)
    assert "matrix" not in shrunk.text
    assert shrunk.verdict.passed is False


@pytest.mark.parametrize("function", ["load", "run", "check", "blame"])
def test_the_api_refuses_a_whole_matrix(function: str) -> None:
    with pytest.raises(failsim.ScenarioError, match=r"my.yaml:3:1: the matrix has 4 variants.*'::2012R2-NodeMajority'"):
        getattr(failsim, function)("my.yaml")


@pytest.mark.parametrize("command", ["run", "check --within 10min", "sweep --seeds 2 --jobs 1 --out runs"])
def test_a_command_runs_every_variant_and_exits_with_the_worst(command: str) -> None:
    result = call(f"{command} my.yaml")
    assert result.exit_code == 1
    assert result.stdout.splitlines()[-1].startswith("FAIL: 2 of 4")
    documents = json.loads(call(f"{command} my.yaml --json").stdout)
    assert {each["file"]: each["passed"] for each in documents} == {f"my.yaml::{k}": v for k, v in PASSED.items()}
    assert call(f"{command.removesuffix(' --out runs')} my.yaml::2022-NodeAndDiskMajority").exit_code == 0


@pytest.mark.parametrize(
    ("command", "pattern"), [("report --form markdown --out .", "*.md"), ("check --page my.html", "*.html")]
)
def test_each_variant_has_its_own_report(command: str, pattern: str) -> None:
    assert call(f"{command} my.yaml").exit_code == 1
    assert {path.stem for path in Path().glob(pattern)} - {"index"} == {f"my-{name}" for name in PASSED}


def test_mappings_of_the_same_name_are_numbered() -> None:
    text = TEXT.replace(MATRIX, "{timing: [{node_boot: 1s}, {node_boot: 2s}]}")
    assert [each.variant for each in failsim.variants(text=text)] == ["timing1", "timing2"]


@pytest.mark.parametrize(
    ("matrix", "suffix", "message"),
    [
        ("{}", "", "'matrix' is empty"),
        ("{release: []}", "", "expected at least 1"),
        ("{release: 2022}", "", "expected a list"),
        ("{releases: [2022]}", "", "did you mean 'release'"),
        ("{release: [2022, 2021]}", "", "3:26: unknown release"),
        ("{release: [2022, '2022']}", "", "appears twice"),
        ("{release: [2016, 2022]}", "::2019", "unknown variant '2019'"),
    ],
)
def test_wrong_input_is_one_line(matrix: str, suffix: str, message: str) -> None:
    Path("my.yaml").write_text(TEXT.replace(MATRIX, matrix), encoding="utf-8")
    result = call(f"check my.yaml{suffix}")
    assert (result.exit_code, result.stdout, len(result.stderr.splitlines())) == (2, "", 1)
    assert message in result.stderr


def test_a_matrix_without_a_file_gets_no_advice_about_a_file_name() -> None:
    with pytest.raises(failsim.ScenarioError, match=r"one is needed; use failsim.variants"):
        failsim.loads(TEXT)
