"""A token replays its run byte for byte, or the first difference is reported."""

from __future__ import annotations

import statistics
import string
from pathlib import Path

import pytest
from hypothesis import given
from hypothesis import strategies as st
from msgspec.structs import replace

import failsim
from failsim.checkpoint.policy import Policy
from failsim.cluster.plan import ClusterPlan, GroupPlan, ResourcePlan
from failsim.commands.requests import Command, SetValue, Shell, Target
from failsim.explore.runs.scenario_codec import ScenarioDecodeError, pack_scenario, unpack_scenario
from failsim.explore.runs.token import ReplayRecipe, TokenError, decode_token, encode_token
from failsim.history.jsonl import to_lines
from failsim.registry import KeyPath, KeyTree, Value
from failsim.scenario.model import At, Do, LimitKinds, Scenario, Step
from failsim.scenario.notes import Origin
from tests.library import NAMES, scenario, unsafe
from tests.support.runs import run_once

WINDOWS = r"""
scenario: Windows of times
cluster:
  nodes: [A, B]
  groups: {G: {resources: {R: {checkpoints: ['SOFTWARE\X']}}}}
  timing: {checkpoint_save: {between: [100ms, 300ms]}}
registry: {all: {HKLM\SOFTWARE\X: {V: 1}}}
steps:
  - {at: {between: [10s, 20s]}, do: 'reg add HKLM\SOFTWARE\X /v V /t REG_DWORD /d 2 /f', as: w}
  - {at: 15s, do: 'reg add HKLM\SOFTWARE\X /v V /t REG_DWORD /d 3 /f', as: x}
"""


@pytest.mark.sampled(first=30, one_in=5)
@pytest.mark.parametrize("name", NAMES)
def test_token_replays_its_run_byte_for_byte(name: str) -> None:
    """Also with a seed, a policy and an end of its own."""
    for options in ({}, {"seed": 3}, {"seed": 4, "policy": "quarantine", "until": 90_000_000}):
        run = run_once(scenario(name), **options)
        again = failsim.replay(run.replay)
        assert to_lines(again.history) == to_lines(run.history)
        assert again.diverged is None
        assert again.replay == run.replay


@pytest.mark.long
@pytest.mark.slow
def test_a_token_is_short() -> None:
    tokens = [run_once(scenario(name), seed=7).replay for name in NAMES]
    assert statistics.median(map(len, tokens)) <= 160  # the whole path of the checkout is in it
    assert max(map(len, tokens)) <= 240


def test_token_embeds_a_scenario_without_a_file() -> None:
    run = run_once(failsim.loads(WINDOWS), seed=5)
    assert failsim.replay(run.replay).history == run.history


def test_token_embeds_a_scenario_built_in_python() -> None:
    key = KeyPath.parse(r"SOFTWARE\X")
    plan = ClusterPlan(
        nodes=("A", "B"),
        groups={"G": GroupPlan(name="G", resources=("R",))},
        resources={"R": ResourcePlan(name="R", group="G", checkpoints=(key,))},
    )
    tree = KeyTree().with_value(key, "V", Value.dword(1))
    step = Step(act=Do((Command("x", Shell.REG, SetValue(Target(key), "V", Value.dword(2))),)), when=At(5_000_000))
    built = Scenario(title="built", cluster=plan, registry={"A": tree, "B": tree}, steps=(step,))
    run = run_once(built)
    assert len(run.writes) == 1
    assert failsim.replay(run.replay).history == run.history


@pytest.mark.parametrize("name", NAMES)
def test_every_scenario_survives_packing_field_by_field(name: str) -> None:
    bare = replace(scenario(name), text="", origin=Origin(), generated=(), tolerate=None, limits=LimitKinds())
    assert unpack_scenario(pack_scenario(bare)) == bare


@given(st.binary(max_size=60))
def test_untrusted_bytes_run_no_code_and_give_no_traceback(data: bytes) -> None:
    try:
        found = unpack_scenario(data)
    except ScenarioDecodeError:
        return
    assert isinstance(found, Scenario)


def test_every_mistyped_character_is_noticed() -> None:
    token = run_once(unsafe("maintenance-window"), seed=3).replay
    for at in range(len(token)):
        for other in ("a", "B", "7", "_", ""):
            wrong = token[:at] + other + token[at + 1 :]
            if wrong != token:
                with pytest.raises(TokenError):
                    decode_token(wrong)


@given(st.text(alphabet=string.ascii_letters + string.digits + "-_ !", max_size=80), st.sampled_from(["", "fs1-"]))
def test_invalid_token_is_a_one_line_error(text: str, prefix: str) -> None:
    with pytest.raises(TokenError) as refused:
        decode_token(prefix + text)
    assert "\n" not in str(refused.value)


def test_whitespace_in_a_token_is_ignored() -> None:
    token = run_once(unsafe("maintenance-window"), seed=3).replay
    assert decode_token(f"  {token[:30]}\n  {token[30:60]} {token[60:]}\r\n") == decode_token(token)


recipes = st.builds(
    ReplayRecipe,
    file=st.text(max_size=20),
    sha256=st.sampled_from(["", "00" * 8, "0123456789abcdef"]),
    policy=st.none() | st.sampled_from(Policy),
    until=st.none() | st.integers(0, 10**15),
    seed=st.none() | st.integers(0, 2**63),
    choices=st.dictionaries(st.text(string.printable.replace("\n", ""), min_size=1), st.integers(0, 10**15)),
    history=st.sampled_from(["", "00" * 6]),
)


@given(recipes)
def test_token_round_trips(recipe: ReplayRecipe) -> None:
    assert decode_token(encode_token(recipe)) == recipe
    assert list(decode_token(encode_token(recipe)).choices) == list(recipe.choices)


def divergence(before: str, after: str, seed: int = 5) -> str | None:
    """The message for replaying a run of one text with the other."""
    return failsim.replay(run_once(failsim.loads(before), seed=seed).replay, failsim.loads(after)).diverged


def test_removed_choice_is_reported() -> None:
    found = divergence(WINDOWS, WINDOWS.replace("{between: [100ms, 300ms]}", "100ms"))
    assert found == "choice 'checkpoint_save/R/00000001/1' no longer exists"


def test_choice_with_changed_bounds_is_reported_with_its_time() -> None:
    found = divergence(WINDOWS, WINDOWS.replace("[10s, 20s]", "[10s, 11s]"))
    assert found is not None
    assert found.startswith("choice 'step/1/1' was 1")
    assert found.endswith(", but must now be between 10s and 11s")


def test_wider_bounds_change_nothing() -> None:
    run = run_once(failsim.loads(WINDOWS), seed=5)
    again = failsim.replay(run.replay, failsim.loads(WINDOWS.replace("[10s, 20s]", "[10s, 25s]")))
    assert again.diverged is None
    assert again.history == run.history


def test_different_run_from_the_same_choices_is_reported() -> None:
    found = divergence(WINDOWS, WINDOWS.replace("/d 2", "/d 4"))
    assert found == "the run differs from the recorded one, because the scenario has changed"


def test_comment_in_the_file_does_not_affect_replay() -> None:
    assert divergence(WINDOWS, f"# reviewed\n{WINDOWS}") is None


def test_moved_file_replays_the_same_run(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    Path("a.yaml").write_text(WINDOWS, encoding="utf-8")
    run = run_once(failsim.load("a.yaml"), seed=5)
    Path("a.yaml").rename("b.yaml")
    with pytest.raises(TokenError, match=r"'a.yaml' not found"):
        failsim.replay(run.replay)
    assert failsim.replay(run.replay, failsim.load("b.yaml")).diverged is None


PINS = """
choices:
  step/1/1: 14900ms
  checkpoint_save/R/00000001/1: 250ms
"""


def test_pinned_choices_are_taken_by_every_run_and_the_others_are_drawn() -> None:
    pinned = failsim.loads(WINDOWS + PINS)
    for seed in (None, 1, 2):
        run = run_once(pinned, seed=seed)
        assert run.diverged is None
        first, second = (event.at for event in run.history if type(event).__name__ == "Saved")
        assert first == 15_150_000
        assert (second == 15_250_000) is (seed is None)


def test_removed_pinned_choice_is_reported() -> None:
    run = run_once(failsim.loads(WINDOWS + PINS + "  step/7/1: 3s\n"))
    assert run.diverged == "choice 'step/7/1' no longer exists"
    assert run.to_json()["diverged"] == run.diverged
