"""A script that a world runs: its machine, what it has asked for, and what it will be told."""

from __future__ import annotations

from failsim.registry import Win32
from failsim.shells.protocol import Answer, Ask, Enter, Machine, Say


class Playing:
    """The script of a step, on `node`, between two asks. `ask` None: it has not begun. `gone`: with its node."""

    __slots__ = ("answer", "ask", "gone", "machine", "node")

    def __init__(self, machine: Machine, node: str) -> None:
        self.machine = machine
        self.node = node
        self.ask: Ask | None = None
        self.answer: Answer | None = None
        self.gone = False

    def copy(self) -> Playing:
        other = Playing(self.machine.copy(), self.node)
        other.ask, other.answer, other.gone = self.ask, self.answer, self.gone
        return other

    @property
    def label(self) -> str | None:
        """How the writes of what it has asked for are called."""
        return self.ask.label if isinstance(self.ask, Enter | Say) else None

    def told(self, status: int, error: Win32 | None, output: str) -> None:
        """Its command has said this, and perhaps more before."""
        said = "\n".join(each for each in (self.answer.output if self.answer else "", output) if each)
        self.answer = Answer(status, None if error is None else error.title, said)
