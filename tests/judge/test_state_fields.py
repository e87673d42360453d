"""A new fact is part of the state key, and of a saved history, without another edit."""

import pytest
from msgspec import defstruct
from msgspec.structs import asdict, replace

from failsim.history.context_json import encode_context
from failsim.history.run_facts import RunContext, RunFacts
from failsim.judge.state_fields import EXCEPTIONS
from failsim.judge.state_key import state_key
from failsim.judge.tracking.monitor import Monitor
from tests.library import verdict_of


def with_new_field(record, value):
    kind = defstruct("Extended", [("new_fact", object, None)], bases=(type(record),), kw_only=True)
    return kind(**asdict(record), new_fact=value)


def add_to_facts(monitor, value):
    monitor.facts = with_new_field(monitor.facts, value)


def add_to_monitor(monitor, value):
    monitor.new_fact = value


def add_to_write(monitor, value):
    monitor.records[1] = with_new_field(monitor.records[1], value)


def add_to_anomalies(monitor, value):
    monitor.amiss = with_new_field(monitor.amiss, value)


@pytest.mark.parametrize("add", [add_to_facts, add_to_monitor, add_to_write, add_to_anomalies])
@pytest.mark.parametrize(("value", "other"), [(False, True), (None, 0), ({"A": [{1}]}, {"A": [{2}]})])
def test_a_new_field_changes_the_key(add, value, other):
    def key(fact):
        monitor = verdict_of("offline-edit").monitor.copy()
        add(monitor, fact)
        return state_key(monitor)

    assert len({key(value), key(value)}) == 1
    assert key(value) != key(other)


def test_a_listed_fact_does_not_change_the_key():
    monitor = verdict_of("offline-edit").monitor
    other = monitor.copy()
    other.facts = replace(other.facts, messages=frozenset({"done"}))
    assert state_key(other) == state_key(monitor)


def test_a_new_fact_is_saved():
    assert encode_context(RunContext(facts=with_new_field(RunFacts(), 7))) == {"facts": {"new_fact": 7}}


def test_every_exception_names_a_field():
    for kind, reasons in EXCEPTIONS.items():
        fields = vars(kind(verdict_of("offline-edit").begin)) if issubclass(kind, Monitor) else kind.__struct_fields__
        assert set(" ".join(reasons).split()) <= set(fields)
