"""Corrected wrong passes: scripts that keep their change only with lucky timing."""

from tests.smoke.tables import FAIL, INCONCLUSIVE, SERVICE, Script, app, cluster, each_row, slow, sql_cluster

WRONG_PASSES = {
    "an edit after net stop": Script("net stop AppSvc; <edit>; net start AppSvc", INCONCLUSIVE, "conditional-loss"),
    "an edit after a stop that it does not wait for, with --check": slow(
        Script("<stop> -Wait 0; <edit>", FAIL, "offline-edit", cluster=cluster("A"), check=True)
    ),
    "an edit after a drain during a move": Script(
        "Move-ClusterGroup App -Node B -Wait 0; Suspend-ClusterNode A -Drain -Wait; <edit>", FAIL, "wrong-node"
    ),
    "an edit after a wait with a time limit, which a slow disk outlasts": slow(
        Script(
            "Stop-ClusterResource Disk; <start> -Wait 60; <edit>",
            FAIL,
            "pending-edit",
            cluster=cluster("A", groups=app(Disk={"type": "Physical Disk"}, Svc=SERVICE | {"depends_on": ["Disk"]})),
        )
    ),
    "a drain of all nodes at once": Script(
        "<edit>; icm A, B { Suspend-ClusterNode $env:COMPUTERNAME -Drain -Wait; Resume-ClusterNode $env:COMPUTERNAME }",
        INCONCLUSIVE,
        "needs-edit",
    ),
    "an edit after a move with an open destination": Script(
        "Move-ClusterGroup App; icm B { <edit> }", FAIL, "wrong-node", cluster=cluster("ABC")
    ),
    "a move of a value out of a checkpointed key during a stop": Script(
        r"<stop> -Wait 0; Move-ItemProperty <key> -Name Port -Destination HKLM:\SOFTWARE\Agent",
        FAIL,
        "offline-edit",
        cluster=cluster("A"),
    ),
    "a write that only a time-out reaches": Script(
        """
        <edit>
        Stop-ClusterResource Svc -Wait 10
        if ((Get-ClusterResource Svc).State -ne 'Offline') { <unsafe edit> }
        """,
        FAIL,
        "unprotected",
    ),
    "copies of a remote block that race over the role": Script(
        "icm A, B { <edit>; <stop>; <start> }", INCONCLUSIVE, "needs-edit", "all nodes at once"
    ),
    "a Start of SMO while its Stop is still pending": Script(
        """
        $engine = (New-Object Microsoft.SqlServer.Management.Smo.Wmi.ManagedComputer).Services['MSSQL$PAY']
        $engine.Stop(); $engine.Start()
        """,
        FAIL,
        "rejected",
        cluster=sql_cluster(),
    ),
    "a slow start while the script waits for another resource": slow(
        Script(
            """
        <edit>; <stop>; Stop-ClusterResource Cache
        <start> -Wait 0; Start-ClusterResource Cache; Start-Sleep 5
        <stop>; <start>
        """,
            FAIL,
            "rejected",
            cluster=cluster("A", groups=app(Svc=SERVICE, Cache={})),
            check=True,
        )
    ),
    "a write that only a move reaches, in a role with an offline resource": slow(
        Script(
            "<edit>; if ((Get-ClusterGroup App).OwnerNode.Name -ne $env:COMPUTERNAME) { <unsafe edit> }",
            FAIL,
            "unprotected",
            cluster=cluster(groups=app(Svc=SERVICE, Old={"state": "Offline"})),
        )
    ),
}


@each_row(WRONG_PASSES)
def test_no_longer_passes(row):
    row.verify()
