"""Error recovery: after an error, loads the document again without the invalid part, to report its other errors too.

No reported error may follow from another, but a removal can cause errors of its own: without its `release`, a cluster
cannot have a cloud witness. `_Recovery._may_follow` recognizes those. In doubt it hides an error, which the next run
then reports.

Terms: a part is an entry of a mapping or a list. Its path, such as `/cluster/nodes/0`, refers to the original document.
"""

import re
from collections.abc import Callable, Iterator
from copy import copy

from failsim.syntax.yaml_document import ScenarioError, YamlNode, combine_errors, to_yaml_node

_MAX_ATTEMPTS = 100

_WITH_DEPENDENTS = {
    "/steps": ("/cases", "/expect/writes"),
    "/until": ("/failure_rates",),
}
"""The parts that are removed together with a part of these sections."""

_MAY_CREATE = r"(?i)(add|new)-cl|/cr|export|save|\.reg|\.hiv"
"""Matches a step that may create a role, a resource or a file to which later steps refer."""

_SETTING = "/cluster/(.*/)?(properties|node_properties/[^/]*|parameters|timing|defaults)/(?!PreferredSite)[^/]*"

_INDEPENDENT = f"{_SETTING}|/(steps|expect)/[^/]*|/(may|failure_rates|operator|until)(?![^/])"
"""The parts whose removal leaves the rest valid, apart from names and `_WITH_DEPENDENTS`. Each is removed whole."""

_REGISTRY_VALUE = "/registry(/[^/]*){3}"

_SELF_EVIDENT = (
    rf"({_SETTING}|/registry/|/until|/steps/\d+/(do|at|wait|for))[^<]*$"  # `<first-owner>` needs the scenario's role
    r"|.*: (invalid |unknown |duplicate |checkpoint '.*' (must|is) |.* circular )"
)
"""Matches `PATH: PROBLEM` if the part is invalid whatever the rest of the file says, apart from names."""

_NAME_ERROR = r"(?:unknown|duplicate) (?!key)[\w ]+ '([^']{1,50})"

_DEFINES_NAMES = (
    r"/matrix|/cluster$|/cluster/(file|nodes|groups$|groups/[^/]*/(type|service|address|disks)$"
    r"|sql_server(/\d+)?($|/(version|instance|network_name|availability_group|listener|address|role|disks|agent)))"
)
"""The parts that can define a name which they do not contain, such as that of a generated resource."""

_DEFINES_NODES = "/matrix|/cluster($|/(file|nodes|sites))"


def load_with_recovery[T](document: YamlNode, file: str, load: Callable[[YamlNode], T]) -> T:
    """Return `load(document)`. Raises ScenarioError with the errors in the order of their lines."""
    try:
        return load(document)
    except ScenarioError as error:
        if len(error.others) > _MAX_ATTEMPTS:  # that is enough, and locating each one would be slow
            raise
        found = error.split()

    recovery = _Recovery(document, file)
    for _ in range(_MAX_ATTEMPTS):
        if not recovery.remove(found):
            break
        try:
            load(recovery.prune(document))
            break
        except ScenarioError as error:
            found = error.split()
    raise combine_errors(sorted(recovery.errors, key=lambda each: (each.file, each.line, each.column)))


class _Recovery:
    """The errors to report, and what is missing from the document because of them."""

    def __init__(self, document: YamlNode, file: str) -> None:
        self._document = document
        self._file = file
        self.errors: list[ScenarioError] = []
        self._removed: set[str] = set()
        self._removed_text = ""
        self._gaps: list[str] = []  # the paths of removed parts on which others can depend

    def remove(self, errors: list[ScenarioError]) -> bool:
        """Record the errors of one attempt, and remove their parts. Return whether loading can continue."""
        parts = list(self._walk(self._document))
        located = [(error, _locate(parts, error) if error.file == self._file else "") for error in errors]
        self.errors += [
            error for error, path in located if error.file != self._file or not self._may_follow(error, path)
        ]

        for error, path in located:
            if path in ("", "/cluster"):
                return False
            whole = re.match(f"{_INDEPENDENT}|{_REGISTRY_VALUE}", path)
            path = whole[0] if whole else path
            # `str` doubles the backslashes within a list or a mapping.
            text = " ".join(str(item.data()) for inner, item in parts if inner == path).replace("\\\\", "\\")

            # The name that is wrong defines nothing. Any other error can leave the objects in its path incomplete.
            name = re.match(_NAME_ERROR, error.problem)
            self._removed_text += (text.replace(name[1], "") if name else f"{path} {text}").lower()
            self._removed |= {path, *_WITH_DEPENDENTS.get(re.sub(r"/\d+$", "", path), ())}
            if path == "/steps" or (path.startswith("/steps/") and re.search(_MAY_CREATE, text)):
                self._removed |= {"/steps", "/may", "/failure_rates", "/expect"}
            if not re.match(_INDEPENDENT, path):
                # An unknown key leaves a gap where its hint says that it belongs.
                meant = re.match(r"unknown key .*?; (?:did you mean|write|each is a role:) '(\w+)", error.problem)
                self._gaps.append(f"{path.rpartition('/')[0]}/{meant[1]}" if meant else path)
        return True

    def _may_follow(self, error: ScenarioError, path: str) -> bool:
        """Whether an error can be the result of a removal."""
        # A gap in one area, such as a role, does not affect the other areas.
        gaps = [gap for gap in self._gaps if len({_find_area(gap), _find_area(path)} - {""}) < 2]
        name = re.match(_NAME_ERROR, error.problem)
        if name and "property" not in name[0]:
            defining = _DEFINES_NODES if " node '" in name[0] else _DEFINES_NAMES
            return name[1].lower() in self._removed_text or any(re.match(defining, gap) for gap in gaps)
        return bool(gaps) and not re.match(_SELF_EVIDENT, f"{path}: {error.problem}")

    def _walk(self, item: YamlNode, path: str = "") -> Iterator[tuple[str, YamlNode]]:
        """Yield the remaining keys and values, each with its path."""
        yield path, item
        for key, inner, child in _list_children(item, path):
            if inner not in self._removed:
                yield inner, item.keys.get(key, child)
                yield from self._walk(child, inner)

    def prune(self, item: YamlNode, path: str = "") -> YamlNode:
        """Return a copy without the removed parts."""
        kept = {}
        for key, inner, child in _list_children(item, path):
            if inner not in self._removed:
                kept[key] = self.prune(child, inner)
            elif path == "/steps":  # a valid step takes its place, so that the next one can have a relative time
                kept[key] = to_yaml_node({"fault": "heal"})

        pruned = copy(item)
        if item.is_mapping:
            pruned.value, pruned.keys = kept, {key: item.keys[key] for key in kept}
        elif item.is_list:
            pruned.value = list(kept.values())
        return pruned


def _list_children(item: YamlNode, path: str) -> list[tuple[str, str, YamlNode]]:
    """Return the key or index, the path and the value of each entry."""
    if not (item.is_list or item.keys):
        return []
    entries = enumerate(item.value) if item.is_list else item.items()
    return [(str(key), f"{path}/{str(key).replace('/', '|')}", child) for key, child in entries]


def _locate(parts: list[tuple[str, YamlNode]], error: ScenarioError) -> str:
    """Return the path of the smallest part that starts last, at or before the error."""
    # A mapping starts where its first key does, and the key is the smaller part.
    starts = [((item.line, item.column), not item.keys, len(path), path) for path, item in parts]
    return max((start for start in starts if start[0] <= (error.line, error.column)), default=[""])[-1]


def _find_area(path: str) -> str:
    """Return the role or the self-contained section that a path is in, or an empty string."""
    return "".join(re.findall("^/cluster/(groups/[^/]*|networks|quorum|clocks|starts_at)", path))
