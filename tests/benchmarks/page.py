"""How fast a page of very many events is: `python -m tests.benchmarks.page [EVENTS]`, by default 100,000.

Prints, never asserts. Times are taken in Chromium, from navigation until the page has been painted, beside those of an
empty page in the same browser; a frame of scrubbing is one `seek` and the painting after it, at places drawn evenly
over the history, so each is a long jump.
"""

from __future__ import annotations

import sys
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path

from playwright.sync_api import Browser, sync_playwright

import failsim
from failsim.history import events
from failsim.history.events import AnyEvent, Change, Trigger
from failsim.history.ledger import Ledger
from failsim.judge.verdict import Verdict
from failsim.registry import KeyPath, Value
from failsim.report.page import page, write
from tests.library import scenario
from tests.report.page.conftest import PAINTED, launched

ROUNDS = 3
FRAMES = 120

SCRUB = """([frames, stride]) => new Promise((done) => {
    const range = document.querySelector("[data-part=scrubber]");
    const times = [];
    let last = null;
    let at = 0;
    const frame = (now) => {
        if (last !== null) times.push(now - last);
        last = now;
        if (times.length === frames) return done(times);
        at = (at + stride) % (Number(range.max) + 1);
        range.value = at;
        range.dispatchEvent(new Event("input", { bubbles: true }));
        requestAnimationFrame(frame);
    };
    requestAnimationFrame(frame);
})"""


def busy(count: int) -> Verdict:
    """An application that writes one of fifty values again and again, each saved; now and then an edit is undone."""
    begin = failsim.run(scenario("offline-edit")).begin
    ledger = Ledger(begin)
    history: list[AnyEvent] = [begin, *map(ledger.take, _busy(count - 2))]
    history.append(events.End(id=len(history) + 1, at=history[-1].at, reason="until"))
    return Verdict(history)


def _busy(count: int) -> Iterator[AnyEvent]:
    key, where, who = KeyPath.parse(r"SOFTWARE\Contoso\Spooler"), "NODE1", "Spooler"
    version = 1
    for turn in range(count // 5):
        first, at = 5 * turn + 2, (turn + 1) * 60_000_000
        text = f"reg add {key.hklm} /v Value{turn % 50} /d {turn}"
        yield events.Command(
            id=first, at=at, node=where, text=text, by="operator", step=turn + 1, label=f"edit{turn % 7}", status=0,
            error=None, output="",
        )  # fmt: skip
        yield events.Write(
            id=first + 1, at=at, node=where, because=(first,), write=turn + 1, command=first, key=key,
            value=f"Value{turn % 50}", change=Change.SET, data=Value.dword(turn),
        )  # fmt: skip
        if turn % 100 == 99:
            yield events.Restored(id=first + 2, at=at, node=where, resource=who, key=key, version=version)
            yield events.HiveFlushed(id=first + 3, at=at, node=where)
            yield events.Notified(id=first + 4, at=at, node=where, resource=who, key=key)
            continue
        version += 1
        trigger = Trigger.CHANGE
        yield events.Notified(id=first + 2, at=at, node=where, because=(first + 1,), resource=who, key=key)
        yield events.SaveStarted(
            id=first + 3, at=at, node=where, resource=who, key=key, version=version, trigger=trigger
        )  # fmt: skip
        yield events.Saved(
            id=first + 4, at=at + 200_000, node=where, resource=who, key=key, version=version, trigger=trigger,
            save=first + 3,
        )  # fmt: skip


def opened(browser: Browser, file: Path) -> tuple[float, list[float]]:
    """Milliseconds until it is painted, and those of each frame while scrubbing."""
    there = browser.new_page(viewport={"width": 1440, "height": 900})
    there.goto(file.as_uri())
    ready = float(there.evaluate(PAINTED))
    times = there.evaluate(SCRUB, [FRAMES, 7919]) if there.locator("[data-part=scrubber]").count() else []
    there.close()
    return ready, times


def main(count: int) -> None:
    """Print every figure."""
    verdict = busy(count)
    start = time.perf_counter()
    text = page(verdict)
    print(f"{count:,} events: page of {len(text) / 1e6:.1f} MB made in {time.perf_counter() - start:.1f} s")
    with tempfile.TemporaryDirectory() as folder, sync_playwright() as driver, launched(driver) as browser:
        empty = write("<!DOCTYPE html><title>empty</title><p>empty", Path(folder) / "empty.html")
        full = write(text, Path(folder) / "full.html")
        floor = min(opened(browser, empty)[0] for _ in range(ROUNDS))
        measured = [opened(browser, full) for _ in range(ROUNDS)]
    ready = min(first for first, _ in measured)
    times = sorted(min((frames for _, frames in measured), key=sum))
    print(f"opens in {ready:,.0f} ms; an empty page takes {floor:,.0f} ms, {ready / floor:,.0f} times less")
    print(
        f"scrubs at {1000 * len(times) / sum(times):.0f} frames a second; "
        f"of {len(times)} frames the median took {times[len(times) // 2]:.0f} ms, the slowest {times[-1]:.0f} ms"
    )


if __name__ == "__main__":
    main(int(sys.argv[1]) if len(sys.argv) > 1 else 100_000)
