"""Shrinking deterministically finds a minimal scenario that still shows the failure."""

from __future__ import annotations

import statistics
from collections import Counter
from collections.abc import Iterator

import pytest

import failsim
from failsim.explore.runs.pinned_scenario import select_steps
from failsim.explore.shrink import size_key
from failsim.explore.shrinker.target import ShrinkError
from failsim.syntax.yaml_document import compose
from failsim.syntax.yaml_writer import write
from tests import sizes
from tests.library import scenario, unsafe
from tests.reference.timeline import generate, to_yaml
from tests.support.runs import run_once

LONG = 40
"""Events of a history that is long."""


def shrunk(text: str, *, seed: int | None = None, write: str | None = None) -> failsim.Shrunk:
    """The run of a text, shrunk."""
    return failsim.shrink(run_once(failsim.loads(text), seed=seed).replay, write=write)


def long_failures(count: int, seed: int = 0) -> Iterator[tuple[int, failsim.Verdict, str]]:
    """Random timelines with many events in which a write was lost or is stranded: seed, run, and the first such id."""
    while count:
        run = run_once(failsim.loads(to_yaml(generate(seed))))
        bad = [str(each.id) for each in run.writes if each.fate in (failsim.Fate.LOST, failsim.Fate.STRANDED)]
        if len(run.history) >= LONG and bad:
            yield seed, run, bad[0]
            count -= 1
        seed += 1


def check(run: failsim.Verdict, write_id: str, small: failsim.Shrunk) -> None:
    """Same fate and cause; a scenario that expects it; shrinking again changes nothing; no step can go."""
    before = run.writes[int(write_id)]
    label = before.label or "write"
    assert (before.fate, before.cause) in small.verdict.fates[label]
    assert small.verdict.passed
    # Deleting a key makes several writes, whose fates can differ.
    assert set(small.scenario.expect.writes[label].fates) == {fate for fate, _ in small.verdict.fates[label]}
    assert failsim.shrink(small.verdict.replay, write=label).text == small.text
    assert failsim.shrink(run.replay, write=write_id).text == small.text
    document = compose(small.text.encode(), "small").data()
    for gone in range(len(document["steps"])):
        kept = [each for each in range(len(document["steps"])) if each != gone]
        try:
            less = run_once(failsim.loads(write({**select_steps(document, kept), "expect": {}})))
        except failsim.ScenarioError:
            continue
        assert (before.fate, before.cause) not in less.fates.get(label, ()), f"step {gone + 1} is not needed"


@pytest.mark.slow
def test_shrinking_shortens_long_failures_and_is_stable() -> None:
    left = []
    for _, run, write_id in long_failures(sizes.SHRINKS):
        small = failsim.shrink(run.replay, write=write_id)
        check(run, write_id, small)
        left.append(small.steps)
    assert statistics.median(left) <= 5


NOISY = r"""
scenario: A long day
about: Many things happen, and one of them matters.
cluster:
  nodes: [NODE1, NODE2, NODE3]
  groups:
    Print Group:
      preferred_owners: [NODE1, NODE2]
      resources:
        Disk: {type: Physical Disk}
        Spooler: {checkpoints: ['SOFTWARE\Contoso\Spooler'], depends_on: [Disk], properties: {RestartThreshold: 2}}
    Web Group:
      resources:
        Web: {checkpoints: ['SOFTWARE\Contoso\Web']}
  timing: {checkpoint_save: {between: [100ms, 300ms]}, registry_flush: 4s}
registry:
  all:
    HKLM\SOFTWARE\Contoso\Spooler: {Port: 80, Mode: fast}
    HKLM\SOFTWARE\Contoso\Web: {Root: 'C:\web', Hosts: [a, b]}
  NODE2: {HKLM\SOFTWARE\Contoso\Other: {X: 1}}
steps:
  - {at: 7s, do: 'reg add HKLM\SOFTWARE\Contoso\Web /v Root /t REG_SZ /d x /f', on: NODE1, as: web}
  - {at: {between: [20s, 40s]}, do: cluster group "Web Group" /moveto:NODE3}
  - {at: 61s, do: cluster resource "Spooler" /offline /wait}
  - at: 75s
    on: NODE1
    do:
      - reg add HKLM\SOFTWARE\Contoso\Spooler /v Mode /t REG_SZ /d safe /f
      - reg add HKLM\SOFTWARE\Contoso\Spooler /v Port /t REG_DWORD /d 8080 /f
    as: edit
  - {at: 90s, do: Start-ClusterResource Spooler}
  - {at: 100s, app: Web, do: 'reg add HKLM\SOFTWARE\Contoso\Web /v Root /t REG_SZ /d y /f'}
  - {at: 2min, fault: crash, node: NODE3}
  - {at: 4min, fault: boot, node: NODE3}
until: 10min
may:
  - {fault: crash, node: NODE2}
expect:
  writes: {web: kept}
"""

MINIMUM = r"""
scenario: The write 'edit' is lost (offline-edit)
about: >
  At 1.2 s, an operator set HKLM\SOFTWARE\Contoso\Spooler\Port to 1 on NODE1. Spooler was offline, so the cluster did
  not save the change. At 1.3 s, as Spooler was starting on NODE1, the cluster restored its checkpoint over the change.
cluster:
  nodes: [NODE1]
  groups:
    Print Group:
      resources:
        Spooler: {checkpoints: ['SOFTWARE\Contoso\Spooler']}
steps:
  - do: cluster resource "Spooler" /offline
  - do: reg add HKLM\SOFTWARE\Contoso\Spooler /v Port /t REG_DWORD /d 1 /f
    as: edit
  - do: Start-ClusterResource Spooler
expect:
  writes: {edit: {fate: lost, cause: offline-edit}}
"""


def test_shrinking_finds_the_minimum_and_formats_it_like_the_library() -> None:
    assert shrunk(NOISY, seed=3, write="edit").text == MINIMUM.lstrip("\n")


@pytest.mark.long
def test_relative_step_time_is_written_as_relative() -> None:
    """`{between: [+5s, +10min]}`: what was drawn counts from the step before, as the window did."""
    text = NOISY.replace("at: 75s", "at: {between: [+5s, +10s]}").replace("at: 90s", "at: {between: [+5s, +10s]}")
    run = run_once(failsim.loads(text), seed=3)
    assert 66_000_000 < next(iter(run.writes["edit"])).at < 77_000_000
    assert failsim.shrink(run.replay, write="edit").verdict.writes["edit"].cause is failsim.Cause.OFFLINE_EDIT


RACE = r"""
scenario: A crash at the very instant at which the save would end
cluster:
  nodes: [NODE1, NODE2]
  groups: {G: {resources: {R: {checkpoints: ['SOFTWARE\X']}}}}
  timing: {checkpoint_save: {between: [200ms, 900ms]}}
registry: {all: {HKLM\SOFTWARE\X: {V: 1}}}
steps:
  - {at: 10s, on: NODE1, do: 'reg add HKLM\SOFTWARE\X /v V /t REG_DWORD /d 2 /f', as: edit}
may:
  - {fault: crash, node: NODE1, at_most: 2}
until: 11s
"""


def test_random_choices_are_written_as_steps() -> None:
    """A fault of `may:` that struck becomes a step, a window a time: the result needs no seed."""
    seed = next(
        seed
        for seed in range(2000)
        if run_once(failsim.loads(RACE), seed=seed).fates.get("edit") == ((failsim.Fate.LOST, failsim.Cause.UNSAVED),)
    )
    small = shrunk(RACE, seed=seed)
    assert not small.scenario.may
    assert small.steps == 2
    assert small.verdict.fates["edit"] == ((failsim.Fate.LOST, failsim.Cause.UNSAVED),)


@pytest.mark.slow
def test_shrunk_scenario_fails_with_the_same_message() -> None:
    run = run_once(unsafe("maintenance-window"), seed=0)
    small = failsim.shrink(run.replay)
    assert run.failures[0] in small.verdict.failures
    assert small.steps == 3


def test_anomaly_is_preserved_when_it_is_the_only_problem() -> None:
    run = run_once(failsim.loads(to_yaml(generate(5))))
    small = failsim.shrink(run.replay)
    assert [str(each.kind) for each in small.verdict.anomalies] == ["diverged"]
    assert small.verdict.passed
    assert failsim.shrink(small.verdict.replay).text == small.text


@pytest.mark.long
def test_files_beside_the_scenario_are_still_found() -> None:
    run = run_once(scenario("helpful-tool"))
    lost = next(each for each in run.writes if each.fate is failsim.Fate.LOST)
    small = failsim.shrink(run.replay, write=str(lost.id))
    assert (lost.fate, lost.cause) in small.verdict.fates["tuning"]
    assert "optimized.reg" in small.text
    assert small.verdict.passed


def test_nothing_to_shrink_is_reported() -> None:
    with pytest.raises(ShrinkError, match="nothing to shrink"):
        failsim.shrink(run_once(scenario("online-edit")).replay)
    with pytest.raises(ShrinkError, match="unknown write 'x'; labels in this run: 'edit'"):
        failsim.shrink(run_once(scenario("online-edit")).replay, write="x")
    run = run_once(unsafe("maintenance-window"), seed=3)
    with pytest.raises(ShrinkError, match="diverged"):
        failsim.shrink(run.replay, scenario("offline-edit"))


def test_size_measure_is_an_ordering() -> None:
    document = compose(NOISY.encode(), "noisy").data()
    assert size_key(document) == size_key(compose(write(document).encode(), "again").data())
    assert size_key({**document, "steps": document["steps"][:-1]}) < size_key(document)


def test_a_label_selects_its_loss_even_if_its_first_write_is_kept() -> None:
    text = r"""
        cluster: {nodes: [N1, N2], groups: {G: {resources: {R: {checkpoints: ['SOFTWARE\App']}}}}}
        steps:
          - as: edit
            do: ['reg add HKLM\SOFTWARE\App /v A /d 1 /f', 'reg add \\N2\HKLM\SOFTWARE\App /v B /d 1 /f']
    """
    assert shrunk(text, write="edit").verdict.writes["edit"].fate == "stranded"


def check_seed(seed: int) -> Counter[str]:
    ((_, run, write_id),) = long_failures(1, seed=100 * seed)
    small = failsim.shrink(run.replay, write=write_id)
    check(run, write_id, small)
    return Counter({"steps before": small.steps_before, "steps left": small.steps})
