"""A result names the default start time of SQL Server if a realistic one would change it."""

import pytest

import failsim

ROLE = "SQL Server (ERP)"


@pytest.mark.parametrize(
    ("limit", "timing", "is_named"),
    [("10s", {}, True), ("10min", {}, False), ("10s", {"resource_online": "1s", "resource_offline": "1s"}, False)],
)
def test_a_slow_start_is_tried_unless_the_time_is_stated(limit, timing, is_named):
    instance = {"version": 2022, "instance": "ERP", "network_name": "SQL", "disks": ["Data"], "owner": "N1"}
    document = {
        "cluster": {"release": 2022, "nodes": ["N1", "N2"], "timing": timing, "sql_server": instance},
        "steps": [{"do": f'Move-ClusterGroup "{ROLE}" -Node N2'}],
        "expect": {"roles": {ROLE: {"max_downtime": limit}}},
    }
    checked = failsim.check(document)
    assert checked.passed is (None if is_named else True)
    assert any(note.code == "unmeasured-duration" for note in checked.all_warnings) is is_named
