"""Availability in golden verdicts, and the notes at the end of a run."""

import pytest

from failsim.pytest_plugin.notes import COUNTED, DECIDING, NOTED, RELEVANT, summarize_notes
from tests.pytest_plugin.conftest import Project

CRASH = """\
scenario: availability
cluster:
  release: 2022
  nodes: [N1, N2]
  quorum: {model: NodeAndDiskMajority}
  timing: {resource_online: 1s}
  groups: {Orders: {resources: {Service: {}}}}
steps:
  - {at: 20s, fault: crash, node: N1}
  - {at: 500s, fault: crash, node: N2}
until: 10min
expect:
  roles: {Orders: {online: false}}
"""


def test_a_longer_outage_differs_unless_the_golden_verdict_is_older(project: Project) -> None:
    project.write("a.yaml", CRASH)
    project.run("a.yaml", "--failsim-update").assert_outcomes(passed=1)
    golden = project.folder / "reports" / "verdicts" / "a.txt"
    older, _, availability = golden.read_text(encoding="utf-8").partition("\navailability\n")
    assert "quorum lost 1 time\n    down for 100 s from 500 s to the end of the run" in availability

    project.write("a.yaml", CRASH.replace("online: 1s", "online: 150s"))
    slower = project.run("a.yaml")
    slower.assert_outcomes(failed=1)
    slower.stdout.fnmatch_lines(["-  Orders: 2 outages, 1 failover, *", "+    down for 17* s from 20 s (node-down)"])

    golden.write_text(older, encoding="utf-8")
    result = project.run("a.yaml")
    result.assert_outcomes(passed=1)
    result.stdout.fnmatch_lines(["failsim: a.yaml: *does not record outages*--failsim-update*"])
    golden.write_text(older.replace("overwrite", "merge"), encoding="utf-8")
    project.run("a.yaml").assert_outcomes(failed=1)


@pytest.mark.parametrize("workers", [(), pytest.param(("-n", "2"), marks=pytest.mark.long)], ids=["alone", "xdist"])
def test_an_assumption_is_stated_once(project: Project, workers: tuple[str, ...]) -> None:
    for name in "abc":
        project.write(f"s/{name}.yaml", CRASH)
    (line,) = (line for line in project.run("s", "-vv", *workers).outlines if "heartbeats" in line)
    assert line.startswith("failsim: s/a.yaml, s/b.yaml, s/c.yaml: Assumed: a node is removed after 20 missed")


@pytest.mark.long
@pytest.mark.slow
def test_a_green_run_counts_assumptions_and_a_red_run_shows_those_of_failed_tests(project: Project) -> None:
    text = CRASH.replace("  - {at: 500s, fault: crash, node: N2}\n", "")
    project.write("s/good.yaml", text.replace("online: false", "max_downtime: 30s"))
    green = project.run("s")
    green.assert_outcomes(passed=1)
    (line,) = (line for line in green.outlines if line.startswith("failsim: ") and "assum" in line.lower())
    assert line.endswith(" can decide a result); use -v to list them")

    project.write("s/bad.yaml", text.replace("online: false", "max_downtime: 25s"))
    red = project.run("s")
    red.assert_outcomes(passed=1, failed=1)
    red.stdout.fnmatch_lines(["*failsim notes (not failures)*", "s/bad.yaml: This result depends on *"])
    assert not [line for line in red.outlines if "good.yaml: " in line or "assumptions: " in line]


def test_notes_without_a_file_stay_apart() -> None:
    assert list(summarize_notes([(NOTED, text) for text in ("one", "two", "one")], verbose=False)) == ["one", "two"]


def test_assumptions_share_one_line_unless_verbose() -> None:
    texts = {
        DECIDING: "It decides. Set it.",
        NOTED: "A warning.",
        RELEVANT: "It may matter.",
        COUNTED: "It is harmless.",
    }
    notes = [(kind, f"{file}: {text}") for file in "abc" for kind, text in texts.items()]
    assert list(summarize_notes(notes, verbose=False)) == [
        "a and 2 more: A warning.",
        "assumptions: 3 (1 can decide a result); use -v to list them",
    ]
    assert list(summarize_notes(notes, verbose=True)) == [f"a, b, c: {text}" for text in reversed(texts.values())]


HYPER_V = "cluster: {release: 2012 R2, nodes: [A, B, C], groups: {R: {resources: {VM: {type: Virtual Machine}}}}%s}\n"


def test_a_golden_verdict_in_any_folder_marks_regression_limits(project: Project) -> None:
    test = "steps: [{fault: crash, node: A}]\nexpect: {roles: {R: {max_downtime: 15s}}}\n"
    project.write("a.yaml", HYPER_V % "" + test)
    options = "a.yaml", "-o", "failsim_verdicts=saved"
    result = project.run(*options, "--failsim-strict", "-v")
    result.assert_outcomes(failed=1)
    project.write("a.yaml", HYPER_V % "" + test + "limits: regression\n")
    project.run(*options, "--failsim-update").assert_outcomes(passed=1)
    project.write("a.yaml", HYPER_V % "" + test)
    project.run(*options, "--failsim-strict").assert_outcomes(passed=1)
