"""One copy, one member of a pool and an owner's own failures; the reasons of rows; reviews of some roles."""

import pytest

import failsim
from failsim.design.baseline import compare
from failsim.design.conclusion import conclude
from failsim.design.counterparts import Counterparts
from failsim.design.failures import list_combinations
from failsim.design.requirements import list_unmet
from failsim.design.risks.failures import list_failure_risks
from failsim.design.table import build_table
from tests.design.small_designs import (
    LAN,
    NO,
    SITES,
    TWO_DISKS,
    TWO_ROLES,
    WITNESS_APART,
    app,
    design,
    document,
    failure,
    on_san,
    role,
    searched,
    stated,
    yes,
)
from tests.support.runs import run_once


def mirror(replication):
    return on_san(sites=list(SITES), replication=replication) | {"sites": SITES}


def answers(survival):
    return {name: cell.survives for name, (_, cell) in survival.by_name.items()}


@pytest.mark.parametrize(
    ("settings", "expected"),
    [
        (mirror("synchronous"), {"storage SAN in East": "yes", "storage SAN in West": "yes"}),
        (mirror("asynchronous"), {"storage SAN in East": "no", "storage SAN in West": "yes"}),
        (on_san(pool=True), {"storage SAN on A": "yes", "storage SAN on B": "yes"}),
    ],
)
def test_storage_fails_one_part_at_a_time(settings, expected):
    assert answers(failsim.survive(document(**settings), classes="storage")[0]) == expected


def test_only_owners_have_local_failures():
    local = [str(each) for each in list_combinations(design(networks=LAN, **on_san())) if each.is_local]
    assert local == ["path to SAN on A", "adapter for LAN on A", "start of Data on A"]


@pytest.mark.parametrize(("threshold", "expected"), [(0, "no"), (1, "yes")])
def test_local_failure_needs_a_failover(threshold, expected):
    groups = {"App": role() | {"properties": {"FailoverThreshold": threshold}}}
    assert answers(failsim.survive(document(groups=groups), classes="local")[0]) == {"start of Web on A": expected}


def test_local_failures_count_only_in_their_own_class():
    found = stated({"start of Web on A": NO}, others=yes(0))
    assert [name for name in ("single", "all", "resource", "local") if any(list_unmet(found, [name], None))] == [
        "local"
    ]
    assert (conclude(found).fatal, conclude(found).local) == ([], ["start of Web on A"])


def test_local_failure_is_compared_with_that_of_the_former_owner():
    new, old = design(groups={"App": role() | {"owner": "B"}}), design()
    identify = Counterparts(new, old).identify
    assert identify(failure(new, "start of Web on B")) == identify(failure(old, "start of Web on A"), is_old=True)


def test_adapter_that_is_not_tried_does_not_pass():
    found = stated({}, others=yes(), nodes="ABCD", networks=LAN)
    assert "adapter for LAN on A" not in found.by_name
    assert [passed for passed, _ in list_unmet(found, ["local"], None)] == [None]
    assert "adapter for LAN" in compare(found, found).notes[0]


def test_a_slow_local_failure_has_its_own_row():
    found = stated({"start of Web on A": yes(900)}, others=yes(0), networks=LAN)
    assert dict(build_table([found], full=False).rows)["A resource's start on its owner"] == [("yes", "15 min")]


def test_each_cause_has_its_own_reason():
    found = searched("node A and node B", "node A, then node B", nodes="ABC", **on_san(pool=True))
    quorum, pool = build_table([found], full=False).sections["Why not"]
    assert "lost quorum" in quorum
    assert "too few nodes" in pool


def test_start_that_gives_up_has_not_timed_out():
    sql = {"version": 2019, "availability_group": "AG", "automatic_failover": True}
    steps = [{"at": "1min", "fault": "hang", "resource": "AG", "node": "A"}]
    run = run_once(
        document(groups={}, sql_server=sql) | {"steps": steps, "until": "5min", "choices": {"start-fails/AG/1": 1}}
    )
    reason = run.availability.roles["AG"].outages[0].reason
    assert "restart limit" in reason
    assert "PendingTimeout" not in reason


@pytest.mark.parametrize(("start", "is_assumed"), [("4min", True), ("2min", False)])
def test_a_start_that_times_out_is_assumed_to_report_no_progress(start, is_assumed):
    review = searched("node A", **app(timing={"resource_online": start}))
    texts = [risk.text for risk in list_failure_risks(review)]
    assert ["assuming that it reports no progress" in text for text in texts] == [True] * is_assumed


def test_reason_names_the_timeout_only_if_it_expired():
    (slow,) = searched("node A", **app(timing={"resource_online": "5min"})).cells
    (blocked,) = searched("start of Web on A", **app(possible_owners=["A"])).cells
    assert "timed out after 180 s (PendingTimeout)" in slow.roles["App"].reason
    assert "PendingTimeout" not in blocked.roles["App"].reason


@pytest.mark.parametrize("name", ["path to SAN on A", "start of Data on A", "storage SAN in East"])
def test_reason_names_the_copy_that_cannot_take_over(name):
    reason = searched(name, **mirror("asynchronous")).cells[0].roles["App"].reason
    assert "asynchronous copy in West" in reason
    assert "RestartAction" not in reason


@pytest.mark.slow
def test_outage_that_only_the_second_failure_ends_meets_no_time_limit():
    found = searched("link East-West, then node B", **mirror("asynchronous"))
    assert found.cells[0].roles["App"].waits
    assert [passed for passed, _ in list_unmet(found, ["all"], 10**12)] == [False]


def test_data_on_the_server_of_the_witness_does_not_outlive_its_site():
    sql = {"version": 2019, "network_name": "SQL", "disks": [], "data_root": r"\\fs\Data"}
    settings = {"groups": {}, "sql_server": sql, "sites": WITNESS_APART}
    (answer,) = searched("site Third", **settings).cells[0].roles.values()
    assert answer.survives == "inconclusive"
    assert "FS: {holds: [SQL Server], sites: [Third]}" in answer.reason
    storage = {"FS": {"holds": ["SQL Server"], "sites": ["Third"]}}
    assert answers(searched("site Third", storage=storage, **settings)) == {"site Third": "no"}


def test_only_the_chosen_roles_decide():
    (found,) = failsim.survive(document(**TWO_DISKS), classes="storage", roles="j*")
    assert answers(found) == {"storage Data": "yes", "storage Logs": "no"}
    assert found.to_json()["excluded_roles"] == ["App"]
    with pytest.raises(ValueError, match="unknown or offline role 'Job'"):
        failsim.survive(document(**TWO_ROLES), roles="Job")
