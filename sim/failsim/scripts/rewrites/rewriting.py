"""Request rewriting for all shells: restarts, commands to another cluster, and commands from outside the cluster.

A rule replaces one request with a sequence. The script gets the answer to its last request, or its final `Answer`.
"""

from __future__ import annotations

from collections.abc import Callable

from msgspec.structs import replace

from failsim.commands.arguments import ClusterNames
from failsim.scenario.script_protocol import Answer, Execute, Pause, ScriptMachine, ShellRequest
from failsim.scripts.rewrites.other_clusters import Addressing
from failsim.scripts.rewrites.outside import Outside
from failsim.scripts.rewrites.restarts import Offered, Restarts
from failsim.syntax.sequences import has_instance


class RewritingMachine:
    """A wrapper that applies the rules to a script's requests. `pending`: the rest of the current sequence."""

    def __init__(
        self,
        machine: ScriptMachine,
        names: ClusterNames,
        restarts: Restarts,
        *,
        node: str = "",
        declared: Callable[[ShellRequest], list[ShellRequest]] | None = None,
    ) -> None:
        """`node`: the computer that runs the script.

        `declared`: the rule of `failsim.scripts.rewrites.declared_writes`, whose results the other rules rewrite.
        """
        self.declared = declared
        self.machine = machine
        self.names = names
        self.disks = machine.disks
        self.addressing = Addressing()
        self.outside = Outside(node) if node and node not in names.nodes else None
        self.restarts = restarts
        self.pending: tuple[ShellRequest | Answer | Offered, ...] = ()

    @property
    def reached(self) -> int:
        return self.machine.reached

    def resume(self, answer: Answer | None) -> ShellRequest:
        """Continue until the script or a rule asks for something."""
        while True:
            if not self.pending:
                self.machine.disks = self.disks
                asked = self.machine.resume(answer)
                self.disks = self.machine.disks
                requests = self.declared(asked) if self.declared else [asked]
                self.pending = tuple(step for request in requests for step in self._apply_rules(request))

            first = self.pending[0]
            self.pending = self.pending[1:]
            if isinstance(first, Offered):
                self.restarts, replacement = self.restarts.take_answer(first.asked, answer)
                self.pending = (*replacement, *self.pending)
            elif isinstance(first, Answer):
                answer = first
            else:
                return first

    def _apply_rules(self, asked: ShellRequest) -> tuple[ShellRequest | Answer | Offered, ...]:
        """Apply the rules in turn, each to the last request of the one before. An `Answer` ends the chain."""
        line = self.machine.reached
        earlier: list[ShellRequest | Answer] = []
        if self.outside is not None:
            self.outside, (*earlier, last) = self.outside.rewrite(asked, line)
            if isinstance(last, Answer):
                return (*earlier, last)
            asked = last

        self.addressing, (*added, last) = self.addressing.rewrite(asked, line, self.names)
        earlier += added
        if isinstance(last, Answer):
            return (*earlier, last)

        self.restarts, final = self.restarts.rewrite(last, line)
        return (*earlier, *final)

    def continue_shutdowns(self) -> ShellRequest | None:
        """See `protocol.LoadedScript`."""
        left = [each for each in (*self.pending, *self.restarts.list_departures()) if isinstance(each, Pause | Execute)]
        left = [each for each in left if isinstance(each, Pause) or each.command.shutdown]
        self.restarts, self.pending = replace(self.restarts, due=()), tuple(left[1:])
        return left[0] if has_instance(Execute, left) else None

    def follow(self, before: ScriptMachine) -> None:
        self.machine.follow(before.machine if isinstance(before, RewritingMachine) else before)

    def copy(self) -> RewritingMachine:
        other = object.__new__(RewritingMachine)
        other.__dict__ = {**vars(self), "machine": self.machine.copy()}
        return other

    def key(self) -> object:
        return self.addressing, self.restarts, self.outside, self.pending, self.machine.key()
