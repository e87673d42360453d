"""Finds an operator's change that the child process of an application overwrites.

The history shows a child's writes as the operator's, so the rule for lost updates does not see them.
"""

from failsim.driver.core.world import World
from failsim.history import events


class ChildWrites:
    """`steps`: the indexes of the steps that are children of applications."""

    def __init__(self, world: World) -> None:
        self.steps: set[int] = set()
        self._world, self._seen = world, 0
        self._commands: dict[int, events.Command] = {}
        self._changes: dict[events.Cell, object] = {}

    def list_overwritten(self) -> list[str]:
        """Return the names of such values since the last call."""
        names = []
        for event in self._world.recorder.after(self._seen):
            self._seen = event.id
            if isinstance(event, events.Command) and event.by == events.OPERATOR:
                self._commands[event.id] = event
            elif isinstance(event, events.Write) and not event.rejected and event.command in self._commands:
                if self._commands[event.command].step - 1 not in self.steps:
                    self._changes[event.cell] = event.data
                elif self._changes.get(event.cell, event.data) != event.data:
                    names.append(event.value or event.key.name)
        return names
