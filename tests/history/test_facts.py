"""The digest that identifies a run ignores message wording and fields added later."""

from __future__ import annotations

from msgspec.structs import replace

import failsim
from failsim.explore.runs.token import decode_token, encode_token
from failsim.history import events
from failsim.history.facts import facts_digest
from failsim.history.jsonl import digest
from tests.library import ROOT, scenario


def test_digest_ignores_wording_but_not_data() -> None:
    history = failsim.run(scenario("offline-edit")).history
    reworded = [
        replace(event, output="other words") if isinstance(event, events.Command) else event for event in history
    ]
    assert facts_digest(reworded) == facts_digest(history)
    other = [replace(event, at=event.at + 1) if isinstance(event, events.Write) else event for event in history]
    assert facts_digest(other) != facts_digest(history)


def test_token_with_full_text_digest_still_replays() -> None:
    run = failsim.run(failsim.load(ROOT / "scenarios" / "offline-edit.yaml"), seed=3)
    as_released = (*run.history[:-1], replace(run.history[-1], context=None))
    first = encode_token(replace(decode_token(run.replay), history=digest(as_released)))
    for token in (first, run.replay):
        assert failsim.replay(token).diverged is None
    assert failsim.replay(encode_token(replace(decode_token(run.replay), history="0" * 64))).diverged is not None
