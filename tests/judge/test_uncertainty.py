"""An uncertain result points to the line that it is about, if there is one."""

from failsim.history.account import Location
from failsim.judge.failures.uncertainty import CERTAIN, Fact, Finding, Summary, compare


def test_a_guessed_cluster_is_not_blamed_on_a_line():
    guessed = CERTAIN.guessed(("two nodes",), "", passed=True)
    assert [each.location for each in (*guessed.unresolved, *guessed.assumptions)] == [Location(0)] * 2


def test_a_disputed_change_has_the_location_of_its_command():
    kept = Summary(True, (), {"edit": Finding("kept", True, Location(7))})
    lost = Summary(False, (), {"edit": Finding("lost", False, Location(7))})
    (dispute,) = compare([((Fact("A holds it"),), kept), ((Fact("B holds it"),), lost)]).disputes
    assert (dispute.location, dispute.why) == (Location(7), "kept if A holds it; lost if B holds it")
