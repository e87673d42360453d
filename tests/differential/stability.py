"""Test that a pass is stable: a script that passes loses no change with random concrete values for its unknowns."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from functools import lru_cache

import failsim
from failsim.history import events
from failsim.history.account import NO_ELEMENTS, STOPPED
from failsim.history.fates import Fate
from failsim.judge.tracking.monitor import Monitor
from failsim.judge.verdict import Verdict
from failsim.judge.write_verdicts import WriteVerdict
from failsim.scenario.model import Scenario
from failsim.scripts.runbook.loading.load import load_procedure
from tests.differential.generator import Script
from tests.differential.pwsh import execute, require_pwsh
from tests.differential.traces import trace_of
from tests.differential.unknowns import Procedure, Template, generate
from tests.support.runs import run_once

VERSIONS = 12
"""The number of concrete versions that are drawn for a script. Equal ones run once."""


@lru_cache(256)
def load_cluster(text: str) -> Scenario:
    return failsim.loads(text)


def check(procedure: Procedure, *, any_owner: bool) -> bool | None:
    """The result of `failsim runbook`: True for a pass, False for a failure and None if it is inconclusive."""
    cluster = load_cluster(procedure.cluster)
    return run_once(failsim.runbook(procedure.file, cluster, text=procedure.script, any_owner=any_owner)).passed


def run_concrete(procedure: Procedure) -> Verdict:
    """Run a procedure without cases. No failover is needed, because a change that one would revert is stranded."""
    loaded = load_procedure(procedure.script, procedure.file, load_cluster(procedure.cluster), on=None, pace=None)
    scenario = loaded.scenario()
    assert scenario.case is None
    return run_once(scenario)


def list_losses(verdict: Verdict) -> list[str]:
    """The changes that are or will be reverted, and the unfinished ones unless the script stopped with an error."""
    writes = [each for each in verdict.writes if each.value != "Finished"]
    finished, found = len(writes) < len(verdict.writes), []
    for write in writes:
        is_covered = verdict.monitor.is_covered(verdict.monitor.records[write.id].event)
        is_moot = _sets_current_data(verdict, write) and any(
            (later.key, later.value) == (write.key, write.value) and later.id > write.id and later.survives
            for later in writes
        )
        if not (write.survives or write.fate is Fate.REJECTED or is_moot) and (finished or is_covered):
            found.append(f"{write.label}: {write.value or write.key} is {write.fate} on {write.node}")
    return found


def _sets_current_data(verdict: Verdict, write: WriteVerdict) -> bool:
    """Whether a write has the data that every node starts with, so that a later change makes it moot."""
    event = verdict.monitor.records[write.id].event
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
        """Whether every command that ran was analyzed. An error handler that only may run did not run here."""
        return all(
            each.code in (STOPPED, NO_ELEMENTS, "no-target") or each.why.startswith("this line may run if")
            for each in self.verdict.unresolved
        )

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
    """Whether the stubs cover the run. They have no SQL Server, no failing resources and no restores."""
    text, restores = run.procedure.cluster, (each for each in run.verdict.history if isinstance(each, events.Restored))
    is_plain = "sql_server" not in text and "needs" not in text and all(each.node == "NODE1" for each in restores)
    is_plain = is_plain and "Test-ClusterResourceFailure" not in run.procedure.script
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


def check_seed(seed: int) -> Counter[str]:
    """If the script passes, assert that none of its concrete versions loses a change."""
    runs = list(sample_runs([generate(seed)], Counter()))
    if losing := next((run for run in runs if list_losses(run.verdict)), None):
        small = minimize(losing)
        raise AssertionError(small.explain("; ".join(list_losses(small.verdict))))
    incomplete = sum(not run.is_complete for run in runs)
    return Counter({"passed" if runs else "skipped": 1, "runs": len(runs), "incomplete runs": incomplete})


def check_seed_in_pwsh(seed: int) -> Counter[str]:
    """If the script passes, assert that its concrete versions make the same changes in `pwsh`."""
    require_pwsh()
    runs = list(filter(runs_in_pwsh, sample_runs([generate(seed)], Counter())))
    found = list(compare_with_pwsh(runs))
    assert not found, found[0]
    return Counter(runs=len(runs))
