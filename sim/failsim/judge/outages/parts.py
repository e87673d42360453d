"""The reason for an outage as data, and the only place that words it. Decisions read the parts, never the text."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from enum import StrEnum, unique

from msgspec.structs import replace

from failsim.declarations.defaults import NEVER
from failsim.declarations.faults import FAULT_SPECS
from failsim.history.names import NodeNames
from failsim.json_types import Frozen
from failsim.judge.wording import format_clock, join_with_and

THEN = ", then "

FaultsAndEffect = tuple[tuple[str, ...], str]


@unique
class Phrase(StrEnum):
    """The kinds of part, each with its wording. `Part.describe` defines the placeholders."""

    # Faults and commands that take away a node or a vote.
    FAULTS = "{details}"
    FAULT = "{text}"  # the kind of fault, which has its wording in `FaultSpec.phrase`
    NODE_STOPPED = "{nodes} was stopped{by}"

    # Membership and votes.
    ABOUT_NODE = "{nodes} {all_details}"
    REMOVED = "{nodes} was removed from the cluster"
    QUARANTINED = "{nodes} was quarantined{until}"
    RETURNED_PAUSED = "{nodes} rejoined{at}, but was still paused"
    LOST_QUORUM_DISK = "{nodes} lost the quorum disk"
    LOST_QUORUM = "lost quorum{explanation}"
    NO_NODE = "no node is running"
    NO_QUORUM_DISK = "no node has the quorum disk"
    VOTES = "{number} of {total} votes{notes}"
    WITNESS_OFFLINE = "the witness is offline"
    WITH_WITNESS = "including the witness"
    WITHOUT_WITNESS = "without the witness"
    VOTE_REMOVED = "dynamic quorum had removed the vote of {nodes}"
    NO_WEIGHT = "{nodes} has NodeWeight 0"
    KEPT_QUORUM = "{nodes} kept quorum with {number} of {total} votes"
    FORCED = "quorum was forced on {nodes}{at}"

    # Moves and commands.
    MOVED = "moved{by}{to}"
    DRAINED = "drained{by}{to}"
    FAILED_BACK = "failed back{by}{to}"
    FAILED_OVER = "failed over{to}"
    FAILED_OVER_MANUALLY = "failed over manually{to}"
    CAME_BACK = "came back{on}"
    FOLLOWED = "waited for its instance, {resource}, to start{on}"
    TAKEN_OFFLINE = "taken offline{by}"
    EMPTIED = "its last resource was removed{by}"

    # Failures of a resource.
    FAILED_AT_START = "{resource} was Failed from the start"
    FAILED = "{resource} failed{at}{noticed}"
    PROCESS_ENDED = "the process of {resource} ended{at}{noticed}"
    NOTICED = "the cluster noticed{at}"
    BLOCKED = "{resource} was {text}{on}{at}"
    COMPONENT = "{text} {details}"  # the word `storage` or `network` before BLOCKED
    HUNG = "{resource} hung{at}"
    MACHINE_PAUSED = "{resource} was paused"
    MACHINE_UNREACHABLE = "clients could not reach {resource}"
    PAUSE_EXPIRED = "{resource} was turned off{at} (AutomaticCriticalErrorActionTimeout {number})"
    LEASE_EXPIRED = "the lease of {resource} expired{at} (LeaseTimeout {number})"
    HEALTH_CHECK_EXPIRED = "the health check of {resource} timed out{at} (HealthCheckTimeout {number})"
    NOT_NOTICED = "the cluster did not react (FailureConditionLevel {number})"
    INSTANCE_STOPPED = "SQL Server was stopped on {nodes}{by}"
    INSTANCE_KILLED = "SQL Server was killed on {nodes}{at}"
    PROCESS_STOPPED = "the process of {resource} was stopped{by}"
    BAD_VALUE = "{resource} failed on a bad registry value: {text}"
    REVERTED = "the checkpoint reverted a change{at} and the start failed again"
    FAILED_PENDING = "{resource} failed while starting or stopping"
    START_TIMED_OUT = "the start of {resource} timed out after {time} (PendingTimeout)"
    START_HUNG = "the start of {resource} hung, and timed out after {time} (PendingTimeout)"
    STAYED_FAILED = "{resource} stayed Failed{notes}"
    NOT_RESTARTED = "{resource} failed {times}, {details}"
    NOT_RESTARTED_AGAIN = "{resource} has now failed {times}, {details}"

    # The restart policy.
    SETTING = "{text} {number}"
    NO_RESTART = "RestartAction 0 allows no restart"
    OWNER_PAUSED = "its node is paused{settings}"
    RESTART_LIMIT = "restart limit reached{settings}"
    NO_FAILOVER = "RestartAction 1 allows no failover{settings}"
    FAILOVER_LIMIT = "failover limit reached{settings}"
    NO_OTHER_OWNER = "no other possible owner is up{settings}"
    RETRY = "next attempt after {time} (RetryPeriodOnFailure)"

    # Why no node started the role.
    NO_OWNER = "no possible owner is up"
    NEVER_STARTED = "no possible owner is up at that time, and the role is not started later"
    ISOLATED = "the role stayed on the isolated node (resiliency period {number} s)"
    MOVED_IDLE = "the role moved{to}, but {details}"
    RESOLVING = "after forced quorum, the role needs FORCE_FAILOVER_ALLOW_DATA_LOSS, even on its former primary replica"
    NO_AUTO_START = "the role was not started, because its Priority is 0 (No Auto Start)"
    RIVALS = "no possible owner was free of anti-affined roles (ClusterEnforcedAntiAffinity is 1)"
    MANUAL_PRIMARY = "needs a manual failover, because the primary replica, {text}, is in manual failover mode"
    NO_REPLICA = "runs no replica"
    OBSTACLES = "no other node could take the role{notes}"

    # One for each `ObstacleKind`, named after it.
    OBSTACLE_DOWN = "is down"
    OBSTACLE_SILENT = "does not respond"
    OBSTACLE_LEAVING = "is leaving the cluster"
    OBSTACLE_PAUSED = "is paused"
    OBSTACLE_QUARANTINED = "is quarantined{until}"
    OUTSIDE_SUBNET = "is outside the subnet of {resource}{text}"
    OBSTACLE_NOT_POSSIBLE_OWNER = "is not a possible owner of {resource}"
    OBSTACLE_MANUAL_FAILOVER = "is in manual failover mode"
    OBSTACLE_NOT_SYNCHRONIZED = "is not synchronized"
    OBSTACLE_ASYNCHRONOUS = "gets its data by asynchronous commit, so it needs a forced failover, which can lose data"
    OBSTACLE_SUSPENDED = "gets no data until ALTER DATABASE ... SET HADR RESUME resumes the suspended copy"
    OBSTACLE_FORCED_QUORUM = "needs FORCE_FAILOVER_ALLOW_DATA_LOSS after forced quorum"
    OBSTACLE_FAILOVER_LIMIT = "is ruled out by the failover limit"
    OBSTACLE_RESTART_ACTION = "is ruled out by the RestartAction of {resource}"
    OBSTACLE_ANTI_AFFINITY = "runs {resource} of an anti-affined role (ClusterEnforcedAntiAffinity is 1)"


_SUBJECTS = {
    Phrase.LOST_QUORUM: "the cluster ",
    **dict.fromkeys((Phrase.MOVED, Phrase.DRAINED, Phrase.TAKEN_OFFLINE), "the role was "),
    **dict.fromkeys(
        (Phrase.FAILED_BACK, Phrase.FAILED_OVER, Phrase.FAILED_OVER_MANUALLY, Phrase.CAME_BACK, Phrase.FOLLOWED),
        "the role ",
    ),
}
"""For the phrases that have no subject of their own, because other sentences use them too."""


class Part(Frozen):
    """One statement in a reason. `at`: a time in the run, in microseconds. `command`: such as `step 2` or `line 7`."""

    kind: Phrase
    nodes: NodeNames = ()
    sites: tuple[str, ...] = ()
    resource: str = ""
    at: int | None = None
    command: str = ""
    number: int = 0
    total: int = 0
    text: str = ""
    details: tuple[Part, ...] = ()

    def describe(self, *, with_times: bool = True) -> str:
        """Word the part. Most placeholders bring their preposition or punctuation, and are empty without data."""
        details = [detail.describe(with_times=with_times) for detail in self.details]
        listed = ", ".join(details)
        nodes = join_with_and([*(f"site {site}" for site in self.sites), *self.nodes])
        at = format_clock(self.at) if with_times and self.at is not None else ""
        wording = FAULT_SPECS[self.text].phrase if self.kind is Phrase.FAULT else self.kind
        return wording.format(
            nodes=nodes,
            to=nodes and f" to {nodes}",
            on=nodes and f" on {nodes}",
            resource=self.resource,
            at=at and f" at {at}",
            until=at and self._describe_end(),
            by=self.command and f" by {self.command}",
            number=self.number,
            time=format_clock(self.number),
            times="once" if self.number == 1 else f"{self.number} times",
            total=self.total,
            text=self.text,
            details=listed,
            all_details=join_with_and(details),
            noticed=at and listed and f", and {listed}",
            explanation=listed and f": {listed}",
            settings=listed and f" ({listed})",
            notes=listed and f" ({'; '.join(details)})",
        )

    def _describe_end(self) -> str:
        end = self.at or 0
        return " indefinitely" if end >= NEVER * 1_000_000 else f" until {format_clock(end)}"

    def __str__(self) -> str:
        return self.describe()

    def rename(self, nodes: Mapping[str, str], resources: Mapping[str, str]) -> Part:
        """Return the part with other names. It lists its nodes in the order of `nodes`."""
        order = [*nodes, *self.nodes].index
        details = list(self.details)
        if self.kind is Phrase.OBSTACLES:
            details.sort(key=lambda detail: [*nodes, *detail.nodes].index(detail.nodes[0]))
        return replace(
            self,
            nodes=tuple(nodes.get(node, node) for node in sorted(self.nodes, key=order)),
            resource=resources.get(self.resource, self.resource),
            details=tuple(detail.rename(nodes, resources) for detail in details),
        )


def describe_parts(parts: Iterable[Part], *, with_times: bool = True) -> str:
    """Word a reason, with a subject in each clause."""
    ordered = _put_earlier_faults_first(list(parts))
    return THEN.join(_SUBJECTS.get(part.kind, "") + part.describe(with_times=with_times) for part in ordered)


def _put_earlier_faults_first(parts: list[Part]) -> list[Part]:
    """A loss of quorum names every fault in effect, and some can be older than the start of the outage."""
    start = min(_list_times(parts[:1]), default=0)
    for index, part in enumerate(parts[1:], 1):
        if part.kind is Phrase.FAULTS and any(time < start for time in _list_times([part])):
            later = tuple(fault for fault in part.details if any(time > start for time in _list_times([fault])))
            earlier = tuple(fault for fault in part.details if fault not in later)
            rest = [replace(part, details=later)] if later else []
            return [replace(part, details=earlier), *parts[:index], *rest, *parts[index + 1 :]]
    return parts


def walk_parts(parts: Iterable[Part]) -> Iterator[Part]:
    """Yield the parts and all their details."""
    for part in parts:
        yield part
        yield from walk_parts(part.details)


def _list_times(parts: Iterable[Part]) -> Iterator[int]:
    return (part.at for part in walk_parts(parts) if part.at is not None)


def list_kinds(parts: Iterable[Part]) -> Iterator[Phrase]:
    return (part.kind for part in walk_parts(parts))


def split_faults(part: Part) -> Iterator[Part]:
    """Yield each single fault of a part, or else the part itself: "A and B crashed" is two faults."""
    if part.kind is not Phrase.FAULTS:
        yield part
        return
    for fault in part.details:
        singles = [replace(fault, nodes=(node,), sites=()) for node in fault.nodes]
        singles += (replace(fault, nodes=(), sites=(site,)) for site in fault.sites)
        yield from singles or [fault]


def separate_faults(parts: Sequence[Part]) -> FaultsAndEffect:
    """Word the sorted faults and their effect, without what depends on their order: the times and the vote count."""
    causes = parts[:1]
    effects = parts[1:]
    for index, part in enumerate(parts):
        if part.kind is Phrase.LOST_QUORUM:
            causes = parts[:index]
            effects = [Part(Phrase.LOST_QUORUM)]
    faults = {fault.describe(with_times=False) for part in causes for fault in split_faults(part)}
    return tuple(sorted(faults)), describe_parts(effects, with_times=False)
