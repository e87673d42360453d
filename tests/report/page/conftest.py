"""Fixtures that open pages from `file://` in a real browser. Without a browser, tests skip, or fail in CI.

After each test, the fixture asserts that its pages made no requests and wrote nothing to the console.
"""

from __future__ import annotations

import os
import shutil
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest
from playwright.sync_api import Browser, Page, Playwright, Request, sync_playwright

from failsim.report.page import write

NAMES = ("chromium", "chromium-browser", "google-chrome", "chrome")

PAINTED = "() => new Promise((done) => requestAnimationFrame(() => setTimeout(() => done(performance.now()), 0)))"
"""Waits for the next frame, and says when that was."""

Opened = Callable[..., Page]


def installed() -> str | None:
    """The path of a Chromium."""
    return next((path for name in NAMES if (path := shutil.which(name))), None)


@contextmanager
def launched(driver: Playwright) -> Iterator[Browser]:
    """A browser that runs until it is left."""
    # Chromium refuses to confine itself when root starts it, as in most containers.
    confined = [] if hasattr(os, "geteuid") and os.geteuid() else ["--no-sandbox"]
    browser = driver.chromium.launch(executable_path=installed(), args=confined)
    yield browser
    browser.close()


@pytest.fixture(scope="session")
def browser() -> Iterator[Browser]:
    """One for each worker."""
    if installed() is None and os.environ.get("FAILSIM_CI") == "1":
        pytest.fail("CI needs Chromium: install Debian's package 'chromium'")
    if installed() is None:
        pytest.skip("needs Chromium on the PATH")
    with sync_playwright() as driver, launched(driver) as started:
        yield started


@pytest.fixture
def opened(browser: Browser, tmp_path: Path) -> Iterator[Opened]:
    """`opened(text, width=..., scheme=...)`: the page, written to a file and opened from there."""
    unwanted: list[str] = []
    files: list[str] = []
    contexts = []

    def asked(request: Request) -> None:
        if request.url.split("#")[0] not in files:
            unwanted.append(f"request: {request.url}")

    def open_page(text: str, *, at: str = "", width: int = 1440, scheme: str = "light") -> Page:
        file = write(text, tmp_path / f"page{len(files)}.html")
        files.append(file.as_uri())
        dark = scheme == "dark"
        context = browser.new_context(
            viewport={"width": width, "height": 900}, color_scheme="dark" if dark else "light"
        )
        contexts.append(context)
        page = context.new_page()
        page.on("console", lambda said: unwanted.append(f"console: {said.text}"))
        page.on("pageerror", lambda error: unwanted.append(f"error: {error}"))
        page.on("dialog", lambda dialog: unwanted.append(f"dialog: {dialog.message}"))
        page.on("request", asked)
        page.goto(file.as_uri() + at)
        page.evaluate(PAINTED)
        return page

    yield open_page
    for context in contexts:
        context.close()
    assert not unwanted
