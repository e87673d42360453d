"""The default timeline: what it keeps, what it folds, and how it writes times and votes."""

import io

import pytest

import failsim
from failsim.judge.wording import convert_long_times, format_elapsed
from failsim.report.console.story import Row, condense
from failsim.report.console.terminal import console, print_paragraph, show_timeline
from failsim.report.quorum import list_votes
from tests.library import verdict_of
from tests.support.runs import run_once

POWER_LOSS = """\
scenario: Power loss
cluster:
  release: 2022
  nodes: [N1, N2]
  groups:
    Shop: {resources: {Disk: {}, App: {depends_on: [Disk]}}}
steps:
  - {fault: crash, node: N1, for: 5min}
"""


def show(verdict, **options) -> list[str]:
    out = io.StringIO()
    show_timeline(verdict, console(out, width=80), **options)
    return out.getvalue().splitlines()


def test_a_failover_names_the_role_and_verbose_names_its_resources():
    verdict = run_once(failsim.loads(POWER_LOSS))
    assert show(verdict) == [
        "      0 s  N1       fault: crash for 5 min; node Down; Shop Offline",
        "     27 s  cluster  quorum with 2 of 3 votes (N2, the witness)",
        "           N2       Shop moved from N1 to N2",
        "     29 s  N2       Shop Online",
        "    5 min  N1       the node boots",
        "6 min 5 s  N1       node Up, back in the cluster",
    ]
    assert "Disk OnlinePending" in "".join(show(verdict, verbose=True))


def test_a_role_is_online_when_its_outage_ends_and_not_after_its_auxiliary_resources():
    text = POWER_LOSS.replace("Disk: {}", "Disk: {}, Agent: {auxiliary: true, depends_on: [App]}")
    verdict = run_once(failsim.loads(text))
    assert verdict.outages["Shop"][0].end == 29_000_000
    assert [line for line in show(verdict) if "Online" in line] == ["     29 s  N2       Shop Online"]


def test_sixteen_nodes_fit_80_columns_in_ascii():
    lines = show(run_once(failsim.loads(POWER_LOSS.replace("N1, N2", ", ".join(f"N{n}" for n in range(1, 17))))))
    assert len(lines) <= 8
    assert all(len(line) <= 80 and line.isascii() for line in lines)


@pytest.mark.parametrize(
    ("name", "text", "count"),
    [
        ("01-edit-while-offline", "Pending", 0),
        ("01-edit-while-offline", "checkpoint restored, reverts Port", 1),
        ("edit-while-coming-online", "Spooler OnlinePending", 1),
        ("edit-while-coming-online", "checkpoint saved", 0),
        ("05-crash-before-save", "checkpoint saved with Port", 1),
        ("05-crash-before-save", "checkpoint restored with Port", 1),
        ("stranded", "checkpoint restored, without the change to Port", 1),
        ("ping-pong-cured", "reverts", 0),
        ("laggard", "Index Offline", 1),
        ("07-flapping-service", "Ledger Failed", 4),
        ("07-flapping-service", "event 1254: Clustered role 'Billing'", 1),
    ],
)
def test_an_event_is_shown_where_it_decides_the_result(name, text, count):
    assert sum(text in line for line in show(verdict_of(name))) == count


def test_nested_repetitions_take_one_line_each():
    rows = [Row(second * 1_000_000, "N1", text) for second, text in enumerate("aaaaab" * 3 + "c")]
    inner, outer = "last entry repeats 4 times, until 4 s", "last 3 entries repeat 2 times, until 17 s"
    assert [row.text for row in condense(rows)] == ["a", inner, "b", outer, "c"]


def test_a_joined_line_ends_with_the_final_state():
    rows = [Row(0, "N1", state, is_state=True) for state in ("Down", "Joining", "Down")]
    assert [row.text for row in condense(rows)] == ["Down; Joining; Down"]


def test_a_change_does_not_overtake_an_earlier_one_of_its_role():
    rows = [Row(0, "N1", state, "", role, True) for role, state in [("A", "Online"), ("B", "Failed"), ("B", "Online")]]
    assert [row.text for row in condense(rows)] == ["A Online; B Failed; B Online"]


def run_steps(*steps: str, cluster: str = ""):
    return run_once(failsim.loads(f"{POWER_LOSS.partition('steps:')[0]}  {cluster}\nsteps: [{', '.join(steps)}]"))


def test_resources_that_different_steps_stop_keep_their_own_times():
    assert show(run_steps("{do: Stop-ClusterResource App}", "{at: 9s, do: Stop-ClusterResource Disk}")) == [
        " 0 s  N1  > Stop-ClusterResource App (step 1)",
        " 1 s  N1  App Offline",
        " 9 s  N1  > Stop-ClusterResource Disk",
        "10 s  N1  Disk Offline",
    ]


def test_a_counter_folds_except_for_its_last_value():
    text = "\n".join(show(run_steps(*(rf"{{do: reg add HKLM\SOFTWARE\A /v N /d {n} /f}}" for n in range(9)))))
    assert "repeat 7 times with other numbers" in text
    assert text.endswith('N = "8"')


@pytest.mark.parametrize(
    ("fault", "votes"),
    [
        ("partition, between: [[N1], [N2]]", "2 of 3 votes (N1, the witness)"),
        ("partition, between: [[N1], [N2]], network: Private", "3 of 3 votes (N1, N2, the witness)"),
        ("unavailable, network: Public", "2 of 3 votes (N1, N2)"),
        ("unavailable, network: Public, node: N1", "3 of 3 votes (N1, N2, the witness)"),
    ],
)
def test_a_vote_that_is_cut_off_is_not_available(fault, votes):
    cluster = "networks: {Public: {role: mixed}, Private: {role: internal}}"
    cluster += "\n  quorum: {model: CloudWitness, witness: contoso}"
    verdict = run_steps(f"{{at: 1s, for: 2s, fault: {fault}}}", cluster=cluster)
    by_time = {verdict.history[index].at: text for index, text in list_votes(verdict.reading)}
    assert (by_time[1_000_000], by_time[3_000_000]) == (votes, by_time[0])


def test_a_time_does_not_wrap():
    out = io.StringIO()
    print_paragraph(console(out, width=40), f"{'x' * 30} 1 h 10 min 2.5 s")
    assert out.getvalue().splitlines()[1] == "1 h 10 min 2.5 s"


@pytest.mark.parametrize(
    ("seconds", "text"),
    [(119.5, "119.5 s"), (120, "2 min"), (179.9999, "3 min"), (3600.1, "1 h 0.1 s"), (90_060, "1 d 1 h 1 min")],
)
def test_long_times_use_larger_units(seconds, text):
    assert format_elapsed(round(seconds * 1e6)) == text


def test_quoted_data_is_not_a_time():
    assert convert_long_times('At 300 s, Delay = "wait 300 s".') == 'At 5 min, Delay = "wait 300 s".'


def test_the_votes_row_shows_a_loss_of_quorum():
    assert list(dict.fromkeys(text for _, text in list_votes(verdict_of("08-witness-vote").reading))) == [
        "3 of 3 votes (NODE1, NODE2, the witness)",
        "2 of 3 votes (NODE2, the witness)",
        "1 of 3 votes (NODE2)",
        "no quorum: 1 of 3 votes (NODE2)",
    ]
