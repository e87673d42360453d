"""An event whose list of nodes is empty can be read back."""

import pytest

from failsim.history import events, jsonl

EVENTS = [
    events.Votes(id=1, at=0, nodes=(), witness=True),  # with disk-only quorum
    events.Regroup(id=1, at=0, nodes=(), stage="closing"),
    events.View(id=1, at=0, nodes=(), epoch=1, members=(), owner=None),
    events.SplitBrain(id=1, at=0, nodes=()),
]


@pytest.mark.parametrize("event", EVENTS, ids=lambda event: type(event).__name__)
def test_an_empty_list_of_nodes_is_written(event):
    assert jsonl.from_lines(jsonl.to_lines([event])) == (event,)
