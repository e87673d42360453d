"""`survive` with storage and networks: their failures, accepted risks, unknown sites, and what is left out."""

import json
import re

import pytest
from click.testing import CliRunner

import failsim
from failsim.api import load_designs
from failsim.cli import main
from failsim.design.components import list_hints, with_redundant
from failsim.design.failures import Kind, list_combinations
from failsim.design.parts import split_design
from failsim.design.search import review
from tests.support.runs import run_once
from tests.support.yaml_data import parse_to_data

SITES = {"East": ["N1"], "West": ["N2"]}
NETWORKS = {"Public": {"role": "mixed"}, "Other": {"role": "mixed"}}

# "Understand cluster and pool quorum" (Microsoft Learn), the overview of pool quorum: the rows with a witness.
POOL_QUORUM = {2: ["yes", "no", "no"], 3: ["yes", "no", "no"], 4: ["yes", "yes", "yes"], 5: ["yes", "yes", "yes"]}


def role(disk, **settings):
    return {"resources": {disk: {"type": "Physical Disk", **settings}}}


def document(nodes=2, **cluster):
    names = [f"N{number}" for number in range(1, nodes + 1)]
    quorum = {"model": "CloudWitness", "witness": "store"}
    return {"cluster": {"release": 2022, "nodes": names, "quorum": quorum, "groups": {"Files": role("Data")}} | cluster}


def design(nodes=2, **cluster):
    return load_designs(document(nodes, **cluster))[0]


def answers(of, *names):
    """Review these failures together, so that they can share searches, and list the answer of each role for each."""
    found = review(of, only=lambda each: str(each) in names)
    return [answer for name in names for answer in found.by_name[name][1].roles.values()]


def words(of, *names):
    return " ".join(answer.survives for answer in answers(of, *names))


def suggested_storage(text):
    return parse_to_data(re.search("add '(.*)' to 'cluster: storage:'", text)[1].replace("SITE", "East"), "")


@pytest.mark.sampled(one_in=2)
@pytest.mark.parametrize("nodes", POOL_QUORUM)
def test_documented_pool_quorum_table(nodes):
    pool = design(nodes, storage={"S2D": {"holds": ["Data"], "pool": True}})
    found = review(pool, only=lambda each: set(each.kinds) == {Kind.NODE})
    assert list(found.summary.values()) == POOL_QUORUM[nodes]


@pytest.mark.parametrize("names", [("Data", "Logs"), ("SAN1", "SAN2")], ids=str)
def test_lost_storage_stops_only_its_own_role_and_is_named(names):
    storage = {name: {"holds": [disk]} for name, disk in zip(names, ("Data", "Logs"), strict=True)}
    both = design(groups={"Files": role("Data"), "Jobs": role("Logs")}, storage=storage)
    found = answers(both, *(f"storage {name}" for name in names))
    assert [answer.survives for answer in found] == ["no", "yes", "yes", "no"]
    assert [name in found[-1].reason for name in names] == [False, True]


def test_lost_disk_needs_no_search_of_its_restarts():
    (server,) = load_designs(
        {"cluster": {"release": 2022, "nodes": ["N1", "N2"], "sql_server": {"version": 2022, "network_name": "V"}}}
    )
    (cell,) = review(server, only=lambda each: Kind.STORAGE in each.kinds, at_most=50).cells
    assert (cell.survives, cell.quorum.survives) == ("no", "yes")
    assert [answer.reason for answer in cell.roles.values()] == ["storage Cluster Disk 1 was unavailable at 60 s"]


@pytest.mark.parametrize(("nodes", "expected"), [(2, "yes"), (8, "no")])
def test_isolated_node_and_witness_disk_are_a_majority_only_of_two_nodes(nodes, expected):
    isolated = design(nodes, quorum={"model": "NodeAndDiskMajority"}, networks={"LAN": {"role": "mixed"}})
    assert words(isolated, "network LAN") == expected


def test_more_equal_disks_add_no_search_and_no_pair():
    def count(roles):
        many = design(groups={f"Role{number}": role(f"Disk{number}") for number in range(roles)})
        tried = list(list_combinations(many))
        keys = {part.identify(each)[0] for part in split_design(many.scenario).values() for each in tried}
        return len(keys), sum(len(each.failures) == 2 for each in tried)

    assert count(12) == count(2)


def test_network_stops_only_the_roles_with_an_address_on_it():
    groups = {f"On{name}": role(f"IP {name}", type="IP Address", parameters={"Network": name}) for name in NETWORKS}
    assert words(design(groups=groups, networks=NETWORKS), "network Public", "network Other") == "no yes yes no"


@pytest.mark.parametrize(
    ("storage", "expected"),
    [
        ({}, "yes inconclusive inconclusive"),
        ({"redundant": True}, "yes inconclusive inconclusive"),
        ({"sites": ["East"], "redundant": True}, "yes no yes"),
        ({"sites": ["East", "West"], "replication": "synchronous"}, "yes yes yes"),
    ],
    ids=str,
)
def test_site_takes_its_storage_but_its_only_node_does_not(storage, expected):
    stretched = design(sites=SITES, storage={"SAN": {"holds": ["Data"], **storage}})
    assert words(stretched, "node N1", "site East", "site West") == expected


def test_role_that_runs_in_one_site_has_its_disk_there():
    local = design(sites=SITES, groups={"Files": role("Data", possible_owners=["N1"])})
    assert words(local, "site East", "site West") == "no yes"


@pytest.mark.parametrize(
    "cluster", [{}, {"quorum": {"model": "NodeAndDiskMajority"}, "groups": {"App": {"resources": {"Web": {}}}}}]
)
def test_unknown_site_says_what_to_add(cluster):
    (unknown,) = answers(design(sites=SITES, **cluster), "site East")
    assert (unknown.survives, unknown.needs_site) == ("inconclusive", True)
    assert words(design(sites=SITES, storage=suggested_storage(unknown.reason), **cluster), "site East") == "no"


def test_scenario_keeps_its_result_and_states_the_assumption():
    crash = {"steps": [{"fault": "crash", "site": "East"}], "expect": {"roles": {"Files": {"online": True}}}}
    run = run_once(document(sites=SITES) | crash)
    assert run.passed
    assert any("storage Data stays reachable" in note["text"] for note in run.to_json()["scenario_notes"])


def test_hint_and_argument_accept_the_risk():
    def of_storage(each):
        return Kind.STORAGE in each.kinds

    (hint,) = list_hints(review(design(), only=of_storage))
    for accepting in (design(storage=suggested_storage(hint)), *with_redundant([design()], ["da*"])):
        found = review(accepting, only=of_storage)
        assert (found.cells, found.accepted) == ((), ["storage Data"])
    with pytest.raises(ValueError, match="did you mean 'Data'"):
        failsim.survive(design(), redundant="Date")


@pytest.mark.slow
@pytest.mark.parametrize(
    ("arguments", "code", "text"),
    [
        ("--require single", 1, 'is redundant, add --redundant "Data"'),
        ("--require resource", 0, "Resource Data (once)"),
        ("--require single --require storage --redundant data", 0, "survived. Accepted as redundant: storage Data."),
        ("--require network", 2, "no failure of the class 'network'"),
        ("--redundant SAN", 2, "--redundant: unknown storage or network 'SAN'"),
    ],
)
def test_command(tmp_path, arguments, code, text):
    (path := tmp_path / "a.yaml").write_text(json.dumps(document()), encoding="utf-8")
    result = CliRunner().invoke(main, ["survive", str(path), *arguments.split()], catch_exceptions=False)
    assert result.exit_code == code
    assert text in " ".join(result.output.split())


def test_uptime_estimate_names_what_has_no_rate():
    faults = [{"fault": "crash", "node": "each"}, {"fault": "unavailable", "network": "Public"}]
    rates = {"failure_rates": [fault | {"mtbf": "100d", "repair": "1h"} for fault in faults], "until": "30d"}
    found = failsim.sweep(document(networks=NETWORKS) | rates, seeds=2, jobs=1).to_json()["availability"]
    assert found["left_out"] == ["storage Data", "network Other", "the witness", "services that fail or hang"]
