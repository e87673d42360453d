"""Chooses the test files and the roles for `failsim init --suite`."""

import json
from collections.abc import Iterator
from importlib.resources import files
from pathlib import Path

from failsim.cluster.plan import ClusterPlan
from failsim.cluster.properties import resource_property
from failsim.explore.reruns.unmeasured import list_unmeasured
from failsim.gate.suite_weaknesses import DEFAULT_RETRY
from failsim.scenario.suite import subjects
from failsim.scenario.suite.rows import ALL_TESTS, Kind, fold
from failsim.scenario.suite.table import Table
from failsim.stored.suites import is_outdated

_CLUSTER = b"cluster: ../cluster.yaml"


def read_templates(cluster: str) -> dict[str, bytes]:
    """Return the bundled tests by file name. `cluster`: the path of the cluster file from their folder."""
    templates = sorted(files("failsim").joinpath("data", "suite").iterdir(), key=str)
    return {each.name: each.read_text("utf-8").encode().replace(_CLUSTER, _to_line(cluster)) for each in templates}


def _to_line(cluster: str) -> bytes:
    is_plain = all(char.isalnum() or char in "./_-" for char in cluster)
    return f"cluster: {cluster if is_plain else json.dumps(cluster, ensure_ascii=False)}".encode()


def list_outdated(tests: dict[Path, bytes], cluster: str, table: Table) -> Iterator[Path]:
    """Yield the unedited older files that can be replaced. An objective on a total would be weaker in a new file."""
    with_objective = {fold(row.test.name) for row in table.select(Kind.OBJECTIVE)}
    for path, data in tests.items():
        original = data.replace(b"\r\n", b"\n").replace(_to_line(cluster), _CLUSTER)
        if is_outdated(path.name, original) and with_objective.isdisjoint((path.stem, ALL_TESTS)):
            yield path


def choose_roles(plan: ClusterPlan, name: str | None) -> list[str]:
    """Return the roles to test: all that are online, or the one with this name or resource. Raises ValueError."""
    online = subjects.list_roles(plan)
    if not online or len(plan.nodes) < 2:
        raise ValueError("a suite needs at least two nodes, and a role that is online")
    if reserved := [role for role in online if role.startswith(("<first-", "<other-"))]:
        raise ValueError(f"the role '{reserved[0]}' reads like a node reference; rename it in the cluster file")
    if not name:
        return online
    named = [role for role in online if role.lower() == name.lower()]
    named += [role for role in online if name.lower() in map(str.lower, plan.groups[role].resources)]
    if not named:
        raise ValueError(f"cannot test '{name}'; the roles that are online are {', '.join(online)}")
    return named[:1]


def list_gaps(plan: ClusterPlan, roles: list[str]) -> Iterator[str]:
    """Yield a sentence for each part of the plan that does not apply to some of these roles."""
    roles = [role for role in roles if role.lower() not in subjects.CORE_GROUPS]
    tested = [role for role in roles if subjects.list_resources(plan, role)]
    unmeasured = {plan.resources[each.resource].group for each in list_unmeasured(plan)}
    gaps = {
        "Not tested, because the role is not online": [role for role in roles if role not in tested],
        "No move is tested, because no other node can take over": [
            role
            for role in tested
            if not (subjects.list_move_targets(plan, role) or subjects.describe_host(plan, role))
        ],
        "Assumed: an operator responds in 1 minute, because failover is manual": [
            role for role in tested if subjects.needs_operator(plan, role)
        ],
        "Real downtime can be longer, because 'timing:' lacks measured start, stop or migration times": [
            role for role in tested if role in unmeasured
        ],
    }
    yield from (f"{gap}: {', '.join(names)}" for gap, names in gaps.items() if names)
    if not subjects.quorum_needs_network(plan):
        command = "failsim survive --require cable"
        yield f"Not tested: an owner that loses all its networks, which can keep roles down. See '{command}'."
    resources = (each.name for role in tested for each in subjects.list_resources(plan, role))
    if any(resource_property(plan, name, "RetryPeriodOnFailure") == DEFAULT_RETRY for name in resources):
        yield "Windows default before Server 2022: a role that keeps failing waits an hour (RetryPeriodOnFailure)."
