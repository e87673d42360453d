"""The hint for commands that were not analyzed or not reached.

Each such command has an `Entry`, with a reason (`why`) and advice (`remedy`). Two remedies are general:
`REWRITE_EDIT` and `DECLARE_KEY`. A report replaces them with advice that fits the commands at hand.
"""

import re
from collections.abc import Sequence

from failsim.commands import reasons
from failsim.history.account import UNKNOWN_VALUE, Entry
from failsim.history.notes import MAX_LISTED
from failsim.judge.wording import join_with_and
from failsim.syntax.quoting import quote_argument
from failsim.syntax.reason import HarmlessOffer, get_argument, get_kind
from failsim.syntax.sequences import distinct

_ADD_COMMENT = "add the comment 'failsim: harmless' above the line"
_FILE_OR_KEY_CMDLET = r"(?i)\b(?:Set|New|Remove|Rename|Clear|Copy|Move)-(?:Item|Acl)\b"


def use_step_keys(hint: str) -> str:
    """Reword a hint for a scenario, whose steps have keys in place of the options of `failsim runbook`."""
    hint = re.sub(r'pass --harmless ("[^"]*"|[^\s;]+)', r"add 'harmless: [\1]' to the step", hint)
    hint = re.sub(r"with --env (\S+)=VALUE", r"with 'env: {\1: VALUE}' in the step", hint)
    return re.sub(r"with --(writes|call|on)\b", r"with the step's key '\1:'", hint)


def describe_hint(entries: Sequence[Entry], *, can_suppress: bool = False) -> str:
    """The remedy that the entries share. A general one is narrowed to their commands or their cause.

    `can_suppress`: 'failsim: ignore' comments apply, which they do only in a procedure.
    """
    first = entries[0]
    if first.remedy == reasons.REWRITE_EDIT:
        return _suggest_rewrite(entries)

    named = (get_argument(entry.why, "program") for entry in entries)
    programs = distinct(filter(None, named))
    if first.remedy == reasons.DECLARE_KEY and programs:
        option = quote_argument(f"{programs[0]}=HKLM\\SOFTWARE\\...")
        subject = join_with_and(programs) if len(programs) <= MAX_LISTED else "these commands"
        hint = (
            f"{subject} may write to the registry. If that affects a clustered service, name the key, as in "
            f"--writes {option}"
        )
        # A command that names a key of the machine probably changes it, so suppressing it is not offered.
        if can_suppress and not any(re.search("(?i)HKLM|HKEY_LOCAL", entry.text) for entry in entries):
            hint += (
                ". If no such service is affected, add the comment 'failsim: ignore[unsupported-command] <your reason>'"
            )
        return hint

    # Declaring a command harmless would hide that it stops or starts a service.
    offers_harmless = isinstance(first.remedy, HarmlessOffer) and first.remedy.program
    if offers_harmless and re.search(r"(?i)\b(?:stop|start|restart)\b", first.text):
        return f"if it stops or starts a clustered service, use Stop- or Start-ClusterResource instead; {first.remedy}"
    return first.remedy


def _suggest_rewrite(entries: Sequence[Entry]) -> str:
    """Say how to rewrite commands that have an unknown value, are invalid, or are not simulated."""
    # The comment is offered only for lines on which it has an effect.
    markable = [entry for entry in entries if not reasons.is_certain_change(entry.text)]
    if all(entry.code == UNKNOWN_VALUE for entry in entries):
        hint = "in a copy of the script, replace the unknown part with real values, and check the copy"
        if any(re.search(_FILE_OR_KEY_CMDLET, entry.text) for entry in markable):
            return f"if the target is a file or folder, {_ADD_COMMENT}. Otherwise, {hint}"
        return hint

    if get_kind(entries[0].why).startswith("invalid-command"):
        lines = "this line" if len({entry.location for entry in entries}) == 1 else "these lines"
        return f"correct {lines}. If a variable is empty, fix the line that sets it, or pass it with --env"

    hint = (
        "if the line changes the cluster, a clustered service or its settings, do the same with a command that "
        "failsim simulates, such as reg add or Move-ClusterGroup"
    )
    return f"{hint}. If not, {_ADD_COMMENT}" if len(markable) == len(entries) else hint
