"""A setting means the same wherever a scenario states it: in the cluster, in a matrix, or in a step."""

import pytest

import failsim
from tests.smoke.tables import cluster, expand, scenario
from tests.support.runs import run_once


def load(described, **sections):
    return failsim.loads(scenario(cluster=described | sections))


@pytest.mark.parametrize("network", ["LAN", "lan"])
def test_addresses_on_declared_networks_are_valid_on_every_node(network):
    on = {"10.0.0.1": network, "10.1.0.1": "DMZ"}
    resources = {f"IP Address {address}": {"parameters": {"Network": name}} for address, name in on.items()}
    groups = {"App": {"service": "AppSvc", "address": list(on), "resources": resources}}
    plan = load(cluster("ABC", networks={name: {"role": "mixed"} for name in ("LAN", "DMZ")}, groups=groups)).cluster
    assert all(each.online and not each.off_subnet for each in plan.resources.values())


@pytest.mark.parametrize(
    "properties",
    [{"samesubnetthreshold": 5}, {"SameSubnetDelay": "2s"}, {"DynamicQuorum": False}, {"drain_on_shutdown": 0}],
)
def test_a_matrix_reads_properties_as_the_cluster_does(properties):
    assert load(cluster(), matrix={"properties": [properties]}).cluster == load(cluster(properties=properties)).cluster


@pytest.mark.parametrize("matrix", ["", "matrix: {release: [2019]}"])
def test_the_stored_text_keeps_the_leading_zeros_of_inputs(matrix):
    loaded = failsim.loads(scenario("steps: [{script: 'param($a, $b)', arguments: [007, 8], env: {X: 01}}]\n" + matrix))
    for each in loaded, failsim.loads(loaded.text):
        assert each.scripts[0].inputs.arguments == ("007", "8")
        assert each.scripts[0].inputs.environment == {"x": "01"}


@pytest.mark.parametrize("key", ["do", "script"])
@pytest.mark.parametrize(
    ("line", "port"),
    [
        ("$WhatIfPreference = $true", 80),
        ("$ConfirmPreference = 'None'; $whatifpreference=1", 80),
        ("$WhatIfPreference = $false", 81),
        ("$ErrorActionPreference = 'Stop'", 81),
    ],
)
def test_a_preference_applies_to_the_later_lines(key, line, port):
    lines = [line, expand("<edit>")]
    step = {key: lines if key == "do" else "\n".join(lines)}
    expect = {"registry": {"A": {r"HKLM\SOFTWARE\App": {"Port": port}}}}
    assert run_once(load(cluster(), steps=[step], expect=expect)).passed
