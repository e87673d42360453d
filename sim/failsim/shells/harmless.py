"""The released names of the allow-list, which is now `failsim.scenario.side_effects`."""

import re

from failsim.scenario import side_effects
from failsim.scenario.side_effects import ASKING, only_reads

__all__ = ["ASKING", "CMDLETS", "PROGRAMS", "VERBS", "asks_for_more", "only_reads"]

PROGRAMS = tuple(name for name in side_effects.PROGRAMS if not side_effects.may_change(name))
CMDLETS = frozenset(name.lower() for name in side_effects.CMDLETS if not side_effects.may_change(name))
VERBS: tuple[str, ...] = ()
"""No verb makes a cmdlet harmless."""

_ASKS = re.compile(
    r"sc (?:\\\\\S+ )?query(?:ex)? (?P<service>.*)|reg query (?P<key>.*)|cluster (?:/\S+ )?(?:group|res|resource) "
    r"(?P<core>cluster group|available storage|cluster name|cluster ip address)(?: /stat(?:us)?)?"
)
_NOT_LISTED = {"service": "unknown service", "key": "no checkpoint holds another", "core": "unknown "}


def asks_for_more(line: str, problem: str) -> bool:
    """Whether a program that is known only asks for what a server may have and no scenario lists, and so has met this
    problem: another service, a key of the users, the group that every cluster has. `line`: without quotes.
    """
    found = _ASKS.fullmatch(line.lower())
    return found is not None and _NOT_LISTED[found.lastgroup or ""] in problem
