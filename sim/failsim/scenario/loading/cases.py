"""Loads the `cases:` section. Raises ScenarioError."""

from msgspec.structs import replace

from failsim.history.questions import FINISHED, STATED_ANSWER, QuestionKind, list_answers
from failsim.scenario.built_in_keys import with_built_in_keys
from failsim.scenario.cases import ALL, CHECKPOINT, FAILOVER, OTHERS, OWNER, with_all_cases, with_case
from failsim.scenario.loading.source import Source
from failsim.scenario.model import Scenario
from failsim.syntax.yaml_document import YamlNode, join_with_or, quoted, suggest_closest

_ASKED = tuple(f"{kind}/" for kind in QuestionKind if kind not in (QuestionKind.INITIAL, QuestionKind.EXISTS))
"""The answers that apply only if a run asks for them. `with_case` applies the others."""


def check_case_names(item: YamlNode | None) -> None:
    """Warn about each entry that cannot answer any question. It is ignored, so another case would be checked."""
    answers = {f"{kind}/": list_answers(kind) for kind in QuestionKind} | {OTHERS: [ALL]}
    known = OWNER, CHECKPOINT, FAILOVER, FINISHED, *answers
    for name, answer in item.items() if item and item.is_mapping else ():
        kind = "".join(name.partition("/")[:2])
        if kind not in known:
            hint = suggest_closest(kind, known)
            answer.warn("cases", f"{quoted(name)} under 'cases' is unknown{hint or '; remove it'}")
        elif kind in answers and answer.value not in answers[kind]:
            fix = f"write {join_with_or(map(quoted, answers[kind]))}"
            answer.warn("cases", f"{quoted(answer.value)} is not a valid answer for {quoted(name)}; {fix}")


def with_stated_cases(source: Source, item: YamlNode | None, scenario: Scenario) -> Scenario:
    """Return the scenario of all cases, or of the one case that the section gives."""
    if item is None:
        is_procedure = scenario.scripted or scenario.expect.changes is not None
        return with_built_in_keys(scenario) if is_procedure else scenario
    all_cases = with_all_cases(scenario)
    if not item.is_mapping:
        return all_cases
    try:
        one_case = with_case(all_cases, item.data())
    except ValueError as error:
        raise source.fail(item, f"invalid case: {error}; write 'cases: all' to check every case") from None

    # Only a run can tell whether the script asks these questions. No answer is needed if the search tries them all,
    # and failsim itself has written those of a procedure's token.
    origin = scenario.origin
    if not one_case.has_open_cases and origin.scripts is not None:
        stated = ((STATED_ANSWER + name, key.line) for name, key in item.keys.items() if name.startswith(_ASKED))
        origin = replace(origin, settings=(*origin.settings, *stated))
    return replace(one_case, file=scenario.file, origin=origin)
