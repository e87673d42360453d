"""Corrected wrong passes: PowerShell that failsim skipped, misread or took for harmless."""

from tests.smoke.tables import (
    FAIL,
    INCONCLUSIVE,
    SERVICE,
    Command,
    Script,
    app,
    cluster,
    each_row,
    reg_file,
    scenario,
    slow,
    sql_cluster,
)

WRONG_PASSES = {
    "a loss in the script's own process block": Script("process { <stop>; <edit>; <start> }", FAIL, "offline-edit"),
    "a library that only a comment loads": Command(
        "runbook changes --cluster cluster.yaml --jobs 1",
        3,
        "library.ps1:1: not analyzed (unsupported-command)",
        files={
            "changes/library.ps1": "function Set-Level { <unsafe edit> }",
            "changes/main.ps1": "<#\n. .\\library.ps1\n#>\n<edit>",
            "cluster.yaml": scenario(),
        },
    ),
    "a called script in another working directory": Script(
        r"cd $PSScriptRoot\prod; .\inner.ps1",
        FAIL,
        "unprotected",
        files={"inner.ps1": "<edit>", "prod/inner.ps1": "<unsafe edit>"},
    ),
    "a module function under the caller's -WhatIf": Script(
        r"<edit>; Import-Module .\tools.psm1; & { $WhatIfPreference = $true; Set-Level }",
        FAIL,
        "unprotected",
        files={"tools.psm1": "function Set-Level { <unsafe edit> }"},
    ),
    "a called script that stops before its edit": Script(
        r"<edit>; .\inner.ps1", INCONCLUSIVE, "script-error", files={"inner.ps1": "throw 'no port'\n<edit>"}
    ),
    "a stop of the resources of a piped node": Script(
        "Get-ClusterNode A | Get-ClusterResource | Stop-ClusterResource; <edit>; <start>", FAIL, "offline-edit"
    ),
    "a loss behind a registry wildcard": Script(
        r"<edit>; icm B { Get-ChildItem <key>\* | Set-ItemProperty -Name Level -Value 2 }",
        FAIL,
        "wrong-node",
        cluster=cluster(registry={"all": {r"HKLM\SOFTWARE\App\Tls": {"Level": 1}}}),
    ),
    "commands for two clusters": Script(
        "<edit>; <stop> -Cluster One; <start> -Cluster Two", INCONCLUSIVE, "unknown-name"
    ),
    "a loss behind an unset variable in a string under strict mode 1": Script(
        """
        <edit>
        Set-StrictMode -Version 1
        try { $text = "a$unset"; $ok = 1 } catch { $ok = 0 }
        if ($ok) { <unsafe edit> }
        """,
        FAIL,
        "unprotected",
    ),
    "a loss behind an unset $LASTEXITCODE under strict mode": Script(
        "<edit>; Set-StrictMode -Version Latest; try { $LASTEXITCODE } catch { <unsafe edit> }", FAIL, "unprotected"
    ),
    "an unknown command with a harmless verb": Script(
        "<edit>; Write-RegistryValue Port 82", INCONCLUSIVE, "unsupported-command"
    ),
    "a static property of an unknown type": Script(
        "<edit>; [Vendor.Settings]::Timeout = 30", INCONCLUSIVE, "unsupported-command"
    ),
    "a script block that is passed to a method": Script(
        "<edit>; [regex]::Replace('a', 'a', { <unsafe edit> })", INCONCLUSIVE, "unsupported-command"
    ),
    "a script block that is passed to -replace": Script(
        "<edit>; 'a' -replace 'a', { <unsafe edit> }", INCONCLUSIVE, "unsupported-command"
    ),
    "a harmless comment on an edit": Script(
        "<edit>; icm (Read-Host) { <edit> } # failsim: harmless", INCONCLUSIVE, "unknown-value"
    ),
    "a harmless comment on reg.exe behind Start-Process": Script(
        '<edit>; Start-Process reg.exe "import $(Read-Host)" -Wait # failsim: harmless', INCONCLUSIVE, "unknown-value"
    ),
    "a stop right after regedit, for which PowerShell does not wait": Script(
        "regedit /s port.reg; <stop>",
        INCONCLUSIVE,
        "needs-edit",
        "runs in the background",
        files={"port.reg": reg_file(r"[HKEY_LOCAL_MACHINE\SOFTWARE\App]", '"Port"=dword:00000051')},
    ),
    "a harmless comment on the Stop method of a service": Script(
        """
        (Get-Service (Read-Host)).Stop() # failsim: harmless
        <edit>
        """,
        INCONCLUSIVE,
        "unknown-value",
    ),
    "a setting that can keep the Cluster service from starting": Script(
        r"icm A, B { Set-ItemProperty HKLM:\SYSTEM\CurrentControlSet\Services\ClusSvc Start 1 }",
        INCONCLUSIVE,
        "unsupported-command",
        "from starting",
    ),
    "a script that costs the quorum": Script(
        "Restart-Computer B, C -Force", FAIL, "quorum-lost", cluster=cluster("ABC", release="2008 R2", groups={})
    ),
    "an edit that a second role's checkpoint reverts": Script(
        "<edit>",
        FAIL,
        "shared-key",
        cluster=cluster(
            groups=app(Svc=SERVICE) | {"Web": {"owner": "B", "resources": {"Site": {"checkpoints": [r"SOFTWARE\App"]}}}}
        ),
    ),
    "an edit that is safe only on the owner node, with --any-owner": Script(
        "<edit>", FAIL, "wrong-node", any_owner=True
    ),
    "a risky setting, with --strict": Script(
        "Get-ClusterResource Sales | Set-ClusterParameter LeaseTimeout 40000",
        FAIL,
        "risky-setting",
        cluster=sql_cluster(sql_server={"availability_group": "Sales"}),
        strict=True,
    ),
    "an empty value name": Script(
        "Set-ItemProperty <key> -Name $unset -Value 1", INCONCLUSIVE, "unsupported-command", "nonempty -Name"
    ),
    "an optional write that the script reads back through a network name": slow(
        Script(
            r"""
        $agent = 'HKLM:\SOFTWARE\Agent'
        if (Get-Process P0) { foreach ($n in 'A', 'B') { Invoke-Command $n { Set-ItemProperty $using:agent Level 5 } } }
        foreach ($n in 1..3) { if (Get-Process "P$n") { Set-ItemProperty <key> "V$n" 1 } }
        if (Get-Process P4) { <edit> }
        elseif ((reg query \\VS\HKLM\SOFTWARE\Agent /v Level) -match '0x1') { <unsafe edit> }
        exit 0
        """,
            FAIL,
            "unprotected",
            cluster=cluster(groups=app(Svc=SERVICE, VS={"type": "Network Name", "parameters": {"Name": "VS"}})),
        )
    ),
}


@each_row(WRONG_PASSES)
def test_no_longer_passes(row):
    row.verify()
