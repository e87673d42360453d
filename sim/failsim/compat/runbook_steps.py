"""The released functions that the search over cases (`failsim.runbook`) has replaced."""

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import PureWindowsPath
from typing import NamedTuple

from msgspec.structs import replace
from rich.console import Console

from failsim import api
from failsim.checkpoint.policy import Policy
from failsim.explore.check_result import Check
from failsim.explore.checker.strategy import MERGE_AFTER_FAILURE
from failsim.judge.conditions import OwnerCondition
from failsim.judge.verdict import Verdict
from failsim.scenario import cases
from failsim.scenario.model import Scenario
from failsim.scenario.spelling import parse_scenario_text
from failsim.scripts.report.runbook_result import RunbookContext, show_result
from failsim.scripts.runbook.case import list_example_tokens
from failsim.scripts.runbook.disturbances.catalog import list_disturbances, with_disturbance
from failsim.scripts.runbook.disturbances.risk import WindowCollector
from failsim.scripts.runbook.failover import find_failing_node
from failsim.scripts.runbook.fix import ScenarioBuilder, find_correction
from failsim.scripts.runbook.loading.load import ScriptProcedure
from failsim.scripts.runbook.owner_conditions import list_conditions
from failsim.scripts.runbook.owners import decide, find_worst, try_other_owners
from failsim.scripts.runbook.result import to_checked_timings
from failsim.scripts.runbook.search import CaseSearch, RunSettings
from failsim.syntax.yaml_writer import write

ValuePlace, StartingValues = tuple, dict


class OwnerResults(NamedTuple):
    """`worst`: the scenario of the first owners with which the procedure fails, or else is inconclusive."""

    conditions: tuple[OwnerCondition, ...] = ()
    worst: Scenario | None = None


def check_other_owners(
    scenario: Scenario,
    cluster: Scenario,
    rehearse: Callable[[Scenario], Scenario],
    *,
    every: bool,
    policy: Policy | None = None,
    seed: int | None = None,
    verdict: object = None,
    explore: Callable[[Scenario], Check] | None = None,
) -> OwnerResults:
    """Return the owner conditions of a passing scenario. `cluster`, `rehearse`, `seed` and `verdict` are ignored."""
    search = CaseSearch(scenario if scenario.case else cases.with_all_cases(scenario), RunSettings(policy=policy))
    stated = decide(search)
    if not stated.finds_no_problem:
        return OwnerResults()
    found = try_other_owners(stated, search, None if explore is None else lambda each: (explore(each), ()), every=every)
    worst = find_worst(found.problems, complete=True).scenario if found.problems else None
    return OwnerResults(tuple(list_conditions(stated, found)), worst)


def with_owner(cluster: Scenario, role: str, node: str) -> Scenario:
    """The cluster after the role has moved to this node, where its checkpoints were restored."""
    moved = cases.with_owner(cluster, role, node)
    text = ""
    if cluster.text and moved.machines == cluster.machines:
        document = parse_scenario_text(cluster.text, cluster.file)
        groups = document["cluster"].setdefault("groups", {})
        groups[role] = {**(groups.get(role) or {}), "owner": node}
        text = write({key: value for key, value in document.items() if key != "about"})
    title = f"{PureWindowsPath(cluster.file).name or cluster.title} with {role} on {node}"
    return replace(moved, title=title, text=text)


def with_next_failover(runbook: ScriptProcedure) -> Scenario:
    """Return the scenario of the procedure followed by a failover, without cases."""
    return runbook.scenario(failing=find_failing_node(runbook.scenario()))


def with_values_to_change(cluster: Scenario, build: Callable[[Scenario], Scenario]) -> Scenario:
    """Return the cluster unchanged. A procedure's scenario now treats its example data as unknown."""
    return cluster


def show_runbook(verdict: Verdict, context: RunbookContext, out: Console) -> None:
    show_result(to_checked_timings(verdict), {}, verdict, context, out)


def list_examples(result: Check) -> Iterator[Verdict]:
    """The shortest run to each failure, and to each fate and cause of a write."""
    for token in list_example_tokens(result):
        run = api.replay(token, result.scenario)
        run.add_findings(uncertainty=result.uncertainty)
        yield run


def correct_text(text: str, build: ScenarioBuilder, policy: Policy | None = None) -> tuple[str, Verdict]:
    """Return the text and the verdict of `find_correction`."""
    correction = find_correction(text, build, policy)
    return correction.text, correction.verdict


def disturbed_scenarios(scenario: Scenario, policy: Policy | None = None) -> Iterator[tuple[str, Scenario]]:
    """Yield (description, scenario) for each disturbance."""
    for description, act in list_disturbances(scenario, policy):
        yield description, with_disturbance(scenario, act)


@contextmanager
def collect_windows() -> Iterator[object]:
    """Make a check in this block collect what `measure_windows` needs, as a `WindowCollector` does."""
    collector = WindowCollector()
    token = MERGE_AFTER_FAILURE.set(collector.start)
    try:
        yield collector.searches
    finally:
        MERGE_AFTER_FAILURE.reset(token)
