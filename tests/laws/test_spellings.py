"""Law: how a scenario is spelled changes neither the fate of an edit, nor its story, nor its fix.

A label, an `expect:`, an `on:` that names the default node, and times that keep the order are only spellings. `run`,
`check` and `blame` must agree on all of them. The source is the manual's page on results.
"""

import re
from functools import cache

import pytest

from tests.support.builder import do, fault, nodes
from tests.support.click_runner import call

KEY, UNCOVERED = r"SOFTWARE\Depot\Stock", r"SOFTWARE\Depot\Tools"
DEPOT = nodes("A", "B", "C", release=2022).checkpoint("Depot", "Stock", KEY, Shelf=1).key(UNCOVERED, Shelf=1)

STOP, START = do("Stop-ClusterGroup Depot"), do("Start-ClusterGroup Depot")
MOVE, CRASH = do("Move-ClusterGroup Depot -Node B"), fault("crash", "A")


def edit(key=KEY, **settings):
    return do(rf"Set-ItemProperty HKLM:\{key} Shelf 2", **settings)


STORIES = {
    # The steps, the outcome of the edit, and a delay between steps that keeps their order with the cluster's events.
    "offline": ([STOP, edit(), START], "lost (offline-edit)", 20_000),
    "offline, and never started": ([STOP, edit()], "stranded (offline-edit)", 20_000),
    "offline on a passive node": ([STOP, edit(on="B"), START], "stranded (offline-edit)", 20_000),
    "on a passive node": ([edit(on="B"), MOVE], "lost (wrong-node)", 20_000),
    "on the former owner": ([MOVE, edit()], "stranded (wrong-node)", 20_000),
    "just before a crash": ([edit(), CRASH], "lost (unsaved)", 50),
    "just after a crash": ([CRASH, edit(on="B")], "lost (offline-edit)", 50),
    "without a checkpoint": ([edit(UNCOVERED), MOVE], "unprotected", 20_000),
    "before a restart": ([edit(), STOP, START], "kept", 20_000),
}

SPELLINGS = {
    "label": {"label": "raise"},
    "on": {"node": "A"},
    "times": {"timed": "at"},
    "delays": {"timed": "after"},
    "changes survive": {"expect": {"changes": "survive"}},
    "label is kept": {"label": "raise", "expect": {"writes": {"raise": "kept"}}},
    "another expectation": {"expect": {"quorum": "kept"}},
    "everything": {"label": "raise", "node": "A", "timed": "at", "expect": {"changes": "survive"}},
}


def spell(story, label=None, node=None, timed=None, expect=None):
    plain, _, delay = STORIES[story]
    steps = []
    for number, step in enumerate(plain, 1):
        added = {}
        if "Shelf" in step.get("do", ""):
            added = {"as": label, "on": step.get("on", node)}
        if timed:
            added["at"] = f"+{delay}ms" if timed == "after" and number > 1 else f"{number * delay}ms"
        steps.append(step | {key: value for key, value in added.items() if value})
    return DEPOT.steps(*steps).having(expect=expect)


def without_times(text):
    return re.sub(r"\b([Aa]t) [\d.]+ s\b", r"\1 TIME", text)


def answer(draft):
    """Return the outcome, the story, the fix in words and its commands."""
    (write,) = draft.run().writes
    return write.outcome, [without_times(line) for line in write.story], write.advised.fix, write.advice


@cache
def plain_answer(story):
    return answer(spell(story))


@pytest.mark.parametrize("spelling", SPELLINGS)
@pytest.mark.parametrize("story", STORIES)
def test_a_spelling_changes_neither_the_fate_nor_the_story_nor_the_fix(story, spelling):
    found = answer(spell(story, **SPELLINGS[spelling]))
    assert found == plain_answer(story)
    assert found[0] == STORIES[story][1]


@pytest.mark.slow
@pytest.mark.sampled(one_in=2)
@pytest.mark.parametrize("spelling", [{}, SPELLINGS["label"], SPELLINGS["everything"]], ids=["plain", "label", "all"])
@pytest.mark.parametrize("story", [name for name, (_, outcome, _) in STORIES.items() if "(" in outcome])
def test_each_command_shows_that_fate_and_fix(story, spelling, tmp_path):
    outcome, _, fix, _ = plain_answer(story)
    fate, cause = outcome.split()
    (file := tmp_path / "story.yaml").write_text(spell(story, **spelling).to_yaml(), encoding="utf-8")
    assert fix
    for command in ("run", "check", "blame"):
        screen = " ".join(call(command, file).output.split())
        assert f"Shelf = 2 is {fate.upper()} {cause}" in screen, command
        assert f"Fix: {fix}." in screen, command
        assert "PASS" not in screen, command
