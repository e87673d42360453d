"""Error recovery: after an error, loads the scenario again without the invalid part, to report its other errors too.

No reported error may follow from another. So whatever depends on a removed part is removed with it, and recovery ends
at an error in a part on which anything can depend, such as the cluster.
"""

from collections.abc import Callable
from copy import deepcopy
from typing import TypeVar

from failsim.syntax import lazy_re as re
from failsim.syntax.yaml_document import ScenarioError, YamlNode, combine_errors, to_yaml_node

T = TypeVar("T")

_MAX_ATTEMPTS = 20

_DEPENDENTS = {"steps": "cases", "until": "failure_rates", "may": "", "failure_rates": "", "operator": "", "expect": ""}
"""The sections in which recovery is possible, each with the section that depends on it."""

_MAY_CREATE = re.compile(r"(?i)(add|new)-cl|/cr|export|save|\.reg|\.hiv")
"""Matches a step that may create a role, a resource or a file to which later steps refer."""


def load_with_recovery(document: YamlNode, file: str, load: Callable[[YamlNode], T]) -> T:
    """Return `load(document)`. Raises ScenarioError with the errors in the order of their lines."""
    errors: list[ScenarioError] = []
    remaining = document
    for _ in range(_MAX_ATTEMPTS):
        try:
            loaded = load(remaining)
        except ScenarioError as error:
            found = error.split()
            errors += found
            remaining = deepcopy(remaining)
            if all(each.file == file and _remove_invalid_part(document, remaining, each) for each in found):
                continue
        if not errors:
            return loaded
        break
    raise combine_errors(sorted(errors, key=lambda each: (each.file, each.line, each.column)))


def _remove_invalid_part(document: YamlNode, remaining: YamlNode, error: ScenarioError) -> bool:
    """Remove the part with the error from `remaining`, a copy of `document`. Return whether loading can continue."""
    name = _find_part(document.keys, error)
    if name not in _DEPENDENTS:
        return False
    section, sections = document.value[name], remaining.value
    sections.pop(_DEPENDENTS[name], None)

    if name == "steps":
        index = _find_part(dict(enumerate(section.value)), error) if isinstance(section.value, list) else None
        if index is None or _MAY_CREATE.search(str(section.value[index].data())):
            return False
        # A valid step takes its place, so that the next one can have a relative time. Its label is lost.
        sections[name].value[index] = to_yaml_node({"fault": "heal"})
        if "expect" in sections and sections["expect"].keys:
            sections["expect"].value.pop("writes", None)
    elif name == "expect" and (key := _find_part(section.keys, error)):
        sections.get(name, to_yaml_node({})).value.pop(key, None)
    else:
        sections.pop(name, None)
    return True


def _find_part(starts: dict[T, YamlNode], error: ScenarioError) -> T | None:
    """Return the key of the last part that starts at or before the error."""
    earlier = [key for key, start in starts.items() if (start.line, start.column) <= (error.line, error.column)]
    return earlier[-1] if earlier else None
