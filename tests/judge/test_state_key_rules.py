"""A state key separates runs that can still get different verdicts, and merges those that cannot."""

from failsim.judge.state_key import ANY_FUTURE, FutureEvents, state_key
from tests.judge.tables import table
from tests.judge.two_nodes import (
    ADD,
    FAIL,
    FREE,
    PROCEDURE,
    REMOVE,
    START,
    STOP,
    STOPPING,
    TO_B,
    at,
    case,
    crash,
    delete,
    edit,
    run,
    script,
)

NOTHING_AHEAD = FutureEvents(checkpoints=False, steps=frozenset())
QUERY = "cluster res App /status"
UNLESS_REJECTED = {"changes": "survive-unless-rejected"}


def timed(step, times, *others, **settings):
    """Return scenarios that differ only in the time of their first step."""
    return [case(at(time, step), *others, until="3min", **settings) for time in times]


def either(first, second, **settings):
    return [case(*steps, **settings) for steps in (first, second)]


OFFLINE_FROM_10_TO_20 = at(10, STOP), at(20, START)
CRASH_ORDERS = (crash("A"), crash("B")), (crash("B"), crash("A"))


@table(
    "scenarios, is_equal, is_equal_at_the_end",
    {
        "time of an edit": (timed(edit("A"), (1, 5)), True, True),
        "data of an edit": (either([edit("A")], [edit("A", 82)]), False, False),
        "cause of a stranded edit": (timed(edit("B"), (5, 15), *OFFLINE_FROM_10_TO_20), False, False),
        "cause of a lost edit": (timed(edit("B"), (5, 15), *OFFLINE_FROM_10_TO_20, TO_B), False, False),
        "same cause of a lost edit": (timed(edit("B"), (9, 12), at(10, STOP), at(13, crash("B"))), False, True),
        "cause of a replaced edit": (timed(edit("B"), (5, 15), *OFFLINE_FROM_10_TO_20, edit("B", 82)), True, True),
        "edit without a checkpoint": (timed(edit("B", key=FREE), (5, 15), *OFFLINE_FROM_10_TO_20), False, True),
        "edit whose checkpoint may return": (
            timed(edit("B"), (5, 15), at(1, REMOVE), *OFFLINE_FROM_10_TO_20),
            False,
            False,
        ),
        "rejected edit": (timed(delete("B", "None"), (5, 15), *OFFLINE_FROM_10_TO_20), True, True),
        "property": (timed("cluster res App /priv Size=1", (5, 15), *OFFLINE_FROM_10_TO_20), True, True),
        "last node to stop": (either(*CRASH_ORDERS), False, True),
        "event that nothing expects": (either([FAIL], [QUERY]), True, True),
        "expected event": (either([FAIL], [QUERY], expect={"events": []}), False, False),
        "rejected command": (either([ADD], [QUERY], expect=PROCEDURE), False, False),
        "accepted rejection": (either([ADD], [QUERY], expect=UNLESS_REJECTED), True, True),
        "command that is not reached": (either([script(f"if ($false) {{ {STOPPING} }}")], [script("1")]), True, True),
        "stale read": (either([edit("B"), STOP, START], [edit("B")]), False, False),
        "restored image that a step may tear": (either([edit("A"), STOP, START], [edit("A")]), False, True),
    },
)
def test_keys_of_two_runs(scenarios, is_equal, is_equal_at_the_end):
    """`is_equal`: if anything can follow. `is_equal_at_the_end`: if no write or new checkpoint can."""
    first, second = (run(scenario).monitor for scenario in scenarios)
    found = [state_key(first, ahead) == state_key(second, ahead) for ahead in (ANY_FUTURE, NOTHING_AHEAD)]
    assert found == [is_equal, is_equal_at_the_end]


@table("safe, is_equal", {"may lose power": ("A", False), "keeps power": ("B", True)})
def test_a_flush_counts_only_on_a_node_that_may_lose_power(safe, is_equal):
    ahead = FutureEvents(safe=frozenset(safe))
    flushed, unflushed = (state_key(run(case(edit("B"), until=end)).monitor, ahead) for end in ("9s", "1s"))
    assert (flushed == unflushed) is is_equal
