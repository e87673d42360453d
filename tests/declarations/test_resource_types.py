"""Resources with the type names that Windows uses."""

from __future__ import annotations

import pytest

import failsim
from failsim.declarations.resource_types import ResourceType
from failsim.history.events import ResourceState
from tests.support.runs import run_once

SERVER = "SQL Server (SALES)"

KEY = r"HKLM\SOFTWARE\Microsoft\Microsoft SQL Server\MSSQL15.SALES\MSSQLServer"
SQL = rf"""scenario: An instance of SQL Server
cluster:
  profile: wsfc
  nodes: [N1, N2]
  groups:
    SQL Server (SALES):
      preferred_owners: [N1]
      resources:
        SQL IP Address: {{type: IP Address}}
        SQL Network Name: {{type: Network Name, depends_on: [SQL IP Address]}}
        SQL Server (SALES):
          type: SQL Server
          depends_on: [SQL Network Name]
          properties: {{InstanceName: SALES, VirtualServerName: SQLSALES}}
          checkpoints: ['{KEY.removeprefix("HKLM" + chr(92))}']
        SQL Server Agent (SALES):
          type: SQL Server Agent
          depends_on: [SQL Server (SALES)]
          properties: {{InstanceName: SALES}}
registry: {{all: {{'{KEY}': {{LoginMode: 1}}}}}}
steps:
"""


@pytest.mark.parametrize("kind", ResourceType)
def test_every_resource_type_moves_stops_and_starts(kind: ResourceType) -> None:
    scenario = failsim.loads(
        f"""scenario: One of a kind
cluster: {{profile: wsfc, nodes: [A, B], groups: {{G: {{resources: {{R: {{type: {kind}}}}}}}}}}}
steps: [{{do: Move-ClusterGroup G -Node B}}, {{do: Stop-ClusterResource R}}, {{do: Start-ClusterResource R}}]
"""
    )
    assert run_once(scenario).resources["R"] == {"state": "Online", "node": "B"}


def test_externally_stopped_service_is_detected_and_restarted() -> None:
    """The cluster finds it gone at its next look, and starts it again."""
    run = run_once(failsim.loads(SQL + "  - {on: N1, do: 'net stop MSSQL$SALES'}\n"))
    states = [each.state for each in run.history if isinstance(each, ResourceState) and each.resource == SERVER]
    assert states == ["Failed", "OnlinePending", "Online"]


def test_a_script_finds_resources_by_their_type() -> None:
    line = 'Get-ClusterResource | Where-Object { $_.ResourceType -eq "SQL Server" } | Stop-ClusterResource'
    run = run_once(failsim.loads(SQL + f"  - do: '{line}'\n"))
    assert [name for name, each in run.resources.items() if each["state"] == "Offline"] == [
        SERVER,
        "SQL Server Agent (SALES)",
    ]
