"""The law that an idle line or an ordinary comment changes neither the verdict of a procedure nor the advice.

The line replaces a blank one, so that line numbers stay the same. An assignment makes pasted commands a script, so the
law also compares the reader of plain lists with that of scripts.
"""

from __future__ import annotations

import re
from functools import cache
from itertools import count
from pathlib import Path
from random import Random
from typing import NamedTuple

import failsim
from tests.differential.generator import NAMES, generate

KINDS = ("pasted", "powershell", "batch")
KEY, PATH = NAMES["key"], NAMES["path"]
EDIT = f"reg add {KEY} /v Mode /d live /f"
OFFLINE_EDIT = f"Stop-ClusterGroup 'Billing Role'\nreg delete {KEY} /v Legacy /f\nStart-ClusterGroup 'Billing Role'"
ASSIGNMENT = {"powershell": "$idle = 1", "batch": "set IDLE=1"}
MESSAGE = {"powershell": "Write-Host '{}'", "batch": "echo {}"}
COMMENT = {"powershell": "# {}", "batch": "rem {}"}
NAMED_BLOCK = re.compile(r"(?m)^(begin|process|end) \{")
REMARKS = (
    "CHG-4711, approved by the billing team",
    "The cluster resource belongs to the billing team",
    "This cluster node is in rack 4",
    "Version 1 used Stop-ClusterResource and Set-ItemProperty",
    "Version 2 used cluster.exe and reg add",
    "Errors are in the event log",
)

EDITS = {
    "powershell": (
        f"Set-ItemProperty {PATH} -Name Port -Value 8080",
        f"Remove-ItemProperty {PATH} -Name Legacy",
        f"Invoke-Command NODE2 {{ Set-ItemProperty {PATH} -Name Mode -Value live }}",
        f"reg add {KEY} /v Mode /d live /f",
    ),
    "batch": (
        f"reg add {KEY} /v Port /t REG_DWORD /d 8080 /f",
        f"reg delete {KEY} /v Legacy /f",
        rf"reg add \\NODE2\{KEY} /v Mode /d live /f",
    ),
}
SURROUNDINGS = {  # a command before the edit, and one after it
    "powershell": (
        ("Stop-ClusterResource 'Billing Service'", "Start-ClusterResource 'Billing Service'"),
        ("Stop-ClusterGroup 'Reports Role'", "Start-ClusterGroup 'Reports Role'"),
        ("Get-ClusterGroup", "Move-ClusterGroup 'Billing Role' -Node NODE2"),
        ("Suspend-ClusterNode NODE1 -Drain -Wait", "Resume-ClusterNode NODE1"),
        ('net stop "Billing Service"', 'net start "Billing Service"'),
        (f"Remove-ItemProperty {PATH} -Name Absent -ErrorAction SilentlyContinue", ""),
        (f"Remove-ItemProperty {PATH} -Name Absent", ""),
        (f"Get-ItemProperty {PATH} -Name Absent -ErrorAction Stop", ""),
        ("$ErrorActionPreference = 'Stop'", "Start-Sleep 5"),
        ("net stop 'Billing Service'", "net start 'Billing Service'"),
        ("Import-Module FailoverClusters", "Stop-Service W32Time"),
        ("Enter-PSSession NODE2", "Exit-PSSession"),
        ("Set-Widget -Size 2", ""),
        (rf"New-Item {PATH}\Cache", f"Get-ItemProperty {PATH}"),
    ),
    "batch": (
        ('cluster res "Billing Service" /offline /wait', 'cluster res "Billing Service" /online /wait'),
        ("cluster group", 'cluster group "Billing Role" /moveto:NODE2 /wait'),
        ('net stop "Billing Service"', 'net start "Billing Service"'),
        ("net stop clussvc", "net start clussvc"),
        ("widget.exe /apply", ""),
        ("net stop W32Time", "net start W32Time"),
        (f"reg delete {KEY} /v Absent /f 2>nul", ""),
        (f"reg delete {KEY} /v Absent /f", "timeout /t 5"),
        (rf"reg export {KEY} C:\backup.reg /y", f"reg query {KEY}"),
        (f"reg query {KEY} /v Absent", ""),
    ),
}


class Answer(NamedTuple):
    """The verdict, each finding's line and rule, the recommended fix, and the advice for each lost change."""

    passed: bool | None
    findings: list[tuple[int, str]]
    recommended: str
    advice: list[str]


@cache
def cluster() -> failsim.Scenario:
    return failsim.load(Path(__file__).with_name("cluster.yaml"))


def answer(file: str, text: str) -> Answer | str:
    """Return the answer, or the reason why the text does not load."""
    try:
        result = failsim.check_procedure(file, cluster(), text=text, recommend=True)
    except failsim.ScenarioError as error:
        return error.problem
    findings = sorted({(finding.location.line, finding.id) for finding in result.findings() if finding.id})
    advice = [line for write in result.verdict.writes for line in write.advice]
    recommended = re.sub(r"move lines \d+-", "move line ", result.context.recommended)  # a comment moves with its line
    return Answer(result.passed, findings, recommended, advice)


def choose_procedure(kind: str, rng: Random) -> tuple[str, str, list[str]]:
    """Return a file name, the shell, and the parts of the text between which a line can be added."""
    if kind == "pasted":
        shell = rng.choice(list(EDITS))
        lines = [rng.choice(EDITS[shell])]
        for before, after in rng.sample(SURROUNDINGS[shell], rng.randint(1, 2)):
            lines = rng.choice(([before, *lines, after], [*lines, before, after]))
        return "change.txt", shell, lines
    pairs = (pair for pair in map(generate, count(rng.randrange(10**9))) if pair.shell == kind)
    scripts = (rng.choice((pair.losing, pair.twin)) for pair in pairs)
    # No statement may follow a named block such as `process`.
    script = next(script for script in scripts if len(script.files) == 1 and not NAMED_BLOCK.search(str(script)))
    return script.main, kind, [script.files[script.main]]


def list_violations(kind: str, seed: int) -> list[str]:
    """Add an assignment, a message and a comment in turn, and describe each answer that changes."""
    rng = Random(seed)
    file, shell, parts = choose_procedure(kind, rng)
    at = rng.randrange(len(parts))

    def write(comment: str = "", last: str = "") -> str:
        return "\n".join([*parts[:at], comment, *parts[at:], last, ""])

    expected = answer(file, write())
    texts = (
        write(last=ASSIGNMENT[shell]),
        write(last=MESSAGE[shell].format(rng.choice(REMARKS))),
        write(comment=COMMENT[shell].format(rng.choice(REMARKS))),
    )
    return [
        f"seed {seed}:\n{text}without the line: {expected}\nwith it: {found}\n"
        for text in texts
        if not is_alike(expected, found := answer(file, text), is_pasted=kind == "pasted")
    ]


def is_alike(expected: Answer | str, found: Answer | str, *, is_pasted: bool) -> bool:
    """In pasted text, the added line can reveal the shell, and so change how the same advice is written.

    Only a script can look up the owner node, so it can get that fix where a plain list gets another.
    """
    if not is_pasted or isinstance(expected, str) or isinstance(found, str):
        return expected == found
    if expected.recommended and "copy the edit" in found.recommended:
        found = found._replace(recommended=expected.recommended)
    return without_shell(expected) == without_shell(found)


def without_shell(given: Answer) -> Answer:
    return given._replace(advice=[re.sub(r"^powershell -Command |[\"']", "", line) for line in given.advice])


def check_seed(seed: int) -> None:
    violations = list_violations(("pasted", "powershell", "batch")[seed % 3], seed)
    assert not violations, violations[0]
