"""Commands with unknown arguments. For `reg`, the data, value name, subkey or file name may be unknown.

Assumed:  a stored unknown value in the arguments of another program is a name or data, and not a switch or code.
"""

from __future__ import annotations

import re
from collections.abc import Sequence

from msgspec.structs import replace

from failsim.commands.arguments import CommandError, Word, split_arguments
from failsim.commands.parse import normalize_program_name
from failsim.commands.requests import Command, SetValue
from failsim.registry.placeholders import unknown_text, unknown_value
from failsim.scripts.batch import conditions
from failsim.scripts.batch.parser import IfCondition
from failsim.scripts.batch.state import BatchState
from failsim.scripts.batch.unknowns import DOUBTFUL, UNKNOWN, decode_assumed

_KNOWN_LEVELS = 3
"""The root key and two more, as in `HKLM\\SOFTWARE\\Contoso`."""

# The index of the file among the words of `reg import FILE` and `reg export KEY FILE`. The key's index is 2.
_FILE_ARGUMENT = {"import": 2, "export": 3, "save": 3, "restore": 3}


def with_stand_ins(shell: BatchState, text: str) -> tuple[list[Word], str] | None:
    """Return the words of a `reg` command, with stand-ins for what is unknown, and its data if that is unknown.

    Return None for any other command, and if an unknown part can change what the command does or where.
    """
    try:
        words = split_arguments(text)
        data = ""
    except CommandError:
        return None
    if len(words) < 3 or normalize_program_name(words[0]) != "reg" or _may_be_unset(shell, text):
        return None

    verb = words[1].text.lower()
    edits = verb in ("add", "delete")
    known_words = []
    for at, word in enumerate(words):
        switch = words[at - 1].text.lower()
        known = decode_assumed(word.text)
        # `switch` is the word before this one. For data, "0" parses as any type; `with_unknown_data` replaces it.
        if verb == "add" and switch == "/d" and DOUBTFUL.search(word.text):
            data = word.text
            known = "0"
        elif UNKNOWN.search(word.text) is None:
            pass
        elif edits and switch == "/v":
            known = _name(shell, word.text)
        elif at == _FILE_ARGUMENT.get(verb) or (edits and at == 2 and _has_known_parent(word.text.split("\\"))):
            known = "\\".join(_name(shell, part) for part in word.text.split("\\"))
        else:
            return None
        known_words.append(replace(word, text=known))
    return known_words, data


def with_unknown_data(shell: BatchState, command: Command, data: str) -> Command:
    """Replace the stand-in for the data of `reg add`."""
    request = command.request
    if not data or not isinstance(request, SetValue):
        return command
    value = unknown_value(request.value.type, shell.identify(data), shell.show(data))
    return replace(command, request=replace(request, value=value))


def name_arguments(shell: BatchState, text: str) -> list[Word]:
    """Split a command line. After the first argument, stored values become the texts that stand for them."""

    def name(mark: re.Match[str]) -> str:
        is_data = shell.has_identity(mark[0]) and not _may_be_unset(shell, mark[0])
        return _name(shell, mark[0]) if is_data else mark[0]

    words = split_arguments(text)
    return [*words[:2], *(replace(word, text=UNKNOWN.sub(name, word.text)) for word in words[2:])]


def _name(shell: BatchState, text: str) -> str:
    is_known = UNKNOWN.search(text) is None
    return decode_assumed(text) if is_known else unknown_text(shell.identify(text), shell.show(text))


def _has_known_parent(parts: Sequence[str]) -> bool:
    """Whether the first levels of a key are known, so that only the name of a subkey is unknown."""
    # `\\NODE\HKLM\...` has three more parts in front: two empty ones and the node.
    levels = _KNOWN_LEVELS if parts[0] else _KNOWN_LEVELS + 3
    return UNKNOWN.search("".join(parts[:levels])) is None


def _may_be_unset(shell: BatchState, text: str) -> bool:
    """Whether a text has a variable that the script neither sets nor checks. Its name may be misspelled."""
    # `alone` is empty only for a variable that the script does not set (see `BatchState.look`).
    return any(
        shell.origin(mark).alone == "" and conditions.is_implied(shell, IfCondition("==", mark, "")) is not False
        for mark in UNKNOWN.findall(text)
    )
