"""Loads the `cases:` section. Raises ScenarioError."""

from msgspec.structs import replace

from failsim.history.questions import QuestionKind
from failsim.scenario.built_in_keys import with_built_in_keys
from failsim.scenario.cases import CHECKPOINT, FAILOVER, OTHERS, OWNER, with_all_cases, with_case
from failsim.scenario.loading.source import Source
from failsim.scenario.model import Scenario
from failsim.syntax.yaml_document import YamlNode, quoted, suggest_closest


def check_case_names(item: YamlNode | None) -> None:
    """Warn about each entry that cannot answer any question. It is ignored, so another case would be checked."""
    known = OWNER, CHECKPOINT, FAILOVER, OTHERS, *(f"{kind}/" for kind in QuestionKind)
    for name, answer in item.items() if item and isinstance(item.value, dict) else ():
        kind, slash, _ = name.partition("/")
        if kind + slash not in known:
            hint = suggest_closest(kind + slash, known)
            answer.warn("cases", f"{quoted(name)} under 'cases' is unknown and is ignored{hint or '; remove it'}")


def with_stated_cases(source: Source, item: YamlNode | None, scenario: Scenario) -> Scenario:
    """Return the scenario of all cases, or of the one case that the section gives."""
    if item is None:
        is_procedure = scenario.scripted or scenario.expect.changes is not None
        return with_built_in_keys(scenario) if is_procedure else scenario
    all_cases = with_all_cases(scenario)
    if not isinstance(item.value, dict):
        return all_cases
    try:
        return replace(with_case(all_cases, item.data()), file=scenario.file)
    except ValueError as error:
        raise source.fail(item, f"invalid case: {error}; write 'cases: all' to check every case") from None
