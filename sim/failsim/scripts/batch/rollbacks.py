"""Lets a simulated change fail without its effect, so that the script's handler for that failure is checked.

Any change may fail, including one of a PowerShell script that the batch file waits for. `runbook.failures` decides
whether that case counts. Whether a start works is a question of its own.
"""

from failsim.commands.requests import Command, Shell
from failsim.commands.side_effects import is_read_only
from failsim.registry import Win32
from failsim.scripts import questions
from failsim.scripts.batch import conditions
from failsim.scripts.batch.state import BatchState
from failsim.scripts.protocol import NOT_FOUND_ERROR
from failsim.syntax.batch import (
    IfCondition,
)

_NOT_FAILURES = ("0", "183", "997", "1062")
"""Win32 codes that follow from the simulated state: success, already exists, pending, and service not started."""


def decide_change(shell: BatchState, command: Command, text: str, line: int) -> bool:
    """Return whether a simulated command fails in this case. If so, it has ended with its program's exit code."""
    is_start = getattr(command.request, "verb", "") in ("online", "start")
    if is_read_only(command) or is_start or not decide_failure(shell, text, line):
        return False

    if command.shell is Shell.NET:
        shell.status = 2
    elif command.shell in (Shell.CLUSTER, Shell.SC):  # they exit with a Win32 code (assumed: fact 122)
        shell.forget_status()
        mark = shell.status_text()
        for code in _NOT_FAILURES:
            conditions.learn(shell, mark, IfCondition("equ", mark, code), False)
    return True


def excuse_undo(shell: BatchState) -> None:
    """Accept the latest answer if it says that a rollback finds nothing to undo, because the change has failed."""
    if shell.failed_changes and shell.answer and shell.answer.error in (NOT_FOUND_ERROR, Win32.ALREADY_EXISTS.title):
        questions.report_handled()


def decide_failure(shell: BatchState, text: str, line: int) -> bool:
    """Return whether a command fails in this case. If so, it has ended with an error message and the exit code 1."""
    text, location = text.strip(), shell.location(line)
    is_retry = text in shell.failed_changes

    def ask() -> bool | None:
        with shell.asking_at(location):
            return questions.ask_failure(location, text, is_trial=True)

    fails = conditions.ask_in_loop(shell, location, text, ask) if is_retry else ask()
    if fails:
        shell.executed()
        shell.status = 1
        shell.write(shell.unknown("depends on an error message, which is unknown"), shell.errors)
        shell.failed_changes |= {text}
    return bool(fails)
