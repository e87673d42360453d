"""Whether a changed script still reacts to a failed edit as the original does.

Both scripts run with one edit failing. A fix may move the edit above a stop, so a script that gives up may skip stops,
moves and waits. All else must stay: the exit code, the other edits and commands, and the messages of the handler.
"""

from collections.abc import Callable, Iterator
from functools import partial

from failsim.driver.core.scripting.tracing import RequestFilter, TraceRecord
from failsim.scenario.script_protocol import Execute
from failsim.scripts.runbook.repair.equivalence import (
    EffectKind,
    TracedEffect,
    TracedRun,
    is_cluster_change,
    list_effects,
    make_comparable,
)
from failsim.scripts.runbook.repair.protected_statements import quote_line
from failsim.syntax import lazy_re as re
from failsim.syntax.code_text import blank_prose

# Any sign that a script reacts to errors: `if errorlevel 1`, `||`, `$?`, `catch`, `-ErrorAction`, `-ev`
_ERROR_CHECK = re.compile_nocase(
    r"errorlevel|\|\||&&|\$\?|LASTEXITCODE|\$Error|\b(?:catch|trap)\b|-(?:Error[AV]\w*|ea|ev)\b"
)

FailingRun = Callable[[str, RequestFilter], TracedRun]
"""Runs a text in which the first request that the filter selects fails."""


def find_broken_check(old: TracedRun, new: TracedRun, run: FailingRun, shell: str) -> str:
    """Why `new` handles a failed edit differently; empty if it does not."""
    if not (old.branches and _ERROR_CHECK.search(blank_prose(old.text, shell))):
        return ""
    usual_messages = _messages(old)
    expected: dict[int, TracedRun] = {}  # the old script's run in which an edit fails, by the `id` of that edit
    for original, edit in _pair_edits(old, new):
        if id(original) not in expected:
            expected[id(original)] = run(old.text, partial(_is_edit, original))
        # A handler may test for an earlier edit, which it finds only if that is no longer lost.
        before, after = make_comparable(expected[id(original)], run(new.text, partial(_is_edit, edit)))
        # The messages that the old script prints only after the failure are those of its handler, and must remain.
        if _reaction(before) != _reaction(after) or not _messages(before) - usual_messages <= _messages(after):
            return f"the script would no longer handle a failure of {quote_line(original.text)} in the same way"
    return ""


def _pair_edits(old: TracedRun, new: TracedRun) -> Iterator[tuple[TracedEffect, TracedEffect]]:
    """The first edit of each new line on each node, after the original edit that it stands for."""
    seen = set()
    for edit in new.edits:
        if (edit.line, edit.node) not in seen:
            seen.add((edit.line, edit.node))
            same = [original for original in old.edits if original.what == edit.what]
            if same:
                yield next((original for original in same if original.node == edit.node), same[0]), edit


def _is_edit(edit: TracedEffect, record: TraceRecord) -> bool:
    if not isinstance(record.action, Execute):
        return False
    return any((effect.what, effect.node) == (edit.what, edit.node) for effect in list_effects([record]))


def _reaction(run: TracedRun) -> tuple[list[object], set[str]]:
    """The `FIXED` effects in order, which include the exit code, and the edits that are tried on any node."""
    done = (effect for effect in run.effects if not isinstance(effect.what, str))  # a text stands for a skipped command
    fixed = [_without_status(effect) for effect in done if effect.kind is EffectKind.FIXED]
    return fixed, {repr(edit.what) for edit in run.edits}


def _without_status(effect: TracedEffect) -> object:
    """The status of a start depends on whether the script got as far as the stop."""
    return effect.what[0] if isinstance(effect.what, tuple) and is_cluster_change(effect) else effect.what


def _messages(run: TracedRun) -> set[str]:
    """The lines that print something. The text of an error may name its node or command, so it is not compared."""
    lines = run.text.split("\n")
    printing = (effect for effect in run.effects if effect.kind is EffectKind.PRINT and isinstance(effect.what, tuple))
    return {f"{effect.text} {_printed_source(lines[effect.line_index : effect.line])}" for effect in printing}


def _printed_source(lines: list[str]) -> str:
    """The part of a line from its first printing command on, which no fix rewrites."""
    printing = re.search_nocase(r"\b(?:echo|write-\w+)\b.*", "".join(lines))
    return printing[0].strip() if printing else ""
