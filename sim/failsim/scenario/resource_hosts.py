"""The roles that can share a resource host process (RHS) with a file share witness. Processes are not simulated.

SeparateMonitor is 0 by default (Microsoft Learn, "SeparateMonitor"), and Server 2008 then has one process for all.
2008 R2 isolates the core group (Microsoft's clustering blog, 2009-06-26). Yet a hung witness has since taken an
availability group down (joshthecoder.com, 2018-12-03).

Assumed:  from 2008 R2, this affects no other type.
"""

from failsim.cluster.plan import ClusterPlan, ResourceType
from failsim.cluster.votes import Model
from failsim.history.names import RoleNames
from failsim.syntax.sequences import distinct

SEPARATE_MONITOR = "SeparateMonitor"


def list_roles_beside_witness(plan: ClusterPlan) -> RoleNames:
    shared = {
        name: each
        for name, each in plan.resources.items()
        if each.read_property(SEPARATE_MONITOR) == 0
        or not (each.read_property(SEPARATE_MONITOR) or name in plan.separate_monitors)
    }
    if plan.quorum.model is not Model.NODE_AND_SHARE or plan.witness_resource not in (None, *shared):
        return ()
    exposed = [each for each in shared.values() if each.online and each.spec.has_settings]
    if plan.since("2008 R2"):
        exposed = [each for each in exposed if each.type is ResourceType.SQL_SERVER_AVAILABILITY_GROUP]
    return distinct(each.group for each in exposed)
