"""What a shell asks of the world, and what it is told: the protocol of every script that runs on a cluster.

A script in progress is data. The world resumes it with an answer and gets the next thing that it asks for, until it
ends; in between it copies and compares it like the rest of a run. So no machine holds a generator, a thread or a file,
does anything by itself, or knows a time that it did not ask for.
"""

from __future__ import annotations

from typing import Any, Protocol

from msgspec import Struct
from msgspec.structs import replace

from failsim.commands.requests import Command
from failsim.history.account import Entry, Location
from failsim.shells.filesystem import Disks


class Thing(Struct, frozen=True):
    """An object as a cmdlet hands it on; a property is a text, a number, a registry `Value`, or things again.

    `kind`: `ClusterResource`, `ClusterGroup`, `ClusterNode`, `RegistryKey`, ...
    """

    kind: str
    properties: dict[str, Any]

    def get(self, name: str) -> Any:
        """The property of that name, whatever its case; None: it has none."""
        return next((value for known, value in self.properties.items() if known.lower() == name.lower()), None)


# --- what a script asks for ---------------------------------------------------------------------------------


class Enter(Struct, frozen=True):
    """Run this command, as if it were typed; answered when it has returned.

    `label`: the name of its writes: `line 7`, `line 7 on NODE2`. `node` None: where the script runs.
    `job`: the number of what types it beside the script, or 0; `awaited`: the jobs that are known to have ended.
    `location`: where the command is written; None: on the line that the machine has reached.
    """

    command: Command
    label: str
    node: str | None = None
    job: int = 0
    awaited: tuple[int, ...] = ()
    location: Location | None = None


class Look(Struct, frozen=True):
    """Run a command that only reads; its answer has `things` as well, and no event tells of it.

    `instant`: it takes no simulated time, so the history is the same as without it.
    """

    command: Command
    node: str | None = None
    instant: bool = False


class Pause(Struct, frozen=True):
    """Let so many microseconds pass."""

    length: int


class Clock(Struct, frozen=True):
    """What time is it? Answered with `now`."""


class Say(Struct, frozen=True):
    """Print this; `text` is the command that does, `output` what it prints."""

    text: str
    output: str
    label: str
    status: int = 0


class PassOver(Struct, frozen=True):
    """Say that what stands on this line is not run, though it could change a registry, a service or the cluster.

    It becomes an event and an unresolved entry of the account. `location` None: that line of the procedure itself.
    `remedy`: the option that would settle it; empty: the general advice. `code`: as in `Entry`.
    """

    line: int
    text: str
    why: str
    location: Location | None = None
    remedy: str = ""
    code: str = ""


class Note(Struct, frozen=True):
    """Add this entry to the account. It takes no time and leaves no event."""

    entry: Entry


class End(Struct, frozen=True):
    """The script is over, with this exit status. `why`: what ended it before its end, for people.

    `accounted`: the shell has noted every command that could change something and was not executed.
    """

    status: int = 0
    why: str = ""
    accounted: bool = False


Ask = Enter | Look | Pause | Clock | Say | PassOver | Note | End


def nested(asked: Ask, caller: Location) -> Ask:
    """A nested shell's request, with its location as seen from the shell that started it at `caller`."""
    if isinstance(asked, Note):
        return Note(replace(asked.entry, location=asked.entry.location.within(caller)))
    if isinstance(asked, Enter | PassOver):
        return replace(asked, location=caller if asked.location is None else asked.location.within(caller))
    return asked


NOT_THERE = "ERROR_FILE_NOT_FOUND"
"""The error of who looks for a key or a value that is not there."""


class Answer(Struct, frozen=True):
    """What came of it. `status`: the exit status; `error`: the name of the Win32 error, and its text in `output`.

    `things`: the objects that a cmdlet hands on. `now`: microseconds since the midnight before the run
    began, for `Clock` alone: in a check that is no number, but can be added to, and compared with another.
    """

    status: int = 0
    error: str | None = None
    output: str = ""
    things: tuple[Thing, ...] = ()
    now: int = 0


class Machine(Protocol):
    """A script in progress. It can be pickled.

    `disks`: the files of all machines. They are lent to it before it is resumed, with what it has changed when it asks,
    and no part of its state: other steps of a run write files as well.
    """

    disks: Disks

    @property
    def reached(self) -> int:
        """The line that runs now."""

    def resume(self, answer: Answer | None) -> Ask:
        """Go on with the answer to the last ask (None: begin) until it asks again. After `End` it is not resumed."""

    def follow(self, before: Machine) -> None:
        """Begin where another script of the same shell has ended, in the window that still stands open."""

    def copy(self) -> Machine:
        """The same script at the same point, independent from here on; cheap, since worlds are copied all the time."""

    def key(self) -> object:
        """All that its future depends on: equal where two go on alike. Tuples of what can be compared."""
