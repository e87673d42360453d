"""One timing of a scenario, judged only by its stated expectations.

Most tests are about the model, and ask only for that. `failsim.run` also searches the other timings, and fails on what
the scenario does not expect; `tests/routes/` tests that.
"""

import failsim
from failsim.api import as_scenario
from failsim.cluster.profile import Profile
from failsim.explore.runs.rerun import run_scenario
from failsim.judge.result import Standard
from failsim.routes import runs


def run_once(scenario, *, profile=None, until=None, strict=False, **options):
    scenario = as_scenario(scenario)
    scenario = scenario if profile is None else scenario.under(Profile(profile))
    run = runs.run_once(scenario, until=runs.parse_until(until), **options)
    return run.as_strict() if strict else run


def run_plainly(scenario):
    """The default run alone. `run_once` also tries other timings if a fault has no effect, as random ones often do."""
    return run_scenario(as_scenario(scenario)).verdict()


def check_expectations(scenario, *, strict=False, **options):
    """The same for every timing."""
    checked = failsim.check(scenario, strict=strict, **options)
    return checked if strict else checked.held_to(Standard.EXPECTATIONS)
