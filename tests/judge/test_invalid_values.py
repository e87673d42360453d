"""Warnings about data that a service cannot use."""

import pytest

import failsim
from failsim.judge.tracking.invalid_values import describe_invalid_value
from failsim.registry import KeyPath, Value

KEY = KeyPath.parse(r"SOFTWARE\Microsoft\Microsoft SQL Server\MSSQL15.MSSQLSERVER\MSSQLServer\SuperSocketNetLib")
THUMBPRINT = "5d1e07c4a9b83f2266dd90e1b7a4c3f8091A2B3C"


@pytest.mark.parametrize(
    ("name", "valid", "invalid"),
    [
        ("Certificate", [THUMBPRINT, ""], [f"\u200e{THUMBPRINT}", THUMBPRINT[1:], f"5d {THUMBPRINT[2:]}"]),
        ("TcpPort", ["1433", "1433, 1500", "65535", ""], ["65536", "14x3", "1433;1500", "-1"]),
        ("TcpDynamicPorts", ["0", ""], ["yes"]),
        ("SQLArg3", ["-T3226", "-t1", "-m", "-mSQLCMD", "-g512", r"-dD:\SQL - old\master.mdf"], []),
        (
            "SQLArg3",
            [],
            ["3226", "T3226", "-T", "-T1222 -T3226", "-T1222;-T3226", "\u2013T3226", "-m -f", "-eD:\\L -T1118"],
        ),
        ("ListenPort", ["65535", "http"], ["80800"]),
        ("Transport", ["80800"], []),
    ],
)
def test_only_invalid_data_gets_a_warning(name, valid, invalid):
    assert [each for each in valid + invalid if describe_invalid_value(KEY, name, Value.sz(each))] == invalid


def test_an_invisible_character_is_named():
    assert "U+200E" in describe_invalid_value(KEY, "Certificate", Value.sz(f"\u200e{THUMBPRINT}"))


@pytest.mark.quick(one_in=2)
@pytest.mark.parametrize(("data", "warnings"), [("abc", ["invalid-value"]), ("(Get-Content D:\\t.txt -Raw)", [])])
def test_a_script_gets_the_warning_only_for_known_data(data, warnings):
    cluster = failsim.loads("cluster: {nodes: [A, B], sql_server: {version: 2019, network_name: SQL}}")
    text = f"Set-ItemProperty 'HKLM:\\{KEY}' Certificate {data}"
    assert [each.id for each in failsim.check_procedure("a.ps1", cluster, text=text).findings()] == warnings
