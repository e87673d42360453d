"""Every report shows the account: remedies, commands that were not reached, assumptions, and called files."""

import json
from pathlib import Path

import pytest
from click.testing import CliRunner

import failsim
from failsim.cli import main
from failsim.report.markdown import markdown
from tests.support.junit_text import junit
from tests.support.runbook_command import CLUSTER, SET, START, STOP, folder, runbook  # noqa: F401 - the fixture
from tests.support.runs import run_once

TEXT = f"Send-Note\nif ($false) {{ {SET.format(1)} }}\nReset-Everything\n{SET.format(8080)}\n"
OPTIONS = ("--harmless", "Send-Note")


def page(*options):
    runbook("a.ps1", TEXT, *OPTIONS, "--page", "a.html", *options)
    return Path("a.html").read_text("utf-8").partition("<script")[0]


def written():
    runbook("a.ps1", TEXT, *OPTIONS, "--scenario", "out.yaml")
    return run_once(failsim.load("out.yaml"))


REPORTS = {
    **{
        " ".join(options) or "terminal": lambda options=options: runbook("a.ps1", TEXT, *OPTIONS, *options).output
        for form in ((), ("--format", "lines"), ("--format", "sarif"))
        for options in (form, ("--check", *form))
    },
    "page": page,
    "run": lambda: written() is not None and CliRunner().invoke(main, ["run", "out.yaml"]).output,
    "markdown": lambda: markdown(written()),
    "junit": lambda: junit([written()]).decode(),
}


@pytest.mark.parametrize("report", REPORTS.values(), ids=REPORTS)
def test_report_includes_the_full_account(report):
    shown = " ".join(report().lower().replace("not-reached", "not reached").split())
    assert "--harmless reset-everything" in shown or "'harmless: [reset-everything]'" in shown
    assert "not reached" in shown
    assert "send-note (declared harmless)" in shown


def test_unreached_edits_are_not_reported_as_no_edits():
    result = runbook("a.ps1", f"if ($false) {{ {SET.format(1)} }}")
    assert result.exit_code == 3
    assert result.stdout.splitlines()[-1] == "INCONCLUSIVE: none of the script's registry changes ran."
    assert runbook("a.ps1", "Get-Date").stdout.splitlines()[-1].startswith("PASS: no line changes the registry")


@pytest.mark.parametrize(
    ("command", "exit_code"),
    [
        ("sc config Spooler start= auto", 3),
        ("cluster res Quotes /priv Level=1", 3),
        ("cluster res Quotes /priv Level /usedefault", 3),
        ("cluster res Quotes /prop RestartAction=0", 3),
        ("cluster res Quotes /prop", 0),
        ("sc stop Spooler", 0),
        ("cluster res Quotes /offline", 0),
    ],
)
def test_an_unreached_setting_counts_as_an_unreached_edit(command, exit_code):
    assert runbook("a.cmd", f"goto end\n{command}\n:end\n").exit_code == exit_code


@pytest.mark.parametrize(("written", "exit_code"), [("5", 0), ("6", 3), ("05", 3)])
def test_a_node_that_skips_a_string_because_it_has_that_number_has_the_change(written, exit_code):
    key = r"HKLM:\SYSTEM\CurrentControlSet\Services\Tcpip\Parameters"
    edit = f"if ((Get-ItemProperty {key}).P -ne 5) {{ Set-ItemProperty {key} P '{written}' }}"
    result = runbook("a.ps1", f"Invoke-Command (Get-ClusterNode).Name {{ {edit} }}")
    assert (result.exit_code, "conditional-loss" in result.output) == (exit_code, bool(exit_code))


@pytest.mark.slow
def test_a_finding_in_a_called_file_names_that_file_and_line():
    Path("Inner.ps1").write_text(f"{SET.format(1)}\n{STOP}\n{SET.format(2)}\n{START}\n", "utf-8")

    def shown(*options):
        return runbook("a.ps1", "\n& .\\Inner.ps1", *options).stdout

    assert shown().startswith("Inner.ps1:3: lost (offline-edit): Port = 2 reverts to 1 (called from a.ps1 line 2)\n")
    for how in ((), ("--check",)):
        assert shown("--format", "lines", *how).startswith("Inner.ps1:3:1: lost: ")
    (place,) = json.loads(shown("--format", "sarif"))["runs"][0]["results"][0]["locations"]
    assert place["physicalLocation"]["artifactLocation"]["uri"] == "Inner.ps1"
    write = json.loads(shown("--json"))["writes"][1]
    assert (write["label"], write["called_file"], write["called_line"]) == ("line 2", "Inner.ps1", 3)


def test_a_pasted_line_that_a_shell_runs_keeps_its_line_number():
    piped = f"{SET.format('$_')}".replace("Set-", "8080 | ForEach-Object { Set-") + " }"
    assert runbook("a.txt", f"{STOP}\n\n{piped}\n{START}", "--format", "lines").stdout.startswith("a.txt:3:1: lost: ")


def test_rejected_command_is_a_finding_without_a_fix():
    text = "Get-Date\nAdd-ClusterCheckpoint Spooler -RegistryCheckpoint 'SOFTWARE\\Contoso\\Spooler'\n"
    assert runbook("a.ps1", text, "--format", "lines").stdout.startswith("a.ps1:2:1: rejected: ")
    assert runbook("a.ps1", text, "--fix").stdout.startswith("# NOT CORRECTED. Do not run this text: a change ")


def test_a_finding_in_the_text_of_call_is_reported_in_the_script():
    call = f"Stop-It; {SET.format(1)}; {START}"
    shown = runbook("a.ps1", f"function Stop-It {{ {STOP} }}", "--call", call, "--format", "lines").stdout
    assert (shown.startswith("a.ps1:1:1: lost: "), shown.endswith("(in --call) [offline-edit]\n")) == (True, True)


@pytest.mark.long
@pytest.mark.slow
def test_pytest_names_a_command_that_was_not_reached(pytester):
    pytester.makefile(".yaml", cluster=CLUSTER.to_yaml())
    runbook(
        "a.ps1", f"if ($false) {{ {SET.format(1)} }}\n{SET.format(2)}", "--scenario", str(pytester.path / "out.yaml")
    )
    result = pytester.runpytest_inprocess(pytester.path / "out.yaml", "-p", "no:playwright", "-p", "no:xdist")
    result.assert_outcomes(passed=1)
    result.stdout.fnmatch_lines(["*line 1 was not reached*"])
