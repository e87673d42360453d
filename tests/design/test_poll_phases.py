"""A reviewed downtime covers every phase of the health poll."""

import pytest

from tests.design.small_designs import WITNESS_APART, document, role, searched
from tests.support.runs import run_once


@pytest.mark.sampled(one_in=3)
@pytest.mark.parametrize("seconds", [7, 45, 70])
def test_no_moment_of_a_cut_link_to_storage_exceeds_the_reviewed_downtime(seconds):
    polls = dict.fromkeys(("LooksAlivePollInterval", "IsAlivePollInterval"), seconds * 1000)
    settings = {
        "sites": WITNESS_APART,
        "storage": {"SAN": {"holds": ["Data"], "sites": ["Third"]}},
        "groups": {"App": role("Data", type="Physical Disk", properties=polls)},
    }
    (cell,) = searched("link East-Third", **settings).cells

    for at in range(2 * seconds + 1, 3 * seconds, seconds // 3):
        cut = {"at": f"{at}s", "fault": "partition", "between": ["East", "Third"]}
        run = run_once(document(**settings) | {"steps": [cut], "until": "10min"})
        assert 0 < run.availability.roles["App"].downtime <= cell.downtime
