"""Law: an inconclusive result prints a line, and with that line in the file, the doubt is gone."""

import pytest
import yaml

import failsim
from failsim.report.result_summary import summarize_run
from tests.routes.rule_cases import CRASH, MOVE, RESTART, SHOP, TIMES, edit, shop
from tests.support.builder import do, fault, nodes, wait

ONLINE = {"Shop": {"online": True}}
UNMEASURED = shop(timing=None)
LARGE = UNMEASURED.role("Shop", service="Till", address="10.0.0.5", disks=["Data"])
REPLICAS = nodes("A", "B", release=2022, quorum="CloudWitness", timing=TIMES | {"node_boot": "1min"}).cluster(
    sql_server={"version": 2022, "availability_group": "Pay", "automatic_failover": True}
)
MACHINE = nodes("A", "B", release=2022, quorum="CloudWitness", timing=TIMES).role("Shop", type="Virtual Machine")
SUBNETS = {"East": {"role": "mixed", "subnet": "10.0.1.0/24"}, "West": {"role": "mixed", "subnet": "10.0.2.0/24"}}
TYPO = do(r"Set-ItemProperty HKLM:\SOFTWARE\Shop Prot 81", on="A")

ROWS = {
    "limit": (UNMEASURED.steps(CRASH).expect(roles={"Shop": {"max_downtime": "35s"}}), "unmeasured-duration"),
    "limit of many": (LARGE.steps(MOVE).expect(roles={"Shop": {"max_downtime": "15s"}}), "unmeasured-duration"),
    "slow edit": (UNMEASURED.steps(do(MOVE, at="10s"), edit(at="14s", on="B")), "unmeasured-duration"),
    "slow check": (UNMEASURED.steps(CRASH, wait("32s"), {"expect": {"roles": ONLINE}}), "timing"),
    "witness": (shop(quorum=None).steps(CRASH).expect(roles=ONLINE), "quorum.model"),
    "release": (
        shop(release=None, quorum=None).steps(CRASH).expect(roles={"Shop": {"max_downtime": "24s"}}),
        "release",
    ),
    "boot": (
        shop(timing=TIMES).steps(fault("crash", "B", for_="10s"), do(MOVE, at="3min")),
        "timing.node_boot",
    ),
    "hang": (
        SHOP.resource("Shop", "Till", type="SQL Server", possible_owners=["A"])
        .steps(fault("hang", resource="Till"))
        .expect(roles=ONLINE),
        "restart_ends_hang",
    ),
    "migration": (
        MACHINE.steps(do("Move-ClusterVirtualMachineRole Shop -Node B -Wait 0"), wait("1min")).steps(
            {"expect": {"roles": {"Shop": {"node": "B"}}}}
        ),
        "timing.live_migration",
    ),
    "node IDs": (
        shop(*"ABCD").role("Shop", preferred_owners=["A"]).steps(CRASH).expect(roles={"Shop": {"node": "B"}}),
        "list-order",
    ),
    "until": (SHOP.steps(CRASH).having(until="5s"), "unchecked-outage"),
    "idle fault": (SHOP.steps(fault("boot", "A")), "ineffective-fault"),
    "typo": (SHOP.steps(TYPO), "likely-typo"),
    "resynchronizing": (REPLICAS.steps(fault("crash", "B", for_="1h"), CRASH | {"at": "62min"}), "resynchronizing"),
    "subnet": (
        SHOP.cluster(sites={"East": ["A"], "West": ["B"]}, networks=SUBNETS)
        .role("Shop", service="Till", address="10.0.1.20")
        .steps(MOVE),
        "risky-setting",
    ),
}


def add_line(draft, remedy):
    """Add the line that ends the remedy, where the remedy says."""
    advice, _, line = remedy.rpartition(":  ")
    added = yaml.safe_load(line)
    if "under 'cluster:'" in advice:
        return draft.cluster(**added)
    return draft.role("Shop", **added) if "to the role" in advice else draft.having(**added)


@pytest.mark.quick(one_in=3)
@pytest.mark.parametrize(("draft", "subject"), ROWS.values(), ids=ROWS)
def test_the_printed_line_resolves_the_doubt(draft, subject):
    run = failsim.run(draft.load())
    assert run.passed is None
    doubt = run.conclusion.doubts[0]
    assert subject in (doubt.code, doubt.key)

    summary = summarize_run(run)
    assert len(summary.reason) < 200
    passed = subject != "release"  # the example is the release with which it fails
    assert failsim.run(add_line(draft, summary.next_step).load()).passed is passed


EDIT_TIMES = {"between": ["30s", "100s"]}
SOMETIMES = {
    "lost": SHOP.steps(*RESTART, edit(at=EDIT_TIMES, as_="edit")),
    "lost without a label": SHOP.steps(*RESTART, edit(at=EDIT_TIMES)),
    "down": SHOP.steps(CRASH).having(may=[{"fault": "crash", "node": "B"}]),
}


@pytest.mark.parametrize("name", SOMETIMES)
def test_the_printed_line_allows_every_timing(name):
    run = failsim.run(SOMETIMES[name].load())
    assert run.passed is False
    labeled = SOMETIMES["lost" if name == "lost without a label" else name]
    assert failsim.run(add_line(labeled, summarize_run(run).next_step).load()).passed is True


def test_the_printed_line_quotes_a_name():
    draft = nodes("A", release=2022, quorum="NodeMajority").role("Web, East", service="Site").steps(CRASH)
    run = failsim.run(draft.load())
    assert failsim.run(add_line(draft, summarize_run(run).next_step).load()).passed is True


@pytest.mark.parametrize("row", ["release", "witness", "slow edit"])
def test_a_line_for_the_cluster_names_its_file(tmp_path, row):
    draft, _ = ROWS[row]
    (tmp_path / "shop.yaml").write_text(draft.to_yaml(), "utf-8")
    (tmp_path / "a.yaml").write_text(draft.having(cluster="shop.yaml").to_yaml(), "utf-8")
    advice = summarize_run(failsim.run(tmp_path / "a.yaml")).next_step
    assert " in shop.yaml, as in:  " in advice
