"""Invalid input that an earlier release accepted. It is an error in a file, but a token that embeds it still opens.

While `IS_TOKEN` is set, the loader accepts an invalid `InputWarning`, `-Confirm` on a cmdlet that lacks it, a private
property that contradicts its role, a reference to a generated SQL Server resource that the file has replaced, and
the commands of `is_tolerated`.
"""

from contextvars import ContextVar

from failsim.commands.reasons import DROPPED_ARGUMENT, GARBLED_ARGUMENT
from failsim.scenario.script_protocol import Skipped
from failsim.syntax import lazy_re as re

IS_TOKEN = ContextVar("is_token", default=False)

_FURTHER_TARGET = re.compile_nocase(
    r"kill\b(?=.*\s[-/]fi\s|.*\s[-/]s\s|(?:.*?\s[-/](?:im|pid)\s){2})"
    r"|wmic\b(?=.*call\s+(?:create|st\w+service))(?:.*\sor\s|.*/node:(?:[\s'@]|\S*,))"
    r"|shutdown\b.*\s[-/]m(?::|\s+[^\s\\])"
)
"""A process, service or computer that earlier releases overlooked, as in `taskkill /im a.exe /im b.exe`."""


def is_tolerated(skipped: Skipped) -> bool:
    """Return whether earlier releases ran such a command. Its step then loads, and the run is inconclusive."""
    was_run = skipped.why in (DROPPED_ARGUMENT, GARBLED_ARGUMENT) or _FURTHER_TARGET.search(skipped.text) is not None
    return was_run and IS_TOKEN.get()
