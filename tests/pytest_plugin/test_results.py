"""A failing test shows its results as the commands print them."""

import pytest

from failsim.explore.reruns import sequence
from failsim.pytest_plugin import hooks
from failsim.report import result_observers
from tests.support.builder import do, nodes

SHOP = nodes("A", "B", release=2022).checkpoint("Shop", "Till", r"SOFTWARE\Shop", Port=80)
EDIT = r"Set-ItemProperty HKLM:\SOFTWARE\Shop Port 81"
RESTART = do("Stop-ClusterResource Till", at="20s"), do("Start-ClusterResource Till", at="50s")
FILES = {
    "shop.yaml": SHOP,
    "unchecked.yaml": SHOP.steps(do(EDIT, on="B")),
    "kept.yaml": SHOP.steps(do(EDIT, on="A")).expect(changes="survive"),
    "window.yaml": SHOP.steps(*RESTART, do(EDIT, at={"between": ["30s", "90s"]}, as_="edit")).expect(changes="survive"),
}
TITLE = "- failsim: result -"
WINDOW = "FAIL: * from when Till goes offline (21 s to 40 s) until the checkpoint is restored (50.1 s)."


def run_tests(project, text):
    for name, scenario in FILES.items():
        project.write(name, scenario.to_yaml())
    project.write("change.ps1", f"Stop-ClusterResource Till\n{EDIT}\nStart-ClusterResource Till\n")
    project.write("test_it.py", f"import failsim, pytest\n{text}")
    return project.run("test_it.py")


@pytest.mark.parametrize("fixture", ["", "failsim"])
@pytest.mark.parametrize(
    ("condition", "line"),
    [
        ("failsim.run('window.yaml').passed", "* LOST (offline-edit)"),
        ("failsim.run('unchecked.yaml').as_strict().passed", "FAIL: *"),
        ("failsim.run('kept.yaml').writes[1].fate == 'lost'", "PASS: *"),
        ("failsim.check('window.yaml').passed", "Till goes offline *21 s *40 s *offline *LOST"),
        ("failsim.check('window.yaml').writes['edit'].always == 'kept'", WINDOW),
        ("failsim.loss_map('window.yaml', 'edit').passed", WINDOW),
        ("failsim.sweep('window.yaml', seeds=9, jobs=1).passed", "window.yaml: 9 runs *"),
        ("failsim.check_procedure('change.ps1', 'shop.yaml').passed", "change.ps1:2: lost (offline-edit): *"),
        (
            "all(each.passed for each in failsim.survive('shop.yaml', classes='one-node', max_downtime='1s'))",
            "  Shop is down for * after a failure of node A",
        ),
    ],
)
def test_each_kind_of_result_is_explained(project, fixture, condition, line):
    result = run_tests(project, f"def test_it({fixture}):\n    assert {condition}\n")
    result.stdout.fnmatch_lines([f"*{TITLE}*", line])
    assert result.stdout.str().count(TITLE) == 1


@pytest.mark.parametrize(
    "text",
    [
        "RUN = failsim.run('window.yaml')\ndef test_it():\n    assert RUN.passed",
        "@pytest.fixture\ndef run():\n    return failsim.run('window.yaml')\ndef test_it(run):\n    assert run.passed",
        "def test_it():\n    runs = [*map(failsim.run, ['window.yaml', 'kept.yaml'])]\n    assert not runs",
    ],
)
def test_only_the_failed_result_is_shown_wherever_it_was_made(project, text):
    result = run_tests(project, text)
    result.stdout.fnmatch_lines([f"*{TITLE}*", "window.yaml: *"])
    assert result.stdout.str().count(TITLE) == 1


@pytest.mark.parametrize("arguments", [["test_it.py"], ["window.yaml", "--failsim-check"]])
def test_a_failing_probe_is_shown_without_a_search(project, monkeypatch, arguments):
    monkeypatch.delattr(sequence, "check")
    project.write("window.yaml", FILES["window.yaml"].to_yaml())
    project.write("test_it.py", "import failsim\ndef test_it():\n    assert failsim.check('window.yaml').passed")
    result = project.run(*arguments)
    result.assert_outcomes(failed=1)
    result.stdout.fnmatch_lines(["*Till goes offline *LOST", "*Kept phases were sampled.*"])


@pytest.mark.parametrize("options", [[], ["--failsim-strict"]])
def test_an_edit_that_needs_a_fast_stop_or_start_does_not_pass(project, options):
    edit = do(EDIT, at={"between": ["53s", "90s"]}, as_="edit")
    shop = nodes("A", "B", release=2022).key(r"SOFTWARE\Shop", Port=80)
    shop = shop.role("Shop", service="Till", disks=["Data"], checkpoints=[r"SOFTWARE\Shop"])
    restart = do("Stop-ClusterGroup Shop", at="20s"), do("Start-ClusterGroup Shop", at="50s")
    project.write("late.yaml", shop.steps(*restart, edit).expect(changes="survive").to_yaml())
    result = project.run("late.yaml", *options)
    result.assert_outcomes(failed=1)
    result.stdout.fnmatch_lines(["*is lost if Data takes*"])


def test_a_result_does_not_outlive_its_test(project, monkeypatch):
    monkeypatch.setattr(result_observers, "RESULT_OBSERVERS", [])  # the outer pytest would keep the result
    monkeypatch.setattr(hooks, "RESULT_OBSERVERS", result_observers.RESULT_OBSERVERS)
    text = """
import gc, weakref
made = []
def test_first():
    made.extend(weakref.ref(failsim.run("window.yaml")) for _ in range(2))
    gc.collect()
    assert made[0]() is None
def test_second():
    gc.collect()
    assert made[1]() is None
def test_third():
    assert False
"""
    result = run_tests(project, text)
    result.assert_outcomes(passed=2, failed=1)
    assert TITLE not in result.stdout.str()


def test_the_result_of_a_simulation_is_shown_once_with_its_warnings(project):
    text = f"""
def test_it():
    sim = failsim.Simulation("shop.yaml")
    sim.do({EDIT.replace("Shop", "Shpo")!r})
    assert sim.result().as_strict().passed
"""
    result = run_tests(project, text)
    result.stdout.fnmatch_lines(["*- failsim: simulation -*", "Warning: *failed with ERROR_FILE_NOT_FOUND*"])
    assert TITLE not in result.stdout.str()


def test_a_file_without_expectations_fails_with_its_loss(project):
    project.write("a.yaml", FILES["unchecked.yaml"].to_yaml())
    result = project.run("a.yaml")
    result.assert_outcomes(failed=1)
    result.stdout.fnmatch_lines(["*Port = 81 is stranded*"])
