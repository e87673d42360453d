"""No pasted command is dropped: a command planted anywhere, in any markup, prevents a pass.

The command sets a value outside any checkpoint on one node, so the value never survives.
"""

from __future__ import annotations

import random
from functools import cache

import pytest

import failsim
from failsim.cli.exit_codes import exit_code_for_runs
from failsim.scripts.detect import is_script
from tests.runbook.procedures import PROCEDURES
from tests.sizes import sized
from tests.support.runs import run_once

TEXTS = [each for each in PROCEDURES if not (each.status or is_script(each.file))]
COMMANDS = (
    r"reg add \\NODE\HKLM\SOFTWARE\Planted /v Seed /d 1 /f",
    r'REG.EXE ADD "\\NODE\HKLM\SOFTWARE\Planted" /v Seed /d 1 /f',
    r"Invoke-Command NODE { New-Item HKLM:\SOFTWARE\Planted }",
    r"icm NODE { new-item HKLM:\SOFTWARE\Planted }",
)
WRAPPINGS = (
    *("@", "    @", "- @", "7. @", "> @", ">> @", "`@`", "**@**", '"@"', "(@)", "<code>@</code>", "Bea: @"),
    *("@\n-----", "Subject: @", "Note: @", "Thanks, and @ please", "PS: also @"),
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


@pytest.mark.parametrize("seed", range(sized(1, 3) * len(WRAPPINGS)))
def test_planted_command_prevents_a_pass(seed):
    draw = random.Random(seed)
    safe = draw.choice(TEXTS)
    cluster = cluster_of(safe.cluster)
    command = draw.choice(COMMANDS).replace("NODE", cluster.cluster.nodes[-1])
    lines = safe.text.split("\n")
    at = draw.randint(0, len(lines))
    wrapping = WRAPPINGS[seed % len(WRAPPINGS)]
    if wrapping[0] == '"' and sum("```" in line for line in lines[:at]) % 2:
        wrapping = "@"  # in a script, that is a string
    text = "\n".join([*lines[:at], wrapping.replace("@", command), *lines[at:]])
    try:
        scenario = failsim.runbook(safe.file, cluster, text=text, on=safe.on)
    except failsim.ScenarioError:
        return
    assert exit_code_for_runs([run_once(scenario)]), text
