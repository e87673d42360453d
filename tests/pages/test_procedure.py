"""The page of a procedure, as whoever approves the change sees it."""

import failsim
from axe_playwright_python.sync_playwright import Axe
from failsim.report.page.procedure import procedure_page

from tests.scenario.test_tickets import CLUSTER, EDIT
from tests.shells.procedures import PROCEDURES

LOST = next(each for each in PROCEDURES if each.file == "ticket.txt")


def page():
    verdict = failsim.run(failsim.runbook(LOST.file, failsim.loads(LOST.cluster), text=LOST.text))
    return procedure_page(verdict, LOST.text, "1. better <b>", ["one run"])


def test_each_line_has_its_verdict_and_texts_stay_text(opened):
    shown = opened(page())
    rows = shown.locator(".procedure tr")
    assert rows.count() == len(LOST.text.splitlines())
    assert rows.nth(5).locator(".failed").inner_text().endswith("lost")
    assert shown.locator("ins").inner_text() == "1. better <b>"


def test_everybody_can_read_it(opened):
    for width, scheme in ((390, "light"), (1280, "dark")):
        shown = opened(page(), width=width, scheme=scheme)
        assert shown.evaluate("document.documentElement.scrollWidth") <= width
        found = Axe().run(shown)
        assert found.violations_count == 0, found.generate_report()


def test_a_line_in_doubt_has_no_tick_and_nor_has_the_run(opened):
    text = f"Subject: while you are patching LIC2\n{EDIT}"
    verdict = failsim.run(failsim.runbook("ticket.txt", failsim.loads(CLUSTER), text=text))
    shown = opened(procedure_page(verdict, text, None, ["one run"]))
    assert shown.locator(".passed").count() == 0
    assert shown.get_by_text("Not decided: a line").is_visible()
