"""A realistic cluster gives the same run and warnings in each form in which people paste it."""

import json
from copy import deepcopy
from functools import cache
from random import Random

import pytest

import failsim
from tests import sizes
from tests.laws.realistic.clusters import draw_layout
from tests.laws.realistic.scenarios import build, draw_steps
from tests.laws.realistic.steps import THEMES
from tests.support.runs import run_once

DESCRIPTIONS = ("*** keep ***", "@night", "& more", "- old", "{draft", "Owner: Sales", "2024", "")
SWITCHES = ("AutoFailbackType", "ClusterEnforcedAntiAffinity")
MODES = {"synchronous": "SynchronousCommit", "asynchronous": "ASYNCHRONOUS_COMMIT", "NodeMajority": "NoWitness"}
SAME_SETTING = {"properties.DynamicQuorum": "quorum.dynamic"}


class Raw(str):
    """Text that is written without quotes."""

    __slots__ = ()


class Printed(list):
    """The lines of a PowerShell window."""


def write(data, quote=json.dumps, indent=""):
    """Yield the lines of a mapping, with each key and text in quotes."""
    for key, value in data.items():
        if isinstance(value, Printed):
            yield from (f"{indent}{key}:", *(f"{indent}  {line}" for line in value))
        elif isinstance(value, dict) and value:
            yield from (f"{indent}{quote(key)}:", *write(value, quote, f"{indent}  "))
        else:
            yield f"{indent}{quote(key)}: {write_value(value, quote)}"


def write_value(value, quote):
    if isinstance(value, list):
        return f"[{', '.join(write_value(each, quote) for each in value)}]"
    if isinstance(value, str):
        return value if isinstance(value, Raw) else quote(value)
    return json.dumps(value)


def with_curly_quotes(random, cluster):
    return write({"cluster": cluster}, lambda text: random.choice(("\u2018%s\u2019", "\u201c%s\u201d")) % text)


def with_powershell_spellings(_, cluster):
    def respell(key, value):
        if isinstance(value, dict):
            return {name: respell(name, each) for name, each in value.items()}
        if isinstance(value, bool) or key in SWITCHES:
            return Raw(f"${bool(value)}")
        if key.startswith("FailbackWindow"):
            return Raw(f"{value:02}:00")
        if key in ("AntiAffinityClassNames", "nodes", "preferred_owners"):
            return Raw(", ".join(value))
        if key == "storage":
            return rf"C:\ClusterStorage\{value}\Machines"
        return MODES.get(value, value) if key in ("commit", "model") else value

    return write(respell("", {"cluster": cluster}))


def format_list(random, command, properties):
    properties = {"Description": random.choice(DESCRIPTIONS), "Id": "0b5e-77"} | properties
    width = max(map(len, properties))
    shown = {name: f"{{{', '.join(each)}}}" if isinstance(each, list) else each for name, each in properties.items()}
    lines = (f"{name:{width}} : {shown[name]}" for name in sorted(shown))
    return Printed([rf"PS C:\> {command} | Format-List *", "", *lines, "", r"PS C:\>"])


def as_format_list(random, cluster):
    """State all that these cmdlets print only in their output. A role's owner may be only in that of its resources."""
    for name, role in cluster["groups"].items():
        owner = {"OwnerNode": role.pop("owner")}
        for each, resource in role["resources"].items():
            printed = {"OwnerGroup": name, "ResourceType": resource.pop("type", "Generic Service"), **owner}
            printed |= {"State": resource.pop("state")} if "state" in resource else {}
            printed |= resource.get("properties", {})
            resource["properties"] = format_list(random, f"Get-ClusterResource {each}", printed)
        printed = {"Name": name, **role.get("properties", {}), **random.choice((owner, {}))}
        role["properties"] = format_list(random, f"Get-ClusterGroup {name}", printed)

    for name, network in cluster.get("networks", {}).items():
        printed = {"Role": {"mixed": "ClusterAndClient", "internal": "Cluster"}.get(role := network.pop("role"), role)}
        network["properties"] = format_list(random, f"Get-ClusterNetwork {name}", printed)

    quorum = cluster.get("quorum", {})
    for node in quorum.pop("without_vote", ()):
        cluster["node_properties"] = {node: format_list(random, f"Get-ClusterNode {node}", {"NodeWeight": 0})}
    if "dynamic" in quorum:
        cluster["properties"]["DynamicQuorum"] = int(quorum.pop("dynamic"))
    cluster["properties"] = format_list(random, "Get-Cluster", cluster["properties"])
    return write({"cluster": cluster})


@cache
def draw(seed):
    layout = draw_layout(Random(seed), volume_share=0.7)
    scenario = build(layout, draw_steps(layout, THEMES["faults"] + THEMES["maintenance"], 5), until="1h")
    return scenario, observe(json.dumps(scenario))


def observe(text):
    """The first event is left out, because it has descriptions. Equal warnings about one line are merged."""
    run = run_once(failsim.loads(text))
    return run.history[1:], {(note.code, SAME_SETTING.get(note.key, note.key)) for note in run.all_warnings}


@pytest.mark.sampled(one_in=10)
@pytest.mark.parametrize("seed", range(sizes.REALISTIC))
@pytest.mark.parametrize("form", [with_curly_quotes, with_powershell_spellings, as_format_list])
def test_the_form_of_a_cluster_does_not_change_its_run(form, seed):
    scenario, expected = draw(seed)
    lines = [*form(Random(seed), deepcopy(scenario["cluster"]))]
    lines += (f"{key}: {json.dumps(section)}" for key, section in scenario.items() if key != "cluster")
    assert observe("\n".join(lines)) == expected
