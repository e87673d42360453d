"""`failsim demo` in a terminal: the loss fits one screen, and `--pause` waits before the fix."""

from __future__ import annotations

import io
import os
import subprocess
import sys
from contextlib import suppress

import pytest
from rich.console import Console

import failsim
from failsim.report.console.demo import run_demo
from tests.library import ROOT
from tests.support.runs import run_once

CALL = [sys.executable, "-m", "failsim", "demo", "--pause", "--page", os.devnull]
PROMPT = b"Press any key to see the fix..."


def test_the_loss_fits_one_screen_and_the_fix_follows_the_pause() -> None:
    out, screens = io.StringIO(), []
    assert run_demo(
        Console(file=out, width=80),
        lambda: (ROOT / "scenarios" / "01-edit-while-offline.yaml").read_text(encoding="utf-8"),
        lambda text: run_once(failsim.loads(text)),
        pause=lambda: screens.append(out.getvalue()),
    )
    (loss,) = screens
    assert len(loss.splitlines()) < 24  # the prompt needs a line too
    assert max(map(len, out.getvalue().splitlines())) <= 80
    assert "Port is 8080 on NODE1 and 80 in the checkpoint." in loss
    assert "LOST (offline-edit)" in loss
    assert "Fix" not in loss
    fix = out.getvalue().removeprefix(loss)
    assert fix.startswith("Fix: make the change first")
    assert fix.index("Set-ItemProperty") < fix.index("Stop-ClusterResource") < fix.index("KEPT")


@pytest.mark.slow
def test_pause_does_not_wait_for_a_pipe() -> None:
    with subprocess.Popen(CALL, stdin=subprocess.PIPE, stdout=subprocess.PIPE, cwd=ROOT) as demo:
        assert demo.wait(timeout=120) == 0  # standard input stays open and silent
        assert b"KEPT" in demo.stdout.read()


@pytest.mark.long
@pytest.mark.slow
def test_pause_waits_for_a_key_in_a_terminal() -> None:
    pty = pytest.importorskip("pty")
    ours, theirs = pty.openpty()
    with subprocess.Popen(CALL, stdin=theirs, stdout=theirs, cwd=ROOT) as demo:
        os.close(theirs)
        shown = b""
        while PROMPT not in shown:
            shown += os.read(ours, 4096)
        assert shown.endswith(PROMPT)
        assert b"KEPT" not in shown
        for _ in range(600):  # a key that arrives before the terminal is in raw mode is discarded
            os.write(ours, b" ")
            with suppress(subprocess.TimeoutExpired):
                demo.wait(timeout=0.2)
                break
        demo.kill()
        assert demo.returncode == 0
    os.close(ours)
