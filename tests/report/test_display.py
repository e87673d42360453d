"""The HTML that a notebook displays matches the result and escapes untrusted names."""

from __future__ import annotations

import pytest
from lxml import html
from msgspec.structs import replace

import failsim
from failsim.history.ledger import Ledger
from failsim.registry import KeyPath, Value, physical
from failsim.report.moment import ABSENT
from tests.library import NAMES, ROOT, scenario, unsafe, verdict_of
from tests.report import hostile
from tests.support.clusters import ORDERS
from tests.support.runs import run_once

RACE = unsafe("race-with-failover")


def parsed(result: object) -> html.HtmlElement:
    return html.fromstring(f"<div>{result._repr_html_()}</div>")  # type: ignore[attr-defined]


def rows(result: object) -> list[list[str]]:
    return [[cell.text_content() for cell in row] for row in parsed(result).iter("tr")]


def results(found: failsim.Scenario) -> list[object]:
    """One of each kind."""
    run = run_once(found)
    return [run, run.at("17s"), failsim.check(found), failsim.sweep(found, seeds=2)]


def test_run_shows_fates_reasons_and_advice() -> None:
    run = run_once(scenario("offline-edit"))
    shown = parsed(run)
    (edit,) = run.writes["edit"]
    assert "edit: Port = 8080 is LOST (offline-edit)" in shown.text_content()
    assert [item.text_content() for item in next(shown.iter("ul"))] == list(edit.story)
    assert f"Fix: {edit.advised.fix}." in [line.text_content() for line in shown.iter("p")]
    assert "stale-read" not in shown.text_content()  # it only repeats the loss
    assert list(shown.iter("pre")) == []


def test_run_shows_commands_if_the_fix_needs_them() -> None:
    run = ORDERS.steps(r"reg add HKLM\SOFTWARE\Contoso\Billing /v Port /d 81 /f").run()
    (write,) = run.writes
    assert [block.text_content().splitlines() for block in parsed(run).iter("pre")] == [list(write.advice)]


def test_moment_shows_each_value_its_location_and_its_origin() -> None:
    run = run_once(scenario("offline-edit"))
    assert rows(run.at("17s")) == [
        ["", "NODE1: Spooler Offline", "NODE2", "checkpoint of Spooler: version 2"],
        ["Port", "8080 (edit) ≠ checkpoint", "80", "80"],
    ]
    assert rows(run.at("21.3s"))[1] == ["Port", "80", "80", "80"]


@pytest.mark.sampled(one_in=5)
@pytest.mark.parametrize("name", NAMES)
def test_every_moment_matches_the_ledger(name: str) -> None:
    """At each time at which something happens, the tables are those of a ledger that was fed so far."""
    run = verdict_of(name)
    ledger, history = Ledger(run.begin), list(run.history[1:-1])
    for event, following in zip(history, [*history[1:], run.history[-1]], strict=True):
        ledger.take(event)
        if following.at > event.at:
            for table in run.at(f"{event.at}us").tables:
                for value, entries in table.rows:
                    *below, last = value.split("\\")
                    key = physical(KeyPath.parse_hklm("\\".join((table.key, *below))))
                    for node, entry in zip(run.begin.nodes, entries, strict=False):
                        here = ledger.place_of(node, key).value_at(key, "" if last == "(default)" else last)
                        assert entry.shown == (here.show() if isinstance(here, Value) else ABSENT), (event, value)


@pytest.mark.sampled(first=20)
@pytest.mark.parametrize("name", NAMES)
def test_the_last_moment_is_the_end_of_the_run(name: str) -> None:
    run = verdict_of(name)
    now, document = run.at("100d"), run.to_json()
    assert (now.registry, now.checkpoints, now.resources) == (
        document["registry"],
        document["checkpoints"],
        document["resources"],
    )
    assert now.at == run.ended_at


def test_missing_value_is_shown_as_absent() -> None:
    """A value that was deleted where nobody watched is still in the checkpoint."""
    run = run_once(scenario("resurrected-value"))
    assert rows(run.at("25s"))[1] == ["Debug", f"{ABSENT} (cleanup) ≠ checkpoint", "1", "1"]


def test_value_outside_a_checkpoint_has_an_empty_cell() -> None:
    text = (ROOT / "scenarios" / "offline-edit.yaml").read_text(encoding="utf-8")
    below = text.replace(
        "checkpoints: ['SOFTWARE\\Contoso\\Spooler']", "checkpoints: ['SOFTWARE\\Contoso\\Spooler\\Queues']"
    )
    more = below.replace(
        "      Port: 80\n", "      Port: 80\n    HKLM\\SOFTWARE\\Contoso\\Spooler\\Queues: {Size: 5}\n"
    )
    assert rows(run_once(failsim.loads(more)).at("17s"))[1:] == [
        ["Port", "8080 (edit)", "80", ""],
        ["Queues\\Size", "5", "5", "5"],
    ]


def test_a_time_is_written_as_in_a_scenario() -> None:
    with pytest.raises(ValueError, match="add a unit, such as 15s or 15min"):
        run_once(RACE).at("15")


@pytest.mark.slow
def test_a_check_shows_each_fate_with_its_shortest_schedule() -> None:
    checked = failsim.check(replace(RACE, expected_failure="so that the display has the whole search"))
    fates = checked.writes["edit"].fates
    shown = rows(checked)
    assert shown[shown.index(["result", "simplest example"]) + 1 :] == [
        [fate.upper(), "".join(shown.departures) or "the default timing"] for fate, shown in fates.items()
    ]
    assert "edit depends on the timing" in parsed(checked).text_content()


@pytest.mark.long
@pytest.mark.slow
def test_a_sweep_shows_shares_and_intervals() -> None:
    swept = failsim.sweep(RACE, seeds=100)
    for (fate, share), row in zip(swept.writes["edit"].fates.items(), rows(swept)[1:], strict=True):
        assert [row[0], row[3], row[4]] == [fate.upper(), f"{share.count}", f"{share.first_seed}"]
        assert row[1] == f"{100 * share.share:.1f}%"
        assert row[2] == " to ".join(f"{100 * bound:.1f}%" for bound in share.ci95)


def test_a_loss_map_shows_its_regions() -> None:
    drawing = failsim.loss_map(RACE, "edit", "step/2")
    parts = sorted(drawing.parts, key=lambda part: (part.piece.first, part.piece.second))
    assert [row[0] for row in rows(drawing)[1:]] == [f"edit {dict(part.fates)['edit'].upper()}" for part in parts]
    assert rows(drawing)[1][1] == "step 2 (crash NODE1) comes at least 0.3 s after step 1 (edit)"


@pytest.mark.slow
def test_hostile_names_are_escaped() -> None:
    """No element, attribute or style comes from a name."""
    scenario = failsim.loads(hostile.TEXT.replace("at: +5s", "at: {between: [11s, 20s]}", 1))
    for result in (*results(scenario), failsim.loss_map(scenario, "step/2")):
        shown = parsed(result)
        tags = {element.tag for element in shown.iter()}
        assert tags <= {
            "div",
            "p",
            "b",
            "br",
            "details",
            "summary",
            "ul",
            "li",
            "pre",
            "code",
            "span",
            "table",
            "tr",
            "th",
            "td",
            "style",  # of the picture
        }
        assert len(shown.findall(".//style")) == len(shown.find_class("loss-picture"))
        of_picture = {"class", "tabindex", "role", "aria-label", "scope", "rowspan", "data-shows"}
        assert {name for element in shown.iter() for name in element.attrib} <= {"style", *of_picture}
        assert not any((ord(char) < 32 and char != "\n") or char == "\u202e" for char in shown.text_content())
    assert "# <script>alert(1)</script> *a*" in parsed(run_once(failsim.loads(hostile.TEXT))).text_content()


@pytest.mark.long
@pytest.mark.slow
def test_result_is_one_line_in_a_terminal() -> None:
    checked, run = failsim.check(RACE), run_once(RACE)
    shrunk = failsim.shrink(checked.counterexample or "")
    more = [
        shrunk,
        run.writes,
        run.writes["edit"],
        *failsim.blame(shrunk.scenario).values(),
        failsim.loss_map(RACE, "edit"),
        RACE,
    ]
    for result in (*results(RACE), *more):
        assert len(repr(result)) < 250
        assert "\n" not in repr(result)
    assert repr(checked).endswith(f"FAIL; {checked.probed.schedules} schedules; edit lost or kept>")  # only its probes
    assert [repr(run.writes), repr(run.writes["edit"])] == ["<writes: edit>", "<edit: kept>"]
    assert repr(failsim.replay(checked.writes["edit"].fates["lost"].replay).writes["edit"]) == "<edit: lost (unsaved)>"


@pytest.mark.long
@pytest.mark.slow
def test_a_check_and_a_map_are_made_under_either_profile() -> None:
    for profile in ("nt4", "wsfc"):
        assert failsim.check(RACE, profile=profile).scenario.cluster.profile == profile
        assert failsim.loss_map(RACE, "edit", profile=profile).scenario.cluster.profile == profile
