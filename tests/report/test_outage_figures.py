"""An outage has one length and one range on every screen, and its parts add up."""

import pytest

import failsim
from failsim.declarations.faults import describe_fault
from failsim.judge.outages.estimate_wording import format_range
from failsim.judge.outages.phases import round_phases
from failsim.report.outage_bars import list_outage_bars
from tests.support.builder import do, fault, nodes

QUORUM = {"model": "NodeAndFileShareMajority", "witness": r"\\FILES\Witness"}
ROLE = {"service": "Svc", "address": "10.0.0.20", "disks": ["Data"], "timing": {"resource_online": "15s"}}
ROLE["checkpoints"] = [r"SOFTWARE\Orders"]
ORDERS = nodes("A", "B", release=2022).cluster(quorum=QUORUM, roles={"Orders": ROLE})
CRASH = fault("crash", "A", at="20s")
KILL = fault("fail", resource="Svc", at="0s")
SECOND_CRASHES = ORDERS.cluster(roles={"Orders": ROLE | {"owner": "B"}}).steps(fault("crash", "B", at="20s"))


def run(*steps, limit="10s"):
    return ORDERS.steps(*steps).expect(roles={"Orders": {"max_downtime": limit}}).run()


@pytest.mark.parametrize(
    ("step", "causes"),
    [
        (
            CRASH,
            (
                "Detecting the crash takes 20 s (SameSubnetDelay is 1 s; SameSubnetThreshold is 20)",
                "Taking over the witness from A takes 7 s",
                "Starting Orders takes 18 s, of which Svc needs 15 s (resource_online)",
            ),
        ),
        (
            KILL,
            (
                "Starting Orders takes 15 s, of which Svc needs 15 s (resource_online)",
                "Detecting the failure takes 5 s (LooksAlivePollInterval is 5 s)",
                "Waiting to start Orders takes 1 s",
            ),
        ),
        (
            do("Move-ClusterGroup Orders"),
            (
                "Starting Orders takes 18 s, of which Svc needs 15 s (resource_online)",
                "Stopping Orders takes 3 s",
            ),
        ),
    ],
    ids=["45 s after a crash", "21 s after a kill", "21 s for a move"],
)
def test_the_causes_add_up_to_the_outage(step, causes):
    assert run(step).diagnosis.causes == causes


@pytest.mark.parametrize(
    ("lengths", "rounded"),
    [
        ({"a": 19_900_000, "b": 7_000_000, "c": 17_100_000}, {"a": 20, "b": 7, "c": 17}),
        ({"a": 5_000_000, "b": 500_000, "c": 15_100_000}, {"a": 5, "b": 1, "c": 15}),
        ({"a": 100_000, "b": 200_000}, {"b": 1}),
    ],
)
def test_rounded_phases_add_up_to_the_rounded_total(lengths, rounded):
    assert round_phases(lengths) == {phase: seconds * 1_000_000 for phase, seconds in rounded.items()}


@pytest.mark.parametrize(("limit", "length", "start"), [("30s", "45 s", "18 s"), ("44.5s", "44.1 s", "17.1 s")])
def test_a_bar_has_tenths_only_if_its_limit_has_them(limit, length, start):
    result = run(CRASH, limit=limit)
    (bar,) = list_outage_bars(result, result.estimate)
    assert (bar.text, bar.estimate) == (f"down for {length}", "45 s to 53 s")
    assert bar.totals == (("detecting", "20 s"), ("waiting", "7 s"), ("starting", start))


@pytest.mark.parametrize("expected", [{}, {"online": True}, {"max_downtime": "10s"}, {"max_downtime": "90s"}])
def test_the_worst_downtime_of_a_check_covers_each_witness_holder(expected):
    scenario = SECOND_CRASHES.expect(roles={"Orders": expected}) if expected else SECOND_CRASHES
    assert format_range(failsim.check(scenario).estimate.ranges["Orders"]) == "45 s to 53 s"


def test_a_sweep_says_if_it_fixes_the_witness_holder():
    def list_notes(scenario):
        return [note.brief for note in failsim.sweep(scenario, seeds=2).scenario_notes if note.key == "witness_owner"]

    (note,) = list_notes(SECOND_CRASHES)
    assert note.startswith("Assumed: A holds the witness at the start of every run.")
    assert list_notes(SECOND_CRASHES.expect(roles={"Orders": {"online": True}})) == []


@pytest.mark.parametrize(
    ("step", "reason"),
    [
        (CRASH, "A crashed at 20 s, then the role failed over to B"),
        (KILL, "the process of Svc ended at 0 s, and the cluster noticed at 5 s"),
        (fault("fail", resource="Data", at="0s"), "Data failed at 0 s, and the cluster noticed at 5 s"),
        (do("Move-ClusterGroup Orders"), "the role was moved by step 1 to B"),
    ],
)
def test_each_clause_of_a_reason_has_its_subject(step, reason):
    (outage,) = run(step).outages["Orders"]
    assert outage.reason == reason


@pytest.mark.parametrize(
    ("kind", "parameters", "text"),
    [
        ("boot", {}, "the node boots"),
        ("crash", {"for": "1min20s100ms"}, "fault: crash for 1 min 20.1 s"),
        ("crash", {"for": "250ms to 2s5ms"}, "fault: crash for 250 ms to 2.005 s"),
        ("hang", {"resource": "Svc", "for": "5s", "ended": "yes"}, "fault ends: hang Svc"),
    ],
)
def test_a_fault_in_a_timeline_has_plain_words_and_times(kind, parameters, text):
    assert describe_fault(kind, parameters) == text
