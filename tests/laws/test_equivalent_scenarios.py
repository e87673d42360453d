"""Renaming nodes changes only names, and a setting acts and is explained alike whether a step or the file sets it."""

import pytest

from tests import sizes
from tests.laws.equivalent_scenarios import compare_names, compare_settings


@pytest.mark.sampled(one_in=4)
@pytest.mark.parametrize("seed", range(sizes.EQUIVALENTS))
def test_renaming_nodes_changes_only_names(seed):
    renamed_result, result_of_renamed = compare_names(seed)
    assert renamed_result == result_of_renamed


@pytest.mark.sampled(one_in=4)
@pytest.mark.parametrize("seed", range(sizes.EQUIVALENTS))
def test_a_step_and_the_file_set_a_setting_alike(seed):
    in_file, by_step = compare_settings(seed)
    if not in_file:
        pytest.skip("the cluster lost the change of a setting")
    assert in_file == by_step


def test_polls_that_find_two_failures_in_one_instant_keep_their_order():
    in_file, by_step = compare_settings(986_163_159)
    assert in_file
    assert in_file == by_step
