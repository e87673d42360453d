"""Corrected wrong passes: design reviews with `failsim survive`."""

from tests.smoke.tables import CLOUD_WITNESS, Command, app, cluster, each_row, scenario, slow, sql_cluster

SITES = {"East": ["A"], "West": ["B"]}
PLAIN = app(Svc={})
DISK = app(Data={"type": "Physical Disk"})
SLOW_POLLS = {"LooksAlivePollInterval": 70_000, "IsAlivePollInterval": 70_000}


def survive(options, exit_code, reason, **clusters):
    """Return the row for a review of the cluster `new`. Each cluster is saved under its keyword."""
    files = {f"{name}.yaml": scenario(cluster=each) for name, each in clusters.items()}
    return Command(f"survive new.yaml --jobs 1 --no-suggest {options}", exit_code, reason, files=files)


WRONG_PASSES = {
    "--require single with one data disk": slow(
        survive("--require single", 1, "down after a failure of storage Data", new=cluster(groups=DISK))
    ),
    "--require storage if a listed disk may not be the data disk": survive(
        "--require storage",
        0,
        "Backup takes the place of the generated Cluster Disk 1",
        new=sql_cluster(
            groups={"SQL Server (PAY)": {"resources": {"Backup": {"type": "Physical Disk"}}}},
            storage={"SAN": {"holds": ["Backup"], "redundant": True}, "Other": {"holds": ["witness"]}},
        ),
    ),
    "--require storage with a disk that has its role's name": survive(
        "--require storage",
        2,
        "network name takes the role's name",
        new=cluster(groups={"App": {"service": "S", "disks": ["App"], "address": "10.0.0.5"}}),
    ),
    "--require site with a disk that has no site": survive(
        "--require site",
        3,
        "site of storage Data is unknown",
        new=cluster(groups=DISK, sites=SITES, quorum=CLOUD_WITNESS),
    ),
    "--require site with a site that has only the witness": survive(
        "--require site",
        1,
        "down after a failure of site Third",
        new=cluster(groups=PLAIN, sites=SITES | {"Third": ["witness"]}, quorum={"model": "DiskOnly"}),
    ),
    "--require site with a witness site before Server 2008": survive(
        "--require site",
        2,
        "needs Server 2008",
        new=cluster(release=2003, sites={"East": ["A", "witness"], "West": ["B"]}),
    ),
    "--baseline if a failover can now lose data": slow(
        survive(
            "--baseline old.yaml --within 1ms",
            1,
            "possible data loss: App",
            old=sql_cluster(sql_server={"availability_group": "App"}),
            new=sql_cluster(sql_server={"availability_group": "App", "replicas": {"B": {"commit": "asynchronous"}}}),
        )
    ),
    "--baseline if a role's service is now offline": slow(
        survive(
            "--baseline old.yaml",
            3,
            "Svc online",
            old=cluster(groups=app(Svc={}, Address={"type": "IP Address"})),
            new=cluster(groups=app(Svc={"state": "Offline"}, Address={"type": "IP Address"})),
        )
    ),
    "--baseline if the former primary is now asynchronous": slow(
        survive(
            "--baseline old.yaml --within 1ms",
            1,
            "possible data loss: App",
            old=sql_cluster("ABC", {"availability_group": "App"}),
            new=sql_cluster("BAC", {"availability_group": "App", "replicas": {"A": {"commit": "asynchronous"}}}),
        )
    ),
    "--max-downtime if a slow poll must notice a cut link to storage": slow(
        survive(
            "--require link --max-downtime 60s",
            1,
            "after a failure of link East-Third",
            new=cluster(
                groups=app(Data={"type": "Physical Disk", "properties": SLOW_POLLS}),
                sites=SITES | {"Third": ["witness"]},
                storage={"SAN": {"holds": ["Data"], "sites": ["Third"]}},
                quorum=CLOUD_WITNESS,
            ),
        )
    ),
}


@each_row(WRONG_PASSES)
def test_no_longer_passes(row):
    row.verify()
