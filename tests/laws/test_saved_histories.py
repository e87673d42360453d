"""A saved history gives its run's own verdict. One side is the run, so a fact that the file lacks is noticed."""

from collections import Counter
from random import Random

import pytest

import failsim
from tests import sizes
from tests.differential.generator import generate
from tests.differential.traces import cluster, save
from tests.explore.attack import made
from tests.laws.realistic.laws import draw_test
from tests.library import NAMES, RUNBOOKS, build_scenario, variants
from tests.support.runs import run_once
from tests.support.saved_histories import assert_saved_verdict_is_equal


@pytest.mark.sampled(one_in=7)
@pytest.mark.parametrize("name", NAMES)
def test_bundled_scenario(name):
    for scenario in variants(name):
        assert_saved_verdict_is_equal(run_once(scenario))


@pytest.mark.parametrize("path", RUNBOOKS, ids=lambda path: path.name)
def test_bundled_ticket(path):
    assert_saved_verdict_is_equal(run_once(build_scenario(path)))


def check_seed(seed, tmp_path):
    kind = ("realistic", "optional faults", "script")[seed % 3]
    if kind == "script":
        pair = generate(seed, uniform=True)
        run = run_once(failsim.runbook(save(pair.twin if seed % 2 else pair.losing, tmp_path), cluster()))
    else:
        run = run_once(draw_test(Random(seed)) if kind == "realistic" else made(seed), seed=seed)
    assert_saved_verdict_is_equal(run)
    return Counter([f"{kind}: passed is {run.passed}"])


@pytest.mark.sampled(one_in=6)
@pytest.mark.parametrize("seed", range(sizes.SAVED_HISTORIES))
def test_generated_scenario(seed, tmp_path):
    check_seed(seed, tmp_path)
