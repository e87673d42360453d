"""If one change makes a role worse off after a single failure, the suite that was generated before it fails.

`failsim survive` is the judge of "worse": it shares neither the suite's tests nor its records.
The converse for defaults is that the whole suite still passes when the file states them.
"""

from pathlib import Path

import pytest
from click.testing import CliRunner

import failsim
from failsim.cli import main
from failsim.declarations.settings import (
    CLUSTER,
    NEVER,
    ONLY_IN_DEFAULTS,
    PRIVATE,
    ROLE,
    SETTINGS,
    default_value,
    has_setting,
)
from tests.support.builder import nodes
from tests.support.runs import run_once

NETWORKS = {"LAN": {"role": "mixed"}, "Private": {"role": "internal"}}
SITES = {"Left": ["A"], "Right": ["B"], "Far": ["witness"]}
MIRROR = {"holds": ["Disk"], "sites": ["Left", "Right"], "replication": "synchronous"}
SHOP = nodes("A", "B", release=2019, networks=NETWORKS, storage={"SAN": {"holds": ["Disk"]}})
SHOP = SHOP.resource("Shop", "Disk", type="Physical Disk").resource("Shop", "Main", depends_on=["Disk"])
CLUSTERS = {
    "service": SHOP,
    "three nodes": SHOP.cluster(nodes=["A", "B", "C"], release="2012 R2"),
    "stretched": SHOP.cluster(sites=SITES, quorum={"model": "CloudWitness"}, storage={"SAN": MIRROR}),
    "machine": SHOP.cluster(release=2022).resource("Shop", "Main", type="Virtual Machine"),
}
FILE = Path("cluster.yaml")


@pytest.fixture(autouse=True)
def empty_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def state(cluster, values):
    """Return the cluster with these settings, each on the object that has it."""

    def select(holder):
        return {name: value for name, value in values.items() if SETTINGS[name].holder == holder}

    stated = cluster.cluster(properties=select(CLUSTER)).role("Shop", properties=select(ROLE))
    return stated.resource("Shop", "Main", properties=select("resource"), parameters=select(PRIVATE))


def read_defaults(cluster):
    plan = cluster.load().cluster
    names = (name for name in SETTINGS if has_setting(plan, name) and name not in ONLY_IN_DEFAULTS)
    return {name: default_value(plan, name) for name in names}


def list_layout_changes(cluster):
    for keys in (
        {"networks": ["LAN"]},
        {"pool": True},
        {"holds": ["Disk", "witness"]},
        {"replication": "asynchronous"},
    ):
        yield keys, cluster.cluster(storage={"SAN": cluster["cluster"]["storage"]["SAN"] | keys})
    for keys in ({"quorum": {"model": "NodeMajority"}}, {"defaults": {"RestartAction": 0}}, {"release": 2025}):
        yield keys, cluster.cluster(**keys)
    for keys in ({"possible_owners": ["A"]}, {"timing": {"resource_online": "1min"}}):
        yield keys, cluster.resource("Shop", "Main", **keys)


def list_setting_changes(cluster):
    for name, default in read_defaults(cluster).items():
        higher = min(3 * default + 1, SETTINGS[name].highest)
        for value in sorted({default // 3, higher} - {default}) if default != NEVER else [1]:
            yield {name: value}, state(cluster, {name: value})


def review():
    cells = failsim.survive(FILE, classes="single")[0].by_name
    return {name: cell.roles["Shop"] for name, (_, cell) in cells.items() if "Shop" in cell.roles}


def is_worse(old, new, plan):
    """A limit has a margin, so a little more downtime does not count. It also leaves room to add a witness."""
    if old.survives == new.survives == "yes":
        allowed = old.downtime + (0 if plan.quorum.has_witness else plan.timing["arbitration_wait"])
        return new.downtime > max(1.3 * allowed, allowed + 5_000_000)
    return old.survives == "yes" and new.survives in ("no", "chance")


def passes(tests="*"):
    return all(run_once(each, strict=True).passed for each in failsim.find_scenarios(f"scenarios/{tests}.yaml"))


def save(cluster):
    FILE.write_text(cluster.to_yaml(), encoding="utf-8")


def assert_law(cluster, changes):
    save(cluster)
    assert CliRunner().invoke(main, ["init", "--suite", "--no-check"], catch_exceptions=False).exit_code == 0
    before, plan = review(), cluster.load().cluster
    assert passes()

    # The other properties get a warning where they have no effect.
    defaults = read_defaults(cluster).items()
    save(state(cluster, {name: value for name, value in defaults if SETTINGS[name].holder in (ROLE, "resource")}))
    assert passes()

    for label, changed in changes:
        try:
            changed.load()
        except failsim.ScenarioError:  # such as a pool before Server 2016
            continue
        save(changed)
        if passes("configuration"):  # by far the cheapest test
            worse = [name for name, new in review().items() if is_worse(before.get(name, new), new, plan)]
            assert not (worse and passes()), label


@pytest.mark.slow
def test_a_suite_catches_a_worse_layout():
    assert_law(SHOP, list_layout_changes(SHOP))


@pytest.mark.long
@pytest.mark.parametrize("cluster", CLUSTERS.values(), ids=CLUSTERS)
def test_a_suite_catches_every_worse_setting(cluster):
    assert_law(cluster, [*list_layout_changes(cluster), *list_setting_changes(cluster)])
