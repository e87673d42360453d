"""The command line, a thin layer: a file for each subject, imported when one of its commands is called.

Exit status: 0 all expectations hold, 1 one fails (or two files differ), 2 the input or the call is wrong (one line on
standard error), 3 not decided (a check that is not complete, a replay that diverged), 130 interrupted. Standard output
carries results only.
"""

from __future__ import annotations

import gc
import sys
from collections import UserDict
from importlib import import_module
from types import ModuleType

import click
from failsim import __version__
from failsim.cli.ending import Ending

COMMANDS = {
    "audit": (
        "auditing",
        "A real cluster as it was collected: which settings on its nodes will the next failover undo?",
    ),
    "blame": (
        "exploring",
        "The smallest change that would have kept each lost write: another node, another time, a command, a setting.",
    ),
    "check": (
        "exploring",
        "Explore every schedule of a scenario: can a write be lost, and what is the shortest way to it?",
    ),
    "collector": (
        "auditing",
        "The PowerShell script that collects a real cluster from one node, reading only, for 'audit'.",
    ),
    "compare": ("reporting", "Put runs side by side on a web page that moves them in time together."),
    "demo": (
        "demonstrating",
        "A change gets lost before your eyes: how, why, and the cure that works. Needs no file.",
    ),
    "fidelity": (
        "referring",
        "What of this is the product's word and what is assumed: every clause, its source, and how to set it "
        "otherwise.",
    ),
    "hive": (
        "hive",
        "Look into hive files (checkpoint images, saved hives) and .reg files, compare and convert them.",
    ),
    "import": (
        "importing",
        "A scenario of a real cluster, as it was collected: for every question that you have on it.",
    ),
    "live": ("live", "Run a scenario on real processes and files, and judge it as 'run' does."),
    "profile": (
        "referring",
        "The numbers of a generation of the product, each with its source; without one, where the generations differ.",
    ),
    "replay": (
        "replaying",
        "Repeat the run that a token means, exactly; 'run', 'sweep', 'check' and tests print tokens.",
    ),
    "report": (
        "reporting",
        "Run scenarios and write what others read: a web page, a ticket, CI's test results, a trace, a figure.",
    ),
    "run": ("running", "Run scenarios once each: what became of every write, why, and what to do instead."),
    "runbook": (
        "rehearsing",
        "Type a text of commands on a cluster, line by line: does every change survive the next failover?",
    ),
    "schema": (
        "referring",
        "The JSON Schema of the scenario language, for editors; or of a line of a history, for your tools.",
    ),
    "sweep": (
        "exploring",
        "Run a scenario with seeds 0 to N-1: what shares of the runs come to what, and the first seed of each.",
    ),
}
"""Where each command is, and how its own help begins: that the list in `--help` needs none of these files."""

EPILOG = """\b
Examples:
  failsim demo                       a change gets lost, and why; the cure
  failsim demo --scenario my.yaml    the same as a file, to make yours of
  failsim run my.yaml                timeline, verdicts, what to type instead
  failsim run scenarios/*.yaml       regression tests: status 1 if one fails
  failsim run my.yaml --json         the verdict for your tools
  failsim run my.yaml --images disk  the quorum disk's files
  failsim check my.yaml              can the change be lost at all?
  failsim blame my.yaml              what would have kept it
  failsim runbook change.txt --cluster my.yaml
                                     which line of your procedure is undone?
  failsim report my.yaml --out out   page, Markdown, JUnit, trace, figure
  failsim schema                     completion and checks in your editor
"""


def _imported(name: str) -> ModuleType:
    """A command's module. What it imports stays until the end, so no garbage is looked for in it, now or later."""
    if name in sys.modules or not gc.isenabled():
        return import_module(name)
    gc.disable()
    try:
        return import_module(name)
    finally:
        gc.freeze()
        gc.enable()


class _Commands(UserDict[str, click.Command]):
    """The commands by name, each as it is listed; one that is looked up is imported."""

    def __getitem__(self, name: str) -> click.Command:
        home, _ = COMMANDS[name]
        found = vars(_imported(f"failsim.cli.{home}")).values()
        return next(each for each in found if isinstance(each, click.Command) and each.name == name)


LISTED = _Commands({name: click.Command(name, help=begins) for name, (_, begins) in COMMANDS.items()})


class _Failsim(Ending):
    def format_commands(self, _: click.Context, formatter: click.HelpFormatter) -> None:
        """The list of commands, without a look into any of them, and each said to its end."""
        rows = [(name, begins) for name, (_, begins) in sorted(COMMANDS.items())]
        with formatter.section("Commands"):
            formatter.write_dl(rows)

    def resolve_command(
        self, ctx: click.Context, args: list[str]
    ) -> tuple[str | None, click.Command | None, list[str]]:
        """The command that is called; a scenario in its place is told what runs it."""
        if args[0].lower().endswith((".yaml", ".yml")):
            ctx.fail(f"{args[0]!r} is no command, and 'failsim run {args[0]}' runs it")
        return super().resolve_command(ctx, args)


@click.group(
    cls=_Failsim,
    commands=LISTED,
    epilog=EPILOG,
    context_settings={"help_option_names": ["-h", "--help"], "max_content_width": 100},
)
@click.version_option(__version__, prog_name="failsim", message="%(prog)s %(version)s")
def main() -> None:
    """Will my registry change survive the next failover?

    failsim runs a cluster, its registry checkpoints and your commands in simulated time, and tells of every write
    whether it survives, who undid it, and what to type instead.
    """
