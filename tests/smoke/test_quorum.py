"""Corrected wrong passes: witnesses, votes and split brains."""

from tests.smoke.tables import CLOUD_WITNESS, FAIL, INCONCLUSIVE, NO_WITNESS, Run, app, cluster, each_row, slow

CRASH_A = """
steps: [{fault: crash, node: A}]
expect: {quorum: kept}
"""
DISK_WITNESS = {"model": "NodeAndDiskMajority", "witness": "Q"}


def share_on(server):
    return {"model": "NodeAndFileShareMajority", "witness": rf"\\{server}\Witness"}


WRONG_PASSES = {
    "a quorum section without a release": Run(
        """
        steps: [{fault: crash, node: [A, B]}]
        expect: {roles: {App: {online: true}}}
        """,
        FAIL,
        "lost quorum: 1 of 3 votes",
        {"cluster": {"nodes": ["A", "B", "C"], "quorum": NO_WITNESS, "groups": app(Svc={})}},
    ),
    "a failed witness disk that the quorum section spells in another case": Run(
        """
        steps: [{fault: unavailable, storage: q}, {at: 5s, fault: crash, node: B}]
        expect: {quorum: kept}
        """,
        FAIL,
        "found lost",
        cluster(quorum=DISK_WITNESS, groups=app(q={"type": "Physical Disk"})),
    ),
    "witness: none as the name of a disk": Run(
        CRASH_A, FAIL, "lost quorum: 1 of 2 votes", cluster(quorum={"witness": "none", "dynamic": False})
    ),
    "a new witness share on the lost server, under its short name": Run(
        r"""
        steps:
          - {fault: share-offline}
          - {do: 'Set-ClusterQuorum -FileShareWitness \\files\New'}
          - {at: 1min, fault: crash, node: A}
        expect: {quorum: kept}
        """,
        FAIL,
        "1 of 3 votes (the witness is offline)",
        cluster(quorum=share_on("files.example.com")),
    ),
    "the vote of a witness that is Offline": Run(
        CRASH_A,
        FAIL,
        "1 of 3 votes (without the witness)",
        cluster(
            quorum=DISK_WITNESS,
            groups={"Cluster Group": {"resources": {"Q": {"type": "Physical Disk", "state": "Offline"}}}},
        ),
    ),
    "the vote of a witness whose disk is unavailable": Run(
        """
        steps: [{fault: unavailable, resource: Q}, {at: 1s, fault: crash, node: A}]
        expect: {quorum: kept}
        """,
        FAIL,
        "1 of 3 votes (without the witness)",
        cluster(quorum=DISK_WITNESS, groups={"Cluster Group": {"resources": {"Q": {"type": "Physical Disk"}}}}),
    ),
    "the vote of a moved witness whose new storage fails": Run(
        """
        steps:
          - {do: Set-ClusterQuorum -DiskWitness Q2}
          - {at: 1min, fault: unavailable, storage: New}
          - {fault: crash, node: A}
        expect: {quorum: kept}
        """,
        FAIL,
        "1 of 3 votes (the witness is offline)",
        cluster(
            quorum=DISK_WITNESS,
            storage={"Old": {"holds": ["witness"]}, "New": {"holds": ["Q2"]}},
            groups={"Available Storage": {"resources": {"Q2": {"type": "Physical Disk"}}}},
        ),
    ),
    "the vote of a witness share on the crashed node": Run(
        CRASH_A, FAIL, "1 of 3 votes (the witness is offline)", cluster(quorum=share_on("A"))
    ),
    "a crash after a vote is removed": Run(
        """
        steps: [{do: (Get-ClusterNode B).NodeWeight = 0}, {at: 1min, fault: crash, node: A}]
        expect: {quorum: kept}
        """,
        FAIL,
        "1 of 2 votes (including the witness; B has NodeWeight 0",
        cluster(quorum=share_on("FILES")),
    ),
    "the vote of a witness share on a stopped role": Run(
        """
        steps: [{do: Stop-ClusterGroup App}, {fault: crash, node: A}]
        expect: {quorum: kept}
        """,
        FAIL,
        "1 of 3 votes (the witness is offline)",
        cluster(quorum=share_on("FILES"), groups=app(FILES={"type": "Distributed Network Name"})),
    ),
    "a witness that is reached through an internal network": Run(
        """
        steps: [{fault: unavailable, network: Public}, {fault: crash, node: A}]
        expect: {quorum: kept}
        """,
        FAIL,
        "1 of 3 votes (without the witness)",
        cluster(quorum=CLOUD_WITNESS, networks={"Public": {"role": "mixed"}, "Private": {"role": "internal"}}),
    ),
    "a minority after another node fails late in a regroup": Run(
        """
        steps: [{at: 10500ms, fault: crash, node: B}, {at: 17s, fault: crash, node: A}]
        expect: {quorum: kept}
        """,
        FAIL,
        "lost quorum: 1 of 3 votes",
        cluster("ABC", release="2012 R2", timing={"regroup_cleanup_1": "5s", "regroup_cleanup_2": "5s"}),
    ),
    "a node whose heartbeats a lossy network drops": Run(
        """
        steps: [{fault: network-loss, share: 99%}]
        until: 1min
        expect: {nodes: {all: Up}}
        """,
        FAIL,
        "B: expected Up, found Down",
        cluster(timing={"heartbeats_missed": 10}),
        seed=1,
    ),
    "a write of which only the other side of a split brain is left": Run(
        """
        steps:
          - {at: 10s, fault: partition, between: [[A, B], [C]]}
          - {at: 2min, on: C, do: Start-ClusterNode -ForceQuorum}
          - {at: 150s, on: C, do: '<edit>', as: edit}
          - {at: 3min, fault: crash, node: C}
        expect: {writes: {edit: kept}}
        """,
        INCONCLUSIVE,
        "after the split brain",
        cluster("ABC"),
    ),
    "a witness that stayed behind when the core group was already on its preferred owner": Run(
        """
        steps:
          - do: Move-ClusterGroup 'Cluster Group' -Node B
          - {at: 1min, fault: partition, between: [[A], [B]]}
        expect: {nodes: {A: Up}}
        """,
        FAIL,
        "A: expected Up, found Down",
        cluster(
            quorum=CLOUD_WITNESS,
            groups={"Cluster Group": {"preferred_owners": ["B"], "resources": {"Core": {"type": "Generic Service"}}}},
        ),
    ),
    "a second loss of the witness, which only a node without a vote still reaches": slow(
        Run(
            """
        steps:
          - {at: 1min, fault: partition, between: [[East], [Third]], for: 10s}
          - {at: 2min, fault: crash, node: B}
          - {at: 5min, fault: partition, between: [[East], [Third]]}
        expect: {quorum: kept}
        """,
            FAIL,
            "found lost",
            cluster(
                "ABC",
                quorum=CLOUD_WITNESS,
                sites={"East": ["A"], "West": ["B", "C"], "Third": ["witness"]},
                node_properties={"C": {"NodeWeight": 0}},
            ),
        )
    ),
}


@each_row(WRONG_PASSES)
def test_no_longer_passes(row):
    row.verify()
