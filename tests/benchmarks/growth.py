"""Change procedures of any size: look, edit, stop and start, with a pause before each line, and then a failover."""

from __future__ import annotations

import json
from collections.abc import Iterable
from typing import Any

import failsim
from failsim.explore.check_result import Check
from failsim.scenario.model import Scenario

AMPLE = "5s-10min"
"""A pause of anything from 5 s to 10 min."""

SERVER = r"SOFTWARE\Microsoft\Microsoft SQL Server\MSSQL15.SQL1"


def procedure(lines: int, groups: int = 1, faults: int = 0, pace: str = AMPLE) -> Scenario:
    """So many lines on so many groups of four resources, on three nodes; `faults`: how many may strike at any time."""
    nodes = ["N1", "N2", "N3"]
    planned, registry = {}, {}
    for number in range(groups):
        app, key = f"App{number + 1}", rf"SOFTWARE\Contoso\App{number + 1}"
        planned[f"G{number + 1}"] = {
            "preferred_owners": [nodes[number % 3], nodes[(number + 1) % 3]],
            "resources": {
                f"Disk{number + 1}": {"type": "Physical Disk"},
                f"IP{number + 1}": {},
                f"Name{number + 1}": {"depends_on": [f"IP{number + 1}"]},
                app: {"depends_on": [f"Disk{number + 1}", f"Name{number + 1}"], "checkpoints": [key]},
            },
        }
        registry[rf"HKLM\{key}"] = {"Port": 80, "Max": 5}
    steps = []
    for line in range(lines):
        group = line // 5 % groups
        edit = rf"reg add HKLM\SOFTWARE\Contoso\App{group + 1} /v V{line} /t REG_DWORD /d {line} /f"
        typed = (
            "Get-ClusterGroup",
            edit,
            edit,
            f'Stop-ClusterGroup "G{group + 1}"',
            f'Start-ClusterGroup "G{group + 1}"',
        )
        label = {"as": f"line {line + 1}"} if typed[line % 5] == edit else {}
        steps.append({"on": nodes[group % 3], "do": typed[line % 5], **label})
    may = [{"fault": "crash", "node": "N3", "at_most": 1}, {"fault": "fail", "resource": "App1", "at_most": 1}]
    return _made({"profile": "wsfc", "nodes": nodes, "groups": planned}, registry, steps, pace, may[:faults])


def real(lines: Iterable[str], pace: str, *, crash: bool = False) -> Scenario:
    """Lines of a change of a SQL Server instance and of a licence server, on a cluster of three nodes."""
    edit = f'"HKLM\\{SERVER}\\MSSQLServer\\Parameters" /v SQLArg3 /t REG_SZ /d -T3226 /f'
    service = r"SYSTEM\CurrentControlSet\Services\LicenseServer\Parameters"
    typed = {
        "look": {"do": "Get-ClusterGroup"},
        "save": {"do": rf'reg export "HKLM\{SERVER}" C:\temp\sql1.reg /y'},
        "edit": {"do": rf'reg add "HKLM\{SERVER}\MSSQLServer" /v TcpPort /t REG_SZ /d 14330 /f', "as": "edit"},
        "more": {"do": f"reg add {edit}", "as": "more"},
        "stop": {"do": 'Stop-ClusterGroup "SQL Server (SQL1)"'},
        "start": {"do": 'Start-ClusterGroup "SQL Server (SQL1)"'},
        "port": {
            "on": "N2",
            "do": r"reg add HKLM\SOFTWARE\Contoso\Licenses /v Port /t REG_DWORD /d 1 /f",
            "as": "port",
        },
        "seats": {"on": "N2", "do": rf"reg add HKLM\{service} /v MaxSeats /t REG_DWORD /d 250 /f", "as": "seats"},
    }
    instance = {
        "Disk": {"type": "Physical Disk"},
        "IP Address": {},
        "Network Name": {"depends_on": ["IP Address"]},
        "SQL Server": {
            "type": "Generic Service",
            "depends_on": ["Disk", "Network Name"],
            "checkpoints": [rf"{SERVER}\MSSQLServer", rf"{SERVER}\Cluster"],
        },
        "SQL Server Agent": {
            "type": "Generic Service",
            "depends_on": ["SQL Server"],
            "checkpoints": [rf"{SERVER}\SQLServerAgent"],
        },
    }
    licenses = {"type": "Generic Service", "checkpoints": [r"SOFTWARE\Contoso\Licenses", service]}
    groups = {
        "SQL Server (SQL1)": {"preferred_owners": ["N1", "N2"], "resources": instance},
        "Licensing": {"preferred_owners": ["N2"], "resources": {"LicenseServer": licenses}},
        "Files": {"preferred_owners": ["N3"], "resources": {"File Share": {}}},
    }
    keys = [checkpoint for each in (*instance.values(), licenses) for checkpoint in each.get("checkpoints", ())]
    cluster = {"profile": "wsfc", "nodes": ["N1", "N2", "N3"], "groups": groups}
    registry: dict[str, Any] = {rf"HKLM\{key}": {"Setting": 1} for key in keys}
    may = [{"fault": "crash", "node": "N2", "at_most": 1}] if crash else []
    return _made(cluster, registry, [{"on": "N1", **typed[line]} for line in lines], pace, may)


def _made(
    cluster: dict[str, Any], registry: dict[str, Any], steps: list[dict[str, Any]], pace: str, may: list[dict[str, Any]]
) -> Scenario:
    """The scenario of these steps, a pause before each, and after them the first node loses power."""
    low, _, high = pace.partition("-")
    steps = [*steps, {"fault": "crash", "node": cluster["nodes"][0]}]
    for number, step in enumerate(steps):
        after = "+" if number else ""
        step["at"] = {"between": [after + low, after + high]} if high else after + low
    document = {"scenario": "A change", "cluster": cluster, "registry": {"all": registry}, "steps": steps}
    return failsim.loads(json.dumps(document | ({"may": may} if may else {})))


def answers(found: Check) -> dict[str, Any]:
    """The result of a check, and the length of the shortest schedule for each answer."""
    figures = {
        f"{label}/{kind}": of for label, each in found.writes.items() for kind, of in _kinds(each.fates, each.causes)
    }
    figures |= {"anomalies": found.anomalies, "failing": found.failing}
    return {name: {str(each): len(shown.departures) for each, shown in of.items()} for name, of in figures.items()}


def _kinds(fates: Any, causes: Any) -> tuple[tuple[str, Any], ...]:
    return ("fates", fates), ("causes", causes)
