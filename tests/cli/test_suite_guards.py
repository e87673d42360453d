"""A suite guards what it claims to, and a new one passes without options."""

from pathlib import Path
from xml.etree import ElementTree

import pytest

from tests.support.suite_project import call, project  # noqa: F401 - a fixture

CLUSTER = """cluster:
  release: 2022
  nodes: [A, B]
  quorum: {model: CloudWitness, witness: contoso}
  properties: {SameSubnetThreshold: 20}
  roles:
    Shop: {owner: B, resources: {Web: {type: Generic Service, timing: {resource_online: 1s}}}}
"""
NO_WITNESS = CLUSTER.replace("{model: CloudWitness, witness: contoso}", "NodeMajority")
TABLE = Path("scenarios/roles.csv")
INIT = "init cluster.yaml --suite"
ACCEPT = f"failsim {INIT} --accept"


@pytest.fixture
def create(choose_tests):
    def create(cluster, *tests, options=""):
        choose_tests(*tests)
        change(cluster)
        result = call(f"{INIT} {options}")
        assert result.exit_code == 0, result.output
        return " ".join(result.output.split())

    return create


def change(cluster):
    Path("cluster.yaml").write_text(cluster, "utf-8")


def add_row(row):
    TABLE.write_text(f"{TABLE.read_text('utf-8')}{row}\n", "utf-8")


def report(options=""):
    result = call(f"report scenarios --jobs 1 --format junit {options}")
    return result.exit_code, " ".join(result.output.split())


def list_cases(name):
    cases = ElementTree.parse("failsim-reports/junit.xml").iter("testcase")
    return [case for case in cases if case.get("classname").startswith(name)]


@pytest.fixture
def limit_work(monkeypatch):
    """Return a function that sets the default limit of work, so that a small test exceeds it."""

    def limit(steps):
        for module in "driver.core.budget", "routes.tests", "gate.suite_proofs":
            monkeypatch.setattr(f"failsim.{module}.DEFAULT_BUDGET", steps)

    return limit


def test_a_new_suite_needs_no_option(create):
    assert create(CLUSTER, "crash").endswith("here or in CI: failsim report scenarios")
    assert Path("pytest.ini").read_text("utf-8") == "[pytest]\nfailsim_scenarios = scenarios\n"
    result = call("report scenarios --jobs 1 --format junit")
    assert result.stdout.splitlines()[-1] == "PASS: 3 of 3 tests passed; each proved for every timing."
    assert "assumed" not in result.output


def test_one_timing_is_stated(create):
    assert create(CLUSTER, "crash", options="--no-check").endswith("failsim report scenarios --no-check")
    assert report("--no-check")[1].endswith("PASS: 3 of 3 tests passed; 3 tried in only one timing.")
    assert {case.findtext("system-out") for case in list_cases("crash")} == {"Only one timing was tried."}


@pytest.mark.parametrize(
    ("resource", "code"),
    [("Monitor: {}", 1), ("Monitor: {RestartAction: 1}", 0)],
)
def test_a_new_resource_fails_if_it_can_affect_the_role(create, resource, code):
    create(CLUSTER)
    change(CLUSTER.replace("resources: {", f"resources: {{{resource}, "))
    call(INIT)
    assert report()[0] == code
    call(f"{INIT} --accept")
    assert report()[0] == 0


def test_no_limit_allows_for_a_missing_witness(create):
    cluster = NO_WITNESS.replace("A, B]", "A, B, C]")
    create(cluster, "crash", options="--no-check")
    change(cluster.replace("Threshold: 20", "Threshold: 30"))
    assert report("--no-check")[0] == 1


@pytest.mark.slow
def test_an_expected_failure_hides_no_longer_outage_in_another_timing(create):
    create(NO_WITNESS, "crash")
    assert report()[0] == call("check scenarios/crash.yaml").exit_code == 0
    change(NO_WITNESS.replace("Threshold: 20", "Threshold: 120"))
    assert call("check scenarios/crash.yaml").exit_code == 1
    code, text = report()
    assert (code, "If its node crashes, Shop is down for 2 min" in text) == (1, True)
    call(f"{INIT} --accept")
    assert report()[0] == 0


def test_a_limit_that_fits_stays_beside_an_expected_failure(create):
    create(NO_WITNESS, "crash", options="--no-check")
    text = TABLE.read_text("utf-8")
    (row,) = (line for line in text.splitlines() if line.startswith("Shop,outage,crash,"))
    seconds = int(row.split(",")[3].removesuffix("s"))
    tightened = text.replace(row, f"Shop,outage,crash,{seconds - 1}s,")
    TABLE.write_text(tightened, "utf-8")
    call(f"{INIT} --accept --no-check")
    assert ("Shop,fails,crash" in text, TABLE.read_text("utf-8")) == (True, tightened)


def test_junit_counts_only_the_proofs_of_tests_that_pass(create):
    create(CLUSTER, "move", options="--no-check")
    add_row("Shop,outage,*,1s,")
    assert report()[0] == 1
    assert "<!--2 proved for every timing-->" in Path("failsim-reports/junit.xml").read_text("utf-8")


def test_records_need_their_test(create):
    create(CLUSTER, "move", options="--no-check")
    Path("scenarios/configuration.yaml").rename("scenarios/settings.yaml")
    assert report("--no-check")[0] == 0
    Path("scenarios/settings.yaml").unlink()
    code, text = report()
    assert (code, "to restore configuration.yaml" in text) == (2, True)
    call(f"{INIT} --no-check")
    assert report("--no-check")[0] == 0


@pytest.mark.parametrize("rest", ["", ",default,max_downtime,10min,\n"])
def test_a_table_without_rows_is_refused_beside_a_lock(create, rest):
    create(CLUSTER)
    TABLE.write_text(f"role,kind,item,value,comment\n{rest}", "utf-8")
    code, text = report()
    assert (code, "the table has no rows" in text, call(INIT).exit_code) == (2, True, 2)
    call(f"{INIT} --accept")
    assert report()[0] == 0


@pytest.mark.slow
def test_a_long_proof_is_recorded_as_sampled_until_it_fits(create, limit_work):
    limit_work(100)
    assert "because a proof takes too long: crash (Shop)" in create(CLUSTER, "crash")
    code, text = report()
    assert (code, text.rpartition("; ")[2]) == (0, "2 proved for every timing and 1 sampled.")
    assert all(case.findtext("system-out").startswith("Sampled") for case in list_cases("crash"))
    assert report("--check")[1].endswith("each proved for every timing.")

    limit_work(80_000)
    assert "crash is no longer sampled" in call(f"{INIT} --accept").output
    assert report()[1].endswith("each proved for every timing.")


@pytest.mark.slow
def test_a_long_proof_without_a_row_is_inconclusive_until_it_is_accepted(create, limit_work):
    create(CLUSTER, "crash")
    limit_work(100)
    call(INIT)
    code, text = report()
    assert (code, f"To accept a sample of timings: {ACCEPT}" in text) == (3, True)
    assert all(case.find("error") is not None for case in list_cases("crash"))
    call(f"{INIT} --accept")
    assert report()[0] == 0

    add_row("Shop,objective,crash,10min,")
    assert (report()[0], report("--budget 100")[0]) == (3, 0)


@pytest.mark.slow
def test_only_an_objective_is_in_doubt_because_of_an_unmeasured_start(create):
    create(CLUSTER.replace(", timing: {resource_online: 1s}", ""), "crash")
    assert report()[0] == 0
    add_row("Shop,objective,crash,30s,")
    assert report()[0] == 3


@pytest.mark.slow
def test_init_raises_a_limit_that_only_the_search_exceeds(create, monkeypatch):
    """Without its sample of runs, the first measurement misses the wait for the witness."""
    monkeypatch.setattr("failsim.gate.suite_limits._sample", lambda *_: ())
    monkeypatch.setattr("failsim.gate.suite_limits._vary_owners", lambda _test, scenario, _part: [scenario])
    create(CLUSTER, "crash", options="--no-check")
    assert report()[0] == 1
    call(f"{INIT} --accept")
    assert report()[0] == 0
