"""`--budget`: a test is proved or sampled, and its result is the same on any computer."""

import json
import subprocess
import sys
from pathlib import Path

import pytest

import failsim
from failsim.driver.core import budget
from failsim.explore import samples
from failsim.explore.check import check
from failsim.explore.checker.strategy import CheckJob
from failsim.explore.runs.deadline import use_deadline
from failsim.gate import suite
from tests.support.suite_project import (
    CLUSTER,
    ENDLESS,
    ENVIRONMENT,
    FAILS,
    MARK,
    PASSES,
    call,
    project,  # noqa: F401 - a fixture
    read_junit,
    save,
)

COUNTS = "1 proved for every timing and 1 sampled"
FASTER_START = """
cluster:
  release: 2012 R2
  nodes: [N1, N2, N3]
  quorum: {model: NodeMajority}
  groups:
    Orders:
      owner: N1
      properties: {FailoverThreshold: 3}
      resources:
        Disk: {type: Physical Disk, timing: {resource_online: {between: [2s, 8s]}}}
        Broker:
          type: Generic Service
          depends_on: [Disk]
          properties: {RestartThreshold: 1, RestartPeriod: 900000, LooksAlivePollInterval: 5000}
          parameters: {ServiceName: Broker}
          timing: {resource_online: {between: [58s, 70s]}}
"""


@pytest.mark.slow
def test_a_sampled_test_passes_but_is_never_called_proved():
    save(a=PASSES, b=ENDLESS)
    result = call("report suite --check --budget 3000")
    assert result.exit_code == 0
    assert result.stdout.endswith(f"PASS: 2 of 2 scenarios passed; {COUNTS}.\n")
    assert ("a.yaml: PASS\n" in result.stderr, "b.yaml: PASS (sampled)" in result.stderr) == (True, True)
    assert read_junit() == {"a": [], "b": []}
    index, junit, page = (
        Path("failsim-reports", name).read_text("utf-8") for name in ("index.html", "junit.xml", "b.md")
    )
    assert (COUNTS in index, "PASS (sampled)" in index) == (True, True)
    assert (COUNTS in junit, junit.count('name="timings" value="sampled"')) == (True, 1)
    assert ("a sample of others" in page, "all were checked" in page) == (True, False)


@pytest.mark.slow
def test_check_takes_the_same_budget():
    save(a=PASSES, b=ENDLESS)
    proved, sampled = json.loads(call("check suite --budget 3000 --json").stdout)
    assert (proved["complete"], "sampled" in proved) == (True, False)
    assert (sampled["passed"], sampled["complete"], sampled["sampled"]) == (True, False, True)
    text = " ".join(call("check suite --budget 3000").stdout.split())
    assert ("in a sample of timings" in text, text.endswith(f"{COUNTS}.")) == (True, True)


@pytest.mark.slow
@pytest.mark.parametrize("limit", ["--at-most 2", "--at-most 2 --budget 1000000"])
def test_any_other_limit_is_inconclusive(limit):
    save(a=ENDLESS)
    assert call(f"report suite --check {limit} --format junit").exit_code == 3


def test_a_sample_does_not_pass_a_command_that_was_not_analyzed():
    save(a=PASSES.replace("}]", "}, {at: {between: [1s, 9s]}, script: 'vendor.exe /configure'}]", 1))
    assert call("check suite --budget 1").exit_code == 3


def test_a_sample_does_not_show_that_an_expected_failure_is_gone():
    save(a=PASSES + MARK, b=PASSES + "table: roles.csv\nfor_each: cluster\n", c=FAILS + MARK)
    for name in "abc":
        file = Path(f"suite/{name}.yaml")
        file.write_text(file.read_text("utf-8").replace("[{fault", "[{at: {between: [1s, 9s]}, fault"), "utf-8")
    Path("suite/roles.csv").write_text("role,kind,item,value\n,fails,b,nodes: N1\n", "utf-8")
    sampled, proved = (call(f"report suite --check --budget {size} --format junit") for size in (1, 100_000))
    assert (sampled.exit_code, sampled.stderr.count("(sampled)"), proved.exit_code) == (0, 3, 0)
    for advice in "no longer occur", "remove its":
        assert (advice in sampled.stdout, advice in proved.stdout) == (False, True)


def test_a_budget_needs_a_search():
    save(a=PASSES)
    result = call("report suite --budget 5 --no-check")
    assert (result.exit_code, "remove it or --no-check" in result.stderr) == (2, True)


@pytest.mark.slow
def test_the_sample_alone_finds_that_a_faster_start_exhausts_the_failovers():
    Path("cluster.yaml").write_text(FASTER_START, "utf-8")
    assert call("init cluster.yaml --suite --no-check").exit_code == 0
    words = "report scenarios/retry.yaml --strict --format junit"
    assert call(f"{words} --check --budget 1").exit_code == 0
    Path("cluster.yaml").write_text(FASTER_START.replace("58s", "47s"), "utf-8")
    assert (call(f"{words} --no-check").exit_code, call(f"{words} --check --budget 1").exit_code) == (0, 1)


@pytest.mark.slow
def test_the_work_of_a_test_does_not_depend_on_earlier_tests(monkeypatch):
    """Otherwise, the result would depend on how the tests are shared among the workers."""
    render, spent = suite.render_run, []

    def note_work(*arguments, **options):
        rendered = render(*arguments, **options)
        spent.append(budget._BUDGET.get().spent)
        return rendered

    monkeypatch.setattr(suite, "render_run", note_work)
    save(a=ENDLESS, b=FAILS, c=ENDLESS, d=FAILS)
    call("report suite --check --strict --budget 3000 --jobs 1 --format junit")
    assert spent[:2] == spent[2:]
    assert spent[0] >= 2400


@pytest.mark.slow
def test_pytest_names_the_sampled_tests():
    save(a=PASSES, b=ENDLESS)
    words = [sys.executable, "-m", "pytest", "suite", "--failsim-check", "-ofailsim_budget=3000"]
    done = subprocess.run(words, env=ENVIRONMENT, capture_output=True, text=True, check=False)
    assert done.returncode == 0
    assert "b.yaml::Shop fails over: only a sample of timings was tried" in done.stdout
    assert COUNTS in done.stdout


SCRIPTED = PASSES.replace("[{fault", "[{at: {between: [1s, 60s]}, fault").replace(
    "}]", "}, {at: {between: [1s, 9s]}, on: N2, script: 'Get-Date'}]", 1
)


@pytest.mark.parametrize(
    ("guess", "test"),
    [
        ("inferred: [the nodes are a guess], ", SCRIPTED),
        ("", SCRIPTED.replace("Get-Date", "throw 1").replace("expect: {", "expect: {changes: survive, ")),
    ],
    ids=["guessed cluster", "script error"],
)
def test_a_sample_does_not_pass_what_a_proof_would_not(guess, test):
    Path("cluster.yaml").write_text(CLUSTER.replace("release", f"{guess}release"), "utf-8")
    save(a=test)
    assert [call(f"check suite --budget {size}").exit_code for size in (100_000, 1)] == ([3, 3] if guess else [1, 1])


def test_the_clock_does_not_shorten_a_sample_that_can_pass(monkeypatch):
    monkeypatch.setattr(samples, "LONG_RUN", 0)
    save(a=ENDLESS)
    sizes = []
    for reason in "", "--within 1s was reached":
        with budget.use_budget(1_000_000), use_deadline(reason.strip):
            sizes.append(len(samples.Samples(CheckJob(failsim.load("suite/a.yaml"))).runs))
    assert sizes[0] == sizes[1] > samples.LEAST


@pytest.mark.slow
def test_a_proof_that_only_just_fits_does_not_fail_for_lack_of_budget():
    limited = PASSES.replace("online: true", "max_downtime: 30min").replace(
        "[{fault", "[{at: {between: [1s, 60s]}, fault"
    )
    save(a=limited + "may: [{fault: fail, resource: Till}]\n")
    for size in (int(1000 * 1.15**power) for power in range(30)):
        result = call(f"check suite --strict --budget {size} --json")
        assert result.exit_code == 0, size
        if '"sampled"' not in result.stdout:
            break


def test_the_advice_to_accept_repeats_the_budget():
    table = "table: roles.csv\nfor_each: cluster\n"
    save(a=PASSES + table)
    Path("suite/roles.csv").write_text("role,kind,item,value\n,fails,a,nodes: N1\n", "utf-8")
    words = "report suite --check --budget 90000 --format junit"
    assert "--accept --budget 90000" in call(words).stdout
    Path("suite/a.yaml").unlink()
    assert call("init cluster.yaml --suite --no-check").exit_code == 0
    Path("cluster.yaml").write_text(CLUSTER.replace("Till: {}", "Till: {timing: {resource_online: 60s}}"), "utf-8")
    result = call(words.replace("suite", "scenarios/crash.yaml"))
    assert (result.exit_code, "--accept --budget 90000" in result.stdout) == (1, True)


def test_the_sample_has_an_optional_fault_at_the_start():
    early = {
        "cluster": {"release": 2022, "nodes": ["N1", "N2"], "roles": {"Shop": {"service": "Till"}}},
        "steps": [{"at": "1ms", "expect": {"roles": {"Shop": {"online": True}}}}],
        "may": [{"fault": "crash", "node": "N1"}],
    }
    (scenario,) = failsim.variants(early)
    assert any(run.verdict().failures for run in samples.Samples(CheckJob(scenario)).runs)


@pytest.mark.parametrize(("resources", "spent"), [(1, 13), (49, 13), (50, 23), (256, 103)])
def test_a_search_pays_by_its_size(resources, spent):
    with budget.use_budget(1000) as used:
        budget.spend(2)
        with budget.weigh_by_size(resources):
            budget.spend(10)
        budget.spend(1)
    assert used.spent == spent


def test_the_budget_stops_a_large_search_after_fewer_branches(monkeypatch):
    save(a=ENDLESS)

    def count_branches():
        with budget.use_budget(3000):
            return check(failsim.load("suite/a.yaml")).hints.branches

    usual = count_branches()
    monkeypatch.setattr(budget, "RESOURCES_PER_UNIT", 0.25)
    assert 0 < count_branches() < usual / 2
