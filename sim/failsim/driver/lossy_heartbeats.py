"""Skips the heartbeats on a lossy network that cannot have an effect.

Each heartbeat is lost or not by a choice of its own, but only a *streak* of consecutive losses on one link has an
effect. A choice depends only on its name, so the next streak can be found in advance. As in the Boyer-Moore string
search, one heartbeat that arrives rules out every streak that would contain it, so most are never drawn.

Holds:    the history is the same as if every heartbeat were simulated. Skipped losses are not in `Choices.taken`: in a
          replay, those heartbeats arrive.
Units:    microseconds of simulated time.
"""

from failsim.cluster.conditions import lossy_links
from failsim.cluster.membership import MISSES_TO_REPORT, HearNode
from failsim.cluster.network import NetworkLink
from failsim.cluster.properties import earliest_thresholds
from failsim.driver.core.world import World

LOOKAHEAD = 3_600_000_000
"""The longest skip. It bounds the search on one link that an earlier streak on another makes useless."""

PAUSE = 20_000_000
"""The time between two attempts to skip, which gain nothing while streaks are frequent."""


class _UpcomingHeartbeats:
    """The heartbeats of one link, numbered from 1 for the next. The last `missed` before it were lost."""

    def __init__(self, world: World, link: NetworkLink, missed: int) -> None:
        self.choices, self.link, self.missed = world.choices, link, missed
        self.loss = world.cluster.loss_on(link)
        # One loss before the threshold, the order of simultaneous heartbeats becomes a choice (`HearNode.touches`).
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
        last, missed = 0, self.missed
        while missed < self.streak:
            last += self.streak - missed
            if last > most:
                return most
            missed = self.count_missed(last)
        return max(0, last - 1)

    def skip(self, beats: int) -> int:
        """Skip heartbeats, and return the new count of missed ones. A replay needs those, so they are picked."""
        missed = self.count_missed(beats)
        self.choices.skip(self.link.loss_choice, self.loss.of, beats, picked=min(missed, beats))
        return missed


def skip_harmless_heartbeats(world: World, until: int) -> None:
    """Skip the heartbeats before the next streak, the next other effect, or `until`, whichever is first."""
    cluster, horizon = world.cluster, min(until, world.now + LOOKAHEAD)
    detectors = []
    for pending in world.clock.flights:
        if pending.timer is None and not pending.on_disk:
            continue
        operation, due = pending.running.operation, pending.due or world.now
        if isinstance(operation, HearNode) and not (cluster.silent(operation.node) or cluster.outcasts(operation.node)):
            counts, links = dict(operation.missed), sorted(lossy_links(cluster, operation.node))
            upcoming = [_UpcomingHeartbeats(world, link, counts.pop(link, 0)) for link in links]
            if upcoming and not counts:
                detectors.append((pending, operation.node, due, upcoming))
                continue
        horizon = min(horizon, due)

    def list_beats(node: str, due: int) -> range:
        return range(due, horizon, world.beats.interval_of(("heartbeat", node)))

    for _, node, due, upcoming in detectors:
        for heartbeats in upcoming:
            beats = list_beats(node, due)
            horizon = min(horizon, due + beats.step * heartbeats.count_harmless(len(beats)))

    for pending, node, due, upcoming in detectors:
        if beats := list_beats(node, due):
            missed = tuple((each.link, count) for each in upcoming if (count := each.skip(len(beats))))
            successor = HearNode(None, node, missed)
            world.clock.cancel(pending.running.number)
            world.end(pending.running)
            world.start(successor, pending.running.because)
            waiting = world.find_pending(successor)
            assert waiting is not None
            world.clock.reschedule(waiting, beats[-1] + beats.step - world.now, waiting.order)
