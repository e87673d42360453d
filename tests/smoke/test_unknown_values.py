"""Corrected wrong passes: PowerShell scripts whose loss depends on something that failsim cannot know."""

from tests.smoke.tables import FAIL, INCONCLUSIVE, Script, app, cluster, each_row

WRONG_PASSES = {
    "a stop behind an unknown condition": Script(
        r"if (Test-Path D:\restart.txt) { <stop> }; <edit>; <start>", INCONCLUSIVE, "conditional-loss"
    ),
    "a loss behind a file that was not supplied": Script(
        r"<edit>; if (Test-Path .\update.dll) { <unsafe edit> }", FAIL, "unprotected"
    ),
    "a loss behind elapsed time": Script(
        "$began = Get-Date; <edit>; if (((Get-Date) - $began).TotalSeconds -gt 60) { <unsafe edit> }",
        FAIL,
        "unprotected",
    ),
    "a loss behind the count of a polling loop": Script(
        """
        <edit>
        do { sleep 1; $n++ } until ((Get-ClusterGroup App).State -eq 'Online')
        if ($n -gt 5) { <unsafe edit> }
        """,
        FAIL,
        "unprotected",
    ),
    "a loss behind the time of day": Script(
        "<edit>; if ((Get-Date).Hour -ge 22) { <unsafe edit> }", FAIL, "unprotected"
    ),
    "a loss behind the name of the script's folder": Script(
        "<edit>; if ($PSScriptRoot -like '*prod') { <unsafe edit> }", FAIL, "unprotected"
    ),
    "a loss behind the certificate store": Script(
        r"if (Get-ChildItem Cert:\LocalMachine\My) { <unsafe edit> }", FAIL, "unprotected"
    ),
    "a loss behind the contents of a key that is written as {}": Script(
        r"if (Test-Path <key>\Network) { <unsafe edit> }",
        FAIL,
        "unprotected",
        cluster=cluster(registry={"all": {r"HKLM\SOFTWARE\App": {}}}),
    ),
    "a loss behind QuorumType": Script(
        "<edit>; if ((Get-ClusterQuorum).QuorumType -eq 'Majority') { <unsafe edit> }", FAIL, "unprotected"
    ),
    "an unknown $ErrorActionPreference": Script(
        "$ErrorActionPreference = Read-Host; <edit>", INCONCLUSIVE, "unknown-value"
    ),
    "a relative path after an unknown change of location": Script(
        "cd <key>; cd (Read-Host); Set-ItemProperty . Port 81", INCONCLUSIVE, "unknown-value"
    ),
    "a role that the operator picks in Out-GridView": Script(
        "Get-ClusterGroup | Out-GridView -PassThru | Stop-ClusterGroup; <edit>", INCONCLUSIVE, "unknown-value"
    ),
    "a script whose writes are all skipped": Script(
        "param($Level) if ($Level) { <unsafe edit> }", INCONCLUSIVE, "nothing-checked"
    ),
    "a script that loses its write with a switch": Script(
        "param([switch]$Apply) if ($Apply) { <unsafe edit> }", FAIL, "unprotected", "with the argument -Apply"
    ),
    "a line that no node runs with --each-node": Script(
        "if ($false) { <edit> }", INCONCLUSIVE, "nothing-checked", each_node=True
    ),
    "a skipped node start that may force quorum": Script(
        "<edit>; $how = @{ForceQuorum = $true}; if ($false) { Start-ClusterNode @how }",
        INCONCLUSIVE,
        "unsupported-command",
        "may force quorum",
    ),
    "an edit on a guessed cluster": Script(
        "Get-ClusterResource Svc; <edit>", INCONCLUSIVE, "guessed-cluster", cluster=None
    ),
    "an offline edit of the key of a guessed certification authority": Script(
        r"""
        Stop-ClusterResource CA
        icm A, B { certutil -setreg CA\AuditFilter 64 }
        Start-ClusterResource CA
        """,
        FAIL,
        "offline-edit",
        cluster=None,
    ),
    "an offline edit of a key that Message Queuing checkpoints": Script(
        r"<stop>; icm A, B { New-Item HKLM:\SOFTWARE\Microsoft\MSMQ\Parameters\New -Force }; <start>",
        INCONCLUSIVE,
        "unknown-checkpoints",
        cluster=cluster(groups=app(Svc={"type": "MSMQ"})),
    ),
    "an edit of the local DTC beside a clustered one": Script(
        r"icm A, B { Set-ItemProperty HKLM:\SOFTWARE\Microsoft\MSDTC\Security NetworkDtcAccess 1 }",
        INCONCLUSIVE,
        "wrong-key",
        cluster=cluster(groups=app(Svc={"type": "Distributed Transaction Coordinator"})),
    ),
}


@each_row(WRONG_PASSES)
def test_no_longer_passes(row):
    row.verify()
