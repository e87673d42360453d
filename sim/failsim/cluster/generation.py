"""What makes a generation of the product, as data: its numbers with their sources, and what it does otherwise.

A generation has releases; most numbers are the same in all of them, and where one is not, `since` says from which
release on. The data themselves are in `failsim.cluster.profiles`, a file for each generation.

Units:    a timer is in microseconds of simulated time; properties are in the units of `failsim.cluster.properties`.
Assumed:  what is marked so: no document gives the number, or none gives it for this generation.
"""

from __future__ import annotations

from enum import StrEnum

import msgspec

from failsim.checkpoint.obligations import Obligations

MILLISECOND = 1_000
SECOND = 1_000_000
MINUTE = 60 * SECOND

NEVER = 0xFFFFFFFF
"""In RetryPeriodOnFailure: no retry; in a failback window: none; in FailoverThreshold: all nodes but one; in a poll
interval: the resource type's."""

STAGES = ("regroup_activate", "regroup_closing", "regroup_pruning", "regroup_cleanup_1", "regroup_cleanup_2")
"""The timers of the stages of a regroup (`failsim.cluster.regroup`)."""
UNTIMED = "the duration of regroup stages is not documented (fact 76); only arbitration takes time"


class Profile(StrEnum):
    """A generation of the product; decides behaviour, never vocabulary."""

    NT4 = "nt4"
    WSFC = "wsfc"


class Since(msgspec.Struct, frozen=True):
    """From this release on, the number is another."""

    release: str
    value: int
    source: str
    assumed: bool = False


class Number(msgspec.Struct, frozen=True):
    """One documented number of the generation's first release, its source, and what it became."""

    value: int
    source: str
    assumed: bool = False
    since: tuple[Since, ...] = ()


class Images(StrEnum):
    """Where a generation keeps the images of registry checkpoints."""

    QUORUM_DISK = "on the quorum disk"
    DATABASE = "with the cluster database"


class Generation(msgspec.Struct, frozen=True, kw_only=True):
    """One generation of the product.

    `releases`: each release, the oldest first, with the version that `cluster /version` shows; `release` is the one
    that is meant where nobody names one. `log_source`: who its entries in the system event log are from.
    `timers`, `counts`: what `timing:` of a scenario sets. `resource`, `group`: common properties nobody has set.
    `quorum`: 1 where the release has the feature switched on (`failsim.cluster.votes`).
    `obligations`: when its engine saves. `images`: where to, with the source of that.
    """

    name: Profile
    releases: dict[str, str]
    release: str
    log_source: str
    timers: dict[str, Number]
    counts: dict[str, Number]
    resource: dict[str, Number]
    group: dict[str, Number]
    quorum: dict[str, Number]
    obligations: Obligations
    images: Images
    images_source: str

    def at(self, number: Number, release: str) -> Number:
        """The number as the release has it, with the source of that."""
        order = list(self.releases)
        found = number
        for each in number.since:
            if order.index(each.release) <= order.index(release):
                found = Number(each.value, each.source, each.assumed)
        return found
