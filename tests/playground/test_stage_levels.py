"""Every level in a browser: it is solved by clicking, fits the screen, is accessible and matches `failsim run`."""

from __future__ import annotations

import json
import random

import pytest
from click.testing import CliRunner

from failsim.cli import main
from failsim.playground.actions import KEY
from failsim.playground.level import load_levels
from failsim.playground.messages import Action
from tests import sizes
from tests.playground.student import open_level, perform, settle, shown_values
from tests.report.page.axe import assert_accessible

LEVELS = [level for level in load_levels().values() if level.goal]
BUSY_GAME = (
    Action("offline"),
    Action("set", "NODE1", 80800),
    Action("crash", "NODE2"),
    Action("command", "NODE1", text="Get-ClusterResource"),
    Action("online"),
)

LAYOUT_PROBLEMS = """() => {
    const problems = [];
    const visible = (selector) => [...document.querySelectorAll(selector)].filter((each) => each.checkVisibility());
    const name = (element) => element.id || element.textContent;
    const root = document.documentElement;
    if (root.scrollWidth > innerWidth) problems.push("the page is too wide");
    if (innerWidth >= 1280) {
        if (root.scrollHeight > innerHeight) problems.push("the page is too high");
        const lesson = document.getElementById("lesson");
        if (lesson.scrollHeight > lesson.clientHeight) problems.push("the lesson scrolls");
        if (document.getElementById("log").clientHeight < 60) problems.push("the log has fewer than three lines");
    }
    for (const value of visible(".value:not(.absent, :empty)")) {
        if (parseFloat(getComputedStyle(value).fontSize) < 28) problems.push(`${name(value)} is too small`);
        if (value.scrollWidth > value.clientWidth) problems.push(`${name(value)} is cut off`);
    }
    const parts = visible("#play-tab :is(button, input, select, .server, .store)");
    parts.forEach((part, index) => {
        const a = part.getBoundingClientRect();
        for (const other of parts.slice(index + 1)) {
            const b = other.getBoundingClientRect();
            const overlaps = a.left < b.right && b.left < a.right && a.top < b.bottom && b.top < a.bottom;
            if (overlaps) problems.push(`${name(part)} covers ${name(other)}`);
        }
    });
    return problems;
}"""


def assert_fits(page, where):
    assert page.evaluate(LAYOUT_PROBLEMS) == [], where


@pytest.mark.long
def test_each_level_is_completed_by_its_solution_and_by_no_wrong_one(playground):
    page = playground()
    for level in LEVELS:
        assert page.inner_text("#level-title") == level.title
        for wrong in level.wrong:
            perform(page, *wrong)
            assert page.is_hidden("#next-level"), (level.id, wrong)
            page.click("#restart")
        assert page.locator("#level-dots .current.done").count() == 0
        perform(page, *level.solution)
        assert page.inner_text("#goal-message") == level.lesson
        assert page.locator("#level-dots .current.done").count() == 1
        page.click("#next-level")
    assert page.inner_text("#level-title") == "Free play"


@pytest.mark.long
@pytest.mark.parametrize("width", [1280, 390])
@pytest.mark.parametrize("level", LEVELS, ids=lambda level: level.id)
def test_a_level_fits_the_screen_in_every_state(served, level, width):
    page = served(width=width)
    open_level(page, level.id)
    assert_fits(page, "at the start")
    for number, actions in enumerate([*level.wrong, level.solution]):
        for action in actions:
            perform(page, action)
            if page.is_visible('#show-hint[aria-expanded="false"]'):
                page.click("#show-hint")
            assert_fits(page, (actions, action))
        page.click("#restart")
        if number == 0:  # the first attempt was made without a prediction, and the others follow a wrong one
            page.locator("#choices button").nth(level.prediction.answer - 1).click()


@pytest.mark.long
@pytest.mark.parametrize(("width", "scheme"), [(1280, "light"), (390, "dark")])
def test_the_page_fits_and_is_accessible(served, width, scheme):
    page = served(width=width, scheme=scheme)

    assert_accessible(page)
    page.click("#choices button")
    perform(page, *LEVELS[0].solution)
    assert_fits(page, "after a level")
    assert_accessible(page)
    open_level(page, "free-play")
    for action in BUSY_GAME:
        perform(page, action)
        assert_fits(page, action)
    assert_accessible(page)
    for dialog in ("levels", "share", "about"):
        page.click(f"#open-{dialog}")
        assert_accessible(page)
        page.keyboard.press("Escape")


@pytest.mark.long
@pytest.mark.slow
@pytest.mark.parametrize("scheme", ["light", "dark"])
def test_a_level_on_quorum_shows_votes_and_two_checkpoints_instead_of_the_disk(served, scheme):
    page = served(scheme=scheme)
    open_level(page, "by-force")
    assert page.is_hidden(".store")
    assert page.locator(".copy .value").all_inner_texts() == ["8080", "80"]
    # NODE1 has no power, so only NODE2 and the witness cast their votes.
    assert page.locator(".server-state").first.inner_text().strip() == "no power"
    assert page.locator(".vote").all_inner_texts() == ["vote missing", "1 vote", "1 vote"]
    assert page.inner_text(".tally") == "2 of 3 votes, 2 needed"
    assert page.inner_text("#clock b") == "4:00"
    assert_accessible(page)
    open_level(page, "new-port")
    assert page.is_visible(".store")
    assert page.locator("#clock, .votes, .vote, .part, .copy").count() == 0


@pytest.mark.long
@pytest.mark.slow
def test_an_exhaustive_goal_shows_progress_and_the_crash_that_defeats_it(served):
    level = next(level for level in LEVELS if level.goal.survives_crash)
    page = served()
    open_level(page, level.id)
    page.evaluate(
        """() => {
            const message = document.getElementById("goal-message");
            window.messages = [];
            new MutationObserver(() => messages.push(message.textContent)).observe(message, {childList: true});
        }"""
    )
    perform(page, *level.wrong[0])
    assert any("every moment" in message for message in page.evaluate("messages"))
    own_values = shown_values(page)
    page.click("#counterexample")
    settle(page)
    assert page.locator(".node[data-state=off]").count() == 1
    assert shown_values(page)["checkpoint"] != own_values["checkpoint"]
    assert_fits(page, "in the counterexample")
    page.click("#counterexample")
    assert shown_values(page) == own_values


def click_at_random(page, rng):
    """Restart, and click available buttons. The clicks are scripted, which is several times faster than the mouse.

    A click counts at the frame on the screen. So that the machine's speed does not choose that frame, each click comes
    before any timer can run: at the first frame of the previous answer, or after skipping to its last.
    """
    clicks = [(rng.random(), rng.choice([81, 443, 8080, 80800])) for _ in range(rng.randint(3, 12))]
    page.evaluate(
        """async (clicks) => {
            document.getElementById("restart").click();
            for (const [choice, value] of clicks) {
                for (const field of document.querySelectorAll(".new-value")) field.value = value;
                const buttons = document.querySelectorAll(':is([data-do], #undo)[aria-disabled="false"]');
                buttons[Math.floor(choice * buttons.length)].click();
                const tab = document.getElementById("play-tab");
                while (tab.dataset.state === "waiting") {
                    await new Promise((resume) => new MutationObserver(resume).observe(tab, {attributes: true}));
                }
                if (value > 443) document.getElementById("skip").click();  // half of the clicks
            }
        }""",
        clicks,
    )
    settle(page)
    for button in page.locator('[data-do="resume"][aria-disabled="false"]').all():  # a download is never paused
        button.dispatch_event("click")
        settle(page)


@pytest.mark.long
def test_random_clicks_show_the_values_of_failsim_run(playground, tmp_path):
    page = playground()
    open_level(page, "free-play")
    for seed in range(sizes.PLAYGROUND_CLICKS):
        click_at_random(page, random.Random(seed))
        with page.expect_download() as download:
            page.dispatch_event("#download", "click")
        download.value.save_as(tmp_path / "game.yaml")
        result = json.loads(
            CliRunner().invoke(main, ["run", str(tmp_path / "game.yaml"), "--no-check", "--json"]).stdout
        )
        expected = {node: str(keys[rf"HKLM\{KEY}"]["Port"]) for node, keys in result["registry"].items()}
        images = [image for images in result["checkpoints"].values() for image in images.values()]
        expected["checkpoint"] = str(images[0]["values"]["Port"]) if images else None
        shown = shown_values(page)
        assert {place: shown[place] for place in expected} == expected, seed
        service = result["resources"]["Web"]
        online = page.locator('[data-node]:has(.role[data-state="online"]) .node-name').all_inner_texts()
        assert online == ([service["node"]] if service["state"] == "Online" else []), seed
