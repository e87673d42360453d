"""Skips the heartbeats on a lossy network that cannot have an effect.

Whether a heartbeat is lost is a separate choice, but only a *streak* has an effect: enough consecutive losses on one
link to log an event or to approach the threshold for a failure. A choice depends only on its name, so later choices can
be read in advance to find the next streak.

Most are never read, as in the Boyer-Moore string search. If a streak takes 4 losses and heartbeat 4 arrives, no streak
can end before heartbeat 8, so 1 to 3 do not matter.

Invariant: the history is the same as if every heartbeat were simulated. Skipped losses are not in `Choices.taken`: in a
           replay, those heartbeats arrive.
Units:     microseconds of simulated time.
"""

from failsim.cluster.conditions import lossy_links
from failsim.cluster.membership import MISSES_TO_REPORT, HearNode
from failsim.cluster.network import NetworkLink
from failsim.cluster.properties import earliest_thresholds
from failsim.driver.core.world import World

LOOKAHEAD = 3_600_000_000
"""The longest skip. It limits wasted work: a search far ahead on one link is useless if another has a streak sooner."""

PAUSE = 20_000_000
"""The time between two attempts to skip. While streaks are frequent, more attempts would gain nothing."""


class _UpcomingHeartbeats:
    """The future heartbeats of one link. The next one has the number 1."""

    def __init__(self, world: World, link: NetworkLink, missed: int) -> None:
        self.choices = world.choices
        self.link = link
        self.missed = missed  # the consecutive losses just before heartbeat 1
        self.loss = world.cluster.loss_on(link)
        # The length of a streak. It is one less than the threshold, because from then on the order of simultaneous
        # heartbeats is a choice (`HearNode.touches`).
        self.streak = earliest_thresholds(world.plan)[link.speaker][link.listener] - 1
        if world.plan.reports_networks:
            self.streak = min(self.streak, MISSES_TO_REPORT)

    def count_missed(self, last: int) -> int:
        """Return the number of consecutive losses that end with heartbeat `last`."""
        for number in range(last, 0, -1):
            if not self.loss.loses(self.choices.peek(self.link.loss_choice, self.loss.of, number)):
                return last - number
        return last + self.missed

    def count_harmless(self, most: int) -> int:
        """Return how many of the next `most` heartbeats come before the one that completes a streak."""
        last = 0
        missed = self.missed
        while missed < self.streak:
            last += self.streak - missed  # the earliest heartbeat that could complete a streak
            if last > most:
                return most
            missed = self.count_missed(last)
        return max(0, last - 1)

    def skip(self, ticks: int) -> int:
        """Skip heartbeats, and return how many were lost in a row at the end. A replay needs those, so record them."""
        missed = self.count_missed(ticks)
        self.choices.skip(self.link.loss_choice, self.loss.of, ticks, picked=min(missed, ticks))
        return missed


def skip_harmless_heartbeats(world: World, until: int) -> None:
    """Skip the heartbeats before the next streak, the next other effect, or `until`, whichever is first."""
    cluster = world.cluster
    horizon = min(until, world.now + LOOKAHEAD)  # the time before which heartbeats can be skipped

    # Find the failure detectors that only count random losses. Any other scheduled effect limits the horizon.
    detectors = []
    for pending in world.clock.pending:
        if pending.timer is None and not pending.on_disk:
            continue
        operation = pending.running.operation
        due = pending.due or world.now
        if isinstance(operation, HearNode) and not (cluster.silent(operation.node) or cluster.outcasts(operation.node)):
            counts = dict(operation.missed)
            links = sorted(lossy_links(cluster, operation.node))
            upcoming = [_UpcomingHeartbeats(world, link, counts.pop(link, 0)) for link in links]
            if upcoming and not counts:  # only lossy links have missed heartbeats
                detectors.append((pending, operation.node, due, upcoming))
                continue
        horizon = min(horizon, due)

    def list_ticks(node: str, due: int) -> range:
        return range(due, horizon, world.ticks.interval_of(("heartbeat", node)))

    # The first streak on any link also limits the horizon.
    for _, node, due, upcoming in detectors:
        for heartbeats in upcoming:
            ticks = list_ticks(node, due)
            horizon = min(horizon, due + ticks.step * heartbeats.count_harmless(len(ticks)))

    # Replace each detector by one that has the counts at the horizon, and waits for the next heartbeat from there.
    for pending, node, due, upcoming in detectors:
        if ticks := list_ticks(node, due):
            missed = tuple((each.link, count) for each in upcoming if (count := each.skip(len(ticks))))
            successor = HearNode(None, node, missed)
            world.clock.cancel(pending.running.number)
            world.end(pending.running)
            world.start(successor, pending.running.because)
            waiting = world.find_pending(successor)
            assert waiting is not None
            world.clock.reschedule(waiting, ticks[-1] + ticks.step - world.now, waiting.order)
