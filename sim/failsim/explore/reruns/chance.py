"""Whether chance decided the result of one run: a tie-breaker, the witness's holder, an order, or an assumption.

Method:    the run is repeated with one of these choices changed at a time, up to `MAX_RUNS` times.
Invariant: every reported choice has a run in which other expectations fail. An empty result proves nothing.
"""

from collections.abc import Iterator, Sequence
from enum import StrEnum
from itertools import islice

from failsim.cluster.components.health import HEALTH_CHECK, LEASE
from failsim.driver.core.choices import ASSUMED_SUBJECTS, EARLY_POLL, LATE_POLL, PinnedSource
from failsim.driver.core.witness_holder import SPLITTING, list_acts
from failsim.explore.parts.own import find_exact_part
from failsim.explore.runs.deviations import describe_deviations
from failsim.explore.runs.job import Job
from failsim.explore.runs.rerun import RunResult
from failsim.json_types import Frozen, JsonObject
from failsim.judge.failures.failure import Failure
from failsim.judge.shown_failures import describe_failure
from failsim.scenario.model import Fault, Scenario
from failsim.syntax.reprs import make_repr

MAX_RUNS = 40
"""The limit on repeated runs for each kind of chance."""


class ChanceKind(StrEnum):
    """A choice that a real cluster makes at random, or by a state that the scenario does not give."""

    TIE_BREAKER = "tie-breaker"
    WITNESS_HOLDER = "witness-holder"
    NOTICES_FIRST = "notices-first"
    ASSUMPTION = "assumption"
    HEALTH_CHECK = "health-check"


_PREFIXES: dict[ChanceKind, str | tuple[str, ...]] = {
    ChanceKind.TIE_BREAKER: "no-vote/",
    ChanceKind.WITNESS_HOLDER: ("witness-holder/", "next-holder/"),
    ChanceKind.NOTICES_FIRST: "order/HearNode/",
    ChanceKind.ASSUMPTION: ASSUMED_SUBJECTS,
    ChanceKind.HEALTH_CHECK: (EARLY_POLL, LATE_POLL),
}

_OF_QUORUM = ChanceKind.TIE_BREAKER, ChanceKind.WITNESS_HOLDER

_QUESTIONS = {
    ChanceKind.TIE_BREAKER: "which node gives up its quorum vote (a random tie-breaker)",
    ChanceKind.WITNESS_HOLDER: "which node holds the witness",
    ChanceKind.NOTICES_FIRST: "which side notices the network failure first",
    ChanceKind.ASSUMPTION: "an assumption",
    ChanceKind.HEALTH_CHECK: "timing",
}


class Chance(Frozen):
    """A choice that decided an expectation, with a run in which it is made differently.

    `departure`: that choice, in words. `failures`: the expectations that fail in that run. `replay`: its token.
    `worded`: the first failure, as a sentence. `setting`: the one that would settle it, if any.
    """

    kind: ChanceKind
    departure: str
    failures: tuple[str, ...]
    replay: str
    worded: tuple[str, ...] = ()
    setting: str = ""

    def __repr__(self) -> str:
        return make_repr(f"chance: {self.departure}")

    def to_json(self) -> JsonObject:
        example = {"departure": self.departure, "failures": list(self.failures), "replay": self.replay}
        return {"kind": str(self.kind), **example}

    def __str__(self) -> str:
        return (
            f"This result depends on {_QUESTIONS[self.kind]}. If {self.departure}, "
            f"{describe_outcome(self.worded or self.failures)}. Use 'failsim check' to test every possibility."
        )


def describe_outcome(failures: Sequence[str]) -> str:
    return failures[0] if failures else "every expectation is met"


def find_chances(job: Job, result: RunResult) -> tuple[Chance, ...]:
    """Return an example for each kind of chance that decided an expectation of this run."""
    scenario = job.scenario
    fault_kinds = {act.kind for act in list_acts(scenario) if isinstance(act, Fault)}
    may_matter = not scenario.cluster.is_nt4 and (fault_kinds or scenario.expect.depends_on_delays)
    kinds = list(ChanceKind) if may_matter else [ChanceKind.HEALTH_CHECK]
    if not scenario.expect.stated or not (may_matter or result.monitor.facts.has_open_timing):
        return ()

    original_failures = _index_failures(result)
    part = None if original_failures else find_exact_part(scenario, job.policy)
    chances = []
    for kind in kinds:
        if kind is ChanceKind.NOTICES_FIRST and fault_kinds.isdisjoint(SPLITTING):
            continue
        for name, option in islice(_list_other_options(scenario, result, kind), MAX_RUNS):
            source = PinnedSource({**result.taken, name: option}, _choose_longest_lease)
            # The options of an order or an assumption may depend on the other roles.
            if part and kind in _OF_QUORUM and Job(part, until=job.until).rerun(source).verdict().passed:
                continue
            other = job.rerun(source)
            failed = _index_failures(other)
            if failed.keys() != original_failures.keys():
                # The new failures come first.
                order = sorted(failed, key=lambda expectation: expectation in original_failures)
                lines = tuple(str(failed[expectation]) for expectation in order)
                worded = tuple(describe_failure(other.verdict(), failed[expectation]) for expectation in order[:1])
                departure = _describe_option(scenario, kind, name, option)
                setting = (
                    HEALTH_CHECK if name.startswith(("health-default/", f"timeout-varies/{HEALTH_CHECK}/")) else ""
                )
                chances.append(Chance(kind, departure, lines, job.make_token(other), worded, setting))
                break
    return tuple(chances)


def _choose_longest_lease(name: str, low: int, high: int) -> int:
    """Pick the default, except for a lease that varies: its shortest time is the usual one."""
    return high if name.startswith(LEASE) else low


def _list_other_options(scenario: Scenario, result: RunResult, kind: ChanceKind) -> Iterator[tuple[str, int]]:
    """Yield the options that the run did not take, for each choice of this kind that the scenario leaves open."""
    for name, options in result.options.items():
        if name.startswith(_PREFIXES[kind]) and name not in scenario.choices:
            yield from ((name, option) for option in range(options) if option != result.taken.get(name, 0))


def _index_failures(result: RunResult) -> dict[str, Failure]:
    """Return each failed expectation, keyed by the expectation alone."""
    return {failure.key: failure.shared for failure in result.verdict().failed}


def _describe_option(scenario: Scenario, kind: ChanceKind, name: str, option: int) -> str:
    if kind in (ChanceKind.ASSUMPTION, ChanceKind.HEALTH_CHECK) and not option:
        return f"the choice '{name}' has its default"
    if kind in (ChanceKind.WITNESS_HOLDER, ChanceKind.ASSUMPTION, ChanceKind.HEALTH_CHECK):
        return describe_deviations(scenario, {name: option})[0]
    return "another node gives up its vote" if kind is ChanceKind.TIE_BREAKER else "another node notices first"
