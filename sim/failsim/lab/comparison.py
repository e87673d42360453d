"""Compares observations with predictions, and searches for the engine settings that reproduce the observations.

Each experiment in `data/lab.yaml` ends with a value that is old, new or missing. Its `tests` names the engine setting
that it decides, and its `controls` the experiments that this relies on. `RACE` instead counts the rounds that lose a
write. A *change* is a set of engine settings with their opposite values.

`_fits` simulates an experiment with a change, and tests whether that can give the observation. The empty change is
the prediction. `_find_changes` tries every change, both to recommend settings and to see whether an observation that
agrees with the prediction would also agree with the opposite setting.
"""

from collections.abc import Iterator
from itertools import combinations

from msgspec.structs import asdict

from failsim.cluster.plan import ClusterPlan
from failsim.lab.experiments import EXPERIMENTS, RACE, RESTORE_CONTROL, build_scenario, simulate
from failsim.lab.results import Results

NOT_CONTRADICTED = "not contradicted"
ENDINGS = {
    "confirmed": "as predicted",
    NOT_CONTRADICTED: "as predicted, but this is not proof",
    "differs": "contrary to the prediction",
}


class Comparison:
    """The observations beside the predictions for their release, with the engine and timers of `cluster`.

    `rows`: each experiment's prediction, observation and result.
    `engine`: the settings that reproduce the observations; empty if nothing differs, and None if no settings fit.
    `withheld`: those of the settings that must not be recommended, each with the reason.
    """

    def __init__(self, results: Results, cluster: ClusterPlan | None = None) -> None:
        stated = cluster.stated_engine if cluster else {}
        self._settings = asdict(build_scenario("add", results.release).cluster.obligations) | stated
        self._timers = frozenset(cluster.timing.stated.items() if cluster else ())
        self._release = results.release

        recorded = results.experiments
        self._skipped = {name for name, seen in recorded.items() if seen.skipped} | ({RESTORE_CONTROL} - set(recorded))
        self._observations = {
            name: seen
            for name, seen in recorded.items()
            if seen.finished and name in EXPERIMENTS and (seen.rounds if name == RACE else seen.observed)
        }

        # The experiments that differ come first, because they reject the most changes.
        evidence = sorted(self._observations, key=lambda name: self._fits(name, {}))
        change = next(self._find_changes(evidence), None)
        # `change` is empty if the predictions fit, and None if no change fits. Both are passed on as they are.
        self.engine = (stated | change) if change else change
        self.rows = {name: self._compare(name, evidence) for name in EXPERIMENTS}
        self.withheld = {
            experiment["tests"]: doubt
            for name, experiment in EXPERIMENTS.items()
            if change and experiment.get("tests") in change and (doubt := self._find_doubt(name))
        }

    def describe(self, name: str) -> str:
        """Return an experiment's result as one sentence."""
        _, observed, result = self.rows[name]
        if result == "skipped":
            return f"Skipped, because {EXPERIMENTS[name]['skipped']}."
        if observed is None:
            return "The experiment did not finish."
        meaning = EXPERIMENTS[name].get(observed, "The value disappeared")
        if name == RACE:
            meaning = f"Moving the role right after a change lost it in {observed.removesuffix(' lost')} rounds"
        return f"{meaning}, {ENDINGS[result]}."

    def _find_doubt(self, name: str) -> str | None:
        """Return why the experiment cannot decide its setting, if there is a reason."""
        observations = self._observations
        for needed in (name, *EXPERIMENTS[name].get("controls", ())):
            if needed not in observations:
                return f"{needed} did not finish"
        if name in ("save-at-offline", "save-at-failure"):
            # A noticed 'reg restore' looks like both settings, and either can turn a loss into a pass.
            if observations["save-at-offline"].observed == observations["save-at-failure"].observed == "new":
                return "the cluster may have noticed 'reg restore'"
            if observations[name].observed == observations[RESTORE_CONTROL].observed == "old":
                return "'reg restore' may have prevented every save"
        return None

    def _outcomes(self, name: str, change: dict[str, bool]) -> set[str]:
        """Return the values that the experiment can end with. Only the race has more than one run."""
        engine = frozenset((self._settings | change).items())
        return {simulate(steps, self._release, engine, self._timers) for steps in EXPERIMENTS[name]["runs"]}

    def _fits(self, name: str, change: dict[str, bool]) -> bool:
        seen = self._observations[name]
        possible = self._outcomes(name, change)
        if name != RACE:
            return seen.observed in possible
        # A lost round needs a run that loses the write, and a round that kept it needs a run that keeps it.
        return (seen.lost == 0 or possible != {"new"}) and (seen.lost == seen.rounds or "new" in possible)

    def _find_changes(self, experiments: list[str], including: str | None = None) -> Iterator[dict[str, bool]]:
        """Yield each change of the settings that reproduces all these observations, smallest first.

        `including`: a setting that the change must contain.
        """
        for size in range(len(self._settings) + 1):
            for names in combinations(self._settings, size):
                change = {name: not self._settings[name] for name in names}
                if including in (None, *names) and all(self._fits(name, change) for name in experiments):
                    yield change

    def _compare(self, name: str, evidence: list[str]) -> tuple[str, str | None, str]:
        """Return the experiment's row. `evidence`: all experiments that have an observation."""
        experiment = EXPERIMENTS[name]
        possible = self._outcomes(name, {})
        seen = self._observations.get(name)
        predicted = _describe_losses(possible) if name == RACE else min(possible)
        if seen is None:
            is_skipped = name in self._skipped and "skipped" in experiment
            return predicted, None, "skipped" if is_skipped else "inconclusive"

        observed = f"{seen.lost} of {seen.rounds} lost" if name == RACE else seen.observed
        if not self._fits(name, {}):
            return predicted, observed, "differs"

        # An observation confirms nothing if its controls may have failed, or the setting's other value also fits.
        unexplained = "controls" in experiment and self.engine is None
        never_lost = name == RACE and seen.lost == 0  # a few rounds without a loss do not rule one out
        is_doubtful = (
            unexplained
            or never_lost
            or self._find_doubt(name)
            or ("tests" in experiment and any(self._find_changes([name, *evidence], experiment["tests"])))
        )
        return predicted, observed, NOT_CONTRADICTED if is_doubtful else "confirmed"


def _describe_losses(possible: set[str]) -> str:
    """Return the prediction for the race, given the values that its runs end with."""
    if "new" not in possible:
        return "all lost"
    return "none lost" if possible == {"new"} else "may be lost"
