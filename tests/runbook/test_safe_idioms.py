"""Safe idioms pass, and their unsafe neighbors do not."""

from io import StringIO

import pytest

import failsim
from failsim.report.console.terminal import console
from tests.support.builder import nodes

CLUSTER = (
    nodes("A", "B", release=2022, quorum={"model": "NodeAndFileShareMajority", "witness": r"\\FILES\Witness"})
    .resource("Books", "Ledger", type="Generic Service")
    .checkpoint("Books", "Ledger", r"SOFTWARE\Contoso\Ledger", Port=80)
)
CHANGE, UNDO = (rf"Set-ItemProperty HKLM:\SOFTWARE\Contoso\Ledger Port {port} -ea Stop" for port in (8080, 80))
STOP, START = "Stop-ClusterResource Ledger", "Start-ClusterResource Ledger"
WAIT = "(Get-Service Ledger).WaitForStatus"
ON_BOTH = "foreach ($node in 'B', 'A') {{ Invoke-Command $node -ea Stop {{ {} }} }}".format
SAFE = {
    "wait": f"{CHANGE}; sleep 30; {STOP} -Wait 0; {WAIT}('Stopped', '00:02:00'); {STOP}; {START}",
    "cleanup": f"try {{ Suspend-ClusterNode B -ea 1; {CHANGE} }} catch {{ throw }} finally {{ Resume-ClusterNode B }}",
    "rollback": f"try {{ {ON_BOTH(CHANGE)} }}\ncatch {{ Invoke-Command B {{ {UNDO} }}; throw }}",
    "stored steps": f"$steps = {{ {CHANGE} }},\n{{ {STOP} }},\n{{ {START} }}\nforeach ($step in $steps) {{ & $step }}",
    "remote pipeline": f"Invoke-Command A -ea Stop {{ {CHANGE.removesuffix(' -ea Stop')} | Out-Null\nsleep 30 }}",
    "subkeys": r"reg query HKLM\SOFTWARE\Contoso | ? { $_ } | % { reg add $_ /v Mode /d fast /f }",
}
UNSAFE = {
    "timeout": f"{STOP}; try {{ {WAIT}('Running', '00:00:05') }} catch {{ {CHANGE} }}; {START}",
    "cleanup of another node": f"Suspend-ClusterNode B; {CHANGE}; Resume-ClusterNode A",
    "lost without the rollback": f"{STOP}; {CHANGE}\nif (Test-Path C:\\bad) {{ {UNDO} }}\n{START}",
}


@pytest.fixture
def check(tmp_path):
    def check(script):
        (tmp_path / "cluster.yaml").write_text(CLUSTER.to_yaml())
        (tmp_path / "change.ps1").write_text(script)
        result, out = failsim.check_procedure(tmp_path / "change.ps1", tmp_path / "cluster.yaml"), StringIO()
        result.show(console(out, width=300))
        return result.passed, out.getvalue()

    return check


@pytest.mark.parametrize("name", [*SAFE, *UNSAFE])
def test_only_the_safe_form_passes(check, name):
    passed, report = check((SAFE | UNSAFE)[name])
    assert passed is (name in SAFE), report


@pytest.mark.parametrize("command", ["Set-Acl $file (Get-Acl $file)", "Remove-Item $file"])
def test_the_advised_comment_settles_an_unknown_target(check, command):
    start = f"{CHANGE}\n$file = (Get-Item Cert:\\LocalMachine\\My\\AA).PrivateKey.Path"
    passed, report = check(f"{start}\n{command}")
    assert passed is None
    assert "'failsim: harmless'" in report
    assert check(f"{start}\n# failsim: harmless\n{command}")[0]
