"""Handling of terminal sessions that are pasted into a ticket: prompts, commands and output."""

from __future__ import annotations

import re

from failsim.commands.arguments import find
from failsim.commands.hints import PROMPT
from failsim.commands.transcript import where_it_stands
from failsim.history.events import NO_COMMAND
from failsim.tickets import terminal_output
from failsim.tickets.context import Notes, changes
from failsim.tickets.items import Claim, Instruction, Left, begins
from failsim.tickets.node_mentions import OUTSIDE


class Pasted:
    """Session state. `shown`: a prompt was seen. `asked`: a host name query came last. `key`: the current key."""

    def __init__(self, notes: Notes) -> None:
        self.notes, self.page, self.names = notes, notes.page, notes.names
        self.shown = self.asked = False
        self.key = ""

    def named_prompt(self, text: str) -> re.Match[str] | None:
        """Match a prompt that is only a node's name: `NODE1> reg add ...`."""
        found = re.match(rf"({'|'.join(map(re.escape, self.names.nodes))})\s*[>#]\s*", text, re.IGNORECASE)
        return found if found is not None and begins(text[found.end() :]) else None

    def prompt(self, at: int, text: str) -> None:
        """Record the command after a prompt, which may name its node."""
        prompt = PROMPT.match(text)
        assert prompt is not None
        self.shown = True
        node = terminal_output.placed(prompt, self.names)
        shown = prompt[0].partition(">")[0]
        typed = terminal_output.session(text[prompt.end() :])
        self.asked = terminal_output.ASKS_WHERE.fullmatch(typed) is not None
        typed, self.key = where_it_stands(prompt, typed, self.key)
        self.notes.take(at, typed, None if node is None else (node,), powershell="PS" in shown.upper().split())

    def output(self, at: int) -> int:
        """Handle terminal output, and return the next line number."""
        line = self.page.at(at)
        if not line or PROMPT.match(line) is not None:
            return at
        if self.asked:
            self.asked = False
            self.notes.where = (find(line.partition(".")[0], self.names.nodes) or OUTSIDE,)
            return at + 1
        changed = self.notes.out[-1] if self.notes.out else None
        unknown = terminal_output.UNKNOWN.match(line)
        if unknown is not None and isinstance(changed, Instruction) and changed.text.startswith(unknown["name"]):
            self.notes.out.pop()
        elif terminal_output.refused(line) and isinstance(changed, Instruction) and changes(changed.text):
            self.notes.out.append(
                Left(changed.line, changed.text, f"the pasted output shows that this command failed: {line}")
            )
        for row, thing, state, owner in terminal_output.states(self.page.lines, at, self.names):
            text = " ".join(self.page.at(row).split())
            self.notes.out.append(Claim(row + 1, text, NO_COMMAND, thing=thing, state=state, node=owner))
        after = terminal_output.behind(self.page.lines, at)
        if terminal_output.refused(line) or (self.page.is_answer(at) and after == at):
            after = at + 1
        for shown in filter(terminal_output.echoes, self.page.lines[at:after]):
            self.notes.hear(shown)
        return after
