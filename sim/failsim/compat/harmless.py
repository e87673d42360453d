"""The released names of the allow-list, which is now `failsim.commands.side_effects`."""

from failsim.commands import side_effects
from failsim.commands.argument_rules import ALWAYS
from failsim.commands.catalog import load_catalog
from failsim.commands.exit_codes import QUERY_PROGRAMS
from failsim.commands.read_only import is_query, is_read_only

__all__ = ["CMDLETS", "PROGRAMS", "QUERY_PROGRAMS", "VERBS", "asks_for_more", "is_read_only"]

PROGRAMS = tuple(name for name in side_effects.PROGRAMS if not side_effects.can_change_state(name))
CMDLETS = frozenset(name for name in load_catalog() if side_effects.find_rule(name) is ALWAYS)
VERBS: tuple[str, ...] = ()
"""No verb makes a cmdlet harmless."""


def asks_for_more(line: str, problem: str) -> bool:
    """Whether a command that failsim could not interpret only reads. `problem` is no longer used."""
    name, *arguments = line.split() or [""]
    return is_query(name, arguments)
