"""The text of `check`, `sweep` and loss maps, and stored results that have older wording."""

from __future__ import annotations

import zlib
from pathlib import Path

import pytest

import failsim
from failsim.cli import main
from failsim.explore.sampling.journal import NAME
from failsim.report.failure_text import extract_stable_lines, render_golden
from failsim.report.markdown import markdown
from failsim.report.regions import describe_region
from tests.library import ROOT, UNSAFE, scenario, unsafe
from tests.support.runs import run_once

RACE = str(UNSAFE / "race-with-failover.yaml")
OFFLINE, SAFE = (str(ROOT / "scenarios" / f"{name}.yaml") for name in ("offline-edit", "safe-procedure"))
WORDS = {0: "PASS: ", 1: "FAIL: ", 3: "INCONCLUSIVE: "}


def called(capsys: pytest.CaptureFixture[str], *arguments: str) -> tuple[object, str]:
    with pytest.raises(SystemExit) as end:
        main(list(arguments), prog_name="failsim")
    return end.value.code, capsys.readouterr().out


@pytest.mark.slow
@pytest.mark.parametrize(
    ("arguments", "code"),
    [
        (["check", SAFE], 0),
        (["check", RACE], 1),
        (["check", SAFE, "--at-most", "2"], 3),
        (["check", SAFE, "--map", "step/2"], 0),
        (["check", RACE, "--map", "edit"], 1),
        (["check", RACE, "--map", "edit", "--page", "{page}"], 1),
        (["check", SAFE, "--map", "step/2", "--at-most", "2"], 3),
        (["sweep", SAFE, "--seeds", "3"], 0),
        (["sweep", RACE, "--seeds", "9"], 1),
    ],
)
def test_one_last_line_agrees_with_the_exit_code(
    capsys: pytest.CaptureFixture[str], tmp_path: Path, arguments: list[str], code: int
) -> None:
    status, out = called(capsys, *(each.replace("{page}", str(tmp_path / "a.html")) for each in arguments))
    lines = out.splitlines()
    assert status == code
    words = WORDS | {0: "NO FAILURE FOUND: "} if arguments[0] == "sweep" else WORDS
    assert lines[-1].startswith(words[code])
    assert sum(line.startswith((*WORDS.values(), words[0])) for line in lines) == 1
    assert "step/" not in out


@pytest.mark.long
@pytest.mark.slow
@pytest.mark.parametrize("command", [["check"], ["sweep", "--seeds", "9"]])
def test_each_failing_token_is_printed_once_and_a_long_one_needs_verbose(
    capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch, command: list[str]
) -> None:
    monkeypatch.setenv("COLUMNS", "60")
    assert "fs1-" not in called(capsys, *command, RACE)[1]
    tokens = [word for word in called(capsys, *command, RACE, "--verbose")[1].split() if word.startswith("fs1-")]
    assert len(tokens) == len(set(tokens)) > 0
    assert all(failsim.replay(token).passed is False for token in tokens)
    status, out = called(capsys, *command, OFFLINE, "--verbose")
    assert (status, "fs1-" in out) == (0, False)
    assert "edit is lost, as expected" in out.splitlines()[-1]


def test_markdown_calls_an_expected_loss_a_loss() -> None:
    verdict = "**PASS:** Port = 8080 is lost, as expected, because it was set while Spooler was offline."
    assert verdict in markdown(run_once(scenario("offline-edit")))


@pytest.mark.long
def test_a_region_is_described_by_the_conditions_that_matter() -> None:
    drawing = failsim.loss_map(unsafe("race-with-failover"), "edit", "step/2")
    assert not drawing.overlapping
    assert failsim.loss_map(unsafe("race-with-failover"), "edit").overlapping
    document = drawing.to_json()
    assert {each["fates"]["edit"]: describe_region(each, document) for each in document["regions"]} == {
        "lost": "step 2 (crash NODE1) comes within 0.3 s after step 1 (edit)",
        "kept": "step 2 (crash NODE1) comes at least 0.3 s after step 1 (edit)",
        "rejected": "step 2 (crash NODE1) comes at the same time as or before step 1 (edit)",
    }


@pytest.mark.parametrize(
    ("a", "b", "both", "said"),
    [
        ([0, 10], [0, 10], {"difference": [-10, 10]}, "anywhere on the map"),
        ([0, 4], [0, 10], {"difference": [-4, 10]}, "A comes at 4 s or earlier"),
        ([3, 10], [1, 10], {"difference": [-2, 7]}, "A comes at 3 s or later and B comes no earlier than 2 s before A"),
        ([0, 10], [0, 10], {"difference": [-10, 2]}, "B comes no later than 2 s after A"),
        ([1, 10], [0, 9], {"difference": [-3, -1]}, "B comes between 1 s and 3 s before A"),
        ([0, 10], [0, 10], {"difference": [-1, 2]}, "B comes between 1 s before and 2 s after A"),
        ([0, 5], [0, 5], {"sum": [0, 5]}, "B plus A is at most 5 s"),
    ],
)
def test_implied_bounds_are_left_out(a: list[int], b: list[int], both: dict[str, list[int]], said: str) -> None:
    axes = {name: {"name": name, "instant": True} for name in "AB"}
    document = {"windows": {"A": [0, 10], "B": [0, 10]}, "axes": axes}
    assert describe_region({"bounds": {"A": a, "B": b}, **both}, document) == said


def unexpected_anomaly() -> failsim.Scenario:
    text = Path(OFFLINE).read_text(encoding="utf-8")
    return failsim.loads(text.partition("\nexpect:")[0] + "\nexpect: {anomalies: []}\n")


def test_a_sweep_stored_with_older_wording_continues_with_the_right_counts(tmp_path: Path) -> None:
    found = unexpected_anomaly()
    failsim.sweep(found, seeds=2, out=tmp_path)
    lines = [line.partition(b" ")[2] for line in (tmp_path / NAME).read_bytes().splitlines()]
    line = b"anomalies: unexpected stale-read: Spooler started without the "
    older = [each.replace(line + b"latest change to", line + b"newest write of") for each in lines]
    assert older != lines
    (tmp_path / NAME).write_bytes(b"".join(b"%08x %b\n" % (zlib.crc32(each), each) for each in older))
    done: list[int] = []
    resumed = failsim.sweep(found, seeds=5, out=tmp_path, progress=lambda count, _: done.append(count))
    assert done[0] == 2
    assert resumed == failsim.sweep(found, seeds=5)
    assert [share.count for share in resumed.failing.values()] == [5]


def test_a_stored_sweep_lists_an_unresolved_command_once_in_the_current_wording(tmp_path: Path) -> None:
    found = failsim.runbook("a.ps1", scenario("offline-edit"), text=r".\setup.exe /quiet")
    (entry,) = failsim.sweep(found, seeds=2, out=tmp_path).unresolved
    lines = [line.partition(b" ")[2] for line in (tmp_path / NAME).read_bytes().splitlines()]
    older = [each.replace(b'"why":"', b'"why":"formerly ') for each in lines]
    assert older != lines
    (tmp_path / NAME).write_bytes(b"".join(b"%08x %b\n" % (zlib.crc32(each), each) for each in older))
    assert failsim.sweep(found, seeds=4, out=tmp_path).unresolved == (entry,)


def test_a_golden_verdict_does_not_depend_on_the_wording_of_an_unexpected_anomaly() -> None:
    text = render_golden(run_once(unexpected_anomaly()))
    older = text.replace("latest change to", "newest write of")
    assert older != text
    assert extract_stable_lines(older) == extract_stable_lines(text)
    assert extract_stable_lines(text.replace("unexpected stale-read", "unexpected diverged")) != extract_stable_lines(
        text
    )
