"""Break one feature of an interpreter on purpose, so that the construct silently does nothing.

A mutation is named `FEATURE: what it does`, where `#FEATURE` tags the forms that depend on it.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable
from dataclasses import dataclass
from functools import cache
from itertools import count, islice
from typing import Any
from unittest.mock import patch

from msgspec.structs import replace

from failsim.scripts import script_checks
from failsim.scripts.batch import builtins as batch_commands
from failsim.scripts.batch import loops
from failsim.scripts.powershell import script
from failsim.scripts.powershell.library import methods
from failsim.scripts.powershell.library.table import TAKE
from failsim.scripts.powershell.runtime import instructions as ops
from failsim.scripts.powershell.runtime.compiler import Emitter
from failsim.scripts.powershell.runtime.values import ScriptBlock
from failsim.scripts.powershell.vm import functions
from failsim.scripts.powershell.vm.interpreter import PowerShellVM
from failsim.scripts.powershell.vm.steps import STEPS
from failsim.syntax.powershell import nodes as ast
from tests.differential.forms import WEIGHTS, forms
from tests.differential.generator import IN_ROUNDS, MAIN, Pair, generate
from tests.differential.traces import simulate


def _nothing(*_: Any) -> None:
    return None


def _replaced(
    owner: Any, name: str, when: Callable[..., Any] = lambda *_: True, by: Callable[..., Any] = _nothing
) -> Any:
    """A patch that calls `by` instead of a function, for the arguments that `when` accepts."""
    real = getattr(owner, name)
    return patch.object(owner, name, lambda *given: by(*given) if when(*given) else real(*given))


def _rewritten(name: str, rewrite: Callable[[Any], Any]) -> Any:
    """A patch that compiles a statement from other parts than those that were written."""
    real = getattr(Emitter, name)
    return patch.object(Emitter, name, lambda part, node: real(part, rewrite(node)))


def _drop_method(frame: Any, op: ops.MethodOp) -> None:
    frame.values[-op.count - 2 :] = [None]


def _is_function(stage: Any) -> bool:
    return isinstance(stage.callee, str) and not stage.callee.lower().endswith(".ps1")


MUTATIONS: dict[str, Any] = {
    "pipeline: not compiled": _replaced(Emitter, "_pipeline", lambda _, __, elements: len(elements) > 1),
    "pipeline: passes no objects on": _replaced(PowerShellVM, "_feed", by=lambda shell, _: shell.frames.pop()),
    "if: not compiled": _replaced(Emitter, "_if"),
    "foreach: not compiled": _replaced(Emitter, "_foreach"),
    "foreach: empty body": _rewritten("_foreach", lambda node: replace(node, body=())),
    "for: not compiled": _replaced(Emitter, "_for"),
    "while: not compiled": _replaced(Emitter, "_for", lambda _, node, *__: isinstance(node, ast.While)),
    "do: not compiled": _replaced(Emitter, "_do"),
    "switch: not compiled": _replaced(Emitter, "_switch"),
    "switch: no clauses": _rewritten("_switch", lambda node: replace(node, clauses=())),
    "try: not compiled": _replaced(Emitter, "_try"),
    "catch: empty handlers": _rewritten(
        "_try", lambda node: replace(node, catches=tuple((kinds, ()) for kinds, _ in node.catches))
    ),
    "finally: not compiled": _rewritten("_try", lambda node: replace(node, final=None)),
    "trap: handler not run": patch.dict(STEPS, {ops.TrapOp: lambda frame, _: frame.values.pop()}),
    "named-blocks: not compiled": _replaced(Emitter, "section"),
    "named-blocks: not run": patch.dict(STEPS, {ops.SectionOp: _nothing}),
    "subexpression: is null": _replaced(
        Emitter,
        "value",
        lambda _, node: isinstance(node, ast.Subexpression | ast.ArrayExpression),
        lambda part, node: part.emit(node, ops.PushOp(None)),
    ),
    "function: not run": _replaced(functions, "process_input", lambda stage, _: _is_function(stage)),
    "script-block: not run": _replaced(
        functions, "process_input", lambda stage, _: isinstance(stage.callee, ScriptBlock)
    ),
    "called-file: not run": _replaced(functions, "process_input", lambda stage, _: stage.code.whole.source.file),
    "method: step does nothing": patch.dict(STEPS, {ops.MethodOp: _drop_method}),
    "method: returns null": _replaced(methods, "call_method"),
    "foreach-object: does nothing": patch.dict(TAKE, {"ForEach-Object": _nothing}),
    "invoke-command: does nothing": patch.dict(TAKE, {"Invoke-Command": _nothing}),
    "invoke-expression: does nothing": patch.dict(TAKE, {"Invoke-Expression": _nothing}),
    "set-itemproperty: does nothing": patch.dict(TAKE, {"Set-ItemProperty": _nothing}),
    "stop-clusterresource: does nothing": patch.dict(TAKE, {"Stop-ClusterResource": _nothing}),
    "batch-if: does nothing": _replaced(batch_commands, "run_if"),
    "batch-for: does nothing": _replaced(loops, "start_loop"),
    "batch-call: does nothing": patch.dict(batch_commands.BUILTINS, {"call": _nothing}),
    "batch-goto: does nothing": patch.dict(batch_commands.BUILTINS, {"goto": _nothing}),
}


@dataclass(frozen=True)
class Outcome:
    """`affected`: the scripts whose trace the mutation changed. `passed`: those that exit 0 under it."""

    affected: list[Pair]
    passed: list[Pair]


@cache
def _mixed(seed: int) -> Pair:
    return generate(seed, uniform=True)


def using(feature: str, number: int, first: int) -> list[Pair]:
    """Pairs that use a feature. All other forms are common ones, which would not make a script inconclusive anyway."""
    every = [form for shell in MAIN for form in forms(shell)]
    tagged = {form for form in every if feature in form.tagged("#")}
    assert tagged, f"no form is tagged #{feature}"
    only = {form.name for form in every if form in tagged or form.weight == WEIGHTS["common"]}
    seeds = (seed for seed in count(first) if tagged.intersection(_mixed(seed).forms))
    pairs = (generate(seed, uniform=True, only=only, always=IN_ROUNDS if seed % 2 else ()) for seed in seeds)
    return list(islice((pair for pair in pairs if tagged.intersection(pair.forms)), number))


def mutate(name: str, number: int, first: int = 0) -> Outcome:
    """Check scripts that use the feature and lose an edit, with and without the mutation."""
    pairs = using(name.partition(":")[0], number, first)
    before = [simulate(pair.losing) for pair in pairs]
    # Compiled scripts are cached, and mutated code must neither come from that cache nor stay in it.
    with MUTATIONS[name], patch.object(script, "_compile", script._compile.__wrapped__):
        script_checks._ANALYZED.clear()
        after = [simulate(pair.losing) for pair in pairs]
        script_checks._ANALYZED.clear()
    return Outcome(
        [pair for pair, old, new in zip(pairs, before, after, strict=True) if old.trace != new.trace],
        [pair for pair, new in zip(pairs, after, strict=True) if new.exit_code == 0],
    )


def check_seed(seed: int) -> Counter[str]:
    """Assert that a planted loss does not pass under a mutation. Consecutive seeds take the mutations in turn."""
    name = list(MUTATIONS)[seed % len(MUTATIONS)]
    outcome = mutate(name, 1, first=1_000 * seed)
    assert not outcome.passed, f"wrong pass under '{name}':\n{outcome.passed[0].losing}"
    return Counter(affected=len(outcome.affected))
