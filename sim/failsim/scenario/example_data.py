"""Replaces the example data in a procedure's initial registries with unknown data."""

from functools import lru_cache

from msgspec.structs import replace

from failsim.registry import EMPTY, KeyPath, KeyTree, Value
from failsim.registry.placeholders import CURRENT_VALUE, unknown_value
from failsim.registry.unlisted import entry_identity
from failsim.scenario.model import Scenario
from failsim.sql_server.example_values import list_example_values
from failsim.syntax.sequences import distinct

_GUESSED = (Value.sz(""), Value.dword(0))
"""The data of the values that a guessed cluster lists only so that they exist."""


def without_example_data(scenario: Scenario) -> Scenario:
    """Return the scenario with a placeholder for each value that its cluster file does not settle. Idempotent."""
    examples = scenario.assumed_values
    is_guessed = bool(scenario.inferred)
    if examples == EMPTY and not is_guessed:
        return scenario
    own = scenario.own_assumed_values
    hidden = {node: _hide(tree, own.get(node, examples), is_guessed) for node, tree in scenario.registry.items()}
    return replace(scenario, registry=hidden)


@lru_cache(maxsize=32)
def _hide(tree: KeyTree, examples: KeyTree, is_guessed: bool) -> KeyTree:
    """Replace each value that is still equal to its example, or to guessed data, with a placeholder."""
    places = [
        (key, name)
        for key, name in list_example_values(examples)
        if tree.value_at(key, name) == examples.value_at(key, name)
    ]
    if is_guessed:
        for names, below in tree.walk():
            places += [(KeyPath(names), name) for name, value in below.values if value in _GUESSED]

    for key, name in distinct(places):
        if (value := tree.value_at(key, name)) is not None:
            tree = tree.with_value(key, name, unknown_value(value.type, entry_identity(key, name), CURRENT_VALUE))
    return tree
