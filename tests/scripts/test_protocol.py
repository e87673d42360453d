"""The shell protocol: the world requests the next command, returns its result, and copies the shell between calls."""

import json
import sys
from types import SimpleNamespace

import pytest
from msgspec.structs import replace

import failsim as sim
from failsim.commands.reasons import DECLARE_KEY
from failsim.commands.requests import Command, OnResource, ResourceVerb, SetValue, Shell, Target
from failsim.history import events
from failsim.registry import KeyPath, Value
from failsim.scenario.model import Script, Step
from failsim.scenario.script_protocol import Answer, Execute, Pause, Print, Query, ScriptEnd, Skipped, TimeQuery
from failsim.scripts import launch
from tests.support.clusters import SPOOLER


@pytest.fixture(scope="module", autouse=True)
def shells():
    """Two shells that know one script each."""
    with pytest.MonkeyPatch.context() as patch:
        for kind in (Patient, Passer):
            name = kind.__name__.lower()
            patch.setitem(launch.SHELLS, name, name)
            patch.setitem(sys.modules, name, SimpleNamespace(script=lambda text, found, kind=kind: kind()))
        yield


KEY = KeyPath.parse("SOFTWARE\\Contoso\\Spooler")
CLUSTER = SPOOLER.cluster(nodes=["NODE1", "NODE2"]).key(r"SOFTWARE\Contoso\Spooler", Port=80)


class Patient:
    """Takes the resource offline, waits until it is, writes what it has counted, and brings it online."""

    disks = None
    reached = 1

    def __init__(self, line: int = 0, looks: int = 0) -> None:
        self.line, self.looks = line, looks

    def copy(self) -> Patient:
        return Patient(self.line, self.looks)

    def key(self) -> object:
        return self.line, self.looks

    def resume(self, answer: Answer | None) -> object:
        if self.line == 2:
            self.looks += 1
            if answer.things[0].get("state") != "Offline":
                self.line = 1
                return Pause(300_000)
        self.line += 1
        match self.line:
            case 1:
                return Execute(_on(ResourceVerb.OFFLINE), "line 1")
            case 2:
                return Query(_on(ResourceVerb.STATUS))
            case 3:
                value = SetValue(Target(KEY), "Port", Value.dword(self.looks))
                return Execute(Command("reg add", Shell.REG, value), "line 3")
            case 4:
                return Print("echo", f"{answer.output}", "line 4")
            case 5:
                return Execute(_on(ResourceVerb.ONLINE, 60_000_000), "line 5")
            case 6:
                return TimeQuery()
        return ScriptEnd(0 if answer.now > 1_000_000 else 1, "it is over", accounted=True)


def _on(verb: ResourceVerb, wait: int | None = None) -> Command:
    return Command(f"{verb}", Shell.POWERSHELL, OnResource(verb, "Spooler", wait))


@pytest.fixture(scope="module")
def scenario() -> sim.Scenario:
    step = Step(act=Script("patient", "", "NODE1", "patient.txt"), label=None)
    return replace(CLUSTER.load(), steps=(step,))


def test_script_branches_on_the_state_that_it_reads(scenario):
    run = sim.run(scenario)
    (write,) = run.writes["line 3"]
    assert (write.fate, write.cause) == ("lost", "offline-edit")
    said = {event.text: event for event in run.history if type(event).__name__ == "Command"}
    assert [event.label for event in said.values()] == ["line 1", "line 3", "line 4", "line 5", None]
    assert said["echo"].output == "The operation completed successfully."
    assert (said["patient.txt"].status, said["patient.txt"].output) == (0, "it is over")
    # It is offline after a second and the save of its checkpoint; the script looks every 0.32 s.
    (change,) = (event for event in run.history if type(event).__name__ == "Write")
    assert change.data.plain() == 5


@pytest.mark.long
@pytest.mark.slow
def test_check_explores_the_states_that_a_script_may_read(scenario):
    slow = {"resource_offline": {"between": ["100ms", "900ms"]}}
    spread = sim.loads(json.dumps({**CLUSTER, "cluster": {**CLUSTER["cluster"], "timing": slow}}))
    result = sim.check(replace(spread, steps=scenario.steps), at_most=500)
    assert result.complete
    assert 3 < result.schedules < 100


def test_power_loss_stops_a_running_script(scenario):
    crash = sim.loads(json.dumps({**CLUSTER, "steps": [{"at": "500ms", "fault": "crash", "node": "NODE1"}]})).steps
    run = sim.run(replace(scenario, steps=(*scenario.steps, *crash)))
    assert "line 3" not in run.writes.labels
    assert "has lost power" in "".join(event.output for event in run.history if type(event).__name__ == "Command")
    assert run.passed


class Passer:
    """Passes one line over, and ends."""

    disks = None
    reached = 1

    def __init__(self, begun: bool = False) -> None:
        self.begun = begun

    def copy(self) -> Passer:
        return Passer(self.begun)

    def key(self) -> object:
        return self.begun

    def resume(self, answer: Answer | None) -> object:
        if self.begun:
            return ScriptEnd(accounted=True)
        self.begun = True
        return Skipped(7, "setup.exe /quiet", "nobody knows what it changes", node="NODE1")


def test_skipped_script_commands_appear_in_the_verdict() -> None:
    scenario = replace(CLUSTER.load(), steps=(Step(act=Script("passer", "", "NODE1", "change.cmd")),))
    verdict = sim.run(scenario)
    right = {"line": 7, "text": "setup.exe /quiet", "why": "nobody knows what it changes", "remedy": DECLARE_KEY}
    assert verdict.to_json()["passed_over"] == [{**right, "code": "not-analyzed"}]
    assert "passed_over" not in sim.run(CLUSTER.load()).to_json()


WAITS = {
    "wait.ps1": "while ((Get-ClusterResource Spooler).State -ne 'Failed') {\n  Start-Sleep 60\n}",
    "wait.cmd": ':again\ncluster resource Spooler | find "Failed"\nif errorlevel 1 (\n  timeout /t 60\n  goto again\n)',
}


@pytest.mark.parametrize(("file", "line"), [("wait.ps1", 2), ("wait.cmd", 4)])
def test_script_that_waits_forever_is_reported_with_its_line(file, line):
    run = sim.run(sim.runbook(file, CLUSTER.load(), text=WAITS[file]))
    assert run.failures[0].startswith(f"step 1 ({file}, line {line}) never completed")


@pytest.mark.parametrize(
    ("file", "text", "line"),
    [
        ("a.ps1", f"if ((hostname) -ne 'NODE2') {{ return }}\nSet-ItemProperty HKLM:\\{KEY} Port 1", 2),
        ("a.ps1", f"if ((hostname) -eq 'NODE2') {{\nreg add HKLM\\{KEY} /v Port /d 1 /f\n}}", 2),
        ("a.ps1", f"function T {{ reg add HKLM\\{KEY} /v Port /d 1 /f }}\nif ($false) {{ T }}", 2),
        ("a.cmd", f"if not %COMPUTERNAME%==NODE2 exit /b 0\nreg add HKLM\\{KEY} /v Port /d 1 /f", 2),
        ("a.cmd", f"if %COMPUTERNAME%==NODE2 (\nreg add HKLM\\{KEY} /v Port /d 1 /f\n)", 2),
        ("a.ps1", "if ((Get-ClusterNode NODE1).State -ne 'Up') { Start-ClusterNode NODE1 }", None),
        ("a.ps1", f"if ($true) {{ reg add HKLM\\{KEY} /v Port /d 1 /f; return }}\nreg delete HKLM\\{KEY} /f", None),
        ("a.cmd", f"reg query HKLM\\{KEY}", None),
    ],
)
def test_script_that_skips_all_its_changes_reports_it(file, text, line):
    verdict = sim.run(sim.runbook(file, CLUSTER.load(), text=text))
    said = [event.output for event in verdict.history if isinstance(event, events.Command) and event.text == file]
    assert [each.split(" did")[0] for each in said] == ([] if line is None else [f"changed nothing: line {line}"])
