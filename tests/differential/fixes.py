"""Check `--fix` on generated losing scripts in real PowerShell.

Every output that differs from its input is checked, even if failsim does not call it corrected.
"""

from __future__ import annotations

import difflib
from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from typing import NamedTuple

import failsim
from failsim.scripts.runbook.fix import find_correction
from tests.differential.equivalence import lost, violations, written_nodes
from tests.differential.generator import MAIN, NODES, Script
from tests.differential.hazards import Losing, generate
from tests.differential.pwsh import Condition, Executed, execute, require_pwsh
from tests.differential.traces import cluster

FILE = MAIN["powershell"]
OWNER = NODES[0]
OUTCOMES = {True: "corrected", None: "inconclusive", False: "refused"}


class Fault(NamedTuple):
    """A broken rule. `condition` is None for the normal run."""

    rule: str
    condition: Condition | None
    evidence: str


@dataclass(frozen=True)
class Fix:
    """The output of `--fix` for a script. `passed`: failsim's result for that output."""

    script: Losing
    text: str
    passed: bool | None

    @classmethod
    def of(cls, script: Losing) -> Fix:
        """Correct a script."""
        given = script.arguments
        correction = find_correction(
            script.text, lambda new: failsim.runbook(FILE, cluster(), text=new, arguments=given)
        )
        return cls(script, correction.text, correction.verdict.passed)

    @property
    def conditions(self) -> tuple[Condition | None, ...]:
        """The runs to compare. An unchanged script needs none, unless failsim says that it passes."""
        return (None, *self.script.conditions) if self.text != self.script.text or self.passed else ()


def check(fixes: Sequence[Fix]) -> list[list[Fault]]:
    """The faults of each fix, from one `pwsh` process."""
    runs = [
        (text, {Condition.KEYS_STAY, *filter(None, [each]), *([Condition.NODE_ARGUMENT] * bool(fix.script.arguments))})
        for fix in fixes
        for each in fix.conditions
        for text in (fix.script.text, fix.text)
    ]
    scripts = [Script(FILE, {FILE: text}) for text, _ in runs]
    executed = iter(execute(scripts, [conditions for _, conditions in runs]))
    return [
        [
            Fault(rule, condition, evidence)
            for condition in fix.conditions
            for rule, evidence in _compare(fix, condition, next(executed), next(executed))
        ]
        for fix in fixes
    ]


def _compare(fix: Fix, condition: Condition | None, original: Executed, fixed: Executed) -> Iterator[tuple[str, str]]:
    for rule, run in (("generator", original), ("cannot run", fixed)):
        # An error that ends a script is one of its effects, and is compared with the others.
        if problems := [each for each in run.problems if not each.startswith("ended by an error")]:
            yield rule, problems[0]
            return
    yield from violations(original.effects, fixed.effects, what_if=condition is Condition.WHAT_IF)
    given, written = set(written_nodes(original.effects)), set(written_nodes(fixed.effects))
    if condition is Condition.NODE_ARGUMENT and not given <= written <= {*given, OWNER}:
        yield "argument", f"the script was given one node, and writes to {written_nodes(fixed.effects)}"
    if condition is None and not lost(original.effects):
        yield "generator", f"the script loses nothing: {original.effects}"
    if condition is None and fix.passed and lost(fixed.effects):
        yield "still lost", str(lost(fixed.effects))


def minimized(fix: Fix, fault: Fault) -> tuple[Fix, Fault]:
    """The shortest variant with plainer forms that breaks the same rule. It takes two `pwsh` processes."""
    seed, names = fix.script.seed, fix.script.forms

    def failing(removals: Sequence[Sequence[str]]) -> list[tuple[Sequence[str], Fix, Fault]]:
        fixes = [Fix.of(generate(seed, without)) for without in removals]
        faults = (next((each for each in found if each.rule == fault.rule), None) for found in check(fixes))
        return [row for row in zip(removals, fixes, faults, strict=True) if row[2]]

    alone = [[name] for name in names if generate(seed, [name]).text != fix.script.text]
    needless = [without[0] for without, _, _ in failing(alone)]
    found = [row[1:] for row in failing([needless[: end + 1] for end in range(len(needless))])]
    return min([(fix, fault), *found], key=lambda row: len(row[0].script.text))


def explain(fix: Fix, fault: Fault) -> str:
    """A fault with the script and what `--fix` changed in it."""
    lines = difflib.unified_diff(fix.script.text.splitlines(), fix.text.splitlines(), n=1_000, lineterm="")
    title = f"seed {fix.script.seed} ({OUTCOMES[fix.passed]}), {fault.condition or 'normal'} run"
    return f"{title}: {fault.rule}: {fault.evidence}\n" + ("\n".join(list(lines)[3:]) or fix.text)


def check_seed(seed: int) -> Counter[str]:
    """Assert that the fix of a script breaks no rule, and count its outcome by the kind of loss."""
    require_pwsh()
    fix = Fix.of(generate(seed))
    (faults,) = check([fix])
    assert not faults, explain(*minimized(fix, faults[0]))
    return Counter({f"{fix.script.plot} {OUTCOMES[fix.passed]}": 1, "runs compared": len(fix.conditions)})
