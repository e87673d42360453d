"""Results for a design review: sets of faults, comparisons, CSV, and figures of scenarios without writes."""

import csv
import json

import pytest
from click.testing import CliRunner

import failsim
from failsim.cli import main
from failsim.judge.outages.parts import Part, Phrase, describe_parts, separate_faults
from failsim.report.availability.charts import chart_downtime
from failsim.report.availability.fault_sets import group_by_faults
from tests.support.runs import run_once


def design(folder, *crashed, at="30s"):
    cluster = {"release": 2022, "nodes": ["A", "B", "C"], "groups": {"MARCH1": {"resources": {"Intake": {}}}}}
    steps = [{"at": at, "fault": "crash", "node": node} for node in crashed]
    file = folder / f"{len(crashed)}.yaml"
    file.write_text(json.dumps({"cluster": cluster, "steps": steps, "until": "5min"}))
    return str(file)


def read_csv(file):
    return list(csv.DictReader(file.read_text(encoding="utf-8-sig").splitlines()))


def texts(ax):
    return [each.get_text().replace("\n", " ") for each in (*ax.texts, *ax.get_yticklabels())]


@pytest.fixture
def ax():
    return pytest.importorskip("matplotlib.figure").Figure().add_subplot()


def test_orders_of_the_same_faults_are_one_set_and_the_smallest_is_first():
    def faults(*details):
        return Part(Phrase.FAULTS, details=details)

    def crashed(*nodes):
        return Part(Phrase.FAULT, nodes, text="crash")

    froze, stopped = (
        Part(Phrase.FAULT, ("C",), text="freeze"),
        Part(Phrase.LOST_QUORUM, details=(Part(Phrase.NO_NODE),)),
    )
    outages = [
        (faults(crashed("B"), crashed("A"), froze), Part(Phrase.LOST_QUORUM)),
        (faults(froze, crashed("A", "B")), stopped),
        (faults(crashed("A", "B", "C")), stopped),
        (faults(crashed("A")), Part(Phrase.NO_OWNER)),
    ]
    reasons, shares = list(map(describe_parts, outages)), {}
    for seed, (listed, effect) in enumerate(map(separate_faults, outages)):
        shares[reasons[seed]] = {"count": 2, "first_seed": seed, "replay": "token", "faults": listed, "effect": effect}
    assert [each[:3] for each in group_by_faults(shares)] == [
        (reasons[3], 2, 3),
        ("A crashed, B crashed, C froze, then the cluster lost quorum", 4, 0),
        (reasons[2], 2, 2),
    ]


def test_compare_shows_downtime_and_quorum(tmp_path):
    files = design(tmp_path, "B"), design(tmp_path, "A", "B", "C")
    result = CliRunner().invoke(main, ["compare", *files, "--csv", str(tmp_path / "out.csv")])
    said = " ".join(result.stdout.split())
    assert "no role has an outage; quorum kept" in said
    assert "MARCH1 is down at the end; quorum lost at 30 s and not regained" in said
    rows = [(row["role"], row["downtime_seconds"], row["online_at_end"]) for row in read_csv(tmp_path / "out.csv")]
    assert rows == [("'MARCH1", "0.0", "yes"), ("'MARCH1", "270.0", "no")]


def test_a_run_without_writes_is_drawn_with_its_outages(tmp_path, ax):
    drawn = texts(run_once(design(tmp_path, "A", "B", "C")).plot(ax))
    assert {"MARCH1", "down to the end (quorum-lost)"} <= set(drawn)
    assert "quorum disk" not in drawn


def test_a_check_without_writes_is_drawn_with_its_answers(tmp_path, ax):
    drawn = texts(failsim.check(design(tmp_path, "A", "B", "C")).plot(ax))
    assert drawn[0] == "MARCH1: always online at the end?"
    assert (drawn[1], drawn[2][:4]) == ("✖", "no: ")
    assert ax.has_data()


def test_a_sweep_counts_an_open_outage_until_the_end(tmp_path, ax):
    file = design(tmp_path, "A", "B", "C")
    result = CliRunner().invoke(main, ["sweep", file, "--seeds", "2", "--csv", str(tmp_path / "out.csv")])
    assert "4 min 30 s in every run; an outage that never ends counts until the run ends" in " ".join(
        result.stdout.split()
    )
    values = {(row["subject"], row["detail"]): row["value"] for row in read_csv(tmp_path / "out.csv")}
    assert (values["'MARCH1", "mean"], values["'MARCH1", "quorum-lost"]) == ("270.0", "1.0")
    assert {"4 min 30 s", "quorum-lost"} <= set(texts(failsim.sweep(file, seeds=2).plot(ax)))


def test_a_sweep_without_downtime_says_so(tmp_path, ax):
    assert "none" in texts(failsim.sweep(design(tmp_path, "B"), seeds=2).plot(ax))


@pytest.mark.parametrize("samples", [[0, 5, 5], [0.01, 10, 7200], [6, 6.5, 7], [3600, 3601], [1, 1e9], [5e8, 9e8]])
def test_every_run_is_in_one_bar_of_the_distribution(samples):
    role = {"mean_downtime": 1, "samples": samples, "causes": {}}
    (chart,) = chart_downtime({"guided": False, "availability": {"roles": {"Orders": role}}})
    assert sum(bar.share for bar in chart.bars) == pytest.approx(1)
    assert len({bar.label for bar in chart.bars}) == len(chart.bars)
