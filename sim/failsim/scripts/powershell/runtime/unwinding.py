"""Signals, which unwind the stack, and the open blocks of a frame, which stop them. See `PSState.leave`."""

from __future__ import annotations

from dataclasses import KW_ONLY, dataclass, field
from typing import Any, ClassVar, Literal, TypeGuard

from failsim.scripts.powershell.runtime.compiler import SkippedBranch
from failsim.scripts.powershell.runtime.coverage import SkipCause
from failsim.scripts.powershell.runtime.values import PSObject, PSValue
from failsim.syntax.powershell.nodes import Redirection


@dataclass(slots=True, eq=False)
class Signal:
    """A reason to unwind. `cause`: why it skips statements; set when unwinding begins, and kept across `finally`."""

    keyword: ClassVar[str] = ""
    cause: SkipCause | None = field(default=None, kw_only=True)


@dataclass(slots=True, eq=False)
class ErrorSignal(Signal):
    """A terminating error. Unless it `ends_script`, it ends only its statement. `thrown`: it comes from `throw`.

    `is_escalated`: it has met `$ErrorActionPreference = 'Stop'`, so the preferences of the callers do not count.
    `receiver`: the command that raised it on pipeline input, while it unwinds the code that wrote that input;
    or the function that `ThrowTerminatingError` ends. No `catch` applies until that command has ended.
    """

    record: PSObject
    _: KW_ONLY
    ends_script: bool
    thrown: bool = False
    is_escalated: bool = False
    receiver: object = None


@dataclass(slots=True, eq=False)
class LoopSignal(Signal):
    label: str | None

    def targets(self, block: Block) -> bool:
        return isinstance(block, LoopBlock) and self.label in (None, block.label)


class BreakSignal(LoopSignal):
    __slots__ = ()
    keyword = "break"


class ContinueSignal(LoopSignal):
    __slots__ = ()
    keyword = "continue"


class ReturnSignal(Signal):
    __slots__ = ()
    keyword = "return"


@dataclass(slots=True, eq=False)
class ExitSignal(Signal):
    keyword = "exit"
    status: int


@dataclass(slots=True, eq=False)
class StopSignal(Signal):
    """`Select-Object -First` has enough input, and ends the frames down to `last_frame`."""

    keyword = "stop"
    last_frame: object


@dataclass(slots=True, eq=False)
class JumpBlock:
    """A block at which unwinding can stop. The frame then continues at `target`, with stacks of these depths."""

    target: int
    value_depth: int
    output_depth: int


@dataclass(slots=True, eq=False)
class GuardBlock(JumpBlock):
    """`try` and `finally` work as in PowerShell. `statement` reports an error that no `try` would catch, and continues.

    `source`: see `OpenOp.block`.
    """

    kind: Literal["statement", "try", "finally"]
    source: SkippedBranch | None = None


@dataclass(slots=True, eq=False)
class LoopBlock(JumpBlock):
    """A running loop. `break` jumps to `target`, and `continue` to `again`.

    `entered`: a loop that could change something has run a round.
    For the rest, see `vm.branches`. `rounds`: how often an unknown condition has repeated the loop.
    `is_last`: a wait is in its last round. `doubted`, `waited`, `changed`: the current round has depended on an answer,
    has slept or prompted, and has changed something.
    `polls`, `forced`: it waits for something, and the timed tests in it that were asked about (see `vm.timed`).
    """

    label: str | None
    again: int
    body: SkippedBranch
    entered: bool = False
    rounds: int = 0
    is_last: bool = False
    doubted: bool = False
    waited: bool = False
    changed: bool = False
    polls: bool = False
    forced: tuple[int, ...] = ()


@dataclass(slots=True, eq=False)
class SavedVariable:
    """Restores a variable, such as `$_`, when it closes. `is_catch`: it spans a `catch` block."""

    name: str
    was_set: bool
    value: PSValue
    is_catch: bool = False


@dataclass(slots=True, eq=False)
class RemoteBlock:
    """The start of code in another process, which no signal passes. `action`: the caller's error action."""

    action: str
    is_only_target: bool = False
    node: str | None = None  # None for a local job
    computer: str = ""  # the name by which the script connects to the node


@dataclass(slots=True, eq=False)
class RedirectBlock:
    """The redirections of an expression. `out`: the target of a merged stream, as in `PipelineStage.out`."""

    redirections: tuple[Redirection, ...]
    out: Any


Block = GuardBlock | LoopBlock | SavedVariable | RemoteBlock | RedirectBlock


def is_catchable(signal: Signal) -> TypeGuard[ErrorSignal]:
    """Whether a signal is an error of the code that it is unwinding."""
    return isinstance(signal, ErrorSignal) and signal.receiver is None


def is_guard(block: Block, *kinds: str) -> bool:
    return isinstance(block, GuardBlock) and block.kind in kinds
