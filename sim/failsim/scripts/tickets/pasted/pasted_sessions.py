"""Handling of terminal sessions that are pasted into a ticket: prompts, commands and output."""

import re

from failsim.commands.arguments import find_name
from failsim.commands.hints import PROMPT
from failsim.commands.transcript import apply_prompt_location
from failsim.files.text import collapse_spaces
from failsim.history.events import NO_COMMAND
from failsim.scripts.tickets.context import LineHandler, TicketContext, makes_change
from failsim.scripts.tickets.items import Instruction, Precondition, UnparsedInstruction, starts_with_command
from failsim.scripts.tickets.node_mentions import OUTSIDE
from failsim.scripts.tickets.pasted import terminal_output
from failsim.scripts.tickets.pasted.continuations import join_command


class SessionHandler(LineHandler):
    """Session state. `shown`: a prompt was seen. `asked`: a host name query came last. `key`: the current key."""

    def __init__(self, notes: TicketContext) -> None:
        super().__init__(notes)
        self.shown = self.asked = False
        self.key = ""

    def named_prompt(self, text: str) -> re.Match[str] | None:
        """Match a prompt that is only a node's name: `NODE1> reg add ...`."""
        prompt = re.match(rf"({'|'.join(map(re.escape, self.names.nodes))})\s*[>#]\s*", text, re.IGNORECASE)
        return prompt if prompt and starts_with_command(text[prompt.end() :]) else None

    def on_named_node(self, at: int, prompt: re.Match[str]) -> int:
        """Record the command after a `named_prompt`. Return the line after its continuation lines."""
        text, after = join_command(prompt.string[prompt.end() :], self.page.lines, at)
        self.context.take(at, text, (str(find_name(prompt[1], self.names.nodes)),))
        return after

    def prompt(self, at: int, text: str) -> int:
        """Record the command after a prompt, which may name its node. Return the line after its continuation lines."""
        text, after = join_command(text, self.page.lines, at)
        prompt = PROMPT.match(text)
        assert prompt is not None
        self.shown = True

        node = terminal_output.parse_prompt_node(prompt, self.names)
        prefix = prompt[0].partition(">")[0]
        command = terminal_output.normalize_session(text[prompt.end() :])
        self.asked = terminal_output.HOSTNAME_QUERY.fullmatch(command) is not None
        command, self.key = apply_prompt_location(prompt, command, self.key)
        self.context.take(at, command, None if node is None else (node,), powershell="PS" in prefix.upper().split())
        return after

    def output(self, at: int) -> int:
        """Handle terminal output, and return the next line number."""
        line = self.page.at(at)
        if not line or PROMPT.match(line):
            return at
        if self.asked:
            self.asked = False
            self.context.where = (find_name(line.partition(".")[0], self.names.nodes) or OUTSIDE,)
            return at + 1

        last = self.context.last_item
        if isinstance(last, Instruction):
            unknown = terminal_output.UNKNOWN.match(line)
            if unknown and last.text.startswith(unknown["name"]):  # the shell did not find it, so it never ran
                self.context.out.pop()
            elif terminal_output.is_error_message(line) and makes_change(last.text):
                why = f"the pasted output shows that this command failed: {line}"
                self.context.out.append(UnparsedInstruction(last.line, last.text, why))

        for row, thing, state, owner in terminal_output.parse_status_table(self.page.lines, at, self.names):
            text = collapse_spaces(self.page.at(row))
            self.context.out.append(Precondition(row + 1, text, NO_COMMAND, thing=thing, state=state, node=owner))

        after = terminal_output.find_output_end(self.page.lines, at)
        if terminal_output.is_error_message(line) or (self.page.is_answer(at) and after == at):
            after = at + 1
        for error_line in filter(terminal_output.is_error_output, self.page.lines[at:after]):
            self.context.hear(error_line)
        return after
