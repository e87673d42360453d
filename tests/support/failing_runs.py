"""Small failing scenarios, for the tests of causes and next steps."""

import failsim
from failsim.report.result_summary import summarize_run
from tests.support.runs import run_once

CRASH, FAIL = "{at: 60s, fault: crash, node: A}", "{at: 60s, fault: fail, resource: Web}"
GLITCH = "{at: 60s, fault: partition, node: A, for: 6s}"
ONLINE, QUICK = "roles: {App: {online: true}}", "roles: {App: {max_downtime: 40s}}"
STAYS = "roles: {App: {max_failovers: 0}}"
ROLE = "groups: {App: {resources: {Disk: {type: Physical Disk}, Web: {%s}}}}"
APP = f"nodes: [A, B], {ROLE}"
PLAIN = APP % ""
SLOW = f"{PLAIN}, properties: {{SameSubnetThreshold: 120}}"
SITES = f"sites: {{East: [A], West: [B]}}, {ROLE % ''}"
SQL = "nodes: [A, B], sql_server: {version: 2022, network_name: FCI, role: App}"


def scenario(cluster, steps, expect):
    cluster = f"release: 2022, quorum: {{model: NodeAndDiskMajority}}, {cluster}"
    return failsim.loads(f"cluster: {{{cluster}}}\nsteps: [{steps}]\nexpect: {{{expect}}}")


def summarize(cluster, steps, expect):
    return summarize_run(run_once(scenario(cluster, steps, expect)))
