"""The released names of the allow-list, which is now `failsim.commands.side_effects`."""

from failsim.commands import side_effects
from failsim.commands.side_effects import ASKING, only_reads

__all__ = ["ASKING", "CMDLETS", "PROGRAMS", "VERBS", "asks_for_more", "only_reads"]

PROGRAMS = tuple(name for name in side_effects.PROGRAMS if not side_effects.may_change(name))
CMDLETS = frozenset(name.lower() for name in side_effects.CMDLETS if not side_effects.may_change(name))
VERBS: tuple[str, ...] = ()
"""No verb makes a cmdlet harmless."""


def asks_for_more(line: str, problem: str) -> bool:
    """Whether a command that failsim could not interpret only reads. `problem` is no longer used."""
    name, *arguments = line.split() or [""]
    return side_effects.is_query(name, arguments)
