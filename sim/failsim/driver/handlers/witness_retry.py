"""The retry of a failed witness, which both a change of membership and a change of configuration can start."""

from msgspec.structs import replace

from failsim.cluster.membership import RetryWitness
from failsim.driver.core.world import World
from failsim.history.events import EventIds


def set_witness_stopped(world: World, *, stopped: bool) -> None:
    """Take the witness offline or bring it online, for a command. A start does not wait for the next retry."""
    cluster = world.cluster
    if not cluster.plan.quorum.can_stop_witness or cluster.witness_stopped == stopped:
        return
    world.changed(replace(cluster, witness_stopped=stopped))
    if not stopped and cluster.quorum_owner is not None:
        world.kill(lambda operation: isinstance(operation, RetryWitness))
        world.start(RetryWitness(None, cluster.quorum_owner), ())


def retry_failed_witness(world: World, because: EventIds) -> None:
    """If the witness has failed, have the core group's owner retry it (MSDN witnessrestartinterval)."""
    cluster = world.cluster
    owner = world.cluster.quorum_owner
    has_failed = cluster.counts_votes and cluster.plan.quorum.has_witness and not cluster.witness_online
    if has_failed and owner is not None and not cluster.reaches_witness(owner):
        world.start(RetryWitness(None, owner), because)
