"""Simulated downtime compared with formulas."""

from math import comb, exp
from typing import Any

import failsim
from failsim.explore.runs.executors import cpu_count
from tests.figures.results import Table

MTBF_HOURS = 1000


def downtime(years: int) -> Table:
    """Each year is one run. The seeds start at 0."""
    designs = {
        "One node": _static_quorum(1),
        "Static quorum, three nodes": _static_quorum(3),
        "Static quorum, five nodes": _static_quorum(5),
        "Manual failover, two nodes": _manual_failover(),
    }
    rows = []
    for title, (design, formula) in designs.items():
        found = failsim.sweep(design | {"until": "365d"}, seeds=years, jobs=cpu_count())
        simulated = 1 - found.availability.roles["Role"].uptime.mean
        shares = {"Simulated": f"{simulated:.3%}", "Formula": f"{formula:.3%}"}
        rows.append({"Design": title, "Years": years, **shares, "Difference": f"{simulated / formula - 1:+.1%}"})
    return Table(rows)


def _crashes(repair_hours: int) -> dict[str, Any]:
    rate = {"fault": "crash", "node": "each", "mtbf": f"{MTBF_HOURS}h", "repair": f"{repair_hours}h"}
    return {"failure_rates": [rate]}


def _static_quorum(nodes: int, repair_hours: int = 100) -> tuple[dict[str, Any], float]:
    """A design, and the probability that most of its nodes are down."""
    cluster = {
        "release": 2022,
        "nodes": list("ABCDE"[:nodes]),
        "quorum": {"model": "NodeMajority", "dynamic": False},
        "groups": {"Role": {"resources": {"Service": {}}}},
    }
    down = repair_hours / (MTBF_HOURS + repair_hours)
    formula = sum(comb(nodes, n) * down**n * (1 - down) ** (nodes - n) for n in range(nodes // 2 + 1, nodes + 1))
    return {"cluster": cluster, **_crashes(repair_hours)}, formula


def _manual_failover(repair_hours: int = 2, response_hours: int = 1) -> tuple[dict[str, Any], float]:
    """A design, and its downtime if the repair or the operator ends each outage, whichever is first."""
    cluster = {
        "release": 2022,
        "nodes": ["A", "B"],
        "quorum": {"model": "CloudWitness", "witness": "store"},
        "sql_server": {"version": 2022, "availability_group": "Role"},
    }
    outage = repair_hours * (1 - exp(-response_hours / repair_hours))
    design = {"cluster": cluster, "operator": {"responds_in": f"{response_hours}h"}, **_crashes(repair_hours)}
    return design, outage / (MTBF_HOURS + outage)
