"""Cached checks of a script under one disturbance, on a two-node cluster."""

from __future__ import annotations

from functools import cache

import failsim
from failsim.explore.check import check
from failsim.explore.check_result import Check
from tests.support.clusters import ONE_ROLE
from tests.support.disturbances import disturbed_scenarios

SECOND = 1_000_000
CLUSTER = ONE_ROLE.steps("Get-Cluster").load()
EDIT = "Set-ItemProperty HKLM:\\SOFTWARE\\R Port 81\n"
LOOKUP = "$owner = (Get-ClusterGroup G).OwnerNode.Name\n"


@cache
def disturbed(script: str, what: str) -> Check:
    return check(dict(disturbed_scenarios(failsim.runbook("a.ps1", CLUSTER, text=script)))[what])
