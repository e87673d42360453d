"""Ordinary lines do not make a ticket inconclusive, and lines that may hide a step still do."""

import pytest

import failsim
from tests.smoke.tables import BATCH, load_once, scenario

EDIT, UNDO = BATCH["<edit>"], BATCH["<undo>"]


def passes(text):
    return failsim.check_procedure("ticket.md", load_once(scenario()), text=text).passed


def while_offline(step):
    return f"1. On A, run `{EDIT}`\n2. Take App offline.\n3. {step}\n4. Bring App online."


@pytest.mark.sampled(one_in=3)
@pytest.mark.parametrize(
    "step",
    [
        "Tell the duty manager.",
        "Wait for the DBA to confirm the final log restore.",
        "Ask the users to check the queue.",
        "Raise an incident with Storage.",
        "Confirm that the maintenance page is visible.",
        "Leave it there.",
    ],
)
def test_a_routine_step_is_commentary_while_the_role_is_offline(step):
    assert passes(while_offline(step))


@pytest.mark.parametrize(
    "step",
    [
        "Tell Dana to tune it.",
        "Tell Dana and tweak the timeout.",
        "Ask Dana to check and correct the timeout.",
        "Wait for Dana to confirm the change.",
        "Wait for Dana to confirm that she has raised the limit.",
        "Wait for Dana to confirm that it is on B.",
        "Confirm that the limit is 90.",
        "Run a test failover.",
        "Run the test script.",
        "Summary: raise the limit.",
        "Owner: Dana, who will edit the limit.",
    ],
)
def test_a_step_that_may_act_stays_unresolved(step):
    assert passes(while_offline(step)) is None


@pytest.mark.sampled(one_in=4)
@pytest.mark.parametrize(
    "header",
    [
        "Short description: Point the gateway at the new endpoint",
        "Applies to: PROD (two nodes)",
        "Page owner: Tomas Lindqvist. Run everything in an elevated PowerShell on A, which hosts the role.",
        "Sign in to A and leave the App role running.",
    ],
)
def test_a_header_is_commentary(header):
    assert passes(f"Number: 41872\n{header}\n\n1. Run `{EDIT}`\n2. Restart App.")


@pytest.mark.parametrize(
    ("test", "expected"), [("Finance put through an order and void it.", True), ("Dana fails it over twice.", None)]
)
def test_a_test_plan_may_only_use_the_application(test, expected):
    assert passes(f"1. Run `{EDIT}`\n\nTest plan:\n{test}") is expected


@pytest.mark.parametrize("heading", ["If users complain", "If the flag is not there", "## Escape route"])
def test_steps_that_may_be_a_backout_are_no_part_of_a_passing_change(heading):
    assert passes(f"1. Run `{EDIT}`\n\n{heading}\n- Set Port to 80 in HKLM\\SOFTWARE\\App.") is None


@pytest.mark.parametrize("leave", ["Exit the session.", "Close the remote session.", "Then disconnect from B."])
def test_a_sentence_ends_a_remote_session(leave):
    assert passes(f"1. Move App to B.\n2. `Enter-PSSession B`\n3. `{EDIT}`\n4. {leave}\n5. `{UNDO}`") is False


def test_raising_an_incident_is_no_edit_of_the_open_key():
    steps = "2. Take App offline.\n3. Raise an incident with Storage.\n4. Start App."
    assert passes(f"1. Set Port to 81 in HKLM\\SOFTWARE\\App.\n{steps}")


@pytest.mark.parametrize(("nodes", "passed"), [("A, B", True), ("A", False)])
def test_a_script_block_of_several_lines_stays_one_command(nodes, passed):
    edit = r"Set-ItemProperty HKLM:\SOFTWARE\Agent -Name Level -Value 5"
    assert passes(f"## Steps\n\nFrom A:\n\n    Invoke-Command {nodes} {{\n        {edit}\n    }}\n") is passed


def test_a_syntax_error_names_its_line_of_the_ticket():
    with pytest.raises(failsim.ScenarioError, match=r"ticket\.md:6:1: missing closing"):
        passes(f"## Steps\n\nTell the duty manager.\n\nOn A, run:\n    Invoke-Command B {{\n        {EDIT}\n")


A, A2, OFF, ON = f"On A, run `{EDIT}`", f"On A, run `{BATCH['<other edit>']}`", "Take App offline.", "Bring App online."


@pytest.mark.parametrize(
    "steps",
    [
        ("In the event log, check for errors, then take App offline.", A, ON),
        (A, OFF, "In the event viewer, look for errors, then set Workers to 5.", ON),
        (A, "If you have noted the old value, take App offline.", A2, ON),
        (A, "Restart App.", "If users report issues, take App offline.", f"On A, run `{UNDO}`", ON),
        (A, "Restart App.", "If it does not start, take App offline.", f"On A, run `{UNDO}`", ON),
        ("Stop App and roll back if that fails.", A, ON),
        (A, "Move App to B and revert if the test fails.", A2),
        (A, OFF, "Set Workers to 5 and revert if there are errors.", ON),
        (A, OFF, "If there are errors, call Tom, otherwise set Workers to 5.", ON),
        ("Confirm that B is the owner.", A),
        ("Run a failover test.", A),
        (A, OFF, "Retry time: 30", ON),
        (A, OFF, "Page size: 500", ON),
        (A, "Take App offline so Tom retunes the timeout.", ON),
    ],
)
def test_a_step_that_only_looks_routine_or_like_a_backout_prevents_a_pass(steps):
    assert passes("\n".join(f"{number}. {step}" for number, step in enumerate(steps, 1))) in (False, None)


def test_a_plan_that_names_the_changed_value_is_at_least_listed():
    text = f"1. {A}\n2. Restart App.\n3. If it does not start, use port 80 again."
    result = failsim.check_procedure("ticket.md", load_once(scenario()), text=text)
    assert [finding.id for finding in result.findings()] == ["unchecked-backout"]


def test_a_backout_that_only_starts_the_role_is_also_tried_after_a_failed_start():
    assert passes(f"1. {A}\n2. Restart App.\n\nRollback (if App is dead):\n1. On A, run `{UNDO}`\n2. {ON}") is False
