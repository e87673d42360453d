"""Notes about the settings of a scenario file. Like the account, they are kept beside the history, not in it."""

from collections.abc import Iterable, Iterator, Sequence

from msgspec import to_builtins

from failsim.history.events import AnyEvent, Command, DataMovement, ForcedFailover
from failsim.json_types import Frozen, JsonObject
from failsim.registry import Win32

MAX_LISTED = 10
"""Lists longer than this are summarized."""

IGNORED_SETTING, DEFAULT_RELEASE, ASSUMED_SETTING = "ignored-setting", "default-release", "assumed-setting"
POSSIBLE_DATA_LOSS = "possible-data-loss"
INEFFECTIVE_FAULT = "ineffective-fault"
_REPLICAS = "sql_server.replicas"


class ScenarioNote(Frozen):
    """A setting that has no effect or is assumed, or a missing release. `text` is the whole line that reports show."""

    code: str
    key: str
    line: int
    text: str


SYNCHRONIZED_NOTE = ScenarioNote(
    ASSUMED_SETTING,
    "timing.replica_synchronization",
    0,
    "Assumed: the replicas use synchronous commit and were synchronized when the availability group failed over. "
    "Set 'replica_synchronization' under 'timing:' to the time that a restarted replica needs to catch up.",
)


FORCED_FAILOVER_NOTE = ScenarioNote(
    POSSIBLE_DATA_LOSS,
    _REPLICAS,
    0,
    "Warning: a forced failover can lose committed transactions, unless its target is synchronized. "
    "Every database must then be resumed on the other replicas, but failsim knows only those that a command names.",
)


def list_replica_notes(history: Iterable[AnyEvent]) -> Iterator[ScenarioNote]:
    """Yield notes for failovers that can lose data or are rejected, and for copies resumed after a forced failover."""
    forced_to = {}
    for event in history:
        match event:
            case ForcedFailover(group=group, node=node):
                forced_to[group] = node
                if event.can_lose_data:
                    text = f"Warning: the forced failover of {group} to {node} can lose committed transactions."
                    yield ScenarioNote(POSSIBLE_DATA_LOSS, _REPLICAS, 0, text)
            case DataMovement(group=group, suspended=False) if forced_to.get(group) not in (None, event.node):
                text = f"Assumed: {group} has only the databases that the commands resume. Each one must be resumed."
                yield ScenarioNote(ASSUMED_SETTING, _REPLICAS, 0, text)
            case Command(error=error) if error and error.name == Win32.HOST_NODE_NOT_RESOURCE_OWNER.title:
                text = (
                    "Note: a planned failover needs synchronous commit on both replicas, and a target that is "
                    "synchronized and not suspended. Otherwise, and after forced quorum, it must be forced."
                )
                yield ScenarioNote("rejected-failover", _REPLICAS, 0, text)


def notes_to_json(notes: Iterable[ScenarioNote]) -> JsonObject:
    """The field to add to a result; none if there are no notes."""
    listed = to_builtins(list(notes))
    return {"scenario_notes": listed} if listed else {}


def summarize_names(names: Sequence[str]) -> str:
    """Join the names with commas. Shorten a long list to `A and 11 more`."""
    return ", ".join(names) if len(names) <= MAX_LISTED else f"{names[0]} and {len(names) - 1:,} more"
