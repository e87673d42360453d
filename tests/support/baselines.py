"""The run of a scenario, against which a suggested fix is tried."""

from failsim.explore.repair.trial import Baseline
from failsim.explore.runs.rerun import run_scenario


def run_baseline(scenario, *, seed=None):
    result = run_scenario(scenario, seed=seed)
    return Baseline(result.verdict(), result.taken, None, None)
