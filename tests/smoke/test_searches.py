"""Corrected wrong passes: `check`, `sweep` and `blame`.

`cases: all` and a cluster without roles make a check cheaper: they skip searches that do not decide its verdict.
"""

from tests.smoke.tables import (
    CLOUD_WITNESS,
    FAIL,
    INCONCLUSIVE,
    NO_WITNESS,
    Check,
    Command,
    Sweep,
    app,
    cluster,
    each_row,
    scenario,
    slow,
)

APART = {"properties": {"AntiAffinityClassNames": ["db"]}, "preferred_owners": ["A", "B", "C", "D"]}
EDIT_ON_PASSIVE_NODE = """
steps: [{at: {between: [1s, 9s]}, on: B, do: '<edit>', as: edit}]
expect: {writes: {edit: kept}}
"""

WRONG_PASSES = {
    "a stall that begins just before a heartbeat between sites": Check(
        """
        steps: [{at: 10s, fault: freeze, node: A, for: 9500ms}]
        expect: {roles: {App: {max_failovers: 0}}}
        """,
        FAIL,
        "failover",
        cluster(
            sites={"East": ["A"], "West": ["B"]},
            quorum=CLOUD_WITNESS | {"witness_owner": "B"},
            properties={"CrossSiteDelay": 2000, "CrossSiteThreshold": 5},
        ),
    ),
    "a fault after a chain of steps": slow(
        Check(
            """
        steps: [{at: 30s, do: Get-ClusterGroup}, {at: +90s, do: '<edit>', as: edit}]
        may: [{fault: crash, node: A}]
        expect: {writes: {edit: [kept, rejected]}}
        """,
            FAIL,
            "lost (unsaved)",
            cluster("A"),
        )
    ),
    "an impossible name under choices:": Command(
        "check scenario.yaml --jobs 1",
        2,
        "'may/7/1' does not vary",
        files={"scenario.yaml": scenario("steps: [{do: <stop>}]\nchoices: {may/7/1: 1}")},
    ),
    "a race after a checkpoint that the script adds": slow(
        Check(
            r"""
        steps:
          - {script: 'Add-ClusterCheckpoint -ResourceName Svc -RegistryCheckpoint SOFTWARE\App; <stop> -Wait 0; <edit>'}
        expect: {changes: survive}
        """,
            FAIL,
            "stranded (offline-edit)",
            cluster("A", groups=app(Svc={})),
        )
    ),
    "the first node as the only holder of the witness": Check(
        """
        steps: [{fault: partition, between: [[A], [B]]}]
        until: 40s
        expect: {nodes: {A: Up}}
        """,
        FAIL,
        "A: expected Up, found Down",
        cluster(groups={}),
    ),
    "the first node as the only next holder of the witness": Check(
        """
        steps: [{do: Stop-ClusterNode C}, {fault: partition, between: [[A], [B]]}]
        until: 40s
        expect: {nodes: {A: Up}}
        """,
        FAIL,
        "A: expected Up, found Down",
        cluster("ABC", groups={}, quorum=CLOUD_WITNESS | {"witness_owner": "C"}),
    ),
    "only one end of a cut link": Check(
        """
        steps: [{fault: partition, between: [[A], [B]]}]
        until: 40s
        expect: {nodes: {A: Up}}
        """,
        FAIL,
        "A: expected Up, found Down",
        cluster("ABC", groups={}, quorum=NO_WITNESS),
    ),
    "only one winner among anti-affined roles": Check(
        """
        steps: [{fault: crash, node: [A, B]}]
        expect: {roles: {App: {online: true}}}
        """,
        FAIL,
        "App: expected online",
        cluster(
            "ABCD",
            quorum=CLOUD_WITNESS | {"witness_owner": "C"},
            properties={"ClusterEnforcedAntiAffinity": 1},
            groups={
                "App": {"owner": "A", **APART, "resources": {"Svc": {"possible_owners": ["A", "C"]}}},
                "Web": {"owner": "B", **APART, "resources": {"Site": {}}},
            },
        ),
    ),
    "a sweep with an unsupported command": Sweep(
        """
        steps: [{script: '<edit>; Sync-AppSettings'}]
        expect: {changes: survive}
        """,
        INCONCLUSIVE,
        "does not simulate Sync-AppSettings",
        seeds=2,
        jobs=1,
    ),
    "a sweep in which no change runs": Sweep(
        """
        steps: [{script: 'if ($false) { <edit> }'}]
        expect: {changes: survive}
        """,
        INCONCLUSIVE,
        "none of the script's registry changes ran",
        seeds=2,
        jobs=1,
    ),
    "a loss map with a failed expectation": Command(
        "check scenario.yaml --map edit --jobs 1",
        1,
        "is stranded if it is set at any time",
        files={"scenario.yaml": scenario(EDIT_ON_PASSIVE_NODE)},
    ),
    "blame with an unsupported command": Command(
        "blame scenario.yaml",
        3,
        "does not simulate Sync-AppSettings",
        files={"scenario.yaml": scenario("steps: [{script: Sync-AppSettings}]")},
    ),
    "blame for a loss without a label or a fix": Command(
        "blame scenario.yaml --at-most 1",
        1,
        "Port = 81 is LOST (checkpoint-damaged)",
        "No fix was found",
        files={
            "scenario.yaml": scenario("steps: [{do: '<edit>'}, {at: 10s, fault: disk-loss, node: A}]", cluster("A"))
        },
    ),
}


@each_row(WRONG_PASSES)
def test_no_longer_passes(row):
    row.verify()
