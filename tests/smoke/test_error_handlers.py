"""Corrected wrong passes: the error handlers and rollbacks of PowerShell scripts."""

from tests.smoke.tables import FAIL, INCONCLUSIVE, Script, cluster, each_row, slow

WRONG_PASSES = {
    "an edit on the target of a move whose failure is only logged": slow(
        Script(
            "try { Move-ClusterGroup App -Node B -ea Stop } catch { Write-Warning $_ }; icm B { <edit> }",
            INCONCLUSIVE,
            "conditional-loss",
            "lost (wrong-node)",
        )
    ),
    "an edit on the target of a move whose error is silenced": slow(
        Script(
            "Move-ClusterGroup App -Node B -ErrorAction 0; icm B { <edit> }",
            INCONCLUSIVE,
            "conditional-loss",
            "lost (wrong-node)",
        )
    ),
    "an edit after a start whose failure is caught": Script(
        "<stop>; try { <start> -ea Stop } catch {}; <edit>",
        INCONCLUSIVE,
        "conditional-loss",
        "if Svc fails to start",
        cluster=cluster("A"),
    ),
    "an edit after a second start whose failure is caught": Script(
        "$ErrorActionPreference = 'Stop'; <stop>; <start>; <stop>; try { <start> } catch {}; <edit>",
        INCONCLUSIVE,
        "conditional-loss",
        "fails to start the 2nd time",
        cluster=cluster("A"),
    ),
    "a rollback after a failed start": Script(
        "<edit>; <stop>; try { <start> -ea Stop } catch { <undo> }", FAIL, "offline-edit", cluster=cluster("A")
    ),
    "a rollback after a failed health check": Script(
        "<edit>; try { Invoke-RestMethod http://app/health } catch { <stop>; <undo> }", FAIL, "offline-edit"
    ),
    "a rollback after a health check that follows a failed start": Script(
        "<edit>; <stop>; <start>\ntry { Invoke-RestMethod http://app/health } catch { <undo> }",
        FAIL,
        "offline-edit",
        cluster=cluster("A"),
    ),
    "a branch for a resource that is not online": Script(
        "if ((Get-ClusterResource Svc).State -ne 'Online') { <other edit>; <start> } else { <edit> }",
        FAIL,
        "offline-edit",
        cluster=cluster("A"),
    ),
    "a node that is skipped under the preference SilentlyContinue": Script(
        "$ErrorActionPreference = 'SilentlyContinue'; icm A, B { <unsafe edit> }", INCONCLUSIVE, "conditional-loss"
    ),
    "an undo mode that edits offline": Script(
        "param([switch]$Undo) if ($Undo) { <stop>; <undo>; <start> } else { <edit> }",
        FAIL,
        "unsafe-undo",
        "offline-edit",
        cluster=cluster("A"),
        strict=True,
    ),
    "a handler that runs after a failed edit": Script(
        "try { <edit> -ea Stop } catch { <unsafe edit> }", FAIL, "unprotected"
    ),
    "a handler that runs after a value reads back wrong": Script(
        "<edit>; if ((Get-ItemProperty <key>).Port -ne 81) { <unsafe edit> }", FAIL, "unprotected"
    ),
    "a rollback that misses a node": Script(
        r"""
        icm A, B { Set-ItemProperty HKLM:\SOFTWARE\Agent Level 2 } -ea Stop
        try { Invoke-RestMethod http://app/health } catch { Set-ItemProperty HKLM:\SOFTWARE\Agent Level 1; throw }
        """,
        FAIL,
        "unprotected",
    ),
    "an exit that leaves the checkpoint removed, with --strict": Script(
        r"""
        Remove-ClusterCheckpoint -ResourceName Svc -CheckpointName SOFTWARE\App -Force
        if (Test-Path C:\busy) { exit 1 }
        <edit>; Add-ClusterCheckpoint -ResourceName Svc -RegistryCheckpoint SOFTWARE\App
        """,
        FAIL,
        "checkpoint-removed",
        strict=True,
    ),
    "a test of a node that leaves the checkpoint removed, with --strict": slow(
        Script(
            r"""
        Remove-ClusterCheckpoint -ResourceName Svc -CheckpointName SOFTWARE\App -Force
        if ((Get-ClusterNode B).State -ne 'Up') { exit 1 }
        <edit>; Add-ClusterCheckpoint -ResourceName Svc -RegistryCheckpoint SOFTWARE\App
        """,
            FAIL,
            "checkpoint-removed",
            strict=True,
        )
    ),
    "a handler that no failure enters": Script(
        "try { <edit> -ea Continue } catch { <undo> }", INCONCLUSIVE, "script-error", "no simulated failure reaches"
    ),
    "a write that runs only after a failed query": Script(
        "<edit>; if (-not (Get-ClusterGroup App -ea Ignore)) { <unsafe edit> }", FAIL, "unprotected"
    ),
    "a write that runs only after the role has moved": slow(
        Script(
            "<edit>; sleep 30; if ((Get-ClusterGroup App).OwnerNode.Name -ne 'A') { <unsafe edit> }",
            FAIL,
            "unprotected",
        )
    ),
    "a write that runs only if another node is down": Script(
        "<edit>; if ((Get-ClusterNode B).State -eq 'Down') { <unsafe edit> }", FAIL, "unprotected"
    ),
    "unfinished work after a handler that only prints the word error": Script(
        r"""
        Set-ItemProperty HKLM:\SOFTWARE\Agent Level 2
        try { Invoke-RestMethod http://app/health } catch { Write-Host 'error'; exit 0 }
        icm B { Set-ItemProperty HKLM:\SOFTWARE\Agent Level 2 } -ea Stop
        """,
        INCONCLUSIVE,
        "conditional-loss",
        "unprotected",
    ),
    "an edit that is skipped after Write-Error and return": Script(
        "<edit>; if (-not $args) { Write-Error 'no port'; return }; <unsafe edit>", INCONCLUSIVE, "script-error"
    ),
    "a rejected move while the role is leaving that node": Script(
        """
        Move-ClusterGroup App -Node B -Wait 0
        try { Move-ClusterGroup App -Node A -ea Stop } catch {}
        sleep 60
        """,
        FAIL,
        "rejected",
    ),
    "a test of $Error after a remote block has caught its own error": Script(
        "<edit>; icm B { try { throw 'e' } catch {} }; if (-not $Error) { <unsafe edit> }", FAIL, "unprotected"
    ),
    "a test of an exit code after $global:LASTEXITCODE was reset": Script(
        "<edit>; $global:LASTEXITCODE = 0; cmd /c exit 3; if ($LASTEXITCODE) { <unsafe edit> }", FAIL, "unprotected"
    ),
    "an edit that is rejected for a misspelled name": Script(
        "<edit>; Remove-ItemProperty <key> Wrokers", FAIL, "rejected"
    ),
}


@each_row(WRONG_PASSES)
def test_no_longer_passes(row):
    row.verify()
