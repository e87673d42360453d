"""Fuzz the command language: every error is one line, and every run terminates.

Garbled lines are documented commands with a few words or letters changed. A simulated day runs documented commands in
random order, at the same instants as faults and application writes.
"""

from __future__ import annotations

import json
import random

import pytest

import failsim
from failsim.commands.parse import ClusterNames, CommandError, FileReaders, parse_command
from tests import sizes
from tests.commands.examples import BASE, ROWS
from tests.support.command_steps import step
from tests.support.runs import run_once

WORDS = [
    *sorted({word for row in ROWS for word in row.line.split(" ")}),
    *["\\", "/", "-", "=", ":", "|", "'", '"', "[", "]", "²", "٣"],
]
WORDS += ["", "\\\\", "HKLM:\\", "HKLM", "\\\\NODE1", "a=", "=b", "/prop:", "/prop:=", "-Name:", "/wait:\u0663"]

LINES = [line for row in ROWS if row.refused is None for line in (*row.before, row.line)]
FAULTS = [
    *(f"fault: {kind}\n    node: {node}" for kind in ("crash", "boot") for node in ("NODE1", "NODE2", "NODE3")),
    *(f"fault: {kind}\n    resource: {name}" for kind in ("fail", "hang") for name in ("Spooler", "Web")),
    *(f"fault: {kind}\n    node: NODE1" for kind in ("stop-service", "start-service", "disk-loss")),
    "fault: quorum-offline\n    for: 30s",
    "fault: quorum-damage\n    file: 'Spooler\\00000001.CPT'",
    *(
        f"app: {name}\n    do: 'reg add HKLM\\SOFTWARE\\Contoso\\Ports /v Port /t REG_DWORD /d 9 /f'"
        for name in ("Spooler", "Web")
    ),
]


def garbled(rng: random.Random) -> str:
    words = rng.choice(ROWS).line.split(" ")
    for _ in range(rng.randrange(4)):
        at = rng.randrange(len(words) + 1)
        match rng.randrange(4):
            case 0:
                words.insert(at, rng.choice(WORDS))
            case 1:
                words[at : at + 1] = [rng.choice(WORDS)]
            case 2:
                del words[at : at + 1]
            case _:
                words[at : at + 1] = ["".join(rng.choice((char, char, "\\")) for char in "".join(words[at : at + 1]))]
    return " ".join(words)


def test_garbled_command_is_accepted_or_rejected_in_one_line() -> None:
    rng = random.Random(5)
    plan = failsim.loads(f"{BASE}steps: []\n").cluster
    names = ClusterNames(plan.nodes, tuple(plan.groups), tuple(plan.resources), {"Spool": "Spooler"})
    taken = 0
    for _ in range(sizes.GARBLED_COMMANDS):
        line = garbled(rng)
        mistake: CommandError | None = None
        try:
            parse_command(line, names, FileReaders(lambda _: None, lambda _: None))
        except CommandError as error:
            mistake = error
        taken += mistake is None
        assert mistake is None or ("\n" not in mistake.problem and 0 <= mistake.offset <= len(line)), line
    assert sizes.GARBLED_COMMANDS // 10 < taken < sizes.GARBLED_COMMANDS


def day(rng: random.Random) -> str:
    """Steps in any order: a line or a fault, at a time of its own or when the one before has completed."""
    steps, time = [], 0
    for _ in range(rng.randrange(3, 25)):
        time += rng.choice((0, 1, 1, 2, 5, 20))
        made = step(rng.choice(LINES)) if rng.random() < 0.75 else f"  - {rng.choice(FAULTS)}\n"
        steps.append(made.replace("  - ", f"  - at: {time}s\n    ", 1) if rng.random() < 0.6 else made)
    return f"{BASE}until: 10min\nsteps:\n{''.join(steps)}"


@pytest.mark.long
def test_any_command_sequence_terminates_with_a_verdict() -> None:
    """Resources that others have deleted, nodes that are gone, groups on their way: an answer, never a traceback."""
    ran = 0
    for seed in range(sizes.DAYS):
        text = day(random.Random(seed))
        try:
            scenario = failsim.loads(text)
        except failsim.ScenarioError:
            continue  # it names what nothing has created, or a file that no step writes
        json.dumps(run_once(scenario, seed=seed).to_json())
        ran += 1
    assert ran > sizes.DAYS // 2
