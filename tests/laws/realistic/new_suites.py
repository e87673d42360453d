"""No new suite fails `report --check --strict` because of a limit.

To check cluster files: python -m tests.laws.realistic.new_suites FILE...
"""

import json
import sys
from collections import Counter
from contextlib import chdir
from itertools import count
from pathlib import Path
from random import Random
from tempfile import TemporaryDirectory

from click.testing import CliRunner

import failsim
from failsim.cli.init import init
from failsim.explore.checker.search import StopSearch
from failsim.judge.failures.failure_wording import Found, Wanted
from failsim.routes.tests import RunSettings, judge_scenario
from tests.laws.realistic.clusters import draw_layout, draw_registry

BRANCHES = 300


def limit_each_search():
    """Return a progress callback, because `at_most` does not limit the merging of states."""
    calls = count(1)

    def progress(*_):
        if next(calls) % BRANCHES == 0:
            raise StopSearch(f"{BRANCHES} branches were searched")

    return progress


def create_suite(folder, cluster):
    (folder / "cluster.yaml").write_text(cluster, "utf-8")
    with chdir(folder):
        result = CliRunner().invoke(init, ["cluster.yaml", "--suite"], catch_exceptions=False)
    assert result.exit_code == 0, result.output


def exceeds_limit(failure):
    return failure.kind is Wanted.OUTAGES or failure.finding is Found.DOWNTIME


def check_cluster(folder, cluster):
    """Return a tally of the tests that have measured limits. It names each race, which is any other new failure."""
    create_suite(folder, cluster)
    settings, tally = RunSettings(check=True, strict=True), Counter()
    for test in failsim.find_scenarios(folder / "scenarios"):
        if not any(any(role.time_limits) for role in test.expect.roles.values()):
            continue
        result = judge_scenario(test, settings.run(test), settings, progress=limit_each_search())
        name, lines = Path(test.file).name, (*result.failure_records, *result.check.failure_records)
        if result.expected_failure:
            tally["expected failures"] += 1
        elif lines:
            assert not any(map(exceeds_limit, lines)), f"{name}: {lines}"
            tally[f"race in {name}: {lines[-1]}"] += 1
        else:
            tally["proven" if result.passed else "incomplete"] += 1
    return tally


def check_seed(seed, tmp_path):
    layout = draw_layout(Random(seed), most_nodes=4)
    return check_cluster(tmp_path, json.dumps({"cluster": layout.cluster, "registry": draw_registry(layout)}))


if __name__ == "__main__":
    for path in sys.argv[1:]:
        with TemporaryDirectory() as scratch:
            print(path, dict(check_cluster(Path(scratch), Path(path).read_text("utf-8"))), flush=True)
