"""Warnings about likely mistakes: a value that changes type, or a name that looks misspelled.

Holds:    only the registry contents at the time of the write count. A cluster description may be incomplete, so a
          missing name is reported only if it looks like a typo of an existing one.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Sequence

from failsim.history import events
from failsim.history.events import AnyEvent, Begin, Change
from failsim.history.ledger import DATABASE, Ledger
from failsim.registry import KeyPath, KeyTree, Value, as_typed, physical, type_name
from failsim.registry.values import Type

SHORT, LONG = 4, 7
"""Names below SHORT letters are never typos. From LONG letters on, one wrong letter counts as a typo."""

WIDER = (Type.SZ, Type.EXPAND_SZ)
"""A change from REG_SZ to REG_EXPAND_SZ needs no warning: readers get the same text."""


def find_write_warnings(history: Sequence[AnyEvent]) -> dict[int, str]:
    """Return a warning for each operator write that looks like a mistake, by write ID."""
    begin = history[0]
    assert isinstance(begin, Begin)
    operators = {each.id for each in history if isinstance(each, events.Command) and each.by == events.OPERATOR}
    ledger, found = Ledger(begin), {}
    for event in history[1:]:
        if isinstance(event, events.Write) and event.command in operators and not event.rejected:
            sentence = _doubt(ledger, event)
            if sentence is not None:
                found[event.write] = sentence
        ledger.take(event)
    return found


def find_removal_warnings(history: Sequence[AnyEvent]) -> dict[int, str]:
    """Return a warning for each command that permanently removed the checkpoint of a written key, by command ID."""
    gone: dict[tuple[str, KeyPath], int] = {}
    written: list[KeyPath] = []
    for event in history:
        match event:
            case events.CheckpointRemoved(loaded=False) if event.because:
                gone[event.resource, event.key] = event.because[0]
            case events.CheckpointAdded():
                gone = {place: at for place, at in gone.items() if not event.key.covers(place[1])}
            case events.ResourceDeleted():
                gone = {place: at for place, at in gone.items() if place[0] != event.resource}
            case events.Write(rejected=False):
                written.append(event.key)
    return {
        at: f"The checkpoint of {resource} on {as_typed(key)} is never added back, so later changes are unprotected."
        for (resource, key), at in gone.items()
        if any(physical(key).covers(each) for each in written)
    }


def _doubt(ledger: Ledger, event: events.Write) -> str | None:
    if event.change is not Change.SET or event.value is None or event.key.folded[:1] == (DATABASE,):
        return None
    assert event.node is not None
    assert event.data is not None
    tree = ledger.nodes[event.node].tree
    there = tree.at(event.key)
    if there is None:
        key = guess_intended_key(tree, event.key)
        return None if key is None else f"The key {as_typed(event.key)} did not exist. Did you mean {as_typed(key)}?"
    before = there.value(event.value)
    if before is None:
        name = _like(event.value, (name for name, _ in there.values.items()))
        return None if name is None else f"The value {event.value} did not exist. Did you mean {name}?"
    return _retyped(event.value, before, event.data)


def _retyped(name: str, before: Value, after: Value) -> str | None:
    if before.type == after.type or (before.type, after.type) == WIDER:
        return None
    types = f"from {type_name(before.type)} to {type_name(after.type)}"
    return f"{name or '(default)'} changes type {types}. Is that intended?"


def guess_intended_key(tree: KeyTree, key: KeyPath) -> KeyPath | None:
    """Return the existing key that `key` is probably a typo of, if any."""
    there = tree
    for depth, name in enumerate(key.names):
        below = there.keys.get(name)
        if below is None:
            like = _like(name, (each for each, _ in there.keys.items()))
            return None if like is None else KeyPath((*key.names[:depth], like))
        there = below
    return None


def find_unknown_vendor_key(begin: Begin, key: KeyPath) -> KeyPath | None:
    """Return the key's vendor or product key, if no node has it at the start."""
    top = KeyPath(key.names[: 3 if key.folded[1:2] == ("WOW6432NODE",) else 2])
    known = len(key) == len(top) or any(tree.at(top) is not None for tree in begin.registry.values())
    return None if known else top


def warn_of_wrong_cluster(begin: Begin, key: KeyPath) -> str | None:
    """Return a warning if the key's vendor or product exists on no node."""
    top = find_unknown_vendor_key(begin, key)
    return None if top is None else f"{as_typed(top)} does not exist on any node. Is this the right cluster?"


def _like(name: str, names: Iterable[str]) -> str | None:
    """Return the name that `name` is probably a typo of, if any."""
    return next((each for each in names if _is_typo(name.lower(), each.lower())), None)


def _is_typo(typed: str, meant: str) -> bool:
    """Return whether the names differ by a swapped, missing or doubled letter, or by one wrong letter in a long name.

    A name that extends the other, or differs only in digits, is not a typo.
    """
    if min(len(typed), len(meant)) < SHORT or typed.startswith(meant) or _bare(typed) == _bare(meant):
        return False
    if len(typed) == len(meant):
        wrong = [at for at, (one, other) in enumerate(zip(typed, meant, strict=True)) if one != other]
        swapped = len(wrong) == 2 and typed[wrong[0]] + typed[wrong[1]] == meant[wrong[1]] + meant[wrong[0]]
        return (swapped and wrong[1] == wrong[0] + 1) or (len(wrong) == 1 and len(typed) >= LONG)
    longer, shorter = (typed, meant) if len(typed) > len(meant) else (meant, typed)
    return any(longer[:at] + longer[at + 1 :] == shorter for at in range(len(longer)))


def _bare(name: str) -> str:
    return re.sub(r"\d", "", name)
