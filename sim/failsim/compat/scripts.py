"""Released functions of the interpreters that the source no longer calls."""

from failsim.commands.requests import CreateKey, SetValue
from failsim.history.account import Entry
from failsim.scenario.script_protocol import Skipped
from failsim.scripts.batch import side_effects, unknowns
from failsim.scripts.batch.parser import Node
from failsim.scripts.batch.skipped import _SETS, _list_simple_commands, may_change_or_jump
from failsim.scripts.batch.state import BatchState
from failsim.scripts.powershell.library.analysis import skipped
from failsim.scripts.powershell.runtime.frames import CallFrame
from failsim.scripts.powershell.runtime.state import PSState
from failsim.syntax import lazy_re as re


def has_cases() -> bool:
    """Every script is now interpreted as it was in a scenario with `cases:`."""
    return True


def make_account_entry(asked: Skipped) -> Entry:
    return asked.to_entry()


CONFIRMATION_PROMPT = re.compile(r"\b(?:y(?:es)?\s*(?:/|or|,)\s*n(?:o)?|continue|proceed|sure|press)\b", re.IGNORECASE)
"""Prompts that the user is assumed to answer with yes. The answer to any other prompt is unknown."""

ASSUMED_CONDITION = "assumed-condition"


class AssumedStatus(int):
    """An assumed exit code; `what` describes the assumption."""

    what = ""


def assume_closed_world(shell: BatchState, text: str) -> str:
    """Replace placeholders, where possible, with their values if only what the scenario lists exists."""

    def substitute(found: re.Match[str]) -> str:
        known = shell.origin(found[0]).alone
        return found[0] if known is None else known

    return unknowns.UNKNOWN.sub(substitute, text)


def only_creates_key(shell: BatchState, mark: str, chosen: Node | None, *others: Node | None) -> bool:
    """Return whether the commands change nothing, or only create the key in question: `reg query KEY || reg add KEY`.

    Both branches then end in the same state, so they run as if only what the scenario lists exists.
    """
    about = shell.origin(mark).about
    texts = [text for _, text in _list_simple_commands(chosen)]
    left = [text for _, text in _list_simple_commands(*others)]
    if any(_SETS.match(text) for text in (*texts, *left)) or any(may_change_or_jump(shell, text) for text in left):
        return False
    return all(not may_change_or_jump(shell, text) or (about and _creates_key(shell, text, about)) for text in texts)


def _creates_key(shell: BatchState, text: str, about: str) -> bool:
    """Whether a command adds a key, or something in it."""
    request = side_effects.parse_request(shell, text)
    made = f"{request.target.key}\\".lower() if isinstance(request, SetValue | CreateKey) else ""
    return made.startswith(f"{about}\\")


def find_unreached_change(shell: PSState, frame: CallFrame) -> tuple[int, str] | None:
    """Return the first change among the statements that a frame has not reached."""
    return min(skipped._find_later_changes(shell, frame), default=None)
