"""Invalid input that an earlier release accepted. It is an error in a file, but a token that embeds it still opens.

While `IS_TOKEN` is set, the loader accepts every `InputWarning`, `-Confirm` on a cmdlet that lacks it, a private
property that contradicts its role, a reference to a generated SQL Server resource that the file has replaced, and
the commands of `is_tolerated`.
"""

from contextvars import ContextVar

from failsim.commands.reasons import DROPPED_ARGUMENT, GARBLED_ARGUMENT
from failsim.scenario.model import Scenario
from failsim.scenario.script_protocol import Skipped
from failsim.syntax import lazy_re as re

IS_TOKEN = ContextVar("is_token", default=False)

_FURTHER_TARGET = re.compile_nocase(
    r"kill\b(?=.*\s[-/]fi\s|.*\s[-/]s\s|(?:.*?\s[-/](?:im|pid)\s){2})"
    r"|wmic\b(?=.*call\s+(?:create|st\w+service))(?:.*\sor\s|.*/node:(?:[\s'@]|\S*,))"
    r"|shutdown\b.*\s[-/]m(?::|\s+[^\s\\])"
)
"""A process, service or computer that earlier releases overlooked, as in `taskkill /im a.exe /im b.exe`."""


_EXPORTED_TITLE = re.compile(
    r"An expectation fails: |The write '.*' is |The run has a \S+ anomaly"  # replay --shrink
    r"|Failure of "  # survive --cell
    r"|.*( on the cluster of |a guessed cluster)"  # runbook --scenario
)


def is_exported(title: str) -> bool:
    """Return whether a command wrote the scenario with this title. It may have copied a line with two meanings."""
    return _EXPORTED_TITLE.match(title) is not None


def with_export_limits(scenario: Scenario) -> Scenario:
    """An exported simulation states the kind of its limits. In one that does not, they were regression limits."""
    return scenario.as_regression_test() if scenario.recorded else scenario


def is_tolerated(skipped: Skipped) -> bool:
    """Return whether earlier releases ran such a command. Its step then loads, and the run is inconclusive."""
    was_run = skipped.why in (DROPPED_ARGUMENT, GARBLED_ARGUMENT) or _FURTHER_TARGET.search(skipped.text) is not None
    return was_run and IS_TOKEN.get()
