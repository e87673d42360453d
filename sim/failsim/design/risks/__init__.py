"""Finds the risks of a cluster, for `survive` and `audit`."""

from collections.abc import Callable, Collection, Iterable

from msgspec.structs import replace

from failsim.declarations.risks import Risk, Urgency, accept_risks
from failsim.design.edits import simulate_edits
from failsim.design.failures import Failure, Kind
from failsim.design.results import Survival
from failsim.design.risks.collected import find_collected_risks
from failsim.design.risks.current import find_current_risks, find_risky_settings
from failsim.design.risks.dependencies import find_dependency_risks
from failsim.design.risks.failures import QUORUM, list_failure_risks
from failsim.design.risks.margins import find_margins
from failsim.design.risks.standby import find_blocked_services, find_start_risks
from failsim.scenario.model import Scenario

FINDERS: tuple[Callable[[Scenario], Iterable[Risk]], ...] = (
    find_current_risks,
    find_risky_settings,
    find_dependency_risks,
    find_margins,
    find_blocked_services,
    find_start_risks,
)


def find_risks(scenario: Scenario) -> list[Risk]:
    """Return the risks that need no table of failures. The scenario's steps are ignored."""
    return [risk for find in FINDERS for risk in find(scenario)]


def with_risks(survival: Survival, accepted: Collection[str] = (), *, only_failures: bool = False) -> Survival:
    """Record the findings of a review. Those of its failures need no more runs."""
    design = survival.design
    risks = list(list_failure_risks(survival))
    if not (only_failures or survival.is_interrupted):
        kept = vars(design)  # all reviews of a design share the runs
        if "risks" not in kept:
            kept["edits"] = tuple(simulate_edits(design))
            kept["risks"] = find_risks(design.scenario)
            if design.collected:
                kept["risks"][:0] = find_collected_risks(design.collected, design.scenario)
        survival = replace(survival, edits=kept["edits"])
        risks += (risk for risk in kept["risks"] if not risk.roles or set(risk.roles).difference(design.excluded_roles))
    if any(risk.rule == QUORUM for risk in risks):  # it names the nodes of a recovery site that have no vote
        risks = [risk for risk in risks if risk.rule != "node-without-vote" or risk.urgency is Urgency.NOW]
    rules = {*accepted, *(rule for rule, _ in design.scenario.origin.accepted)}
    risks = accept_risks(rank_risks(risks), rules, design.excluded_roles)
    return replace(survival, risks=tuple(_merge_into_witness(risks, design.plan.nodes)))


def _merge_into_witness(risks: list[Risk], nodes: Iterable[str]) -> list[Risk]:
    """The finding about a stopped witness already names the nodes whose failure ends quorum."""
    witness = next((risk for risk in risks if risk.rule == "witness-not-online" and risk.roles), None)
    if witness is None or witness.accepted:
        return risks
    crashes = {str(Failure(Kind.NODE, (node,))) for node in nodes}
    repeats = [risk for risk in risks if risk.rule == QUORUM and crashes.issuperset(risk.subjects)]
    merged = replace(witness, subjects=tuple(name for risk in (witness, *repeats) for name in risk.subjects))
    return [merged if risk is witness else risk for risk in risks if risk not in repeats]


def rank_risks(risks: Iterable[Risk]) -> list[Risk]:
    return sorted(risks, key=lambda risk: list(Urgency).index(risk.urgency))
