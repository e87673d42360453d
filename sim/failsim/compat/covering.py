"""The released names of the searches that also answered for other disturbances. Each disturbance now has its own."""

from failsim.explore.check_result import Check
from failsim.explore.checker.slicing import SliceState
from failsim.explore.checker.state_merging import MergingSearch
from failsim.json_types import Frozen
from failsim.scenario.model import Fault

RestartSearch = MergingSearch


class Twins(Frozen):
    nodes: tuple[str, ...]
    groups: frozenset[str]
    steps: int


class TwinState(SliceState, kw_only=True):
    twins: Twins


def plan_twins(scenario: object, sliced: object) -> None:
    """No node has twins."""


def list_covered(checked: Check) -> tuple[Fault, ...]:
    return checked.covers


def restate(checked: Check, case: object, act: object, policy: object) -> None:
    """No check carries over to another disturbance."""
