"""Every setting keeps a value other than its default through collection and import, from each kind of input.

Every row of `SETTINGS` takes part, so a new one is tested without an edit here.
"""

import json
import re
from pathlib import Path

import pytest

import failsim
from failsim.cluster.migration import HOST_LIMIT
from failsim.declarations.defaults import NEVER
from failsim.declarations.properties import find_property
from failsim.declarations.settings import (
    CLUSTER,
    NUMERIC_PROPERTIES,
    ONLY_IN_DEFAULTS,
    PRIVATE,
    RESOURCE,
    ROLE,
    SETTINGS,
    default_value,
    effective_value,
)
from failsim.registry import EMPTY, KeyPath, Value, write_reg
from failsim.simulated.run import start_run
from tests.inventory.standins import SCRIPT, Collector
from tests.support.builder import nodes

HOLDERS = {CLUSTER: "", ROLE: "Guest", RESOURCE: "VM", PRIVATE: "VM"}
PLAIN = nodes("A", "B", release=2025).resource("Guest", "VM", type="Virtual Machine")
COLLECTED = [name for name in SETTINGS if name != HOST_LIMIT]
"""The collector does not query Hyper-V."""
PROPERTIES = [name for name in SETTINGS if name not in ONLY_IN_DEFAULTS]
"""Only the collector reads the settings of a resource type."""


def choose_values(names):
    """Return a valid value other than the default for each setting."""
    plan, values = PLAIN.load().cluster, {}
    for name in names:
        default, highest = default_value(plan, name), SETTINGS[name].highest
        values[name] = default + 1 if default < highest else min(default - 1, 3)
    return values


def select(values, kind):
    return {name: value for name, value in values.items() if name in NUMERIC_PROPERTIES[kind]}


def read_imported(folder, names):
    plan = failsim.import_cluster(folder).cluster
    return {name: effective_value(plan, name, HOLDERS[SETTINGS[name].holder]) for name in names}


def write_manifest(folder, values):
    of_type = {name: value for name, value in values.items() if name in ONLY_IN_DEFAULTS}
    resource = {"Name": "VM", "Type": "Virtual Machine", "OwnerGroup": "Guest", "State": "Online"}
    manifest = {
        "properties": select(values, CLUSTER) | of_type,
        "nodes": [{"Name": name, "State": "Up", "Build": 26100} for name in "AB"],
        "groups": [{"Name": "Guest", "OwnerNode": "A", "Properties": select(values, ROLE)}],
        "resources": [resource | {"Properties": select(values, RESOURCE), "Parameters": select(values, PRIVATE)}],
    }
    (folder / "cluster.json").write_text(json.dumps(manifest), encoding="utf-8")


def write_printed(folder, values):
    """Write the output of `Format-List *`."""
    resource = {"Name": "VM", "ResourceType": "Virtual Machine", "OwnerGroup": "Guest", "State": "Online"}
    lists = {
        "cluster": [{"Name": "C", **select(values, CLUSTER)}],
        "nodes": [{"Name": name, "State": "Up", "NodeWeight": 1, "BuildNumber": 26100} for name in "AB"],
        "groups": [{"Name": "Guest", "OwnerNode": "A", **select(values, ROLE)}],
        "resources": [resource | select(values, RESOURCE)],
        "parameters": [{"Object": "VM", "Name": name, "Value": each} for name, each in select(values, PRIVATE).items()],
        "checkpoints": [],
    }
    for file, rows in lists.items():
        text = "\n".join("".join(f"{name:<40} : {value}\n" for name, value in row.items()) for row in rows)
        (folder / f"{file}.txt").write_text(text, encoding="utf-8")


def write_database(folder, values):
    r"""Write an export of `HKLM\Cluster`."""
    keys = {
        (): select(values, CLUSTER),
        ("Nodes", "1"): {"NodeName": "A", "BuildNumber": 26100},
        ("Nodes", "2"): {"NodeName": "B", "BuildNumber": 26100},
        ("Groups", "g"): {"Name": "Guest", "Contains": "r", **select(values, ROLE)},
        ("Resources", "r"): {"Name": "VM", "Type": "Virtual Machine", **select(values, RESOURCE)},
        ("Resources", "r", "Parameters"): select(values, PRIVATE),
    }
    tree = EMPTY.with_key(("Cluster", "Resources", "r", "RegSync"))
    for key, entries in keys.items():
        for name, data in entries.items():
            tree = tree.with_value(("Cluster", *key), name, (Value.sz if isinstance(data, str) else Value.dword)(data))
    (folder / "database.reg").write_bytes(write_reg(tree, KeyPath(())))


WRITERS = [write_manifest, write_printed, write_database]


def test_every_setting_has_a_holder_that_stores_settings():
    others = [name for name, each in SETTINGS.items() if each.holder not in HOLDERS]
    assert not others, "a plan stores no properties of nodes and networks; add a scenario key instead"


def test_no_setting_is_reported_as_not_simulated():
    assert not [name for name in PROPERTIES if find_property(name, SETTINGS[name].holder).when]


@pytest.mark.parametrize(
    ("names", "statement"),
    [
        (NUMERIC_PROPERTIES[CLUSTER], "$properties"),
        (NUMERIC_PROPERTIES[ROLE], "$groups"),
        (NUMERIC_PROPERTIES[RESOURCE], "$resources"),
        ([name for name in ONLY_IN_DEFAULTS if name in COLLECTED], "if ($properties"),
    ],
)
def test_the_collector_asks_for_every_setting(names, statement):
    """It reads all private properties of a resource. Unlike the next test, this one needs no PowerShell."""
    text = Path(SCRIPT).read_text(encoding="utf-8").partition(f"\n{statement} ")[2].partition("\n}")[0]
    missing = ", ".join(name for name in names if name not in re.findall(r"\w+", text))
    assert not missing, f"in sim/failsim/data/collector.ps1, add {missing} to the names after '{statement}'"


@pytest.mark.slow
def test_every_setting_survives_the_collector(tmp_path):
    values = choose_values(COLLECTED)
    defaults = {name: value for name, value in values.items() if name in ONLY_IN_DEFAULTS}
    stated = PLAIN.cluster(properties=select(values, CLUSTER), defaults=defaults)
    stated = stated.role("Guest", properties=select(values, ROLE))
    stated = stated.resource("Guest", "VM", properties=select(values, RESOURCE), parameters=select(values, PRIVATE))
    run = start_run(stated.load())
    Collector(run, run.finish(), tmp_path)
    assert read_imported(tmp_path, values) == values


@pytest.mark.parametrize("write", WRITERS)
def test_every_setting_survives_import(tmp_path, write):
    values = choose_values(COLLECTED if write is write_manifest else PROPERTIES)
    write(tmp_path, values)
    assert read_imported(tmp_path, values) == values


@pytest.mark.parametrize("write", WRITERS)
def test_a_setting_that_is_turned_off_stays_off(tmp_path, write):
    values = {name: NEVER for name, each in SETTINGS.items() if each.can_be_never}
    write(tmp_path, values)
    assert read_imported(tmp_path, values) == values != {}


def test_a_setting_can_be_printed_as_a_word(tmp_path):
    write_printed(tmp_path, {"Priority": "Low", "DrainOnShutdown": False, "RetryPeriodOnFailure": -1})
    expected = {"Priority": 1000, "DrainOnShutdown": 0, "RetryPeriodOnFailure": NEVER}
    assert read_imported(tmp_path, expected) == expected


@pytest.mark.parametrize("printed", [NEVER, -1])
def test_the_documented_maximum_is_not_taken_for_the_default(tmp_path, printed):
    names = ["QuarantineDuration", "QuarantineThreshold"]
    names += ["RestartThreshold", "RestartPeriod", "RestartDelay", "PendingTimeout"]
    write_printed(tmp_path, dict.fromkeys(names, printed))
    assert read_imported(tmp_path, names) == dict.fromkeys(names, NEVER)
