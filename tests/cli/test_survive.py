"""`failsim survive`: the table, requirements, suggestions, registry differences and written files."""

import csv
import json
import re
from contextlib import nullcontext
from importlib import import_module
from pathlib import Path

import pytest
from click.testing import CliRunner

import failsim
from failsim.api import load_designs
from failsim.cli import main
from failsim.design.failures import Kind, list_combinations
from failsim.design.requirements import list_unmet
from failsim.design.search import review
from failsim.design.settings import describe_setting_changes
from tests.support.minimal_collection import collect

TWO = """
cluster:
  release: 2022
  nodes: [N1, N2]
  quorum: {model: %s}
  groups:
    Billing: {owner: N1, resources: {Ledger: {type: Generic Service}}}
"""


@pytest.fixture(autouse=True)
def designs(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("none.yaml").write_text(TWO % "NodeMajority", encoding="utf-8")
    Path("disk.yaml").write_text(TWO % "NodeAndDiskMajority", encoding="utf-8")


def survive(*arguments, columns=80, charset="utf-8"):
    runner = CliRunner(charset, env={"COLUMNS": str(columns)})
    return runner.invoke(main, ["survive", *arguments], catch_exceptions=False)


@pytest.mark.long
@pytest.mark.slow
def test_designs_are_side_by_side_with_the_smallest_fatal_failure_first():
    result = survive("none.yaml", "disk.yaml")
    conclusions, table = result.stdout.split("\n\n", 1)
    assert conclusions.startswith("none.yaml:\n  Risk: If node N1 or node N2 fails, Billing can stay down")
    heading, first, *rest = (" ".join(line.split()) for line in table.splitlines())
    assert (result.exit_code, heading) == (0, "Downtime if this fails none.yaml disk.yaml")
    assert first.startswith("Node N1 can stay down without ")
    assert "The witness absent or not tried 0 s" in rest
    assert len(rest) < 34


@pytest.mark.long
@pytest.mark.slow
def test_narrow_terminal_shows_every_design_and_every_answer_whole():
    text = survive("none.yaml", "disk.yaml", "--all", columns=40, charset="cp1252").stdout
    assert max(map(len, text.splitlines())) <= 40
    assert [line.split()[-1] for line in text.splitlines() if line.endswith(".yaml")] == ["none.yaml", "disk.yaml"]
    assert "quorum" in text.partition("Downtime if")[2]  # the end of the widest entry


@pytest.mark.slow
@pytest.mark.parametrize(
    ("arguments", "code", "last"),
    [
        ("disk.yaml --require one-node --max-downtime 60s", 0, "PASS: the required failures (one-node) are survived"),
        ("disk.yaml --require one-node --max-downtime 2s", 1, "FAIL: disk.yaml: Billing is down for up to "),
        ("disk.yaml none.yaml --require single", 1, "FAIL: none.yaml: Billing can stay down after a failure of node"),
        ("disk.yaml --require witness --require two-at-once", 1, "FAIL: disk.yaml: Billing stays down after"),
        ("disk.yaml --require one-node --within 1us", 3, "INCONCLUSIVE: disk.yaml: the search is incomplete"),
        ("disk.yaml --within 1us", 3, "INCONCLUSIVE: some failures"),
    ],
)
def test_requirement(arguments, code, last):
    result = survive(*arguments.split(), "--no-suggest")
    assert result.exit_code == code
    assert result.stdout.splitlines()[-1].startswith(last)


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        ("disk.yaml --require site", "no failure of the class 'site'"),
        ("disk.yaml --require Site", "no failure of the class 'site'"),
        ("disk.yaml --require local,single", "'local,single' is a list; repeat the option for each class"),
        ("disk.yaml --role Billing,Web", "'Billing,Web'; repeat the option for each name"),
        ("disk.yaml --max-downtime 5s", "--max-downtime needs a class"),
        ("disk.yaml --require all --max-downtime soon", "--max-downtime 'soon'"),
        ("disk.yaml --cell witness", "--cell and --out"),
        ("disk.yaml --cell witnes --out a.yaml", "did you mean 'witness'?"),
        ("disk.yaml none.yaml --cell witness --out a.yaml", "needs one design"),
        ("disk.yaml --cell witness --out disk.yaml", "disk.yaml"),
        ("disk.yaml --figure a.gif", ".png or .svg"),
        ("missing.yaml", "not found"),
    ],
)
def test_invalid_input_is_one_line(arguments, message):
    result = survive(*arguments.split())
    assert (result.exit_code, result.stdout, result.stderr.count("\n")) == (2, "", 1)
    assert message in result.stderr


@pytest.mark.slow
def test_suggestion_says_what_it_makes_worse():
    (document,) = json.loads(survive("none.yaml", "--json").stdout)
    (suggestion,) = document["suggestions"]
    assert document["summary"]["one_node"] == "chance"
    assert (suggestion["change"], sorted(suggestion["better"])) == ("Add a cloud witness", ["node N1", "node N2"])
    assert "node N1 and witness" in suggestion["worse"]
    assert suggestion["single"]["worse"] == suggestion["pairs"]["worse"] == []
    assert document["conclusion"]["change"] == suggestion["change"]
    assert "Best change: Add a cloud witness. Single failures: better" in survive("none.yaml").stdout


@pytest.mark.parametrize(("name", "row"), [("witness", "The witness +0 s"), ("two-at-once", "Two nodes +stays down")])
def test_requirement_alone_tries_only_its_class(name, row):
    table, notes = survive("disk.yaml", "--require", name, columns=200).stdout.split("\n\n")
    assert [bool(re.match(row, line)) for line in table.splitlines()[1:]] == [True]
    assert "Only the required failures were tried" in notes


def test_required_class_can_be_redundant_as_a_whole():
    Path("data.yaml").write_text((TWO % "NodeMajority").replace("Generic Service", "Physical Disk"), encoding="utf-8")
    result = survive("data.yaml", "--require", "storage", "--redundant", "*")
    assert (result.exit_code, result.stdout.split(";")[0]) == (0, "Only the required failures were tried")


@pytest.mark.slow
def test_json_has_every_cell_despite_a_requirement():
    (document,) = json.loads(survive("disk.yaml", "--require", "witness", "--json").stdout)
    assert (document["summary"]["two_at_once"], document["conclusion"]["undecided"]) == ("no", [])
    assert document["result_summary"]["passed"] is document["passed"]


@pytest.mark.long
@pytest.mark.slow
def test_no_witness_is_suggested_for_a_version_without_one():
    Path("old.yaml").write_text("cluster: {nodes: [N1, N2], groups: {G: {resources: {App: {}}}}}", encoding="utf-8")
    (document,) = json.loads(survive("old.yaml", "--json").stdout)
    assert (document["cells"][0]["name"], document["cells"][0]["survives"]) == ("witness", "no")
    assert document["suggestions"] == []


@pytest.mark.parametrize(("cell", "passed"), [("node n1", True), ("node N1 and witness", False)])
def test_cell_is_written_as_a_scenario(cell, passed):
    assert survive("disk.yaml", "--cell", cell, "--out", "cell.yaml").exit_code == 0
    assert failsim.check("cell.yaml").passed is passed


def test_cell_of_a_collected_cluster_has_its_registry_files(tmp_path):
    folder = collect(tmp_path, "new", "old")
    assert survive(folder, "--cell", "node NODE1", "--out", "cell.yaml").exit_code == 0
    assert failsim.load("cell.yaml").registry == failsim.import_cluster(folder).registry


@pytest.mark.parametrize(
    ("other", "held", "expected"),
    [
        ("b", True, 'Dsn there from "(masked #2)" to "(masked #1)".'),
        ("b", False, 'Dsn starts with "(masked #2)" instead of "(masked #1)", because no checkpoint covers it.'),
        ("a", True, ""),
    ],
)
def test_nodes_of_a_collected_cluster_differ(tmp_path, other, held, expected):
    (design,) = load_designs(collect(tmp_path, "a", other, held=held))
    assert "".join(describe_setting_changes(design)).rpartition("\\")[2] == expected


def test_node_that_was_not_read_is_not_said_to_differ(tmp_path):
    folder = collect(tmp_path, "a", "b")
    Path(folder, "NODE2", "1.reg").unlink()
    assert describe_setting_changes(load_designs(folder)[0]) == []


@pytest.mark.slow
def test_page_csv_and_figure_keep_names_as_text():
    Path("odd.yaml").write_text(
        (TWO % "NodeMajority").replace("Billing", "'=1+1'").replace("Ledger", "'<b>$x_$'"), "utf-8"
    )
    files = ("--page", "a.html", "--csv", "a.csv", "--figure", "a.png")
    assert survive("odd.yaml", "--no-suggest", *files).exit_code == 0
    assert "esource &lt;b&gt;$x_$" in Path("a.html").read_text("ascii")
    rows = list(csv.DictReader(Path("a.csv").read_text("utf-8-sig").splitlines()))
    assert (rows[0]["role"], rows[0]["survives"]) == ("'=1+1", "chance")
    assert Path("a.png").read_bytes().startswith(b"\x89PNG")


def test_site_that_has_only_the_witness_is_a_required_site():
    sites = "  sites: {East: [N1], West: [N2], Third: [witness]}\n"
    Path("third.yaml").write_text(TWO % "DiskOnly" + sites, encoding="utf-8")
    (design,) = load_designs("third.yaml")
    found = review(design, only=lambda each: "Third" in str(each) and Kind.LINK not in each.kinds)
    assert list(list_unmet(found, ["site"], None)) == [(False, "Billing stays down after a failure of site Third")]


def test_site_that_cannot_be_simulated_is_not_left_out():
    Path("old.yaml").write_text("cluster: {release: 2003, sites: {East: [N1, witness], West: [N2]}}", encoding="utf-8")
    result = survive("old.yaml", "--require", "site")
    assert (result.exit_code, result.stdout) == (2, "")
    assert result.stderr.startswith("old.yaml")
    assert "needs Server 2008" in result.stderr


def test_resource_name_can_have_a_backslash():
    Path("odd.yaml").write_text((TWO % "NodeAndDiskMajority").replace("Ledger", r"SQL\One"), encoding="utf-8")
    (design,) = load_designs("odd.yaml")
    (cell,) = review(design, only=lambda each: str(each) == "node N1").cells
    assert cell.survives == "yes"


@pytest.mark.slow
def test_time_limit_leaves_out_pairs_before_the_single_failures_of_any_design(monkeypatch):
    def review_until_first_pair(design, *, only, limits, **others):
        if any(len(each.failures) == 2 for each in filter(only, list_combinations(design))):
            limits.within = 1
        return review(design, only=only, limits=limits, **others)

    monkeypatch.setattr(import_module("failsim.cli.survive"), "review", review_until_first_pair)
    documents = json.loads(survive("none.yaml", "disk.yaml", "--within", "1h", "--json").stdout)
    assert [each["summary"]["one_node"] for each in documents] == ["chance", "yes"]
    assert {each["summary"]["two_at_once"] for each in documents} == {"inconclusive"}


def test_ctrl_c_prints_finished_cells_and_starts_no_other_search(monkeypatch):
    pressed = []

    def press_after_two_cells(done, total):
        if done == 2 and not pressed:
            pressed.append(done)
            raise KeyboardInterrupt

    command = import_module("failsim.cli.survive")
    monkeypatch.setattr(command, "progress_bar", lambda *_, **__: nullcontext(press_after_two_cells))
    result = survive("disk.yaml", "none.yaml", "--jobs", "1")
    assert (result.exit_code, result.stdout.splitlines()[-1][:13]) == (130, "INCONCLUSIVE:")
    assert re.search(r"Node \w+ +\d+ s to \d+ s +unknown", result.stdout)


def test_compare_takes_the_same_matrix():
    Path("both.yaml").write_text("matrix: {release: [2016, 2022]}\ncluster: {nodes: [N1, N2]}", encoding="utf-8")
    result = CliRunner().invoke(main, ["compare", "both.yaml"], catch_exceptions=False)
    assert (result.exit_code, result.stdout.count("both.yaml::")) == (0, 2)


def test_compare_does_not_show_a_year_without_its_failures():
    rates = "failure_rates: [{fault: crash, node: each, mtbf: 90h, repair: 10h}]\nuntil: 365d"
    Path("rates.yaml").write_text(TWO % "NodeMajority" + rates, encoding="utf-8")
    result = CliRunner().invoke(main, ["compare", "disk.yaml", "rates.yaml"], catch_exceptions=False)
    assert (result.exit_code, result.stdout) == (2, "")
    assert "add --seed" in result.stderr


@pytest.mark.slow
def test_files_are_written_although_the_pipe_is_closed(monkeypatch):
    def close_pipe(*_, **__):
        raise BrokenPipeError

    command = import_module("failsim.cli.survive")
    monkeypatch.setattr(command, "show_findings", close_pipe)
    monkeypatch.setattr(command, "show_survival", close_pipe)
    arguments = ["none.yaml", "--no-suggest", "--page", "review.html", "--csv", "review.csv"]
    with pytest.raises(BrokenPipeError), command.survive.make_context("survive", arguments) as context:
        command.survive.invoke(context)
    assert all("Billing" in Path(name).read_text(encoding="utf-8") for name in ("review.html", "review.csv"))


def test_an_accepted_risk_is_not_said_to_be_absent():
    assert "No unaccepted risk found" in survive("none.yaml", "--accept", "quorum-at-risk").stdout
    both = survive("none.yaml", "disk.yaml", "--accept", "quorum-at-risk").stdout
    assert "none.yaml: no unaccepted risk found." in both


def test_a_verdict_words_a_duration_as_the_table_does():
    slow = (TWO % "NodeAndDiskMajority").replace("Service}", "Service, timing: {resource_online: 70s}}")
    Path("slow.yaml").write_text(slow, encoding="utf-8")
    assert "down for up to 1 min" in survive("slow.yaml", "--require", "one-node", "--max-downtime", "70s").stdout
