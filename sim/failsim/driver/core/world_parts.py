"""The parts of a `World`, one for each subject. They only store state; the handlers that change it have the rules.

Units:     microseconds of simulated time.
"""

from collections.abc import Callable, Iterator
from typing import Any, Self

from failsim.checkpoint.effects import Checkpoint, Op
from failsim.checkpoint.store import Tenure
from failsim.cluster.components.copies import Copy
from failsim.cluster.effects import Operation
from failsim.cluster.state import ClusterState
from failsim.driver.core.mutable import Mutable
from failsim.driver.core.pending_effects import PendingEffect, RunningOperation
from failsim.history.events import EventIds, Trigger
from failsim.json_types import Frozen
from failsim.registry import KeyPath, KeyTree, Win32
from failsim.scenario.model import Case, Fault
from failsim.windows.filesystem import FileContent, FileLocation


class WorldSettings(Frozen):
    """What the driver needs from the scenario, apart from the cluster and the steps."""

    case: Case | None
    """One answer to each question about a value that a script cannot know. None if the answers are not searched."""
    is_recorded: bool
    """The steps come from a `Simulation`, which adds them one by one. So the driver must not look at later steps."""
    has_stated_end: bool
    """The user has set the end of the run with `until`."""
    has_stand_ins: bool
    """The registries contain stand-ins, for the keys and values that the cluster file does not list."""
    open_keys: KeyTree
    """The keys that may have more values and subkeys than the cluster file lists."""
    examples: KeyTree
    """The part of the registry that is only a product's defaults, and not data from the user's cluster."""
    applications: tuple[str, ...]
    """The resources whose process is a Python application, or a recording of one."""
    on_stop: Callable[[Any], bool] | None = None
    """Called when such an application begins to stop. Returns whether to wait for it. None for a recording."""


class Operations(Mutable):
    """The operations that have started and not ended. Iterating gives each `Operation`."""

    by_number: dict[int, RunningOperation] = {}  # in the order in which they started
    numbers: dict[Operation, int] = {}  # equal operations never run at the same time
    by_subject: dict[str, tuple[int, ...]] = {}  # the numbers for each `Operation.subject`
    last_number: int = 0
    keeps_answers: bool = True  # each operation stores its answers, without which it cannot be copied
    held: list[tuple[RunningOperation, PendingEffect | None, object]] = []
    """The operations that would continue if their node were not frozen, each with its due effect or else its answer."""

    def copy(self) -> Self:
        assert self.keeps_answers, "the answers to the operations were not recorded"
        other = super().copy()
        other.held = [
            (copied, pending and pending.copy(copied), answer)
            for running, pending, answer in self.held
            if (copied := other.by_number.get(running.number))
        ]
        return other

    def __iter__(self) -> Iterator[Operation]:
        return iter(self.numbers)

    def __contains__(self, operation: Operation) -> bool:
        return operation in self.numbers

    def about(self, subject: str) -> tuple[RunningOperation, ...]:
        """Return the operations on this subject, in the order in which they started."""
        return tuple(map(self.by_number.__getitem__, self.by_subject.get(subject, ())))

    def add(self, operation: Operation, because: EventIds, generator: Op[None]) -> RunningOperation:
        number = self.last_number = self.last_number + 1
        subject = operation.subject
        running = self.by_number[number] = RunningOperation(number, operation, because, subject, generator)
        self.numbers[operation] = number
        self.by_subject[subject] = self.by_subject.get(subject, ()) + (number,)  # noqa: RUF005 (faster)
        return running

    def remove(self, running: RunningOperation) -> None:
        del self.by_number[running.number]
        del self.numbers[running.operation]
        numbers = self.by_subject.pop(running.subject)
        if len(numbers) > 1:
            position = numbers.index(running.number)
            self.by_subject[running.subject] = numbers[:position] + numbers[position + 1 :]


class StepProgress(Mutable):
    """How far the steps have come. A step is identified by its index in `World.steps`."""

    done: dict[int, int] = {}  # the time at which each finished step ended, in that order
    repetitions: dict[int, tuple[int, int]] = {}  # by step: how many repetitions have begun, and when the next is due
    failed: frozenset[int] = frozenset()  # the unfinished steps with `fails: true` that have already failed
    issuers: dict[int, str | None] = {}  # by step: the computer that runs its command or script; None if it turned off
    replies: dict[int, Win32 | None] = {}  # by command: the error of the operation that it started, once that has ended
    files: dict[FileLocation, FileContent] = {}  # the files that commands and scripts have written
    has_scripts: bool = False  # a step is a script; in a recorded run, only once such a step has started


class PendingSave(Frozen):
    """A save in progress, with the id and fields of the event that started it."""

    event: int
    node: str
    checkpoint: Checkpoint
    version: int
    trigger: Trigger


class FormerOwner(Frozen):
    """A node that still believes that it owns the quorum disk, because it is frozen or has not noticed its removal."""

    tenure: Tenure  # its period of ownership, which may have expired
    saves: tuple[tuple[Checkpoint, KeyTree], ...] = ()  # the images that it sent before it froze, which arrive late


class Checkpoints(Mutable):
    """The work on registry checkpoints that is in progress. `World.disk` has the saved images."""

    saves: dict[int, PendingSave] = {}  # by the number of the operation that saves
    claims: dict[tuple[str, int], KeyPath] = {}  # by resource and number: the checkpoints being added, not yet listed
    repeats: frozenset[tuple[str, Checkpoint]] = frozenset()  # what each node must save again, although it is unchanged
    unmonitored: frozenset[tuple[str, str, KeyPath]] = frozenset()
    """The node, resource and key of each deleted key that is not watched again. Empty with `resumes_monitoring`."""
    former_owners: dict[str, FormerOwner] = {}  # by node


class ActiveFault(Frozen):
    """A fault in effect."""

    fault: Fault
    by: int = 0  # the time that it adds to each transfer of the quorum disk
    step: int | None = None  # the step that will end it
    is_over: bool = False  # it has ended, but its repair waits for another fault to end


class Hang(Frozen):
    """A `hang` fault in effect."""

    fault: Fault
    processes: tuple[tuple[str, str], ...]  # the node and resource of each hung process that has not been replaced
    hangs_starts: bool = False  # every new process there hangs too


class Faults(Mutable):
    """The faults in effect, and what remains of earlier ones."""

    active: tuple[ActiveFault, ...] = ()
    hangs: tuple[Hang, ...] = ()  # the oldest first
    reconnected: dict[
        Copy, int
    ] = {}  # when each replica or storage copy caught up, if only a default made that instant


class Processes(Mutable):
    """What `ClusterState` does not say about the processes of resources, and about the health checks that poll them."""

    by_hand: frozenset[tuple[str, str]] = frozenset()
    """The node and name of each service started outside the cluster's control, and of each stopped replica service."""
    started_with: dict[str, dict[str, int]] = {}
    """By resource: the health settings that it started with, if a command has changed them since."""
    are_polled: bool = True
    """False once a search has stopped all polls, because none could detect anything."""
    idle_polls: dict[str, dict[Operation, tuple[int, ...]]] | None = None
    """By resource: the polls that start only when it becomes unhealthy, with their causes. None: all start at once."""
    blockers_checked: ClusterState | None = None
    """The cluster when it was last searched for processes that have lost something they need, such as their storage."""
