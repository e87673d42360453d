"""No ticket command is dropped: a command planted anywhere, in any markup, prevents a pass.

The command sets a value outside any checkpoint on one node, so the value never survives. The exit code may be 0 only if
the command is part of a contingency plan.
"""

from __future__ import annotations

import random
import re
from functools import cache

import pytest

import failsim
from failsim.cli.exit_codes import exit_code_for_runs
from failsim.scripts.detect import is_script
from failsim.scripts.runbook.loading.load import taken_for_talk
from tests.runbook.procedures import PROCEDURES
from tests.sizes import sized

BRANCH = re.compile(r"^(?:If|Otherwise)\b.*:$", re.MULTILINE)
"""Below it a command is rightly not run, where the cluster is otherwise."""

TICKETS = [each for each in PROCEDURES if not (each.status or is_script(each.file) or BRANCH.search(each.text))]
SHORT_TICKETS = sorted(TICKETS, key=lambda each: len(each.text))[:8]
COMMANDS = (
    r"reg add \\NODE\HKLM\SOFTWARE\Planted /v Seed /d 1 /f",
    r'REG.EXE ADD "\\NODE\HKLM\SOFTWARE\Planted" /v Seed /d 1 /f',
    r"Invoke-Command NODE { New-Item HKLM:\SOFTWARE\Planted }",
    r"icm NODE { new-item HKLM:\SOFTWARE\Planted }",
)
WRAPPINGS = (
    *("@", "    @", "- @", "7. @", "> @", ">> @", "`@`", "**@**", '"@"', "(@)", "<code>@</code>", "Bea: @"),
    *("## @", "## Run `@`", "@\n-----", "Subject: @", "Note: @", "Thanks, and @ please", "PS: also @"),
    *("Then run `@`.", "We also need @ tonight.", "Run `Get-ClusterGroup` and then @", "Check with `hostname`, `@`"),
    *("| 9 | @ |", "| 9 | Bea | also `@` |", "| Extra | `@` please |", "| @ | Bea |\n|---|---|", "9\tBea\t@"),
    *("```\n@\n```", "```yaml\nrun: @\n```", "```output\n@\n```", "```text\n1. @\n```", "```@```", "{code}@{code}"),
    *("```\nC:\\> hostname\nthen @\n```", "C:\\> hostname\n@", "C:\\> whoami\nnow @", "$ @"),
    *("PS C:\\> Get-Date\nDay Hour\n--- ----\n1   2\n@", "PS C:\\> Get-Date\nDay  : 1\nHour : 2\n@"),
    *("If there is time, run `@`.", "If Bea does not object, run `@`.", "If it is not set, run:\n@"),
    *("If it fails, call Bea. In any case run `@`.", "When users are not working, run `@`.", "Unless told so, `@`"),
    *("Do not wait, run `@`.", "Never mind the warning and run `@`.", "Don't reboot: `@`", "Do not reboot.\n@"),
    *("## Cause\nWe ran `@`.", "Rollback: none needed.\n@", "Rollback: n/a\n\n1. @", "Get-Date -> then @"),
)

cluster_of = cache(failsim.loads)


def dropped(seed: int, tickets=TICKETS) -> str:
    """The ticket of a seed, if what is planted in it is dropped; else empty."""
    draw = random.Random(seed)
    ticket = draw.choice(tickets)
    cluster, lines = cluster_of(ticket.cluster), ticket.text.split("\n")
    talk = taken_for_talk(failsim.runbook(ticket.file, cluster, text=ticket.text, on=ticket.on))
    plan = min((line - 1 for line, said in talk.items() if "[contingency step: skipped]" in said), default=len(lines))
    command = draw.choice(COMMANDS).replace("NODE", cluster.cluster.nodes[-1])
    at = draw.randint(0, len(lines))
    wrapping = WRAPPINGS[seed % len(WRAPPINGS)]
    if sum("```" in line or "{code" in line for line in lines[:at]) % 2 and wrapping[0] in '#"':
        wrapping = "@"  # in a script those are a remark and a string
    text = "\n".join([*lines[:at], wrapping.replace("@", command), *lines[at:]])
    try:
        scenario = failsim.runbook(ticket.file, cluster, text=text, on=ticket.on)
    except failsim.ScenarioError:
        return ""
    listed = at > plan and any("Planted" in said for said in taken_for_talk(scenario).values())
    verdict = failsim.run(scenario)
    # The result names only the line at which the check of a backout ends.
    unchecked = [each for each in verdict.not_reached if each.code == "unchecked-backout"]
    is_unchecked = any("Planted" in each.text or each.location.line <= at for each in unchecked)
    return "" if listed or is_unchecked or exit_code_for_runs([verdict]) else text


@pytest.mark.sampled(one_in=27)
@pytest.mark.parametrize("seed", range(sized(1, 3) * len(WRAPPINGS)))
def test_planted_command_prevents_a_pass(seed):
    ticket = dropped(seed)
    assert not ticket, ticket


@pytest.mark.parametrize("seed", range(len(WRAPPINGS)))
def test_no_markup_hides_a_command_in_a_short_ticket(seed):
    ticket = dropped(seed, SHORT_TICKETS)
    assert not ticket, ticket
