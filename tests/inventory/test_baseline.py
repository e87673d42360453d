"""`audit --baseline` reports what is new or has changed, and never hides a gap in the data."""

from __future__ import annotations

import json
import shutil
from datetime import UTC, datetime
from pathlib import Path
from unittest.mock import ANY

import pytest

from failsim.inventory.audit import audited
from failsim.inventory.baseline import apply_baseline, make_baseline
from failsim.inventory.reader import read_unmasked
from tests.support.command_line import called
from tests.support.minimal_collection import KEY, collect

Capture = pytest.CaptureFixture[str]


@pytest.fixture(autouse=True)
def home(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    (tmp_path / "home").mkdir()
    for variable in ("HOME", "USERPROFILE"):
        monkeypatch.setenv(variable, str(tmp_path / "home"))
    return tmp_path / "home"


def nightly(folder: Path, capsys: Capture, *more: str) -> tuple[int, str]:
    code, out, err = called(capsys, "audit", str(folder / "c"), "--baseline", str(folder / "known.json"), *more)
    return code, " ".join((out + err).split())


def test_only_new_and_changed_findings_are_reported(tmp_path: Path, capsys: Capture) -> None:
    collect(tmp_path, "alpha", "hunter2")
    assert nightly(tmp_path, capsys, "--update-baseline")[0] == 0
    saved = (tmp_path / "known.json").read_text()
    assert "Dsn" in saved
    assert "hunter2" not in saved
    code, said = nightly(tmp_path, capsys)
    assert code == 0
    assert said.endswith("PASS: no new findings; 1 finding in the baseline.")
    for data in (("alpha", "other"), ("beta", "hunter2")):
        collect(tmp_path, *data)
        code, said = nightly(tmp_path, capsys)
        assert code == 3
        assert "It has changed since the baseline was written." in said
    collect(tmp_path, "alpha", "alpha")
    code, said = nightly(tmp_path, capsys, "--json")
    assert (code, json.loads(said)["fixed"]) == (0, [f"differs: HKLM\\{KEY} : Dsn on NODE2"])
    nightly(tmp_path, capsys, "--update-baseline")
    assert json.loads((tmp_path / "known.json").read_text())["findings"] == []


def test_a_fingerprint_of_text_needs_the_private_key(tmp_path: Path, capsys: Capture, home: Path) -> None:
    collect(tmp_path, "alpha", "hunter2")
    nightly(tmp_path, capsys, "--update-baseline")
    first = (tmp_path / "known.json").read_text()
    assert nightly(tmp_path, capsys, "--show", "Dsn")[0] == 0

    shutil.rmtree(home / ".failsim")
    code, said = nightly(tmp_path, capsys)
    assert (code, list(home.iterdir())) == (3, [])
    assert "copy .failsim/mask.key there" in said
    nightly(tmp_path, capsys, "--update-baseline")
    (old,), (new,) = (json.loads(text)["findings"] for text in (first, (tmp_path / "known.json").read_text()))
    assert old["fingerprint"] != new["fingerprint"]

    (home / ".failsim" / "mask.key").write_text("short")
    assert nightly(tmp_path, capsys) == (2, ANY)


def test_an_account_without_a_home_folder_gets_the_fix(tmp_path: Path, capsys: Capture, monkeypatch) -> None:
    collect(tmp_path, "alpha", "hunter2")
    nightly(tmp_path, capsys, "--update-baseline")
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr("os.path.expanduser", str)  # as if it found no folder
    assert nightly(tmp_path, capsys)[0] == 3
    code, said = nightly(tmp_path, capsys, "--update-baseline")
    assert (code, "set HOME" in said) == (2, True)


def test_data_that_the_collector_now_shows_is_not_said_to_have_changed(tmp_path: Path, capsys: Capture) -> None:
    manifest = Path(collect(tmp_path, "alpha", "hunter2"), "cluster.json")
    nightly(tmp_path, capsys, "--update-baseline")
    manifest.write_text(json.dumps(json.loads(manifest.read_text()) | {"shown": ["Dsn"]}))
    assert "or its data is now masked in another way" in nightly(tmp_path, capsys)[1]


def test_an_entry_without_a_key_still_matches_its_text(tmp_path: Path, capsys: Capture) -> None:
    entry = {"key": f"HKLM\\{KEY}", "value": "Dsn", "kind": "differs", "resource": "App", "node": "NODE2"}
    baseline = {"failsim_baseline": 1, "cluster": "", "findings": [entry | {"fingerprint": "ead134e2ab88a959"}]}
    (tmp_path / "known.json").write_text(json.dumps(baseline))
    for data, code in (("hunter2", 0), ("hunter3", 3)):
        collect(tmp_path, "alpha", data)
        assert nightly(tmp_path, capsys)[0] == code


def test_unread_node_neither_passes_nor_fixes_anything(tmp_path: Path, capsys: Capture) -> None:
    collect(tmp_path, "a", "b")
    nightly(tmp_path, capsys, "--update-baseline")
    saved = (tmp_path / "known.json").read_bytes()
    shutil.rmtree(tmp_path / "c" / "NODE2")
    for more in ((), ("--update-baseline",), ()):
        code, said = nightly(tmp_path, capsys, *more)
        assert code == 3
        assert "fixed" not in said.lower()
    assert (tmp_path / "known.json").read_bytes() == saved


def test_failover_does_not_make_an_unprotected_value_new(tmp_path: Path, capsys: Capture) -> None:
    collect(tmp_path, "a", "b", held=False)
    nightly(tmp_path, capsys, "--update-baseline")
    collect(tmp_path, "a", "b", held=False, owner="NODE2")
    assert nightly(tmp_path, capsys)[1].endswith("1 finding in the baseline.")


def test_edit_of_an_accepted_offline_resource_is_new(tmp_path: Path, capsys: Capture) -> None:
    collect(tmp_path, "a", "a", state=3)
    assert nightly(tmp_path, capsys, "--update-baseline")[0] == 0
    collect(tmp_path, "b", "a", state=3)
    assert nightly(tmp_path, capsys)[0] == 3


def test_masked_data_is_accepted_only_while_its_key_is_not_written(tmp_path: Path) -> None:
    baseline = None
    for night, (day, new) in enumerate(((1, 0), (1, 0), (2, 1), (None, 1))):
        cluster = read_unmasked(collect(tmp_path, f"(masked A{night})", f"(masked B{night})"))
        for local in cluster.registry.values() if day else ():
            local.written[KEY] = datetime(2024, 1, day or 1, tzinfo=UTC)
        if baseline is None or day is None:
            baseline = make_baseline(audited(cluster), cluster, None)
        assert b"masked" not in baseline.encode()
        assert len(apply_baseline(audited(cluster), cluster, baseline).findings) == new


@pytest.mark.parametrize(
    ("text", "problem"),
    [
        (None, "file not found"),
        ("", "damaged"),
        ("[]", "not a baseline"),
        ('{"failsim_baseline": 1, "cluster": "", "findings": [{}]}', "damaged"),
        ('{"failsim_baseline": 2}', "version 2 is not supported"),
        ('{"failsim_baseline": 1, "cluster": "OTHER", "findings": []}', "is for the cluster 'OTHER'"),
    ],
)
def test_bad_baseline_is_a_one_line_error(tmp_path: Path, capsys: Capture, text: str | None, problem: str) -> None:
    folder, file = collect(tmp_path, "a", "b"), tmp_path / "known.json"
    if text is not None:
        file.write_text(text)
    if text:  # an empty file is replaced
        assert nightly(tmp_path, capsys, "--update-baseline")[0] == 2
        assert file.read_text() == text
    code, out, err = called(capsys, "audit", folder, "--baseline", str(file))
    assert (code, out, err.count("\n")) == (2, "", 1)
    assert problem in err
