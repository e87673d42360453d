"""A small patch night, and its merged search for availability."""

from failsim.api import as_scenario
from failsim.explore.checker.assumptions import initial_assumptions
from failsim.explore.checker.availability import search_availability
from failsim.explore.checker.search import ALL
from failsim.explore.checker.strategy import CheckJob
from failsim.explore.runs.endings import Endings
from tests.support import builder

CRASH = {"fault": "crash", "node": "B", "for": "3min"}


def night(nodes="AB", patched="A", may=CRASH, limit="1h", **more):
    draft = builder.nodes(*nodes, release=2022, quorum={"model": "CloudWitness", "witness": "store"})
    draft = draft.role("Role", owner="A").resource("Role", "App").having(may=[may])
    for node in patched:
        drain, resume = f"Suspend-ClusterNode {node} -Drain -Wait", f"Resume-ClusterNode {node}"
        draft = draft.steps(drain, builder.fault("reboot", node), builder.wait("5min"), resume)
    return as_scenario(draft.expect(roles={"Role": {"max_downtime": limit}}) | more)


def search(scenario, reductions=ALL, working=lambda: None):
    def explore(search):
        search.endings = Endings()
        search.explore(working)

    work = CheckJob(scenario, reductions=reductions, assumptions=initial_assumptions(scenario))
    return search_availability(work, explore, merges_at=1)[0]
