"""A suite of one file whose three roles are on replicated storage, and so in one part."""

import json
from pathlib import Path

import failsim

ROLES = ("A", "B", "C")
WAIT = "{expect: {roles: {<role>: {online: true, node: <other-nodes>}}}, within: 30min}"
CRASH = "{fault: crash, node: <first-owner>}"
TEST = """
scenario: <role> fails over
cluster: ../cluster.yaml
table: roles.csv
for_each: role
limits: regression
steps: [{{wait: 1s}}, {steps}]
expect:
  quorum: kept
  roles: {{<role>: {{online: true, max_outage: <outage-limit>}}}}
"""


def write_suite(steps=(CRASH, WAIT), *, rows=(), is_replicated=True, **changes):
    """Write it into the current folder, and return its tests. A role is down for 33 s, or longer in another timing."""
    usual = {"type": "Generic Service", "timing": {"resource_online": {"between": ["5s", "15s"]}}}
    cluster = {
        "release": 2022,
        "nodes": ["N1", "N2"],
        "sites": {"East": ["N1"], "West": ["N2"], "Office": ["witness"]},
        "quorum": {"model": "NodeAndFileShareMajority", "witness": r"\\FILES\Quorum"},
        "roles": {name: usual | {"disks": [f"Disk {name}"]} | changes.get(name, {}) for name in ROLES},
    }
    if is_replicated:
        holds = [f"Disk {name}" for name in ROLES]
        cluster["storage"] = {"SAN": {"sites": ["East", "West"], "replication": "synchronous", "holds": holds}}
    Path("cluster.yaml").write_text(json.dumps({"cluster": cluster}), "utf-8")
    Path("scenarios").mkdir(exist_ok=True)
    Path("scenarios/crash.yaml").write_text(TEST.format(steps=", ".join(steps)), "utf-8")
    table = ("role,kind,item,value,comment", ",default,max_downtime,10min,", *rows)
    Path("scenarios/roles.csv").write_text("\n".join(table) + "\n", "utf-8")
    return list(failsim.find_scenarios("scenarios"))
