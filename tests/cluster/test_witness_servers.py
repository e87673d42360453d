"""The shares of one server fail together, however the cluster file and the commands name that server."""

import pytest

from tests.cluster.three_nodes import WEB, build, errors
from tests.support.runs import run_once

NAMES = {"files": 1, "FILES.example.com": 1, "other.example.com": 2, "10.0.0.1": 3, "10.0.0.2": 4}
"""The number of the server that each name stands for."""


@pytest.mark.slow
@pytest.mark.parametrize("is_collected", [False, True])
@pytest.mark.parametrize("old", ["files", "FILES.example.com", "10.0.0.1"])
def test_a_new_share_has_a_vote_only_on_another_server(old, is_collected):
    witness, groups = rf"\\{old}\Old", {"Web": WEB}
    if is_collected:  # the quorum settings name the resource, which has the path
        resource = {"type": "File Share Witness", "parameters": {"SharePath": witness}}
        witness = "File Share Witness"
        groups["Cluster Group"] = {"resources": {witness: resource}}
    quorum = {"model": "NodeAndFileShareMajority", "witness": witness}

    for new, server in NAMES.items():
        change = rf"Set-ClusterQuorum -FileShareWitness \\{new}\New"
        steps = {"fault": "share-offline"}, change, {"at": "1min", "fault": "crash", "node": "N1"}
        result = run_once(build(*steps, nodes=["N1", "N2"], quorum=quorum, groups=groups, until="5min"))
        assert errors(result) == []
        assert bool(result.availability.quorum_losses) == (server == NAMES[old])
