"""Progress of a search over cases, on standard error. Every check of a script imports this, so it avoids rich."""

import sys
import time
from collections.abc import Callable

from failsim.judge.wording import format_count

TERMINAL_INTERVAL, LOG_INTERVAL = 5.0, 30.0
"""Seconds between progress lines, with and without a terminal. A quick search prints nothing."""


def make_case_progress() -> Callable[[int, int], None]:
    """Return a callback for `watch_cases`, which counts the cases of all searches.

    It prints whole lines, because each case may draw its own.
    """
    interval = TERMINAL_INTERVAL if sys.stderr.isatty() else LOG_INTERVAL
    started = last = time.monotonic()
    total = 0

    def log(done: int, left: int) -> None:
        nonlocal last, total
        if done:
            total += 1
        if time.monotonic() - last >= interval:
            last = time.monotonic()
            rest = f", at least {left:,} to go" if left else ""
            print(
                f"{format_count(total, 'case')} checked after {last - started:,.0f} s{rest}",
                file=sys.stderr,
                flush=True,
            )

    return log
