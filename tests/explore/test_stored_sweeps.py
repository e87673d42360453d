"""A sweep folder outlives the release that wrote it, and outdated runs never pass."""

import json
import zipfile
from pathlib import Path

import pytest
import yaml
from click.testing import CliRunner
from msgspec.structs import replace

import failsim
from failsim.cli import main
from failsim.explore import sweep as module
from failsim.explore.runs.model_identity import digest_package
from failsim.explore.runs.outcome import SweepJob
from failsim.judge.failures.stored_failures import read_line
from tests.library import ROOT

EDIT = ROOT / "scenarios" / "offline-edit.yaml"


def store(folder: Path, changed_seed: int | None = None) -> failsim.Sweep:
    """Store three runs as another model, in which one seed may have had another downtime."""
    judged = SweepJob.judged

    def judge_differently(work, seed):
        outcome, entries, figures = judged(work, seed)
        if seed == changed_seed:
            figures = replace(figures, downtime=dict.fromkeys(figures.downtime, 1))
        return outcome, entries, figures

    with pytest.MonkeyPatch.context() as patched:
        patched.setattr(module, "model_digest", lambda: "other")
        patched.setattr(SweepJob, "judged", judge_differently)
        return failsim.sweep(EDIT, seeds=3, out=folder)


def test_runs_that_repeat_pass_with_a_note(tmp_path):
    stored = store(tmp_path)
    before = (tmp_path / "sweep.log").read_bytes()
    opened = failsim.sweep(EDIT, seeds=3, out=tmp_path)
    assert "another release" in opened.folder_note
    assert replace(opened, folder_note="") == stored
    assert (tmp_path / "sweep.log").read_bytes() == before


def test_outdated_runs_keep_their_figures_but_do_not_pass(tmp_path):
    assert store(tmp_path, changed_seed=2).passed
    words = ["sweep", str(EDIT), "--seeds", "3", "--out", str(tmp_path), "--page", str(tmp_path / "page.html")]
    result = CliRunner().invoke(main, [*words, "--json"])
    document = json.loads(result.stdout)
    assert result.exit_code == 3
    assert "seed 2 now has a different result" in document["left"][0]
    assert {role["downtime"]["minimum"] for role in document["availability"]["roles"].values()} == {1e-6}
    assert failsim.sweep(EDIT, seeds=2, out=tmp_path).passed


def test_a_sample_is_not_enough_if_the_histories_differ(tmp_path, monkeypatch):
    store(tmp_path)
    monkeypatch.setattr(module, "facts_digest", lambda history: "other")
    assert failsim.sweep(EDIT, seeds=3, out=tmp_path).passed
    monkeypatch.setattr(module, "RECHECKED", 1)
    assert failsim.sweep(EDIT, seeds=3, out=tmp_path).passed is None


def test_models_are_never_mixed_whichever_line_is_damaged(tmp_path):
    store(tmp_path, changed_seed=0)
    log, fresh = tmp_path / "sweep.log", failsim.sweep(EDIT, seeds=4)
    before = log.read_bytes()
    assert "run again" in failsim.sweep(EDIT, seeds=4, out=tmp_path).folder_note
    whole = log.read_bytes()
    assert whole.startswith(before)
    for line in whole.splitlines():
        log.write_bytes(whole.replace(line, line[:-1]))
        assert replace(failsim.sweep(EDIT, seeds=4, out=tmp_path), folder_note="") == fresh


def test_identity_follows_the_code_but_not_its_packaging(tmp_path):
    source = tmp_path / "source"
    (source / "cluster").mkdir(parents=True)
    (source / "cluster" / "votes.py").write_bytes(b"VOTES = 1\n")
    with zipfile.ZipFile(tmp_path / "wheel.zip", "w") as archive:
        archive.writestr("cluster/votes.py", "VOTES = 1\r\n")
        archive.writestr("cluster/__pycache__/votes.pyc", "compiled")
        archive.writestr("report/page.py", "TITLE = 1")
        packaged = digest_package(zipfile.Path(archive))
    assert digest_package(source) == packaged
    (source / "cluster" / "votes.py").write_bytes(b"VOTES = 2\n")
    assert digest_package(source) != packaged


def test_an_edited_script_is_run_again(tmp_path):
    file, script = tmp_path / "change.yaml", tmp_path / "change.ps1"
    document = yaml.safe_load(EDIT.read_text("utf-8"))
    steps = [{"on": "NODE1", "shell": "powershell", "script": "./change.ps1"}]
    file.write_text(json.dumps(document | {"steps": steps, "expect": {"changes": "survive"}}))
    script.write_text("$port = 1")
    assert failsim.sweep(file, seeds=2, out=tmp_path).passed
    script.write_text("[Contoso.Setup]::Install()")
    assert failsim.sweep(file, seeds=2, out=tmp_path).passed is None
    assert not failsim.sweep(tmp_path / ".." / tmp_path.name / file.name, seeds=2, out=tmp_path).folder_note


def store_failing(folder: Path, **keys: str) -> Path:
    """Store two runs that lose an edit, of which the second also has a failure that no longer occurs."""
    file = folder / "failing.yaml"
    document = yaml.safe_load(EDIT.read_text("utf-8"))
    text = yaml.safe_dump(document | {"expect": {"changes": "survive"}, **keys})
    file.write_text(text.replace("true:", "on:"))  # PyYAML reads that key as a boolean
    judged = SweepJob.judged

    def judge_differently(work, seed):
        outcome, entries, figures = judged(work, seed)
        former = [read_line("quorum: expected kept, found lost")] * seed
        return replace(outcome, failures=(*outcome.failures, *former)), entries, figures

    with pytest.MonkeyPatch.context() as patched:
        patched.setattr(module, "model_digest", lambda: "other")
        patched.setattr(SweepJob, "judged", judge_differently)
        failsim.sweep(file, seeds=2, out=folder)
    return file


def test_failure_of_both_repeated_and_outdated_runs_is_listed_once(tmp_path):
    opened = failsim.sweep(store_failing(tmp_path), seeds=2, out=tmp_path)
    assert opened.outdated
    assert [share.count for share in opened.failing.values()] == [2, 1]


def test_outdated_runs_are_no_expected_failure(tmp_path):
    file = store_failing(tmp_path, expected_failure="ticket 7")
    words = ["sweep", str(file), "--seeds", "2"]
    assert CliRunner().invoke(main, words).exit_code == 0
    assert CliRunner().invoke(main, [*words, "--out", str(tmp_path)]).exit_code == 1
