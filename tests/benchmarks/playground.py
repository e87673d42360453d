"""The size and speed of the one-file playground: `python -m tests.benchmarks.playground [FILE]`.

Run `.ci/build-playground` first. Times are the CPU time of Chromium's page process, with all its threads.
"""

from __future__ import annotations

import statistics
import sys
from pathlib import Path

import msgspec
from playwright.sync_api import Browser, sync_playwright

from failsim.playground.level import load_levels
from tests.library import ROOT
from tests.report.page.conftest import launched
from tests.support.playground_engine import CHECK, PLAY, SCRIPT


def measure(browser: Browser, file: Path) -> None:
    session, page = browser.new_browser_cdp_session(), browser.new_page()

    def cpu_seconds() -> float:
        processes = session.send("SystemInfo.getProcessInfo")["processInfo"]
        return float(sum(each["cpuTime"] for each in processes if each["type"] == "renderer"))

    def time_call(request: object) -> float:
        before = cpu_seconds()
        response = page.evaluate("(request) => engine.call(request)", request)
        if "error" in response:
            raise RuntimeError(response["error"])
        return cpu_seconds() - before

    print(f"size: {file.stat().st_size / 1e6:.1f} MB (at most 20)")
    page.goto(file.as_uri())
    time_call(PLAY)
    print(f"from opening the file to the first action's answer: {cpu_seconds():.1f} s (target 8)")
    later = []
    for level in load_levels().values():
        actions = msgspec.to_builtins(level.solution)
        requests = [PLAY | {"level": level.id, "actions": list(actions[: end + 1])} for end in range(len(actions))]
        times = [time_call(request) for request in requests]
        if level.goal and level.goal.survives_crash:
            print(f"slowest action with an exhaustive goal ({level.id}): {max(times):.2f} s")
        else:
            later += times
    print(
        f"{len(later)} later actions: median {statistics.median(later):.2f} s, at most {max(later):.2f} s (target 0.3)"
    )
    print(f"first script check, which starts its own worker: {time_call(CHECK):.1f} s")
    print(f"script check after an edit: {time_call(CHECK | {'script': SCRIPT.replace('1', '2')}):.2f} s")


if __name__ == "__main__":
    with sync_playwright() as driver, launched(driver) as started:
        measure(started, Path(sys.argv[1] if sys.argv[1:] else ROOT / "dist" / "failsim-playground.html").resolve())
