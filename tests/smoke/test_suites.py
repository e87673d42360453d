"""Corrected wrong passes: changes to a cluster that its generated suite missed."""

from pathlib import Path

from tests.support.runs import run_once

FILES = {
    "cluster.yaml": "cluster: {release: 2022, nodes: [A, B, C], roles: {Shop: {service: Till}}}",
    "roles.csv": "role,kind,item,value\n,nodes,voters,A B\n,nodes,nodes without a vote,C\n",
    "records.yaml": "cluster: cluster.yaml\ntable: roles.csv\nfor_each: record\nproblems: <losses>",
}


def test_a_returned_vote_fails():
    for name, text in FILES.items():
        Path(name).write_text(text, "utf-8")
    (failure,) = run_once("records.yaml::cluster").failures
    assert "the voters were A, B, and are now A, B, C" in failure
