"""Facts that a cluster file omits are unknown: the keys of built-in types, and the state of a resource."""

from __future__ import annotations

import pytest

import failsim
from failsim.judge.verdict import Verdict
from tests.support.runs import run_once

KEY = r"HKLM\SOFTWARE\Otter\Billing"
SERVICE = r"checkpoints: ['SOFTWARE\Otter\Billing']"


def run(file: str, text: str, resource: str = SERVICE, release: str = "2019") -> Verdict:
    groups = f"{{Billing: {{resources: {{Biller: {{{resource}}}}}}}}}"
    cluster = f"cluster: {{release: {release}, nodes: [A1, B1], groups: {groups}}}\n"
    registry = f"registry: {{all: {{'{KEY}': {{Threads: 4}}}}}}\n"
    return run_once(failsim.runbook(file, failsim.loads(cluster + registry), text=text))


@pytest.mark.slow
@pytest.mark.parametrize(
    ("kind", "key"),
    [
        ("MSMQ", r"SOFTWARE\Microsoft\MSMQ\Parameters"),
        ("DHCP Service", r"SYSTEM\CurrentControlSet\Services\DHCPServer\Parameters"),
        ("WINS Service", r"SYSTEM\CurrentControlSet\Services\WINS\Parameters"),
        ("Distributed Transaction Coordinator", r"SOFTWARE\Microsoft\MSDTC"),
    ],
)
def test_built_in_type_may_checkpoint_its_keys(kind: str, key: str) -> None:
    edits = "".join(f"reg add \\\\{node}\\HKLM\\{key} /v Wait /d 2 /f\n" for node in ("A1", "B1"))
    offline = f"cluster res Biller /offline\n{edits}cluster res Biller /online\n"
    assert run("a.cmd", offline, f"type: {kind}", "NT 4.0").passed is None
    assert run("a.cmd", offline, f"type: {kind}, checkpoints: []", "NT 4.0").passed
    assert run("a.cmd", edits, f"type: {kind}", "NT 4.0").passed


def test_clustered_dtc_has_its_key() -> None:
    text = r'Set-ItemProperty "HKLM:\Cluster\Resources\$((Get-ClusterResource Biller).Id)\MSDTCPRIVATE\MSDTC" Port 1'
    (write,) = run("a.ps1", text, "type: Distributed Transaction Coordinator").writes
    assert write.fate != "rejected"
