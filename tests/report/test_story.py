"""The default timeline: what it keeps, what it folds, and how it writes times and votes."""

import io

import pytest

import failsim
from failsim.judge.wording import convert_long_times, format_elapsed
from failsim.report.console.story import Row, condense
from failsim.report.console.terminal import console, show_timeline
from failsim.report.quorum import list_votes
from tests.library import verdict_of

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
    verdict = failsim.run(failsim.loads(POWER_LOSS))
    assert show(verdict) == [
        "      0 s  N1       fault: crash for 5min; node Down; Shop Offline",
        "     17 s  cluster  quorum with 2 of 3 votes (N2, the witness)",
        "           N2       Shop moved from N1 to N2",
        "     19 s  N2       Shop Online",
        "    5 min  N1       recovery: boot",
        "6 min 5 s  N1       node Up, back in the cluster",
    ]
    assert "Disk OnlinePending" in "".join(show(verdict, verbose=True))


def test_sixteen_nodes_fit_80_columns_in_ascii():
    lines = show(failsim.run(failsim.loads(POWER_LOSS.replace("N1, N2", ", ".join(f"N{n}" for n in range(1, 17))))))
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
    assert [row.text for row in condense(rows)] == ["Joining; Down"]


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
