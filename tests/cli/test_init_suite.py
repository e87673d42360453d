"""`failsim init --suite` writes tests that pass, and that fail when the cluster file gets worse."""

from __future__ import annotations

import shlex
import shutil
from pathlib import Path
from unittest.mock import Mock

import pytest
from click.testing import CliRunner, Result

import failsim
from failsim.cli import main
from failsim.gate import starter_suite
from tests.library import ROOT

SERVICE = r"--service Orders --checkpoint 'SOFTWARE\Contoso'"
TWO_NODES = f"--nodes A,B --release 2022 --witness disk {SERVICE}"

pytestmark = pytest.mark.usefixtures("pytester")  # an empty current folder


def init(options: str) -> Result:
    return CliRunner().invoke(main, ["init", *shlex.split(options)], catch_exceptions=False)


def results() -> list[bool | None]:
    return [failsim.run(path).passed for path in sorted(Path("scenarios").iterdir())]


def test_the_suite_passes_until_the_cluster_gets_worse(pytester: pytest.Pytester) -> None:
    assert init(f"--suite {TWO_NODES}").exit_code == 0
    pytester.runpytest().assert_outcomes(passed=8)

    cluster = Path("cluster.yaml")
    text = cluster.read_text(encoding="utf-8")
    for old, new, effect in [
        ("NodeAndDiskMajority", "NodeMajority", "*lost quorum*"),
        (r"['SOFTWARE\Contoso']", "[]", "*No checkpoint covers*"),
        ("# timing:", "timing:", "*Orders: expected at most * of downtime*"),
    ]:
        assert old in text
        cluster.write_text(text.replace(old, new), encoding="utf-8")
        result = pytester.runpytest()
        assert result.ret == pytest.ExitCode.TESTS_FAILED
        result.stdout.fnmatch_lines([effect])


@pytest.mark.ci
@pytest.mark.parametrize(
    ("options", "count"),
    [
        (f"--nodes A,B --release 2003 {SERVICE}", 8),
        (f"--nodes A,B,C --release '2008 R2' --owner C {SERVICE}", 8),
        (f"--site East=A,B --site West=C,D --release 2025 --witness cloud {SERVICE}", 8),
        (r"--nodes A,B --sql-server 2019 --instance PROD --network-name V --witness '\\FILES\W'", 8),
        ("--nodes A,B,C --sql-server 2022 --availability-group Sales", 2),
        (r"""--nodes 1,no --service 'a$b' --role "Bob's: EU" --resource 'x #1' --checkpoint 'SOFTWARE\A, $B'""", 8),
        ("collected", 8),
    ],
)
def test_other_clusters_pass(options: str, count: int) -> None:
    shutil.copytree(ROOT / "scenarios" / "made-up-cluster", "collected")
    assert init(f"--suite {options}").exit_code == 0
    assert results() == [True] * count


def test_a_weak_design_is_reported_and_fails() -> None:
    result = init("--suite --nodes A,B --witness none --service Orders --no-checkpoints")
    assert "this cluster does not pass" in result.stderr
    assert False in results()


def test_an_existing_scenario_stops_everything() -> None:
    mine = Path("scenarios", "patch-night.yaml")
    mine.parent.mkdir()
    mine.write_bytes(b"mine")
    assert init(f"--suite {TWO_NODES}").exit_code == 2
    assert (list(Path().rglob("*.*")), mine.read_bytes()) == ([mine], b"mine")


def test_a_late_error_removes_the_new_files() -> None:
    Path("pytest.ini").mkdir()  # the last file to be written
    result = init("--suite --nodes A,B --service Orders --no-checkpoints")
    assert (result.exit_code, list(Path().iterdir())) == (2, [Path("pytest.ini")])
    assert result.stderr.startswith("pytest.ini: cannot write the file")


def test_an_interruption_keeps_only_the_existing_files(monkeypatch: pytest.MonkeyPatch) -> None:
    init(TWO_NODES)
    Path("scenarios").mkdir()
    before = set(Path().rglob("*"))
    monkeypatch.setattr(starter_suite, "fill_template", Mock(side_effect=["first", KeyboardInterrupt]))
    assert init("--suite").exit_code == 130
    assert set(Path().rglob("*")) == before


def test_an_existing_pytest_configuration_is_not_hidden() -> None:
    Path("pyproject.toml").write_bytes(b"[tool.pytest.ini_options]\n")
    init("--nodes A,B --service Orders --no-checkpoints")
    assert "pyproject.toml is unchanged" in init("--suite").stdout
    assert not Path("pytest.ini").exists()


@pytest.mark.parametrize("option", ["--witness tape", "--site East", "--release 1999", "--nodes A", "--from a.ps1"])
def test_a_bad_option_writes_nothing(option: str) -> None:
    assert (init(f"--suite {TWO_NODES} {option}").exit_code, list(Path().iterdir())) == (2, [])


def test_a_default_release_and_witness_are_stated() -> None:
    assert "Assumed" not in init(f"stated.yaml {TWO_NODES}").output
    created = init(f"--nodes A,B {SERVICE}")
    reviewed = CliRunner().invoke(main, ["survive", "cluster.yaml", "--no-suggest", "--jobs", "1"])
    for result in (created, reviewed):
        assumed = " ".join(result.stdout.partition("Assumed:")[2].split())
        assert "Windows Server 2012 R2" in assumed
        assert "has a witness (NodeAndDiskMajority)" in assumed
