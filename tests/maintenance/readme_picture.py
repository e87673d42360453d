"""Take the lesson plan's picture of the playground: `python -m tests.maintenance.readme_picture`.

It needs Chromium.

Pixels depend on the installed fonts, so a test cannot compare them. It compares `playground.txt` instead, which records
the page's text, and hashes of the picture and of the files that draw it.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from hashlib import sha256

from playwright.sync_api import Browser, Page, sync_playwright

from failsim.playground.level import load_levels
from failsim.playground.page import ASSETS
from failsim.report.page.document import read_asset
from tests.library import ROOT
from tests.playground.conftest import bundled_page, opening, serving
from tests.playground.student import perform
from tests.report.page.conftest import PAINTED, launched

PICTURE = ROOT / "reports" / "playground.png"
RECORD = PICTURE.with_suffix(".txt")
DRAWING = ("playground.css", "play.css")


@contextmanager
def first_level_solved(browser: Browser, url: str, height: int) -> Iterator[Page]:
    """Open the first level, predict wrongly as most students do, and lose the edit."""
    with opening(browser, url) as open_page:
        page = open_page(width=1280, height=height)
        page.click("#choices button")
        perform(page, *next(iter(load_levels().values())).solution)
        yield page


def describe(browser: Browser, url: str) -> str:
    """Return the text of the record."""
    # In a low window, the lesson hides what does not fit, which depends on the font.
    with first_level_solved(browser, url, height=2000) as page:
        page.evaluate("for (const id of ['announcer', 'command-preview']) document.getElementById(id).remove()")
        lines = [line.strip() for line in page.inner_text("body").splitlines() if line.strip()]
    sources = [read_asset(name) for name in ("theme.css", "symbols.js", "cluster.css", "cluster.js")]
    sources += [(ASSETS / name).read_text(encoding="utf-8") for name in DRAWING]
    hashes = {"picture": sha256(PICTURE.read_bytes()), "styles": sha256("".join(sources).encode())}
    return "\n".join([*(f"{name}: {digest.hexdigest()}" for name, digest in hashes.items()), "", *lines, ""])


def main() -> None:
    with sync_playwright() as driver, launched(driver) as browser, serving(bundled_page()) as server:
        with first_level_solved(browser, server.url, height=720) as page:
            page.evaluate(PAINTED)
            page.screenshot(path=PICTURE, animations="disabled")
        RECORD.write_text(describe(browser, server.url), encoding="utf-8", newline="\n")
    print(f"Wrote {PICTURE.relative_to(ROOT)} and {RECORD.relative_to(ROOT)}.")


if __name__ == "__main__":
    main()
