"""The cluster of a simulation as a scenario document, to which the export adds the steps."""

from collections.abc import Mapping
from pathlib import Path

from failsim.api import ScenarioOrPath
from failsim.inventory.reader import read_cluster
from failsim.inventory.to_scenario import build_scenario
from failsim.json_types import JsonObject
from failsim.registry import EMPTY, KeyPath, apply_reg, as_typed, in_view
from failsim.registry.reg_text import import_reg
from failsim.scenario.loader import with_profile
from failsim.scenario.loading.dictionaries import to_plain
from failsim.scenario.matrix import split_variant
from failsim.scenario.model import Scenario
from failsim.scenario.spelling import normalize
from failsim.syntax.yaml_document import compose, to_yaml_node


def read_document(given: ScenarioOrPath, scenario: Scenario) -> JsonObject | None:
    """Return the document from which the scenario was loaded; None if it has no source."""
    if isinstance(given, Mapping):
        document = to_yaml_node(to_plain(given))
    elif scenario.text:
        document = compose(scenario.text.encode("utf-8", "surrogatepass"), scenario.file)
    elif scenario.file and not scenario.variant and not scenario.steps:
        document = compose(Path(scenario.file).read_bytes(), scenario.file)
    elif not scenario.file and not isinstance(given, Scenario):
        document = to_yaml_node(_read_collected(Path(given)))
    else:
        return None
    data: JsonObject = normalize(document).data()
    return data | {"cluster": with_profile(data["cluster"], scenario.generation)}


def get_folder(scenario: Scenario) -> Path:
    """Return the folder of the files that steps name: that of the cluster file, or else the current one."""
    return Path(split_variant(scenario.file)[0]).parent


def _read_collected(path: Path) -> JsonObject:
    """Import a collected cluster, with its registries in the document instead of in files."""
    found = build_scenario(read_cluster(path), "registry")
    registry = {}
    for node, section in found.document["registry"].items():
        root = apply_reg(EMPTY, in_view(import_reg(found.files[section["file"]])))
        registry[node] = {
            as_typed(KeyPath(names)): {name or "(default)": value.to_exact() for name, value in key.values}
            for names, key in root.walk()
            if key.values or not key.keys
        }
    return found.document | {"registry": registry}
