"""A lost site or network: where the role goes, and which assumptions the result states."""

import json

import pytest
from click.testing import CliRunner

import failsim
from failsim.cli import main
from failsim.syntax.yaml_document import ScenarioError
from tests.support.runs import run_once

SITES = {"East": ["A", "B"], "West": ["C", "D"]}
CLUSTER = {"release": 2022, "sites": SITES, "quorum": {"model": "CloudWitness", "witness": "contoso"}}
NETWORKS = {"networks": {site: {"role": "mixed"} for site in SITES}}
MACHINE = {"groups": {"Guest": {"resources": {"VM": {"type": "Virtual Machine"}}}}}


def output(tmp_path, command, document, *options):
    path = tmp_path / "cluster.yaml"
    path.write_text(json.dumps(document), encoding="utf-8")
    return " ".join(CliRunner().invoke(main, [command, str(path), *options]).output.split())


@pytest.mark.quick(one_in=3)
@pytest.mark.parametrize("owner", SITES["East"])
@pytest.mark.parametrize("properties", [{}, {"PreferredSite": "East"}])
def test_a_role_leaves_a_site_after_failing_on_every_node(owner, properties):
    addresses = {
        f"IP {site}": {"type": "IP Address", "parameters": {"Network": site}, "possible_owners": nodes}
        for site, nodes in SITES.items()
    }
    resources = {**addresses, "Name": {"depends_on": [list(addresses)]}}
    groups = {"Web": {"owner": owner, "properties": properties, "resources": resources}}
    sim = failsim.Simulation({"cluster": CLUSTER | NETWORKS | {"groups": groups}})
    sim.fault("unavailable", network="East")
    sim.advance("10min")
    assert (sim.role("Web").owner, sim.role("Web").online) == ("C", True)


@pytest.mark.quick(one_in=3)
@pytest.mark.parametrize(
    "step",
    [{"fault": "unavailable", "network": "East"}, {"fault": "crash", "site": "East"}, {"fault": "crash", "node": "A"}],
)
def test_an_outage_states_what_storage_does_not_depend_on(tmp_path, step):
    text = output(tmp_path, "run", {"cluster": CLUSTER | NETWORKS | MACHINE, "steps": [step]}, "--verbose")
    assert ("storage does not depend on the network" in text) == ("network" in step)
    assert ("no storage holds VM" in text) == ("site" in step)


@pytest.mark.slow
def test_survive_names_undeclared_storage(tmp_path):
    cluster = CLUSTER | MACHINE | {"sites": {"East": ["A"], "West": ["C"]}}
    text = output(tmp_path, "survive", {"cluster": cluster}, "--require", "single")
    assert "virtual machine that no storage 'holds'" in text
    assert text.count("Assumed:") == 1


def test_storage_cannot_hold_a_missing_witness():
    cluster = CLUSTER | MACHINE | {"quorum": {"model": "NodeMajority"}, "storage": {"SAN": {"holds": ["witness"]}}}
    with pytest.raises(ScenarioError, match="the cluster has none"):
        run_once({"cluster": cluster})
