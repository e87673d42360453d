"""The `failsim replay` command."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from failsim.cli import main
from tests.library import ROOT, UNSAFE

WINDOW = str(UNSAFE / "maintenance-window.yaml")


def called(capsys: pytest.CaptureFixture[str], *arguments: str) -> tuple[int, str, str]:
    """Status, standard output and standard error of a call, in process."""
    with pytest.raises(SystemExit) as end:
        main(list(arguments), prog_name="failsim")
    out, err = capsys.readouterr()
    return int(end.value.code or 0), out, err


def token_of(capsys: pytest.CaptureFixture[str], *arguments: str) -> tuple[dict[str, object], str]:
    """A run's document and its token."""
    document = json.loads(called(capsys, "run", *arguments, "--json")[1])
    return document, document["replay"]


def test_replay_prints_the_same_output_as_run(capsys: pytest.CaptureFixture[str], tmp_path: Path) -> None:
    file = Path(WINDOW).as_posix()  # as a token stores it
    document, token = token_of(capsys, file, "--seed", "3", "--history", str(tmp_path / "one"))
    status, out, err = called(capsys, "replay", token, "--json", "--history", str(tmp_path / "two"))
    for notes in (document["scenario_notes"], document["summary"]["shown"]):
        notes[:] = [note for note in notes if note["code"] != "timings"]  # a token has no other timings
    assert (status, json.loads(out), err) == (
        0 if document["passed"] else 1,
        document,
        f"Wrote {tmp_path / 'two'}\n",
    )
    assert (tmp_path / "one").read_bytes() == (tmp_path / "two").read_bytes()


def test_diverging_replay_reports_where_and_is_inconclusive(capsys: pytest.CaptureFixture[str]) -> None:
    other = str(ROOT / "scenarios" / "offline-edit.yaml")
    _, token = token_of(capsys, WINDOW, "--seed", "3")
    status, out, err = called(capsys, "replay", token, other, "--json")
    changed, diverged = err.splitlines()
    assert status == 3
    assert changed == f"{other}: warning: this scenario differs from the one that the token was created from"
    assert diverged.startswith(f"{other}: the replay diverged: choice '")
    assert json.loads(out)["diverged"] in diverged


@pytest.mark.parametrize(
    ("token", "said"),
    [
        ("fs1-abc", "failsim: 'fs1-abc' is mistyped or cut off (wrong checksum); copy the whole token\n"),
        ("hello", "failsim: 'hello' is not a replay token; expected 'fs1-' followed by letters and digits\n"),
        ("fs9-abc", "failsim: token format 'fs9' is not supported; this version of failsim reads 'fs1'\n"),
    ],
)
def test_invalid_token_is_a_one_line_error(capsys: pytest.CaptureFixture[str], token: str, said: str) -> None:
    assert called(capsys, "replay", token) == (2, "", said)


def test_token_with_a_missing_scenario_asks_for_the_file(
    capsys: pytest.CaptureFixture[str], tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(ROOT)
    document, token = token_of(capsys, "tests/support/unsafe/maintenance-window.yaml", "--seed", "3")
    monkeypatch.chdir(tmp_path)
    status, _, err = called(capsys, "replay", token)
    assert status == 2
    assert err.endswith("unsafe/maintenance-window.yaml' not found; pass its path after the token\n")
    status, out, err = called(capsys, "replay", token, WINDOW, "--json")
    assert (status, err) == (0 if document["passed"] else 1, "")
    assert json.loads(out)["history_sha256"] == document["history_sha256"]
