"""Converts a collected cluster into a scenario that loads.

A collection describes what is there, and its user cannot correct it. `to_scenario` settles the contradictions that
real clusters have. Any other setting that the loader rejects is omitted here, and listed as an assumption.
"""

from collections.abc import Callable, Iterator
from typing import Any, NamedTuple

from msgspec.structs import replace

from failsim.inventory.model import Cluster, ClusterError
from failsim.inventory.to_scenario import ImportedScenario, build_scenario
from failsim.syntax.yaml_document import ScenarioError, YamlNode, compose
from failsim.syntax.yaml_writer import write

_SECTIONS = ("cluster", "groups", "resources", "properties", "parameters")
"""The keys that an assumption leaves out of a setting's name."""


class _Entry(NamedTuple):
    """An entry of a mapping or list in the document: `holder[key]`. `start`: its line and column."""

    start: tuple[int, int]
    names: tuple[object, ...]
    holder: Any
    key: object


def convert[T](
    cluster: Cluster, load: Callable[[ImportedScenario], T], folder: str = "registry"
) -> tuple[ImportedScenario, T]:
    """Return the scenario, and the result of `load` for it. Raises ClusterError.

    The errors of `load` must have their positions in the text that `yaml_writer.write` gives for the document.
    """
    found = build_scenario(cluster, folder)
    while True:
        try:
            return found, load(found)
        except ScenarioError as error:
            found = _omit_rejected(found, error)


def _omit_rejected(found: ImportedScenario, error: ScenarioError) -> ImportedScenario:
    """Remove the entry at the error from the document, in place, and state that."""
    document = found.document
    entries = _list_entries(document, compose(write(document).encode("utf-8", "surrogatepass"), error.file))
    *_, (_, names, holder, key) = (entry for entry in entries if entry.start <= (error.line, error.column))
    if error.file.endswith(".reg") or len(names) < 2 or "assumed" in names or names == ("cluster", "nodes"):
        raise ClusterError(f"cannot convert the collection to a scenario: {error.problem}") from None

    # The loader reports invalid dependencies at their resource.
    if names[-2] == "resources" and "depends_on" in holder[key]:
        names = (*names, "depends_on")
        holder = holder[key]
        key = "depends_on"
    del holder[key]

    setting = " > ".join(str(name) for name in names if name not in _SECTIONS)
    note = f"This collected setting is ignored, because it is invalid or contradicts another: {setting}."
    document["cluster"].setdefault("assumed", []).append(note)
    document["about"] = " ".join(notes := (*found.notes, note))
    return replace(found, notes=notes, contradictions=(*found.contradictions, note))


def _list_entries(data: Any, item: YamlNode, names: tuple[object, ...] = ()) -> Iterator[_Entry]:
    """Yield all entries in the order of the text. `item`: the same data with its positions."""
    if isinstance(data, dict):
        for key, (typed, child) in zip(data, item.items(), strict=True):
            yield _Entry(item.keys[typed].place(0), (*names, key), data, key)
            yield from _list_entries(data[key], child, (*names, key))
    elif isinstance(data, list):
        for index, child in enumerate(item.value):
            yield _Entry(child.place(0), (*names, data[index]), data, index)
