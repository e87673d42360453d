"""The cluster that `failsim runbook` guesses without `--cluster`."""

from __future__ import annotations

import re
from pathlib import Path

import pytest
from click.testing import CliRunner

import failsim
from failsim.cli.init import init
from failsim.scenario.loader import loads
from failsim.scenario.model import Scenario
from failsim.scenario.script_protocol import InputError, Inputs
from failsim.scripts.runbook.infer import infer_cluster, infer_guess
from failsim.syntax.yaml_document import ScenarioError
from tests.runbook.procedures import PROCEDURES
from tests.support.runs import run_once

SQL = r"HKLM:\SOFTWARE\Microsoft\Microsoft SQL Server"
APP = r"HKLM:\SOFTWARE\Tern\Billing"

LOOKUP = rf"""param([Parameter(Mandatory)]$Instance, [Parameter(Mandatory)]$Mode)
$ErrorActionPreference = 'Stop'
$id = (Get-ItemProperty '{SQL}\Instance Names\SQL').$Instance
Stop-ClusterGroup "SQL Server ($Instance)"
Set-ItemProperty "{SQL}\$id\MSSQLServer" LoginMode $Mode
Start-ClusterGroup "SQL Server ($Instance)"
"""

CASES = {
    "instance from an argument": ("a.ps1", LOOKUP, ("HR", "2"), ["lost"]),
    "names built in a batch file": (
        "a.cmd",
        'set R=%1 Engine\ncluster res "%R%" /offline /wait\n'
        'reg add HKLM\\SOFTWARE\\Tern\\%1 /v Port /d 1 /f\ncluster res "%R%" /online /wait\n',
        ("Billing",),
        ["lost"],
    ),
    "no hint runs on the owner": ("a.ps1", f"Set-ItemProperty {APP} Port 1", (), ["kept"]),
    "the node of the first change is the owner": (
        "a.ps1",
        f"Get-ClusterNode A1, B2\nInvoke-Command B2 {{ Set-ItemProperty {APP} Port 1 }}",
        (),
        ["kept"],
    ),
    "the target of a move is passive": (
        "a.txt",
        "reg add \\\\B2\\HKLM\\SOFTWARE\\Tern\\Billing /v Port /d 1 /f\nMove-ClusterGroup Billing -Node B2\n",
        (),
        ["lost"],
    ),
    "values that are read or deleted exist": (
        "a.ps1",
        f"$ErrorActionPreference = 'Stop'\nGet-ItemPropertyValue {APP}\\Net $args[0]\nRemove-ItemProperty {APP} Old",
        ("Port",),
        ["kept"],
    ),
    "a key that is created does not exist": (
        "a.ps1",
        f"New-Item {APP}\\Net\nSet-ItemProperty {APP}\\Net Port 1",
        (),
        ["kept", "kept"],
    ),
    "a key of Windows on every node": (
        "a.ps1",
        "Stop-ClusterGroup Billing\nInvoke-Command (Get-ClusterNode).Name {\n"
        r"  Set-ItemProperty HKLM:\SYSTEM\CurrentControlSet\Control\SecurityProviders\SCHANNEL EventLogging 3"
        "\n}\nStart-ClusterGroup Billing",
        (),
        ["kept", "kept"],
    ),
    "pasted commands": (
        "a.txt",
        "On APP1:\n1. Stop-ClusterGroup Billing\n2. reg add HKLM\\SOFTWARE\\Tern\\Billing /v Port /d 9 /f\n"
        "On APP2:\n3. Start-ClusterGroup Billing\n",
        (),
        ["lost"],
    ),
}


def fates(file: str, cluster: Scenario | str, arguments: tuple[str, ...]) -> tuple[bool | None, list[str]]:
    run = run_once(failsim.runbook(file, cluster, arguments=arguments))
    return run.passed, [each["fate"] for each in run.to_json()["writes"]]


def powershell_words(line: str) -> list[str]:
    words = re.findall(r"""'((?:[^']|'')*)'|((?:"[^"]*"|\S)+)""", line)
    return [quoted.replace("''", "'") or plain.replace('"', "") for quoted, plain in words]


@pytest.mark.parametrize("name", CASES)
def test_the_init_command_confirms_the_guess(name: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    file, text, arguments, expected = CASES[name]
    monkeypatch.chdir(tmp_path)
    Path(file).write_text(text, encoding="utf-8")
    guessed = infer_cluster(text, file, Inputs(arguments))
    is_lost = "lost" in expected
    assert fates(file, guessed, arguments) == (False if is_lost else None, expected)

    result = CliRunner().invoke(init, powershell_words(guessed.init_command)[2:])
    assert result.exit_code == 0, result.output
    assert fates(file, "cluster.yaml", arguments) == (not is_lost, expected)


@pytest.mark.parametrize(
    ("text", "instances"),
    [
        (rf"Set-ItemProperty '{SQL}\MSSQL13.HR\MSSQLServer' LoginMode 2", [("HR", 2016, "SQLVNN1")]),
        (r"Set-DbaTcpPort -SqlInstance HRVS.tern.example\HR -Port 1500 -Confirm:$false", [("HR", 2019, "HRVS")]),
        ("Get-ClusterNode DB2\nGet-DbaStartupParameter -SqlInstance DB2\\HR", [("HR", 2019, "SQLVNN1")]),
        (f"# Example: MSSQL14.HR\nGet-ItemProperty '{SQL}\\Instance Names\\SQL'", [("MSSQLSERVER", 2019, "SQLVNN1")]),
        (f"'MSSQL16.A', 'MSSQL16.B' | % {{ Test-Path \"{SQL}\\$_\" }}", [("A", 2022, "SQLVNN1")]),
        (
            f"$a, $b = 'LoginMode', 'HR'\n\"$a\"\n$id = (Get-ItemProperty '{SQL}\\Instance Names\\SQL').$b\n"
            f'Set-ItemProperty "{SQL}\\$id\\MSSQLServer" $a 2',
            [("HR", 2019, "SQLVNN1")],
        ),
        ("$s = [Microsoft.SqlServer.Management.Smo.Server]::new('HRVS\\HR')\n$s.LoginMode", [("HR", 2019, "HRVS")]),
        (f"# Billing uses SQL Server\nSet-ItemProperty {APP} Port 1", []),
    ],
)
def test_instances(text: str, instances: list[tuple[str, int, str]]) -> None:
    assert [(each.name, each.version, each.network_name) for each in infer_guess(text, "a.ps1").instances] == instances


def test_only_keys_of_programs_are_checkpointed() -> None:
    services = r"SYSTEM\CurrentControlSet\Services"
    keys = (
        rf"{services}\TernSvc\Parameters\Net",
        rf"{services}\TernSvc",
        rf"{services}\Tcpip\Parameters",
        r"SOFTWARE\Microsoft\MSSQLServer\Client\ConnectTo",
        r"SOFTWARE\Policies\Tern",
    )
    text = "".join(f"reg add HKLM\\{key} /v A /d 1 /f\n" for key in keys) + "net stop TernSvc\nnet stop W32Time\n"
    (resource,) = infer_guess(text, "a.cmd").resources
    assert (resource.service, [key.names[3:] for key in resource.checkpoints]) == (
        "TernSvc",
        [("TernSvc", "Parameters")],
    )


def test_missing_arguments_are_an_error_and_no_failure() -> None:
    with pytest.raises(ScenarioError, match=r"a\.ps1:1:1: .*add '-- -Instance VALUE -Mode VALUE'"):
        infer_cluster(LOOKUP.replace("'Stop'", "'Continue'"), "a.ps1")


def test_on_names_a_node() -> None:
    assert infer_cluster(f"Set-ItemProperty {APP} Port 1", "a.ps1", on="APP7").cluster.nodes[0] == "APP7"
    with pytest.raises(InputError, match="not a node name"):
        infer_cluster("hostname", "a.ps1", on="two words")


def test_a_saved_scenario_remains_a_guess() -> None:
    text = f"Set-ItemProperty {APP} Port 1"
    guessed = infer_cluster(text, "a.ps1")
    saved = loads(failsim.runbook("a.ps1", guessed, text=text).text)
    assert (saved.inferred, saved.init_command) == (guessed.inferred, guessed.init_command)
    assert run_once(saved).passed is None


@pytest.mark.long
@pytest.mark.parametrize("batch", range(8))
def test_realistic_procedures_never_pass_and_rarely_fail_wrongly(batch) -> None:
    for each in PROCEDURES[batch::8]:
        guessed = infer_cluster(each.text, each.file, on=each.on)
        passed = run_once(failsim.runbook(each.file, guessed, text=each.text, on=each.on)).passed
        assert not passed, each.file
        # That one changes a key without a checkpoint while the role is offline.
        assert (passed is False and each.status != 1) == (each.file == "licence-server.ps1"), each.file


@pytest.mark.parametrize("probe", ["Test-Connection DC01", "Test-NetConnection DC01 -Port 53", "ping DC01"])
def test_a_host_that_is_only_probed_is_not_a_node(probe):
    assert infer_guess(f"{probe}\nSet-ItemProperty {APP} Port 1", "a.ps1").nodes == ["NODE1", "NODE2"]


def test_a_probed_host_that_is_then_changed_is_a_node():
    change = f"Invoke-Command $n {{ Set-ItemProperty {APP} Port 1 }}"
    text = f"foreach ($n in 'A1', 'B2') {{ if (Test-Connection $n -Quiet) {{ {change} }} }}"
    assert infer_guess(text, "a.ps1").nodes == ["A1", "B2"]


def test_the_host_of_a_port_test_may_be_the_network_name():
    guess = infer_guess("Stop-ClusterGroup 'SQL Server (HR)'\nTest-NetConnection SQLHR -Port 14330", "a.ps1")
    assert (guess.nodes, guess.instances[0].network_name) == (["NODE1", "NODE2"], "SQLHR")


@pytest.mark.parametrize(
    ("test", "kind"),
    [
        ("ResourceType -eq 'Distributed Transaction Coordinator'", "Distributed Transaction Coordinator"),
        ("{ $_.ResourceType.Name -like 'Generic App*' }", "Generic Application"),
        ("ResourceType -eq MSMQ", "MSMQ"),
    ],
)
def test_the_guess_has_the_resource_type_that_the_script_looks_up(test, kind):
    cluster = infer_cluster(f"Get-ClusterResource | Where-Object {test} | Stop-ClusterResource", "a.ps1")
    assert kind in [each.type for each in cluster.cluster.resources.values()]
