"""Decides which lines of a valid file are still errors: those with two meanings, and faults that have no target.

A file that failsim wrote must open, so there they are warnings. So are those that `accept_warnings` names.
"""

from collections.abc import Iterator

from msgspec.structs import replace

from failsim.history.notes import AMBIGUOUS_INPUT, IGNORED_SETTING
from failsim.scenario.ambiguities import DEFAULT_NODE
from failsim.scenario.model import Scenario
from failsim.scenario.notes import list_ignored_settings
from failsim.stored.inputs import IS_TOKEN, is_exported
from failsim.syntax.note_wording import Weight
from failsim.syntax.yaml_document import InputWarning, ScenarioError, combine_errors

_COLLECTED_KEYS = ("nodes", "type", "parameters.", "quorum.", "registry", "quotes")
"""The warnings about names and texts. In a collected cluster, those come from Windows, and so are exact."""


def reject_unclear_input(scenario: Scenario, file: str, *, is_variant: bool) -> Scenario:
    """Return the scenario with the weight of each of its input warnings. Raises ScenarioError.

    `is_variant`: it is one of several that share their steps, so a fault may apply only to the others.
    """
    warnings = tuple(each._replace(weight=_weigh(each, scenario)) for each in scenario.origin.warnings)
    invalid = [each for each in warnings if each.weight is Weight.FAILURE]
    errors = [ScenarioError(each.file or file, each.line, each.column, each.problem) for each in invalid]
    if not is_variant:
        errors += _list_impossible_faults(scenario, file)
    if errors:
        raise combine_errors(errors)
    return replace(scenario, origin=replace(scenario.origin, warnings=warnings)) if warnings else scenario


def describe_impossible_fault(key: str, why: str) -> str:
    return f"'{key}' cannot occur {why}. Correct the cluster, or remove this fault"


def _weigh(warning: InputWarning, scenario: Scenario) -> Weight:
    if IS_TOKEN.get():
        return Weight.NOTE
    if warning.weight:
        return warning.weight
    is_collected = scenario.cluster.collected and warning.key.startswith(_COLLECTED_KEYS)
    is_only_node = warning.key == DEFAULT_NODE and len(scenario.cluster.nodes) == 1
    if is_collected or is_only_node or scenario.recorded or AMBIGUOUS_INPUT in dict(scenario.origin.accepted):
        return Weight.NOTE
    return Weight.DOUBT if is_exported(scenario.title) else Weight.FAILURE  # its user may have added the line


def _list_impossible_faults(scenario: Scenario, file: str) -> Iterator[ScenarioError]:
    is_stored = IS_TOKEN.get() or scenario.recorded or is_exported(scenario.title)
    if is_stored or IGNORED_SETTING in dict(scenario.origin.accepted):
        return
    ignored = list_ignored_settings(scenario.origin, scenario.cluster, sets_witness=scenario.may_set_witness)
    for key, line, why in ignored:
        if key.startswith(("fault: ", "file: ")):
            yield ScenarioError(file, line, 1, describe_impossible_fault(key, why))
