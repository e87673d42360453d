"""Text that needs no run: counts and ranges, loss windows, alternative results, and parts of a reason."""

from failsim.history.account import Entry, Location, Status
from failsim.judge.failures.expectations import Failure, Subject
from failsim.judge.failures.stored_failures import format_failure_briefly, read_line
from failsim.judge.failures.uncertainty import CERTAIN, Fact, Finding, Summary, compare, find_deciding_facts
from failsim.judge.loss_windows.loss_window import LossWindow, WindowKind
from failsim.judge.outages.parts import separate_faults
from failsim.judge.rule_ids import entry_rule_id
from failsim.judge.wording import describe_choice, format_count, format_line_ranges, inflect
from tests.judge.tables import assert_text, table
from tests.judge.two_nodes import case, crash, run


@table(
    "lines, text",
    {
        "one": ([3], "line 3"),
        "two": ([4, 3], "lines 3-4"),
        "gap": ([3, 4, 5, 7], "lines 3-5, 7"),
        "at the limit": (range(1, 20, 2), "lines 1, 3, 5, 7, 9, 11, 13, 15, 17, 19"),
        "over the limit": ([*range(1, 22, 2), 22], "lines 1, 3, 5, 7, 9, 11, 13, 15, 17, 19 and 2 more"),
    },
)
def test_line_ranges(lines, text):
    assert format_line_ranges(lines) == text


def test_only_one_is_singular():
    texts = [f"{format_count(number, 'line')} {inflect(number, 'fails', 'fail')}" for number in (0, 1, 1200)]
    assert texts == ["0 lines fail", "1 line fails", "1,200 lines fail"]


CHOICES = {
    "step/2/1": "step 2",
    "may/3/at/1": "entry 3 of 'may:'",
    "pace/step 1/2": "the pause in step 1 (occurrence 2)",
    "node_boot/A/1": "node_boot for A",
    "global_update/3": "global_update (occurrence 3)",
}


def test_choices():
    assert {name: describe_choice(name) for name in CHOICES} == CHOICES


@table(
    "kind, length, accepted, text",
    {
        "whole millisecond": ("bounded", 1_000, False, "the window is at most 0.001 s"),
        "rounded up": ("bounded", 1_001, False, "the window is at most 0.002 s"),
        "whole seconds": ("bounded", 1_200_000_000, False, "the window is at most 1,200 s"),
        "unavoidable": (
            "unavoidable",
            200_000,
            False,
            "the window is at most 0.2 s, between the change and its save (unavoidable)",
        ),
        "open-ended": ("open-ended", None, False, "the window is open-ended"),
        "pair": ("pair", None, False, "a loss that takes two disturbances is never tolerated"),
    },
)
def test_loss_picture(kind, length, accepted, text):
    window = LossWindow(label="edit", location=Location(3), kind=WindowKind(kind), rules=(), failures=(), length=length)
    assert (window.tolerated, window.describe_under("somebody moves G")) == (accepted, f"if G is moved, {text}")
    assert (window.to_json()["line"], window.to_json()["seconds"]) == (3, length and length / 1e6)


def summary(*failures, left=(), **fates):
    lost = [Failure(Subject.WRITES, label, fate) for label, fate in fates.items() if fate != "kept"]
    findings = {label: Finding(fate, fate == "kept", text=f"set {label}") for label, fate in fates.items()}
    passed = None if left else not (lost or failures)
    return Summary(passed, (*lost, *map(read_line, failures)), findings, left)


@table(
    "if_x, if_y, disputed",
    {
        "both pass": (summary(a="kept"), summary(a="kept"), ""),
        "lost in different ways": (summary(a="lost"), summary(a="stranded"), ""),
        "one change": (summary(a="kept", b="lost"), summary(a="lost", b="lost"), "a"),
        "two changes": (summary(a="kept", b="kept"), summary(a="lost", b="lost"), "a b"),
        "change not made": (summary(), summary(a="lost"), "a"),
        "rejected command": (summary(a="lost"), summary("commands: line 2 fails", a="lost"), ""),
        "inconclusive": (summary(), summary(left=("line 1 is unknown", "line 2 is unknown")), ""),
    },
)
def test_alternatives(if_x, if_y, disputed, request):
    found = compare([((Fact("X", "enter X"),), if_x), ((Fact("Y"),), if_y)])
    outcomes = [f"if {each['if']}: {each['outcome']}" for each in found.to_json().get("alternatives", ())]
    disputes = [f"{entry.location}, {entry.text}: {entry.why}; {entry.remedy}" for entry in found.unresolved]
    assert_text(request, outcomes + disputes)
    assert found.disputed_labels == set(disputed.split())


@table(
    "group, others, deciding",
    {
        "one fact decides": ("ax ay", "bx by", "a"),
        "both are needed": ("ax", "ay bx by", "ax"),
        "either is enough": ("ay bx by", "ax", "y b"),
        "repeated": ("a a", "b", "a"),
        "only the last of three decides": ("axp", "axq", "p"),
        "the rest is another result": ("ax", "x", "a"),
    },
)
def test_deciding_facts(group, others, deciding):
    """Each letter is a fact, and each word an alternative."""

    def parse(words):
        return [tuple(map(Fact, word)) for word in words.split()]

    assert find_deciding_facts(parse(group), list(map(set, parse(others)))) == parse(deciding)


@table(
    "guesses, passed, is_unconfirmed",
    {"pass": (("two nodes",), True, True), "failure": (("two nodes",), False, False), "no guess": ((), True, False)},
)
def test_a_guessed_cluster_rules_out_only_a_pass(guesses, passed, is_unconfirmed):
    remedies = [entry.remedy for entry in CERTAIN.guessed(guesses, "", passed=passed).unresolved]
    assert remedies == ["to confirm it, pass --cluster with the file from: failsim init"] * is_unconfirmed


def test_rule_of_an_entry():
    statuses = Status.UNRESOLVED, Status.NOT_REACHED, Status.ASSUMED
    rules = [entry_rule_id(Entry(status, Location(1), "", "", code="stopped")) for status in statuses]
    assert rules == ["script-error", "not-reached", ""]


def test_a_brief_failure_omits_the_detail_of_an_anomaly():
    head = "anomalies: unexpected torn-save"
    assert format_failure_briefly(f"{head}: version 2", ["diverged", "torn-save"]) == head


@table(
    "nodes, faults, effect",
    {
        "failover": ("A", ("A crashed",), "the role failed over to B"),
        "quorum lost": ("BA", ("A crashed", "B crashed"), "the cluster lost quorum"),
    },
)
def test_faults_are_separated_from_their_effect(nodes, faults, effect):
    (outage,) = run(case(crash(nodes), nodes="ABC")).outages["G"]
    assert separate_faults(outage.parts) == (faults, effect)


def test_the_condition_of_a_result_omits_facts_that_make_no_difference():
    results = [
        ((Fact(first), Fact(second)), summary(a=fate))
        for first, fate in (("X", "kept"), ("Y", "lost"))
        for second in "PQ"
    ]
    assert [each.condition for each in compare(results).alternatives] == ["X", "Y"]
