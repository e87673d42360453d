"""The obvious remedies, the causes that a finding names, and the rows that belong to its failures."""

import pytest

import failsim
from failsim.design.risks import find_risks, with_risks
from failsim.design.table import build_table
from tests.laws.claims.documents import design, review_singles
from tests.support.runs import run_once

MANUAL = {"commit": "synchronous", "failover": "manual"}
GROUP = {"version": 2022, "availability_group": "AG", "replicas": {"A": MANUAL, "B": MANUAL}}
ONLY_GROUP = {"cluster": {"release": 2022, "nodes": ["A", "B"], "sql_server": GROUP}}
LAN = {"LAN": {"role": "mixed", "subnet": "10.0.0.0/24"}}
SITES = {"nodes": ["A", "B", "C"], "sites": {"Main": ["A", "B"], "DR": ["C"]}}


def list_risks(document):
    (survival,) = failsim.survive(document, classes=["single", "local", "cable"], strict=True)
    return [risk for risk in survival.risks if risk.fails_strict]


def list_stated_risks(document):
    (scenario,) = failsim.variants(document)
    return [risk for risk in find_risks(scenario) if risk.fails_strict]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("document", "remedy"),
    [
        (ONLY_GROUP, "set the failover mode of AG to automatic on A, B"),
        (design("NodeAndDiskMajority"), "use a cloud witness"),
        (design(networks=LAN), "add a second network between the nodes"),
        (design(roles={"App": {"service": "Svc", "possible_owners": ["A"]}}), "prepare every node to run Svc"),
    ],
)
def test_an_obvious_remedy_is_found(document, remedy):
    assert remedy in list_risks(document)[0].advice


def test_a_separate_monitor_removes_the_shared_host():
    share = {"model": "NodeAndFileShareMajority", "witness": r"\\FS\Witness"}
    cluster = ONLY_GROUP["cluster"] | {"quorum": share}
    (risk,) = list_stated_risks({"cluster": cluster})
    assert risk.brief.endswith("(SeparateMonitor 0). Set it to 1 on the witness, or on their resources.")
    roles = {"AG": {"resources": {"AG": {"properties": {"SeparateMonitor": 1}}}}}
    assert not list_stated_risks({"cluster": cluster | {"roles": roles}})


@pytest.mark.parametrize(("voteless", "found"), [(["A"], ("A",)), (["B", "C"], ("B",)), (["A", "B"], ("A", "B"))])
def test_a_node_in_the_site_of_a_role_needs_a_vote(voteless, found):
    document = design(**SITES, node_properties={node: {"NodeWeight": 0} for node in voteless})
    assert [risk.subjects for risk in list_stated_risks(document)] == [found]


def test_a_role_in_a_site_without_votes_needs_them():
    roles = {"App": {"service": "Svc"}, "Mail": {"service": "Post", "owner": "C"}}
    document = design(**SITES, roles=roles, node_properties={"C": {"NodeWeight": 0}})
    assert [risk.subjects for risk in list_stated_risks(document)] == [("C",)]


@pytest.mark.parametrize("nodes", [{}, {"nodes": ["A", "B"]}])
@pytest.mark.parametrize(("address", "is_stray"), [("10.9.0.20", True), ("10.0.0.20", False)])
@pytest.mark.parametrize("others", [[], ["10.0.0.21"]])
def test_an_address_outside_every_subnet_is_a_warning(nodes, address, is_stray, others):
    roles = {"App": {"service": "Svc", "address": [*others, address]}}
    document = design(networks={"LAN": LAN["LAN"] | nodes}, roles=roles)
    warnings = run_once(document).all_warnings
    assert [f"{address} is in no network's subnet" in each.text for each in warnings] == [True] * is_stray


@pytest.mark.slow
def test_a_lost_adapter_is_blamed_on_the_only_network():
    roles = {"App": {"service": "Svc", "address": "10.0.0.20"}}
    risks = list_risks(design("NodeAndDiskMajority", networks=LAN, roles=roles))
    assert any("adapter" in risk.text and risk.text.endswith("only network between the nodes.") for risk in risks)


@pytest.mark.slow
def test_the_majority_of_a_site_is_not_enough_if_no_other_site_can_run_the_role():
    document = design("NodeMajority", {"possible_owners": ["A", "B"]}, **SITES)
    (risk,) = (each for each in with_risks(review_singles(document)).risks if "site Main" in each.subjects)
    assert risk.text.endswith("the site has 2 of the 3 nodes, but repairing only that is not enough.")


@pytest.mark.slow
def test_a_row_names_its_roles_and_no_harmless_failure():
    roles = {
        "App": {"service": "Svc", "owner": "A"},
        "Mail": {"service": "Post", "owner": "A", "possible_owners": ["A"]},
    }
    rows = build_table([review_singles(design(roles=roles))], full=False).rows
    labels = {entry.text: label for label, (entry,) in rows}
    assert labels["stays down"].startswith("Node A")
    assert labels["stays down"].endswith("(for Mail)")
    assert labels["0 s"].startswith("Node B")
