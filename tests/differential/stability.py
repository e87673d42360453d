"""Test that a pass is stable: `python -m tests.differential.stability RUNS [--first SEED] [--pwsh]`.

Each generated script that passes is run with random concrete values for its unknowns, until RUNS such runs are made.
None may lose a change. Each wrong pass is printed with a minimized script, and makes the exit code 1.
"""

from __future__ import annotations

import argparse
import sys
from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from functools import lru_cache
from itertools import count

import failsim
from failsim.history import events
from failsim.history.account import NO_ELEMENTS, STOPPED
from failsim.history.fates import Fate
from failsim.judge.monitor import Monitor
from failsim.judge.verdict import Verdict, WriteVerdict
from failsim.runbook.loading.load import load_procedure
from failsim.scenario.model import Scenario
from tests.differential.generator import Script
from tests.differential.pwsh import execute
from tests.differential.traces import trace_of
from tests.differential.unknowns import Procedure, Template, generate

VERSIONS = 12
"""The number of concrete versions that are drawn for a script. Equal ones run once."""


@lru_cache(256)
def load_cluster(text: str) -> Scenario:
    return failsim.loads(text)


def check(procedure: Procedure, *, any_owner: bool) -> bool | None:
    """The result of `failsim runbook`: True for a pass, False for a failure and None if it is inconclusive."""
    cluster = load_cluster(procedure.cluster)
    return failsim.run(failsim.runbook(procedure.file, cluster, text=procedure.script, any_owner=any_owner)).passed


def run_concrete(procedure: Procedure) -> Verdict:
    """Run a procedure without cases. No failover is needed, because a change that one would revert is stranded."""
    loaded = load_procedure(procedure.script, procedure.file, load_cluster(procedure.cluster), on=None, pace=None)
    scenario = loaded.scenario()
    assert scenario.case is None
    return failsim.run(scenario)


def list_losses(verdict: Verdict) -> list[str]:
    """The changes that are or will be reverted, and the unfinished ones unless the script stopped with an error."""
    writes = [each for each in verdict.writes if each.value != "Finished"]
    finished, found = len(writes) < len(verdict.writes), []
    for write in writes:
        is_covered = verdict.monitor.is_covered(verdict.monitor.courses[write.id].event)
        is_moot = _sets_current_data(verdict, write) and any(
            (later.key, later.value) == (write.key, write.value) and later.id > write.id and later.survives
            for later in writes
        )
        if not (write.survives or write.fate is Fate.REJECTED or is_moot) and (finished or is_covered):
            found.append(f"{write.label}: {write.value or write.key} is {write.fate} on {write.node}")
    return found


def _sets_current_data(verdict: Verdict, write: WriteVerdict) -> bool:
    """Whether a write has the data that every node starts with, so that a later change makes it moot."""
    event = verdict.monitor.courses[write.id].event
    initial = Monitor(verdict.begin).nodes.values()
    return all(each.value_at(event.key, event.value) == event.data for each in initial)


@dataclass(frozen=True)
class ConcreteRun:
    """A concrete version of a passing script, and its verdict."""

    template: Template
    procedure: Procedure
    verdict: Verdict

    @property
    def is_complete(self) -> bool:
        """Whether every command that ran was analyzed."""
        return all(each.code in (STOPPED, NO_ELEMENTS, "no-target") for each in self.verdict.unresolved)

    def explain(self, fault: str) -> str:
        """A fault with what is needed to reproduce it."""
        title = f"seed {self.template.seed}{' with --any-owner' * self.template.any_owner}: {fault}"
        return f"{title}\n{self.template.with_unknowns()}=== concrete version\n{self.procedure}"


def run_versions(template: Template, versions: int = VERSIONS) -> Iterator[ConcreteRun]:
    for procedure in dict.fromkeys(map(template.make_concrete, range(versions))):
        yield ConcreteRun(template, procedure, run_concrete(procedure))


def sample_runs(templates: Iterable[Template], results: Counter[tuple[str, bool | None]]) -> Iterator[ConcreteRun]:
    """Yield the concrete runs of the scripts that pass. `results` counts the scripts by file name and result."""
    for template in templates:
        result = check(template.with_unknowns(), any_owner=template.any_owner)
        results[template.marked.file, result] += 1
        if result:
            yield from run_versions(template)


def minimize(run: ConcreteRun) -> ConcreteRun:
    """A losing run of the same script, with plain code wherever the script still passes wrongly with it."""
    plain: set[str] = set()
    for path in run.template.paths:
        simpler = generate(run.template.seed, plain | {path})
        if path in run.template.paths and check(simpler.with_unknowns(), any_owner=simpler.any_owner):
            losing = (each for each in run_versions(simpler, 4 * VERSIONS) if list_losses(each.verdict))
            if (found := next(losing, None)) is not None:
                run, plain = found, plain | {path}
    return run


def runs_in_pwsh(run: ConcreteRun) -> bool:
    """Whether the stubs cover the run. They have no SQL Server, no failing starts and no restores."""
    text, restores = run.procedure.cluster, (each for each in run.verdict.history if isinstance(each, events.Restored))
    is_plain = "sql_server" not in text and "needs" not in text and all(each.node == "NODE1" for each in restores)
    return run.procedure.file.endswith(".ps1") and is_plain and run.is_complete and not list_losses(run.verdict)


def compare_with_pwsh(runs: Sequence[ConcreteRun]) -> Iterator[str]:
    """Yield an explanation for each run in which real PowerShell makes other changes."""
    for cluster in dict.fromkeys(each.procedure.cluster for each in runs):
        alike = [each for each in runs if each.procedure.cluster == cluster]
        scripts = [Script(each.procedure.file, {each.procedure.file: each.procedure.script}) for each in alike]
        for run, executed in zip(alike, execute(scripts, on=load_cluster(cluster)), strict=True):
            simulated, real = (
                [each for each in trace if each.action != "create"]  # a value creates its key implicitly in failsim
                for trace in (trace_of(run.verdict), executed.trace)
            )
            if simulated != real:
                yield run.explain(f"failsim {simulated}, pwsh {real} {executed.problems}")


def main() -> int:
    """Print the counts and the first wrong passes."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("runs", type=int, help="number of concrete runs")
    parser.add_argument("--first", type=int, default=0, help="the first seed")
    parser.add_argument("--pwsh", action="store_true", help="also compare the traces with real PowerShell")
    parser.add_argument("--show", type=int, default=5, help="number of faults to print (default: 5)")
    given = parser.parse_args()
    results: Counter[tuple[str, bool | None]] = Counter()
    wrong: dict[int, ConcreteRun] = {}
    stubbed, incomplete = [], 0
    for _, run in zip(range(given.runs), sample_runs(map(generate, count(given.first)), results), strict=False):
        incomplete += not run.is_complete
        if list_losses(run.verdict):
            wrong.setdefault(run.template.seed, run)
        elif given.pwsh and runs_in_pwsh(run):
            stubbed.append(run)

    print(f"{'':12}{'pass':>8}{'fail':>8}{'inconclusive':>14}")
    for file in sorted({file for file, _ in results}):
        print(f"{file:12}{results[file, True]:8}{results[file, False]:8}{results[file, None]:14}")
    print(f"\n{given.runs} concrete runs, of which {incomplete} have a line that was not analyzed.")
    print(f"Scripts that pass wrongly: {len(wrong)}", *wrong)
    for run in map(minimize, list(wrong.values())[: given.show]):
        print(f"\n{run.explain('; '.join(list_losses(run.verdict)))}")
    different = list(compare_with_pwsh(stubbed))
    if given.pwsh:
        print(f"\n{len(stubbed)} runs were repeated in pwsh; {len(different)} differ.")
        print(*different[: given.show], sep="\n")
    return int(bool(wrong or different))


if __name__ == "__main__":
    sys.exit(main())
