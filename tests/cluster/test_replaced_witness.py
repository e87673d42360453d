"""`share-offline` affects the server that has the witness at that time."""

import json

import pytest

import failsim
from tests.support.runs import run_once

OFFLINE = {"fault": "share-offline"}


def move_to(server):
    return {"do": rf"Set-ClusterQuorum -FileShareWitness \\{server}\new", "on": "A"}


@pytest.mark.slow
@pytest.mark.parametrize(
    ("actions", "is_kept"),
    [
        ([move_to("other")], True),
        ([move_to("FS")], False),
        ([move_to("other"), move_to("fs")], False),
        ([move_to("other"), OFFLINE], False),
    ],
)
def test_only_a_witness_on_a_working_server_votes(actions, is_kept):
    quorum = {"model": "NodeAndFileShareMajority", "witness": r"\\fs\w", "dynamic": False}
    steps = [OFFLINE, *actions, {"fault": "crash", "node": "B"}]
    document = {
        "scenario": "A replaced witness",
        "cluster": {"release": 2022, "nodes": ["A", "B"], "quorum": quorum},
        "steps": [{"at": f"{5 * number}min", **step} for number, step in enumerate(steps, 1)],
        "expect": {"quorum": "kept"},
    }
    scenario = failsim.loads(json.dumps(document))
    assert run_once(scenario).passed is failsim.check(scenario).passed is is_kept


@pytest.mark.parametrize(
    ("witness", "host"),
    [
        ("File Share Witness", "A"),
        ("file share witness", "A"),
        (r"\\DEPARTMENT-FILE\w", "B"),
        (r"\\department-files-east.contoso.com\w", "B"),
        (r"\\other\w", None),
    ],
)
def test_every_name_of_a_share_leads_to_the_node_that_serves_it(witness, host):
    share = {"type": "File Share Witness", "parameters": {"SharePath": r"\\A\w"}}
    name = {"type": "Network Name", "parameters": {"Name": "DEPARTMENT-FILE", "DnsName": "department-files-east"}}
    cluster = {
        "release": 2022,
        "nodes": ["A", "B"],
        "quorum": {"model": "NodeAndFileShareMajority", "witness": witness},
        "groups": {
            "Cluster Group": {"resources": {"File Share Witness": share}},
            "Files": {"owner": "B", "resources": {"Name": name}},
        },
    }
    assert failsim.loads(json.dumps({"scenario": "A share", "cluster": cluster})).cluster.witness_host == host
