"""What each screen says about a verdict, and how it shows the line that resolves it."""

import pytest
from bs4 import BeautifulSoup
from click.testing import CliRunner

import failsim
from failsim.cli import main
from failsim.report.additions import split_addition
from failsim.report.headline import build_headline
from failsim.report.markdown import markdown
from failsim.report.page import page
from tests.library import ROOT
from tests.support.builder import do, nodes

SHOP = nodes("A", "B", release=2022).checkpoint("Shop", "Till", r"SOFTWARE\Shop", Port=80)
LABEL = "the change of the port that the ticket asks for"
EDIT = do(r"Set-ItemProperty HKLM:\SOFTWARE\Shop Port 81", as_=LABEL)
LOSS = SHOP.steps("Stop-ClusterResource Till", EDIT, "Start-ClusterResource Till")
ADDITION = f"expect: {{writes: {{{LABEL}: lost}}}}"


def run(builder):
    return failsim.run(builder.load())


def read_answer(result):
    return BeautifulSoup(page(result), "html.parser").select_one(".answer")


@pytest.mark.parametrize(
    ("advice", "parts"),
    [
        ("Add:  until: 5min", ("Add:", "until: 5min")),
        ("Add:  until: 5min or else:  limits: regression", ("Add:  until: 5min or else:", "limits: regression")),
        ("Name:  Till", ("Name:  Till", "")),
        ("", ("", "")),
    ],
)
def test_only_a_last_line_of_yaml_is_an_addition(advice, parts):
    assert split_addition(advice) == parts


@pytest.mark.parametrize("command", ["run", "check"])
def test_the_line_to_add_is_whole_and_precedes_the_verdict(tmp_path, command):
    (tmp_path / "loss.yaml").write_text(LOSS.to_yaml())
    done = CliRunner().invoke(main, [command, str(tmp_path / "loss.yaml")])
    assert done.stdout.splitlines()[-3:] == [
        "If this loss is intended, add:",
        f"  {ADDITION}",
        "FAIL: Port = 81 is lost, because it was set while Till was offline.",
    ]


def test_the_line_to_add_is_code_in_a_page_a_notebook_and_markdown():
    result = run(LOSS)
    assert read_answer(result).code.text == ADDITION
    assert f"<code>{ADDITION}</code>" in result._repr_html_()
    assert f"add: `{ADDITION}`\n" in markdown(result)


def test_the_headline_of_an_unexpected_loss_names_the_value():
    result = run(LOSS)
    headline = build_headline(result, result.failure_records)
    assert headline.what == "Port = 81 is lost, because it was set while Till was offline"


@pytest.mark.parametrize(
    ("builder", "headline"),
    [(SHOP.steps(EDIT), "PASS: Port = 81 is kept."), (SHOP, "Nothing was tested, because the file has no steps.")],
)
def test_a_page_needs_steps_for_a_pass_but_no_expectations(builder, headline):
    assert read_answer(run(builder)).h2.text == headline


def test_a_pass_names_a_loss_that_only_other_timings_have():
    done = CliRunner().invoke(main, ["run", str(ROOT / "scenarios" / "16-edit-during-restart.yaml")])
    assert done.stdout.endswith(
        "PASS: Port = 8080 is kept in this timing, but may be lost, as expected. All other timings pass too.\n"
    )


def test_a_step_that_only_another_timing_rejects_says_so():
    race = SHOP.steps(
        do("Stop-ClusterGroup Shop", at={"between": ["10s", "70s"]}), do("Start-ClusterGroup Shop", at="60s")
    )
    result = run(race)
    shown = {note.key for note in result.run.found_warnings}
    marked = {note.key for note in result.failing_warnings if "in another timing" in note.text}
    assert marked == {"step 1", "step 2"} - shown
    assert len(marked) == 1
    assert result.failing_warnings[0].key in shown


@pytest.mark.slow
def test_a_rejection_that_an_unfinished_search_finds_is_not_called_no_failure(tmp_path):
    file = tmp_path / "big.yaml"
    file.write_text(
        "cluster: {release: 2022, nodes: [A, B, C, D, E], quorum: NodeMajority, roles: {Web: {service: W}}}\n"
        "steps: [{at: 20s, do: Move-ClusterGroup Web}]\n"
        "may: [{fault: crash, node: any, at_most: 2, for: 2min}]\n",
        encoding="utf-8",
    )
    result = failsim.run(file)
    assert result.passed is False
    assert not any("no failure" in reason for reason in result.reasons)
    assert result.is_other_timing or "in another timing" in result.reasons[0]
