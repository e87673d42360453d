"""Wildcards in registry paths. `-Path` is expanded; `-LiteralPath` and piped keys are not.

Sources:  about_Wildcards, about_Path_Syntax.
"""

from failsim.commands.requests import Listing, QueryKey, Target
from failsim.registry import KeyPath, physical
from failsim.registry.placeholders import UNKNOWN_TEXT
from failsim.scenario import script_protocol as protocol
from failsim.scripts.powershell.runtime import operators
from failsim.scripts.powershell.runtime.frames import PipelineStage
from failsim.scripts.powershell.runtime.state import PSState
from failsim.scripts.powershell.runtime.values import PSObject, PSValue
from failsim.syntax import lazy_re as re

_WILDCARD = re.compile(r"[*?\[]")


def has_wildcards(path: KeyPath | str) -> bool:
    return _WILDCARD.search(UNKNOWN_TEXT.sub("", str(path))) is not None


def is_pattern(stage: PipelineStage, path: PSValue, key: KeyPath) -> bool:
    """Return whether a cmdlet expands this path, which names `key`."""
    return "LiteralPath" not in stage.arguments and not isinstance(path, PSObject) and has_wildcards(key)


def get_wildcard_root(pattern: KeyPath) -> KeyPath:
    """Return the key above the first wildcard."""
    return KeyPath(pattern.names[: next(at for at, name in enumerate(pattern.names) if has_wildcards(name))])


def query(pattern: KeyPath, *, recurse: bool = False) -> QueryKey:
    """Return a query for every key that may match and, with `recurse`, all their subkeys."""
    root = get_wildcard_root(pattern)
    return QueryKey(Target(physical(root)), recurse=recurse or len(pattern) > len(root) + 1, listing=Listing.CHILDREN)


def find_matching_keys(shell: PSState, pattern: KeyPath) -> tuple[list[protocol.CmdletObject], KeyPath | None]:
    """Return the matching keys in the query's answer, and a key that may contain more matches (or None)."""
    answer = shell.reply
    environment = shell.surroundings
    root = get_wildcard_root(pattern)
    if answer.error:
        return [], None if environment.has_key(root, shell.here) is False else root

    wanted = [operators.wildcard(name) for name in pattern.names[len(root) :]]
    matching = []
    searched = [root]
    for listed_key in answer.things:
        key = listed_key.key
        names = key.names[len(root) :]
        if len(names) <= len(wanted) and all(
            wildcard.fullmatch(name) for wildcard, name in zip(wanted, names, strict=False)
        ):
            if len(names) == len(wanted):
                matching.append(listed_key)
            else:  # the key lies on the way, so its unlisted subkeys may match
                searched.append(key)

    # An unlisted subkey cannot match a name without wildcards if a listed one has it
    listed = {listed_key.key for listed_key in answer.things}
    searched = [key for key in searched if key == root or key / pattern.names[len(key)] not in listed]
    return matching, next((key for key in searched if environment.has_more(key, shell.here)), None)
