"""The hooks through which a search leaves roles unsimulated (`failsim.explore.checker.slicing`).

A *bystander* is a role that the scenario does not seem to concern, so a search saves time by not simulating it. Other
runs have none. Code that lets a command or a script see the state of a role must call a hook.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable
from typing import TYPE_CHECKING, Protocol

from failsim.cluster.effects import Operation
from failsim.cluster.profile import Span
from failsim.commands.requests import Request
from failsim.registry import KeyPath
from failsim.scenario.script_protocol import CmdletObject, ShellRequest

if TYPE_CHECKING:
    from failsim.driver.core.world import World


class Bystanders(Protocol):
    """Groups that stay in the plan, but for which no operation runs. A hook raises if the run needs one of them."""

    def skips(self, world: World, operation: Operation) -> bool:
        """Return whether the operation belongs to a bystander, and must not start."""

    def widen(self, world: World, timer: str, node: str | None, span: Span) -> Span:
        """Return the durations that a timer on this node can have if the bystanders interfere."""

    def check_request(self, world: World, request: Request, line: int = 0) -> None:
        """Check a request to the cluster, made on this line of a script or procedure."""

    def withhold(self, world: World, thing: CmdletObject, line: int) -> CmdletObject:
        """Return an object that this line has listed, with each property that is not simulated `Withheld`."""

    def check_read(self, key: KeyPath) -> None:
        """Check a read of this physical key and its subkeys."""

    def check_write(self, key: KeyPath) -> None:
        """Check a change to this physical key."""

    def check_script(self, world: World, asked: ShellRequest) -> None:
        """Check a script's request: its time, and what it concerns."""

    def may_delay_commands(self) -> bool:
        """Return whether a bystander that has checkpoints may be starting or stopping, so that a command is late."""

    def guard[T](
        self, world: World, found: dict[str, T], sources: Callable[[], Iterable[tuple[str, str]]]
    ) -> dict[str, T]:
        """Return a table whose lookups are checked. `sources`: each possible key, and the resource that decides it."""
