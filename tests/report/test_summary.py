"""Every output says each failure, error and warning once, and in the same words."""

from xml.etree import ElementTree

import pytest

from failsim.history.notes import make_step_warning
from failsim.report.result_summary import Summary
from tests.support.click_runner import call

CLUSTER = """\
scenario: Shop
cluster: {release: 2022, nodes: [N1, N2], groups: {Shop: {resources: {Disk: {}, App: {}}}}}
"""
MISPLACED = "steps: [{fault: crash, node: N1}]\nexpect: {roles: {Shop: {node: N1}}}"
COMMANDS = ["run", "check", "sweep --seeds 2 --jobs 1", "report --form junit --out ."]


@pytest.fixture
def output(tmp_path, monkeypatch):
    def read(command: str, scenario: str) -> str:
        (tmp_path / "a.yaml").write_text(CLUSTER + scenario, encoding="utf-8")
        result = call(*command.split(), "a.yaml")
        return " ".join((result.stdout + result.stderr).split())

    monkeypatch.chdir(tmp_path)
    return read


@pytest.mark.parametrize("command", COMMANDS)
def test_a_misplaced_role_is_named_without_an_expected_state(output, command):
    assert "Shop is on N2 after N1 crashed at 0 s, but should be on N1" in output(command, MISPLACED)


def test_a_misplaced_role_fails_its_own_junit_case(output):
    output(COMMANDS[-1], MISPLACED)
    assert [case.get("name") for case in ElementTree.parse("junit.xml").findall(".//failure/..")] == ["roles: Shop"]


@pytest.mark.parametrize("command", COMMANDS)
def test_the_error_of_a_script_is_quoted_once(output, command):
    script = r"Move-ClusterGroup Shop -Node N9 -ErrorAction Stop\nStop-ClusterGroup Shop\nStart-ClusterGroup Shop"
    text = output(command, f'steps: [{{script: "{script}"}}]\nexpect: {{quorum: kept}}')
    assert text.count("unknown node 'N9'") == text.count("skips 2 lines") == 1
    assert "step 1: an error on line 1 stops the script" in text


@pytest.mark.parametrize("command", COMMANDS[:3])
def test_a_pass_says_what_it_depends_on(output, command):
    steps = "steps: [{fault: crash, node: N1}]\nexpect: {roles: {Shop: {max_downtime: 32s}}}\nlimits: regression"
    text = output(command, f"{steps}\nmatrix: {{quorum: [NodeAndDiskMajority]}}")
    assert "This pass depends on 1 assumption." in text


def test_a_pass_without_expectations_depends_on_nothing(output):
    text = output("run", "steps: [{fault: crash, node: N2}]")
    assert "Without a witness" in text
    assert "This pass" not in text


def test_the_errors_of_one_command_share_a_warning():
    notes = [make_step_warning("rejected", 1, "'x' failed with", error=error) for error in ("A (1)", "B (2)")]
    assert Summary().with_notes(notes).list_notes() == ["Warning: step 1: 'x' failed with A (1) or B (2)."]
