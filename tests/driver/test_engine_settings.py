"""The engine settings for behavior that is assumed: each is compared with its default."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path
from typing import Any

import pytest
from click.testing import CliRunner

import failsim
from failsim import api
from failsim.cli.run import run
from failsim.driver.run import RunError
from failsim.judge.verdict import Verdict
from failsim.scenario.model import Scenario
from failsim.scripts.runbook.dependencies import with_dependencies
from failsim.scripts.runbook.options import ProcedureOptions
from tests.library import ROOT
from tests.support.builder import Data, do, fault, nodes
from tests.support.clean_python import python
from tests.support.runs import run_once

KEY = r"HKLM\SOFTWARE\Contoso"
CLUSTER = (
    nodes("A", "B", release=2022).role("Role", preferred_owners=["A", "B"]).checkpoint("Role", "App", KEY, Value="old")
)
EDIT = f"reg add {KEY} /v Value /d new /f"
STOP, START = "cluster res App /offline", "cluster res App /online"
REMOVE, ADD = (rf"cluster res App /{verb}checkpoints:SOFTWARE\Contoso" for verb in ("remove", "add"))
RECREATE = (f"reg delete {KEY} /f", f"reg add {KEY} /f", STOP, START)


def build(setting: str, *steps: str | Data) -> Scenario:
    """Return a scenario in which `setting` is false. A string is a command for A, at 30 s times its number."""
    draft = CLUSTER.cluster(engine={setting: False} if setting else {})
    for number, step in enumerate(steps, 1):
        step = do(step, at=f"{30 * number}s", on="A") if isinstance(step, str) else step
        draft = draft.steps(step | {"as": "edit"} if step.get("do") == EDIT else step)
    return draft.load()


def outcome(setting: str, *steps: str | Data) -> str:
    (write,) = run_once(build(setting, *steps)).writes["edit"]
    return str(write.cause or write.fate)


def test_history_lists_a_newer_setting_only_if_it_is_false() -> None:
    released = ["saves_on_change", "saves_on_offline", "saves_on_failure"]
    assert list(run_once(build("", EDIT)).begin.engine) == released
    assert list(run_once(build("resumes_monitoring", EDIT)).begin.engine) == [*released, "resumes_monitoring"]


@pytest.mark.parametrize("command", [STOP, "cluster group Role /moveto:B"])
def test_offline_abandons_a_save(command: str) -> None:
    at_once = (EDIT, do(command, at="30.1s", on="A"), START)
    assert outcome("", *at_once) == "kept"
    assert outcome("offline_waits_for_saves", *at_once) == "unsaved"
    assert outcome("offline_waits_for_saves", EDIT, command, START) == "kept"


def test_first_checkpoint_comes_from_the_commands_node() -> None:
    add_from_b = do(ADD, at="120s", on="B")
    edit_on_b = (STOP, REMOVE, do(EDIT, at="90s", on="B"), add_from_b, START)
    edit_on_a = (STOP, REMOVE, EDIT, add_from_b, START)
    assert outcome("", *edit_on_a) == outcome("first_checkpoint_from_owner", *edit_on_b) == "kept"
    assert outcome("", *edit_on_b) == outcome("first_checkpoint_from_owner", *edit_on_a) == "checkpoint-rolled-back"


def test_checkpoint_of_an_online_resource_always_comes_from_the_owner() -> None:
    assert outcome("first_checkpoint_from_owner", REMOVE, EDIT, do(ADD, at="90s", on="B"), STOP, START) == "kept"


def test_checkpoint_can_be_added_after_the_adding_node_crashed() -> None:
    interrupted = (do(ADD, at="120s", on="B"), fault("crash", "B", at="120.1s"))
    assert outcome("first_checkpoint_from_owner", STOP, REMOVE, EDIT, *interrupted, ADD, START) == "kept"


def test_monitoring_does_not_resume() -> None:
    assert outcome("", *RECREATE, EDIT, STOP, START) == "kept"
    assert outcome("resumes_monitoring", *RECREATE, EDIT, STOP, START) == "watch-ended"


def test_monitoring_resumes_after_an_add_or_a_service_restart_and_on_other_nodes() -> None:
    there, back = (f"cluster group Role /moveto:{node}" for node in "BA")
    restart = (fault("stop-service", "A", at="160s"), fault("start-service", "A", at="190s"))
    assert outcome("resumes_monitoring", *RECREATE, REMOVE, ADD, STOP, START, EDIT, STOP, START) == "kept"
    assert outcome("resumes_monitoring", *RECREATE, there, *restart, back, EDIT, STOP, START) == "kept"
    assert outcome("resumes_monitoring", *RECREATE, there, do(EDIT, at="180s", on="B"), back) == "kept"
    assert outcome("resumes_monitoring", *RECREATE, there, back, EDIT, STOP, START) == "watch-ended"


def test_explanations_name_the_setting() -> None:
    lossy = {
        "offline_waits_for_saves": (EDIT, do(STOP, at="30.1s", on="A"), START),
        "resumes_monitoring": (*RECREATE, EDIT, STOP, START),
    }
    for setting, steps in lossy.items():
        (write,) = run_once(build(setting, *steps)).writes["edit"]
        assert f"({setting}: false)" in " ".join(write.why)


SET = r"Set-ItemProperty HKLM:\SOFTWARE\Contoso Value new"
RESTART = "Stop-ClusterResource App\nStart-ClusterResource App\n"
WAITS = "engine.offline_waits_for_saves is true. Otherwise, the changes of line {} could be lost"


@pytest.mark.slow
@pytest.mark.parametrize("script", [f"{SET}\n{RESTART}", RESTART.replace("\n", f"\n{SET}\n", 1)])
def test_fix_survives_if_going_offline_abandons_saves(script: str) -> None:
    cluster = build("offline_waits_for_saves", EDIT)
    result = failsim.check_procedure("edit.ps1", cluster, text=script, fix=True)
    assert result.passed is False
    assert result.fix is not None
    assert failsim.check_procedure("edit.ps1", cluster, text=result.fix.text).passed


def list_dependencies(script: str, cluster: Scenario, options: ProcedureOptions | None = None) -> Sequence[str]:
    result = failsim.check_procedure("edit.ps1", cluster, text=script, options=options)
    shown = with_dependencies(result, options or ProcedureOptions())
    assert shown.to_json() == result.to_json()
    return shown.context.dependencies


@pytest.mark.slow
def test_edit_then_restart_depends_on_waiting_for_the_save() -> None:
    (line,) = list_dependencies(f"{SET}\n{RESTART}", build("", EDIT))
    assert WAITS.format(1) in line
    assert not list_dependencies(f"{SET}\nStart-Sleep 5\n{RESTART}", build("", EDIT))


@pytest.mark.slow
def test_dependency_of_a_single_case_is_found() -> None:
    script = f"{SET}\nif ((Get-Random) -gt 5) {{ Start-Sleep 5 }}\n{RESTART}"
    (line,) = list_dependencies(script, build("", EDIT))
    assert WAITS.format(1) in line


@pytest.mark.slow
def test_stated_setting_is_not_an_assumption() -> None:
    lines = list_dependencies(f"{SET}\n{RESTART}", build("offline_waits_for_saves", EDIT))
    assert [line.split()[1] for line in lines] == ["engine.saves_on_offline"]


def test_settings_are_not_varied_after_the_time_limit() -> None:
    (line,) = list_dependencies(f"{SET}\n{RESTART}", build("", EDIT), ProcedureOptions(every=True, within=1))
    assert "were not varied: saves_on_offline, " in line


@pytest.mark.slow
def test_run_names_its_assumptions_only_with_verbose(tmp_path: Path) -> None:
    file = tmp_path / "recreate.yaml"
    file.write_text(build("", *RECREATE, EDIT, STOP, START).text, encoding="utf-8")
    plain, verbose = (CliRunner().invoke(run, [str(file), *flags]) for flags in ([], ["--verbose"]))
    assert "engine." not in plain.output
    assert "engine.resumes_monitoring is true. Otherwise, the changes of edit" in " ".join(verbose.output.split())


@pytest.mark.long
@pytest.mark.slow
def test_run_error_with_another_setting_keeps_the_exit_code(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    def run_or_get_stuck(scenario: Scenario, **settings: Any) -> Verdict:
        if "saves_on_offline" in scenario.cluster.stated_engine:
            raise RunError("the simulation is stuck")
        return real_run(scenario, **settings)

    real_run, file = api.run, tmp_path / "recreate.yaml"
    file.write_text(build("", *RECREATE, EDIT, STOP, START).text, encoding="utf-8")
    monkeypatch.setattr(api, "run", run_or_get_stuck)
    plain, verbose = (
        CliRunner().invoke(run, [str(file), *flags], standalone_mode=False) for flags in ([], ["--verbose"])
    )
    assert verbose.return_value == plain.return_value == 1
    output = " ".join(verbose.output.split())
    assert "The other value could not be simulated: the simulation is stuck." in output
    assert "engine.resumes_monitoring is true. Otherwise" in output


@pytest.mark.long
@pytest.mark.slow
def test_verbose_run_does_not_load_the_procedure_checker() -> None:
    code = (
        "import sys; from failsim.cli.run import run; "
        "run(['scenarios/offline-edit.yaml', '--verbose'], standalone_mode=False); "
        "print('failsim.scripts.runbook.procedure' in sys.modules)"
    )
    assert python(ROOT, "-c", code, path=ROOT / "sim")[1].endswith("\nFalse\n")
