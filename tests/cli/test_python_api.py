"""The Python API as a new user meets it: paths, `dir`, `help`, star imports, and short results."""

import os
import pydoc
import re
import subprocess
import sys
from collections.abc import Generator

import pytest

import failsim
from tests.library import ROOT
from tests.support.builder import do, nodes
from tests.support.runs import run_once

OFFLINE = ROOT / "scenarios" / "offline-edit.yaml"
EDIT = r"reg add HKLM\SOFTWARE\Contoso\Spooler /v Port /t REG_DWORD /d 8080 /f"


@pytest.mark.parametrize("path", [OFFLINE, str(OFFLINE)])
def test_functions_take_a_path_in_place_of_a_scenario(path):
    run = run_once(path)
    assert run.history == run_once(failsim.load(path)).history == tuple(failsim.stream(path))
    assert failsim.replay(run.replay, path).history == run.history
    assert failsim.check(path).writes["edit"].always == "lost"
    assert failsim.sweep(path, seeds=1, jobs=1).seeds == 1
    assert list(failsim.blame(path)) == ["edit"]
    assert any(name.endswith(".CPT") for name in failsim.images(path))
    assert run_once(failsim.runbook("change.txt", path, text=EDIT)).passed
    assert failsim.owner_conditions("change.txt", path, text=EDIT)


def test_non_path_argument_is_a_one_line_error():
    with pytest.raises(TypeError, match="expected a scenario, a path or a dictionary, not list"):
        run_once(["x"])
    with pytest.raises(ValueError, match=r"failsim\.loads"):
        run_once(OFFLINE.read_text("utf-8"))
    with pytest.raises(failsim.ScenarioError, match=r"missing\.yaml"):
        run_once("missing.yaml")


def test_dir_and_help_list_the_api():
    assert set(failsim.__all__) <= set(dir(failsim))
    assert re.search(r"runbook\(\s*file", pydoc.plain(pydoc.render_doc(failsim)))  # pydoc wraps signatures


@pytest.mark.slow
def test_a_star_import_works_without_hypothesis():
    code = "import sys; sys.modules['hypothesis'] = None; from failsim import *; print(run.__name__)"
    variables = {**os.environ, "PYTHONPATH": str(ROOT / "sim")}
    done = subprocess.run([sys.executable, "-c", code], env=variables, capture_output=True, text=True, check=False)
    assert (done.stdout, done.stderr) == ("run\n", "")


def test_an_inconclusive_result_carries_its_reasons():
    scenario = failsim.runbook("change.ps1", OFFLINE, text=f"{EDIT}\nInstall-Widget -Force\n")
    for result in (run_once(scenario), failsim.check(scenario), failsim.sweep(scenario, seeds=1, jobs=1)):
        assert result.passed is None
        assert "Install-Widget" in result.reasons[0]
        assert "INCONCLUSIVE" in repr(result)
        assert "Install-Widget" in repr(result)


def test_a_repr_stays_short_with_many_writes():
    run = run_once(failsim.runbook("change.txt", OFFLINE, text="\n".join([EDIT] * 30)))
    assert run.reasons == ()
    assert repr(run).endswith(": PASS; line 1 kept, line 2 kept, line 3 kept and 27 more>")


SHOP = nodes("A", "B", release=2022).checkpoint("Shop", "Till", r"SOFTWARE\Shop", Port=80)
SET_PORT = r"Set-ItemProperty HKLM:\SOFTWARE\Shop Port 81"


@pytest.mark.parametrize(
    ("label", "expect", "word", "name"),
    [
        ({}, {}, "FAIL", "Port = 81"),
        ({"as_": "edit"}, {}, "FAIL", "edit"),
        ({"as_": "edit"}, {"writes": {"edit": "lost"}}, "PASS", "edit"),
        ({}, {"changes": "survive"}, "FAIL", "Port = 81"),
    ],
)
def test_a_repr_names_a_loss(label, expect, word, name):
    scenario = SHOP.steps("Stop-ClusterResource Till", do(SET_PORT, **label), "Start-ClusterResource Till")
    scenario = scenario.expect(**expect) if expect else scenario
    results = {
        "": failsim.run(scenario),
        "1 schedule; ": failsim.check(scenario),
        "1 run; ": failsim.sweep(scenario, seeds=1, jobs=1),
    }
    for count, result in results.items():
        assert repr(result).endswith(f": {word}; {count}{name} lost>")
        assert result.passed is (word != "FAIL")


@pytest.mark.parametrize("strict", [False, True])
@pytest.mark.parametrize(
    ("choices", "problem"),
    [
        ({"step/1": 2_000_000}, "choice 'step/1' does not exist; did you mean 'step/1/1'?"),
        ({"edit": 2_000_000}, "choice 'edit' does not exist; a choice has a name such as 'step/1/1'"),
        ({"step/1/1": 9_000_000}, "choice 'step/1/1' was 9s, but must now be between 1s and 5s"),
    ],
)
def test_a_choice_that_is_not_applied_prevents_a_pass(choices, problem, strict):
    scenario = SHOP.steps(do(SET_PORT, at={"between": ["1s", "5s"]}, as_="edit")).expect(changes="survive")
    in_file = scenario.having(choices={name: f"{value}us" for name, value in choices.items()})
    for run in (run_once(scenario, choices=choices, strict=strict), run_once(in_file, strict=strict)):
        assert run.passed is None
        assert run.reasons == (f"the run diverged from 'choices', so correct or remove them: {problem}",)
    assert run_once(scenario, choices={"step/1/1": 2_000_000}, strict=strict).passed is True


def test_a_stream_begins_before_its_run_ends_even_if_an_edit_is_expected():
    events = failsim.stream(ROOT / "scenarios" / "offline-edit.yaml", naive=True, until="3650d")
    assert isinstance(events, Generator)
    assert next(events).id == 1
