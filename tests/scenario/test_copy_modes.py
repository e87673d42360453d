"""Storage with a synchronous copy nearby, and an asynchronous one far away (fact 226)."""

import pytest

import failsim
from tests.support.input_errors import list_errors
from tests.support.runs import run_once

MIXED = {"West": "synchronous", "Far": "asynchronous"}


def build(*steps, replication=MIXED, **settings):
    cluster = {
        "release": 2022,
        "sites": {"East": ["E"], "West": ["W"], "Far": ["F"], "Office": ["witness"]},
        "quorum": {"model": "NodeAndFileShareMajority", "witness": r"\\FS\Quorum"},
        "storage": {"SAN": {"holds": ["Data"], "sites": ["East", "West", "Far"], "replication": replication}},
        "roles": {"App": {"service": "Svc", "disks": ["Data"], "preferred_owners": ["E", "W"]}},
    }
    return {"cluster": cluster | settings, "steps": list(steps), "until": "1h"}


def find_end(*steps, **settings):
    result = run_once(build(*steps, **settings))
    return result.resources["Svc"]["node"] if result.availability.roles["App"].online else None


def lose(site, at="1s"):
    return {"at": at, "fault": "crash", "site": site}


def lose_copy(site, at="1s", **keys):
    return {"at": at, "fault": "unavailable", "storage": "SAN", "site": site, **keys}


def move(node, at):
    return {"at": at, "do": f"Move-ClusterGroup App -Node {node}"}


def test_only_the_synchronous_copy_takes_over_by_itself():
    both = lose("East"), lose("West", "5min")
    assert (find_end(lose("East")), find_end(*both), find_end(*both, replication="synchronous")) == ("W", None, "F")
    assert find_end(*both, {"at": "20min", "do": "Start-ClusterGroup App"}) == "F"


def test_the_asynchronous_copy_does_not_make_a_stale_one_current():
    assert find_end(lose_copy("West", **{"for": "5min"}), lose("East", "2min")) is None


def test_after_a_move_to_the_far_site_the_others_need_a_command():
    assert find_end(move("F", "1s"), lose("Far", "5min")) is None
    assert find_end(move("F", "1s"), move("W", "5min"), lose("West", "15min")) == "E"


def test_the_far_site_keeps_serving_when_stale_copies_return():
    lost = (lose_copy(site, "2min", **{"for": "5min"}) for site in ("East", "West"))
    result = run_once(build(move("F", "1s"), *lost))
    assert len(result.availability.roles["App"].outages) == 1


@pytest.mark.parametrize("mode", ["synchronous", "asynchronous"])
def test_one_mode_for_each_copy_means_the_same_as_one_for_all(mode):
    each, single = (run_once(build(lose("East"), replication=form)) for form in (dict.fromkeys(MIXED, mode), mode))
    assert each.history[1:] == single.history[1:]


def test_each_copy_needs_a_mode():
    with pytest.raises(failsim.ScenarioError, match="the copy in Far has no mode"):
        run_once(build(lose("East"), replication={"West": "synchronous"}))


def test_a_synchronous_copy_in_a_site_without_votes_is_an_error():
    def warns(replication):
        document = build(lose("East"), replication=replication, node_properties={"F": {"NodeWeight": 0}})
        return any("give each copy its mode" in error for error in list_errors(run_once, document))

    assert (warns("synchronous"), warns(MIXED), warns(dict.fromkeys(MIXED, "synchronous"))) == (True, False, False)


def test_another_role_in_the_far_site_does_not_make_a_stale_copy_current():
    away = {"at": "1s", "do": "Move-ClusterGroup Other -Node F"}
    document = build(away, lose_copy("West", "2min", **{"for": "5min"}), lose("East", "4min"))
    document["cluster"]["storage"]["SAN"]["holds"].append("Logs")
    document["cluster"]["roles"]["Other"] = {"service": "Second", "disks": ["Logs"]}
    roles = run_once(document).availability.roles
    assert (roles["App"].online, roles["Other"].online, len(roles["Other"].outages)) == (False, True, 1)


def test_the_error_proposes_asynchronous_replication_for_the_site_without_votes():
    document = build(lose("East"), replication="synchronous", node_properties={"W": {"NodeWeight": 0}})
    assert any("{West: asynchronous, Far: synchronous}" in error for error in list_errors(run_once, document))
