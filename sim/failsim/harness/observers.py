"""Tells the pytest plugin which simulations a test uses. It imports nothing, so that pytest starts quickly."""

import sys
from collections.abc import Callable
from typing import Any

OBSERVERS: list[Callable[[Any], None]] = []
"""Each is called with a `Simulation` whenever that is created, driven or inspected."""

AFTER_TEST: list[Callable[[], None]] = []
"""Each is called when a test has ended, with its fixtures."""

ANNOUNCEMENTS: list[str] = []
"""Messages to show even if the test passes. pytest hides such a test's output, so the plugin shows these."""


def announce(text: str) -> None:
    ANNOUNCEMENTS.append(text)
    print(text, file=sys.stderr)


def report_use(simulation: object) -> None:
    for observer in OBSERVERS:
        observer(simulation)
