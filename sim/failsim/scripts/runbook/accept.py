"""Completes a result for a gate: reports unused suppressions, and applies `--strict`.

A suppression counts as used if it matches a finding with any set of arguments in `failsim.toml`, or in any of the first
200 timings of `--check`. Comments in called files are not reported, because other scripts may need them.
"""

from collections.abc import Iterable, Iterator
from contextlib import suppress
from dataclasses import replace

from failsim.driver.run import RunError
from failsim.history.account import Location
from failsim.scenario.script_protocol import InputError
from failsim.scripts.report.acceptance import UNUSED, list_used
from failsim.scripts.report.findings import WARNING, LineFinding
from failsim.scripts.runbook.options import ProcedureOptions
from failsim.scripts.runbook.procedure import Procedure
from failsim.scripts.runbook.result import ProcedureResult
from failsim.syntax.yaml_document import ScenarioError

TIMINGS = 200
"""The number of timings that are searched for a use of a suppression, if the user did not ask for `--check`."""


def accept(
    procedure: Procedure, result: ProcedureResult, *, strict: bool, others: Iterable[ProcedureOptions] = ()
) -> ProcedureResult:
    """Return the result with its unused suppressions. `others`: the other options with which the file is checked.

    Suppressions in called files are never unused, because other scripts may call those files too.
    """
    unused = [comment for comment in result.scenario.suppressions if not comment.file]
    if any(check.unfinished for check in result.checks):  # a timing that was not explored may use them
        unused = []

    # Each further result takes a whole check, so stop as soon as every suppression is used.
    results = _list_results(procedure, result, list(others))
    while unused and (other := next(results, None)) is not None:
        used = list_used(other.scenario.suppressions, other.suppressed())
        unused = [comment for comment in unused if comment not in used]

    advice = "delete the comment, unless it is for other arguments, --any-owner or --disturbed"
    warnings = (
        LineFinding(
            Location(comment.line), WARNING, f"no {comment.rule} finding on line {comment.first}; {advice}", UNUSED
        )
        for comment in unused
    )
    return replace(result, unused=tuple(warnings), strict=strict)


def _list_results(
    procedure: Procedure, result: ProcedureResult, others: list[ProcedureOptions]
) -> Iterator[ProcedureResult]:
    """The results in which a suppression may be used, cheapest first."""
    yield result

    # After the other options as they are, try each set that has no `--check` with a short one.
    with_check = [
        replace(options, every=True, at_most=TIMINGS, seed=None, jobs=None)
        for options in (procedure.options, *others)
        if not options.every
    ]
    cluster = None if procedure.cluster.inferred else procedure.cluster
    for options in others + with_check:
        with suppress(InputError, RunError, ScenarioError):  # the check with those options reports it
            yield Procedure(procedure.file, cluster, options, text=procedure.data).check()
