"""Behavior measured on real clusters: checkpoints (fact 150) with the related assumptions, and recorded failures."""

from __future__ import annotations

import runpy

import msgspec
import pytest

import failsim
from failsim.declarations.type_specs import OTHER_TYPES, TYPE_SPECS
from failsim.history import events
from failsim.judge.verdict import Verdict
from tests.library import ROOT
from tests.support.builder import Data, do, fault, nodes
from tests.support.runs import run_once

KEY = r"HKLM\SOFTWARE\Contoso\Probe"
CLUSTER = (
    nodes("A", "B", "C", profile="wsfc")
    .role("Probe", preferred_owners=["A", "B", "C"])
    .resource("Probe", "App", type="Generic Application", checkpoints=[r"SOFTWARE\Contoso\Probe"])
    .key(KEY, on="A", Intent="v5")
    .having(until="10min")
)

MOVE = do("cluster group Probe /moveto:B", at="60s")
ANEW = {
    "New-Item -Force": (do(f"New-Item -Path HKLM:{KEY[4:]} -Force", at="10s", on="A"),),
    "reg delete and reg add": (do(f"reg delete {KEY} /f", at="10s", on="A"), do(f"reg add {KEY} /f", at="11s", on="A")),
    "the key above": (do(r"reg delete HKLM\SOFTWARE\Contoso /f", at="10s", on="A"),),
}


def run(*steps: Data, profile: str | None = None) -> Verdict:
    return CLUSTER.steps(*steps).run(profile=profile)


def typed(value: str, at: str = "20s", on: str = "A") -> Data:
    return do(f"reg add {KEY} /v Intent /d {value} /f", at=at, on=on, as_=value)


def fate(verdict: Verdict, label: str) -> str:
    (write,) = verdict.writes[label]
    return str(write.fate)


def intent(verdict: Verdict, node: str) -> object:
    return verdict.to_json()["registry"][node].get(KEY, {}).get("Intent")


def test_images_are_not_put_on_other_nodes_beforehand() -> None:
    assert intent(run(do("cluster res", at="10s")), "B") is None


def test_a_value_set_on_the_owner_goes_with_the_role() -> None:
    verdict = run(typed("v6"), MOVE)
    assert (fate(verdict, "v6"), intent(verdict, "B")) == ("kept", "v6")


def test_a_value_set_on_another_node_is_overwritten_when_the_role_moves_there() -> None:
    verdict = run(typed("v6", on="B"), MOVE)
    assert (fate(verdict, "v6"), intent(verdict, "B")) == ("lost", "v5")


RESTART = (do("cluster resource App /offline", at="30s"), do("cluster resource App /online", at="40s"))


def test_a_value_set_while_the_resource_is_offline_is_lost_at_the_next_online() -> None:
    verdict = run(RESTART[0], typed("v6", at="35s"), RESTART[1])
    assert (fate(verdict, "v6"), intent(verdict, "A")) == ("lost", "v5")


def test_value_survives_process_kill_restart_and_failover() -> None:
    verdict = run(typed("v6"), fault("fail", resource="App", at="30s"), fault("fail", resource="App", at="60s"))
    states = [(event.at, event.state) for event in verdict.history if isinstance(event, events.ResourceState)]
    failed = next(at for at, state in states if state == "Failed")
    again = next(at for at, state in states if state == "OnlinePending")
    assert 0.5 <= (again - failed) / 1e6 <= 0.7
    assert verdict.resources["App"]["node"] == "B"
    assert (fate(verdict, "v6"), intent(verdict, "B")) == ("kept", "v6")


@pytest.mark.quick(one_in=3)
@pytest.mark.parametrize("way", ANEW)
def test_recreated_key_is_not_saved_and_next_node_gets_the_old_value(way: str) -> None:
    verdict = run(*ANEW[way], typed("v6"), MOVE)
    assert fate(verdict, "v6") in ("lost", "stranded")
    assert intent(verdict, "B") == "v5"
    assert not [event for event in verdict.history if isinstance(event, events.EventLog)], "without a word"
    ended = [(event.at, event.node) for event in verdict.history if isinstance(event, events.WatchEnded)]
    assert ended == [(10_000_000, "A")], "failsim says so as soon as it is typed"


def test_key_recreated_by_import_is_not_saved(tmp_path) -> None:
    content = f'Windows Registry Editor Version 5.00\n\n[-{KEY}]\n\n[{KEY}]\n"Intent"="v6"\n'
    (tmp_path / "anew.reg").write_text(content.replace("HKLM", "HKEY_LOCAL_MACHINE"), encoding="utf-16")
    scenario = CLUSTER.steps(do("reg import anew.reg", at="20s", on="A", as_="v6"), MOVE)
    (tmp_path / "anew.yaml").write_text(scenario.to_yaml(), encoding="utf-8")
    verdict = run_once(failsim.load(tmp_path / "anew.yaml"))
    assert str(tuple(verdict.writes["v6"])[-1].fate) in ("lost", "stranded")
    assert intent(verdict, "B") == "v5"


@pytest.mark.parametrize("command", [f"reg delete {KEY} /f", f"New-Item HKLM:{KEY[4:]} -Force -Value v6"])
def test_the_command_that_ends_the_watch_is_not_captured_itself(command: str) -> None:
    verdict = run(do(command, at="10s", on="A", as_="gone"), MOVE)
    assert {write.cause for write in verdict.writes["gone"]} == {failsim.Cause.WATCH_ENDED}


@pytest.mark.long
@pytest.mark.slow
def test_key_can_be_deleted_on_every_node_after_checkpoint_removal() -> None:
    """Not by a service that is taken offline and stays so, which would keep the old key away as well."""
    back = do("cluster group Probe /moveto:A", at="90s")
    asked = do(f"reg delete {KEY} /f", at="10s", on="A", as_="gone"), MOVE, back
    for after in ((), (typed("v6", at="120s"),)):
        advised = [tuple(write.advice) for write in run(*asked, *after).writes["gone"]]
        first = f'reg delete "\\\\A\\{KEY}" /f'
        assert not any("Stop-" in line for lines in advised for line in lines)
        if not after:
            assert {lines[1:] for lines in advised} == {(first,)}, "A alone has it: B gets it with the move"


def test_recreated_key_is_saved_again_after_next_online() -> None:
    """Inferred: the cluster opens the key again when the resource comes online, having put the old value back."""
    verdict = run(*ANEW["New-Item -Force"], typed("v6"), *RESTART, typed("v7", at="50s"), MOVE)
    assert (fate(verdict, "v6"), fate(verdict, "v7")) == ("lost", "kept")


def test_readded_checkpoint_saves_current_values() -> None:
    verdict = run(
        *ANEW["New-Item -Force"],
        typed("v6"),
        do(r"cluster resource App /removecheckpoints:SOFTWARE\Contoso\Probe", at="30s"),
        do(r"cluster resource App /addcheckpoints:SOFTWARE\Contoso\Probe", at="40s"),
        MOVE,
    )
    assert (fate(verdict, "v6"), intent(verdict, "B")) == ("kept", "v6")


def test_before_2008_recreated_key_is_saved_at_offline_but_not_on_crash() -> None:
    """Assumed: its watch ends as well. That all is saved at offline is documented there (fact 1)."""
    steps = (*ANEW["New-Item -Force"], typed("v6"))
    assert fate(run(*steps, MOVE, profile="nt4"), "v6") == "kept"
    assert fate(run(*steps, fault("crash", "A", at="60s"), profile="nt4"), "v6") in ("lost", "stranded")


def test_wsfc_does_not_save_at_offline() -> None:
    """It is documented of NT 4.0 to 2003 alone (fact 178)."""
    verdict = run(typed("v6"), MOVE)
    assert {event.trigger for event in verdict.history if isinstance(event, events.Saved)} == {"change"}


# --- recorded failures, from sim/docs/measured.yaml -------------------------------------------------------------

MEASURED = runpy.run_path(str(ROOT / "sim" / "docs" / "measured.py"))
RECORDED, simulate, is_close = MEASURED["load"](), MEASURED["simulate"], MEASURED["is_close"]
is_in_range = MEASURED["is_in_range"]


@pytest.mark.quick(one_in=3)
@pytest.mark.parametrize("name", RECORDED.failures)
def test_recorded_failure_has_the_real_outcome_and_time(name: str) -> None:
    failure = RECORDED.failures[name]
    answer = simulate(failure, RECORDED.sources[failure.source])

    assert answer.mismatches == []
    if failure.difference is None:
        assert is_in_range(answer, failure.seconds)
        if failure.source in "AD" or failure.until_online:  # the cluster's timers dominate these
            assert is_close(answer.seconds, failure.seconds)
    else:
        assert not is_in_range(answer, failure.seconds), "failsim now agrees, so remove the known difference"
        assert is_close(answer.seconds, [failure.difference.seconds])


@pytest.mark.quick(one_in=5)
@pytest.mark.parametrize(
    ("name", "low", "high"),
    [
        ("engine-killed", 7.5, 21.5),
        ("instance-moved", 7.7, 190.7),
        ("forced-stop", 7.7, 190.7),
        ("client-power-cut", 30.7, 82.7),
        ("restarts-fail", 13, 140),
        ("fast-drain", 10, 810),
    ],
)
def test_ranges_do_not_widen_unnoticed(name: str, low: float, high: float) -> None:
    failure = RECORDED.failures[name]
    answer = simulate(failure, RECORDED.sources[failure.source])
    assert (answer.seconds, answer.slow_seconds) == pytest.approx((low, high))


@pytest.mark.parametrize(("real", "is_inside"), [([5, 25], True), ([4.9, 15], False), ([15, 25.1], False)])
def test_a_range_must_contain_every_real_time(real: list[float], is_inside: bool) -> None:
    assert is_in_range(MEASURED["Answer"](10, 20, []), real) is is_inside


def test_slow_ends_have_a_source_and_do_not_time_out() -> None:
    timeout = CLUSTER.load().cluster.timing["pending_timeout"]
    for spec in (*TYPE_SPECS.values(), OTHER_TYPES):
        for duration in spec.start, spec.stop:
            assert duration.usual <= duration.slow <= timeout
            assert duration.is_assumed or "(fact" in duration.source


@pytest.mark.parametrize(
    "wrong", [{"expect": {"roles": {"AG": {"node": "V1"}}}}, {"quarantines": {"V1": 7200}}], ids=["owner", "quarantine"]
)
def test_another_outcome_is_a_mismatch(wrong: dict) -> None:
    failure = msgspec.structs.replace(RECORDED.failures["primary-cut-off"], **wrong)
    assert len(simulate(failure, RECORDED.sources[failure.source]).mismatches) == 1


@pytest.mark.parametrize(
    ("real", "lowest", "highest"), [([10], 5, 15), ([100], 75, 125), ([30, 50], 30, 50)], ids=["5s", "25%", "range"]
)
def test_tolerance_is_five_seconds_or_a_quarter(real: list[float], lowest: float, highest: float) -> None:
    assert is_close(lowest, real)
    assert is_close(highest, real)
    assert not is_close(lowest - 0.1, real)
    assert not is_close(highest + 0.1, real)
