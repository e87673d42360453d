"""The review of a disaster recovery design: manual failovers, standby instances, and sampled failures."""

import json
from pathlib import Path

import pytest
from click.testing import CliRunner

import failsim
from failsim.api import load_designs
from failsim.cli import main
from failsim.design import search
from failsim.design.components import with_roles
from failsim.design.requirements import list_unmet
from failsim.design.risks import with_risks
from failsim.design.search import review
from failsim.design.table import build_table
from tests.support.runs import run_once

SHARE = {"model": "NodeAndFileShareMajority", "witness": r"\\FS\Witness"}


def build(commit="asynchronous", witness="Main"):
    """Two clustered instances in two sites."""
    sites = {"Main": ["A1", "A2"], "Far": ["B1", "B2"]}
    sites[witness] = [*sites.get(witness, ()), "witness"]
    instances = [
        {"version": 2019, "instance": name, "network_name": f"SQL{name}", "possible_owners": nodes, "disks": [name]}
        for name, nodes in (("PRI", ["A1", "A2"]), ("SEC", ["B1", "B2"]))
    ]
    group = {"version": 2019, "availability_group": "AG", "replicas": {"PRI": {}, "SEC": {"commit": commit}}}
    storage = {"MainSAN": {"sites": ["Main"], "holds": ["PRI"]}, "FarSAN": {"sites": ["Far"], "holds": ["SEC"]}}
    cluster = {"release": 2019, "nodes": ["A1", "A2", "B1", "B2"], "quorum": SHARE, "sites": sites}
    return {"cluster": cluster | {"storage": storage, "sql_server": [*instances, group]}}


def review_only(document, *names, **options):
    (design,) = load_designs(document)
    return with_risks(review(design, only=lambda each: str(each) in names, **options), only_failures=True)


def read_rows(survival):
    return {label: entries[0].text for label, entries in build_table([survival], full=False).rows}


@pytest.mark.parametrize(
    ("commit", "witness", "steps"),
    [
        (
            "asynchronous",
            "Main",
            "force quorum on B1, and then make a forced failover to SQLSEC\\SEC; this can lose data.",
        ),
        (
            "synchronous",
            "Main",
            "force quorum on B1, and then make a forced failover to SQLSEC\\SEC; this can lose data.",
        ),
        ("asynchronous", "Third", "make a forced failover to SQLSEC\\SEC; this can lose data."),
        ("synchronous", "Third", "make a manual failover to SQLSEC\\SEC; this loses no committed data."),
    ],
)
def test_the_finding_says_how_to_recover_from_the_loss_of_a_site(commit, witness, steps):
    survival = review_only(build(commit, witness), "site Main", "site Far")
    assert any(risk.text.endswith(f"To recover AG, {steps}") for risk in survival.risks)
    assert read_rows(survival) == {"Site Main": "needs a manual failover", "Site Far": "0 s"}
    (recovery,) = survival.to_json()["manual_recoveries"]
    assert (recovery["failure"], recovery["role"], recovery["replica"]) == ("site Main", "AG", r"SQLSEC\SEC")


def test_a_role_that_no_command_recovers_stays_down():
    document = build()
    document["cluster"]["roles"] = {"App": {"service": "Svc", "possible_owners": ["A1", "A2"]}}
    survival = review_only(document, "site Main")
    assert [*read_rows(survival).values()] == ["stays down without quorum"]
    assert [each["role"] for each in survival.to_json()["manual_recoveries"]] == ["AG"]


def test_no_forced_failover_is_advised_for_a_failure_on_one_node():
    survival = review_only(build(), "start of AG on A1")
    assert survival.risks
    assert survival.to_json()["manual_recoveries"] == []


def test_a_standby_instance_is_reviewed_only_on_request():
    (design,) = load_designs(build())
    assert design.roles == ("SQL Server (PRI)", "AG")
    for pattern in ("*SEC*", "*"):
        assert "SQL Server (SEC)" in with_roles([design], [pattern])[0].roles


def test_the_steps_suffice_whichever_node_has_the_vote():
    cluster = {"release": 2019, "nodes": ["A", "B"], "quorum": "NodeMajority"}
    group = {"version": 2019, "availability_group": "AG", "automatic_failover": True}
    survival = review_only({"cluster": cluster | {"sql_server": group}}, "node A", "node B")
    assert "To recover AG, force quorum on B, and then" in survival.risks[0].text
    assert [*read_rows(survival).values()] == ["can need a manual failover"]


def test_a_failover_that_is_needed_with_or_without_quorum_says_so():
    document = build()
    document["cluster"] |= {"quorum": "NodeMajority", "sites": {"Main": ["A1", "A2"], "Far": ["B1", "B2"]}}
    texts = (risk.text for risk in review_only(document, "site Main").risks)
    assert any("if quorum is lost, force it on B1, and in either case make a forced failover" in each for each in texts)


@pytest.mark.parametrize("name", ["link Main-Far", "network LAN"])
def test_no_forced_failover_is_advised_while_the_primary_may_be_intact(name):
    document = build(witness="Far")
    document["cluster"]["networks"] = {"LAN": {"role": "mixed"}}
    survival = review_only(document, name)
    assert survival.risks
    assert survival.to_json()["manual_recoveries"] == []


def test_no_recovery_is_promised_for_a_disk_without_a_site():
    cluster = {"release": 2019, "nodes": ["A1", "A2", "B1"], "sites": {"Main": ["A1", "A2"], "Far": ["B1"]}}
    cluster |= {"quorum": "NodeMajority", "roles": {"App": {"service": "Svc", "disks": ["Data"]}}}
    assert review_only({"cluster": cluster}, "site Main").to_json()["manual_recoveries"] == []


@pytest.mark.slow
@pytest.mark.parametrize("commit", ["synchronous", "asynchronous"])
def test_a_group_gets_the_same_answers_without_its_standby_instance(commit, monkeypatch):
    def list_answers():
        (design,) = load_designs(build(commit, "Third"))
        survival = review(design, only=lambda each: len(each.failures) == 1)
        answers = {name: cell.roles["AG"] for name, (_, cell) in survival.by_name.items()}
        return {name: (answer.survives, answer.downtime or 0) for name, answer in answers.items()}

    split = list_answers()
    monkeypatch.setattr(search, "split_without_standbys", lambda *_: {})
    whole = list_answers()
    assert [survives for survives, _ in split.values()] == [survives for survives, _ in whole.values()]
    assert all(0 <= split[name][1] - downtime <= 2_000_000 for name, (_, downtime) in whole.items())


def test_a_search_at_its_default_limit_is_sampled(monkeypatch):
    monkeypatch.setattr(search, "CLUSTERED_AT_MOST", 5)
    survival = review_only(build(), "node A1")
    (cell,) = survival.to_json()["cells"]
    assert (cell["roles"]["AG"]["survives"], cell["roles"]["AG"]["sampled"]) == ("inconclusive", True)
    assert survival.is_complete
    assert [text.endswith("in a sample") for text in read_rows(survival).values()] == [True]
    assert [passed for passed, _ in list_unmet(survival, ["one-node"], None)] == [None]


def test_a_sample_finds_a_failure(monkeypatch):
    monkeypatch.setattr(search, "CLUSTERED_AT_MOST", 1)
    answer = review_only(build(witness="Third"), "site Main").cells[0].roles["AG"]
    assert answer.can_fail
    assert answer.sampled is None


def test_a_stated_limit_is_not_sampled():
    assert not review_only(build(), "node A1", at_most=5).is_complete


@pytest.mark.slow
def test_a_suite_limits_the_groups_outage_when_its_instance_moves(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "cluster.yaml").write_text(json.dumps(build()), "utf-8")
    output = CliRunner().invoke(main, ["init", "cluster.yaml", "--suite", "--no-check"]).output
    assert "No move is tested" not in output
    assert "(test: edit)" not in output
    assert "AG,outage,instance-patch-night," in Path(tmp_path, "scenarios/roles.csv").read_text("utf-8")


@pytest.mark.parametrize(
    "keys", [{"nodes": ["A", "B"]}, {"replication": "synchronous"}, {"sites": ["A", "B"], "replication": "synchronous"}]
)
def test_a_mirror_between_hosts_gets_the_form_to_use(keys):
    cluster = {"release": 2019, "nodes": ["A", "B"], "roles": {"App": {"service": "Svc", "disks": ["Data"]}}}
    with pytest.raises(failsim.ScenarioError, match="write only 'pool: true'"):
        run_once({"cluster": cluster | {"storage": {"VSAN": {"holds": ["Data"], **keys}}}})
    assert run_once({"cluster": cluster | {"storage": {"VSAN": {"holds": ["Data"], "pool": True}}}}).passed
