"""A ticket runs a program that `--writes` or `--harmless` declares, and only a declaration in use is assumed."""

from __future__ import annotations

from functools import cache

import pytest

import failsim
from tests.support.tickets import CLUSTER, EDIT

WRITES = r"update.exe=HKLM\SOFTWARE\Kestrel\License"
MOVE = "Move the License Role to LIC2."
cluster = cache(CLUSTER.load)


def check(text, file="ticket.txt"):
    return failsim.check_procedure(file, cluster(), text=text, writes=[WRITES], harmless=["notify", "Send-Note"])


def list_assumed_options(result):
    options = (WRITES, "notify", "Send-Note")
    return [each.text for each in result.verdict.assumptions if each.text in options and not each.location.line]


@pytest.mark.parametrize(
    "step",
    [
        "On NODE, run update.exe /quiet",
        "On NODE run update.exe.",
        "On NODE: run update.exe /quiet",
        "On NODE, run `update.exe /quiet`.",
        'On NODE, execute "update.exe /quiet".',
        "Launch 'update.exe' on NODE as administrator.",
        "Start update.exe on NODE.",
        "Log on to NODE and run the installer update /quiet /log C:\\Temp\\update.log.",
        'On NODE, run "C:\\Program Files\\Kestrel\\update.exe" -Mode Silent',
        "On NODE, run the following command: update.exe apply --all",
        "On NODE, run update.exe /quiet, then run notify.",
        "RUN UPDATE.EXE /QUIET ON NODE",
    ],
)
def test_a_declared_program_writes_on_the_node_of_its_sentence(step):
    assert check(f"1. {step.replace('NODE', 'LIC1')}\n2. {MOVE}\n").passed is True
    assert check(f"1. {step.replace('NODE', 'LIC2')}\n2. {MOVE}\n").passed is False


@pytest.mark.parametrize(
    "text",
    [
        "On LIC2, run update.exe /quiet",
        "1. Run update.exe /quiet on the passive node.",
        "1. Stop the role, run update.exe /quiet and start the role.",
        f"1. Run notify /all and take the role offline.\n2. {EDIT}\n3. Start the role.",
        "Follow these steps in order.\n\n| Node | Step |\n|---|---|\n| LIC2 | Run update.exe /quiet |",
    ],
)
def test_a_loss_is_found_in_other_layouts(text):
    assert check(f"{text}\n").passed is False


@pytest.mark.parametrize(
    "step",
    [
        "Run other.exe /quiet on LIC2.",
        "Run update.exe and other.exe.",
        "Run update.exe /quiet everywhere.",
        "Run update.exe /quiet with the role offline.",
        "Run update.exe on any node.",
        "Run update.exe on the DR node.",
        "Run update.exe on LIC1 or LIC2.",
        "Run update.exe /peer LIC2, and the same on its twin.",
        "If needed, run update.exe on LIC2.",
        "Run `update.exe` on LIC2, then run `Get-ClusterGroup`.",
        "Ask Tom to run update.exe.",
        "Run notify /all after stopping the role.",
        "Run notify; other.exe /quiet",
    ],
)
def test_an_unclear_call_is_inconclusive(step):
    assert check(f"1. {EDIT}\n2. {step}\n3. {MOVE}\n").passed is None


@pytest.mark.parametrize("backout", ["Rollback:\n1. On LIC2, run update.exe /undo", "If it fails, run update.exe."])
def test_a_declared_write_in_a_backout_is_reported_as_unchecked(backout):
    result = check(f"1. On LIC1, run update.exe.\n\n{backout}\n")
    assert result.passed is True
    assert [each.code for each in result.verdict.not_reached] == ["unchecked-backout"]


@pytest.mark.parametrize("step", ["Do not run update.exe on LIC1.", "// Run update.exe on LIC2."])
def test_a_call_that_is_ruled_out_does_not_run(step):
    result = check(f"1. On LIC1, run `{EDIT}`\n{step}\n2. {MOVE}\n")
    assert len(result.verdict.writes) == 1
    assert list_assumed_options(result) == []


@pytest.mark.parametrize(
    ("file", "text", "assumed"),
    [
        ("ticket.txt", "1. Run update.exe now or never.\n2. Run notify.", ["notify"]),
        ("ticket.txt", "1. Run update.exe.\n2. Run Send-Note -To Tom.", [WRITES, "Send-Note"]),
        ("change.txt", "notify /all\nnotify /again", ["notify"]),
        ("change.cmd", "rem update.exe\ncall notify.cmd", ["notify"]),
        ("change.cmd", "update.exe /quiet", [WRITES]),
        ("change.cmd", 'powershell -Command "Send-Note 1"', ["Send-Note"]),
        ("change.ps1", "# notify\nSend-Note 1", ["Send-Note"]),
        ("change.ps1", "& ('not' + 'ify')", ["notify"]),
        ("change.ps1", "if (Test-Path D:\\x) { Send-Note 1 }", ["Send-Note"]),
        ("change.ps1", "'update.exe'", []),
    ],
)
def test_only_a_declaration_that_covers_a_command_is_assumed(file, text, assumed):
    assert list_assumed_options(check(f"{text}\n{EDIT}\n", file)) == assumed


@pytest.mark.parametrize("step", ["Run notify on both nodes.", "Run notify from LIC1."])
def test_the_location_of_a_call_does_not_apply_to_later_steps(step):
    result = check(f"1. Log on to LIC2.\n2. {step}\n3. {EDIT}")
    assert ({write.node for write in result.verdict.writes}, result.passed) == ({"LIC2"}, False)


@pytest.mark.parametrize(
    "step", ["On LIC2 run notify.", "Then on LIC2 run notify again.", "On LIC2, run notify.", "On LIC2: run notify."]
)
def test_a_location_before_a_call_applies_to_later_steps(step):
    result = check(f"1. Log on to LIC1.\n2. {step}\n3. {EDIT}")
    assert ({write.node for write in result.verdict.writes}, result.passed) == ({"LIC2"}, False)
