"""`failsim init` writes a cluster file that loads, or writes nothing."""

from __future__ import annotations

import io
import re
from pathlib import Path

import pytest

from failsim import load, loads
from failsim.cli import init
from failsim.registry import KeyPath
from tests.support.command_line import called

SQL_SERVER = ("--nodes", "SQL01,SQL02", "--sql-server", "2019", "--network-name", "SQLPROD")
SERVICE = ("--nodes", "A B", "--service", "Orders")


@pytest.fixture(autouse=True)
def _in_empty_folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)


def test_sql_server_file_is_settled_by_its_commented_examples(capsys: pytest.CaptureFixture[str]) -> None:
    status, out, _ = called(capsys, "init", *SQL_SERVER, "--instance", "PROD", "--owner", "SQL02")
    assert (status, out.splitlines()[-1]) == (0, "  failsim runbook SCRIPT --cluster cluster.yaml")
    written = load("cluster.yaml")
    assert (written.cluster.first_owner("SQL Server (PROD)"), len(written.assumed_checkpoints)) == ("SQL02", 7)
    assert loads(re.sub(r"(?m)^( +)# (\w+: )", r"\1\2", written.text)).assumed_checkpoints == ()


def test_service_file_has_its_keys(capsys: pytest.CaptureFixture[str]) -> None:
    more = (
        "--role",
        "Shop: EU",
        "--resource",
        "#1",
        "--network-name",
        "SHOP",
        "--checkpoint",
        "HKLM:\\SOFTWARE\\A, B\\",
    )
    assert called(capsys, "init", "my file.yml", *SERVICE, *more)[1].endswith('--cluster "my file.yml"\n')
    plan = load("my file.yml").cluster
    resource = plan.resources["#1"]
    assert (resource.group, resource.checkpoints) == ("Shop: EU", (KeyPath.parse(r"SOFTWARE\A, B"),))
    assert (plan.nodes, plan.service_name("#1"), list(plan.network_names)) == (("A", "B"), "Orders", ["SHOP"])


@pytest.mark.parametrize(
    ("arguments", "problem"),
    [
        ((), "missing option --nodes"),
        (SQL_SERVER[:2], "missing option --sql-server VERSION or --service NAME"),
        (SQL_SERVER[:4], "missing option --network-name"),
        (SERVICE, "missing option --checkpoint KEY"),
        ((*SERVICE, "--instance", "PROD"), "--instance is for SQL Server and --service is for another service"),
        ((*SQL_SERVER, "--instance", "V\\PROD"), "without the server name"),
        ((*SQL_SERVER, "--owner", "SQL03"), "not written: unknown node 'SQL03'"),
        (("cluster.txt", *SQL_SERVER), "must end in .yaml"),
        (("no/cluster.yaml", *SQL_SERVER), "cannot be written"),
    ],
)
def test_bad_options_write_nothing(
    capsys: pytest.CaptureFixture[str], arguments: tuple[str, ...], problem: str
) -> None:
    status, out, err = called(capsys, "init", *arguments)
    assert (status, out, len(err.splitlines()), list(Path().iterdir())) == (2, "", 1, [])
    assert problem in err


def test_a_script_in_place_of_the_file_gets_a_hint(capsys: pytest.CaptureFixture[str]) -> None:
    Path("change.ps1").write_text("Stop-ClusterResource Web", encoding="utf-8")
    status, _, err = called(capsys, "init", "change.ps1")
    assert (status, "pass the script with --from" in err) == (2, True)


def test_existing_file_is_kept(capsys: pytest.CaptureFixture[str]) -> None:
    Path("cluster.yaml").write_text("mine", encoding="utf-8")
    status, _, err = called(capsys, "init", *SQL_SERVER)
    assert (status, "already exists" in err, Path("cluster.yaml").read_text(encoding="utf-8")) == (2, True, "mine")


@pytest.mark.parametrize(
    ("answers", "resource", "checkpoints"),
    [
        ("A, B\n\n2018\n2022\nV\\PAY\nV\npay\n", "SQL Server (PAY)", 7),
        ("A B\nno\nOrders\n\n\nSOFTWARE\\X\nSOFTWARE\\Y\n\n", "Orders", 2),
        ("A B\nno\nOrders\nShop\n\n\nnone\n", "Shop", 0),
    ],
)
def test_a_terminal_is_asked_until_the_answer_is_valid(
    capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch, answers: str, resource: str, checkpoints: int
) -> None:
    monkeypatch.setattr(init, "_is_terminal", lambda: True)
    monkeypatch.setattr("sys.stdin", io.StringIO(answers))
    assert called(capsys, "init")[0] == 0
    assert len(load("cluster.yaml").cluster.resources[resource].checkpoints) == checkpoints
