"""A script that passes `--check` loses no change when it is slowed down and the cluster's durations differ.

Each run sleeps for up to 60 s before each command, and draws each start and stop of a resource from 1 s to 20 s. The
sleep before the first command sets the phase of the health polls, which repeat every 5 s and 60 s.
"""

from __future__ import annotations

from collections.abc import Iterator
from itertools import count, islice
from random import Random
from zlib import crc32

import pytest

import failsim
from failsim.explore.runs.rerun import run_scenario
from failsim.scripts.runbook.options import ProcedureOptions
from failsim.scripts.runbook.procedure import Procedure
from failsim.scripts.runbook.rule import Decision
from failsim.scripts.runbook.search import CaseSearch, RunSettings
from tests import sizes

CLUSTER = r"""
scenario: Two nodes
cluster:
  profile: wsfc
  nodes: [A, B]
  groups:
    Role:
      resources:
        App: {type: Generic Service, checkpoints: ['SOFTWARE\App'], parameters: {ServiceName: AppSvc}}
  TIMING
registry:
  all:
    HKLM\SOFTWARE\App: {Port: 80}
    HKLM\SOFTWARE\Other: {Level: 1}
"""
USUAL = failsim.loads(CLUSTER.replace("TIMING", ""))
VARIED = failsim.loads(
    CLUSTER.replace("TIMING", "timing: {resource_online: {between: [1s, 20s]}, resource_offline: {between: [1s, 20s]}}")
)

EDIT = r"Set-ItemProperty HKLM:\SOFTWARE\App Port 8080"
OWNER = "(Get-ClusterGroup Role).OwnerNode.Name"
UNTIL_ONLINE = "while ((Get-ClusterGroup Role).State -ne 'Online') { Start-Sleep 5 }"

# A semicolon marks each place for a sleep.
CHANGES = (
    EDIT,
    f"Invoke-Command {OWNER} {{ {EDIT} }}",
    f"Invoke-Command B {{ {EDIT} }}",
    f"$owner = {OWNER}; Invoke-Command $owner {{ {EDIT} }}",
    f"if ({OWNER} -eq 'A') {{ ; {EDIT} }} else {{ ; Invoke-Command B {{ {EDIT} }} }}",
    f"if ((Get-ClusterResource App).State -eq 'Online') {{ ; {EDIT} }}",
)
STEPS = (
    "Move-ClusterGroup Role",
    "Move-ClusterGroup Role -Wait 0",
    "Move-ClusterGroup Role -Wait 10",
    "cluster group Role /moveto",
    "Suspend-ClusterNode A -Drain",
    "Suspend-ClusterNode A -Drain -Wait; Resume-ClusterNode A -Failback Immediate",
    "Stop-ClusterResource App -Wait 0",
    "Stop-ClusterResource App; Start-ClusterResource App",
    "Stop-ClusterResource App; Start-ClusterResource App -Wait 0",
    "Stop-ClusterGroup Role -Wait 0; Start-ClusterGroup Role",
    "cluster resource App /offline; cluster resource App /online",
    "Restart-Service AppSvc",
    "Stop-Service AppSvc",
    "net stop AppSvc; net start AppSvc",
    "Start-Sleep 10",
    UNTIL_ONLINE,
)
NODE_CHANGES = (
    r"Invoke-Command $node { Set-ItemProperty HKLM:\SOFTWARE\Other Level 2 }",
    f"Invoke-Command $node {{ {EDIT} }}",
    f"if ({OWNER} -eq $node) {{ ; Invoke-Command $node {{ {EDIT} }} }}",
)
ROLLING = (
    "Suspend-ClusterNode $node -Drain -Wait; CHANGE; Resume-ClusterNode $node",
    "Suspend-ClusterNode $node -Drain -Wait; CHANGE; Resume-ClusterNode $node -Failback Immediate",
    "CHANGE; Suspend-ClusterNode $node -Drain -Wait; Resume-ClusterNode $node -Failback Immediate",
    "CHANGE; Restart-Computer $node -Wait -Force",
    "Stop-ClusterNode $node; CHANGE; Start-ClusterNode $node",
    "Move-ClusterGroup Role -Node $node; CHANGE",
    f"Move-ClusterGroup Role -Node $node -Wait 0; {UNTIL_ONLINE}; CHANGE",
)


def generate_script(random: Random) -> str:
    """A change among other commands. In two scripts of five, it is in a loop over the nodes."""
    if random.random() < 0.4:
        body = random.choice(ROLLING).replace("CHANGE", random.choice(NODE_CHANGES))
        nodes = random.choice(("'A', 'B'", "'B', 'A'"))
        change, others = f"foreach ($node in {nodes}) {{ ; {body} }}", random.randint(0, 1)
    else:
        change, others = random.choice(CHANGES), random.randint(1, 3)
    lines = random.choices(STEPS, k=others)
    lines.insert(random.randint(0, others), change)
    return "".join(f"; {line}\n" for line in lines)


def decide(script: str, options: ProcedureOptions) -> Decision:
    """The result over all cases, without the slow search for a fix."""
    procedure = Procedure("change.ps1", USUAL, options, text=script)
    return procedure.decide(procedure.own_scenario, every=options.every)


def passes_check(script: str) -> bool:
    """A check stops at 100 timings, and is then no pass. Most failing scripts already fail in one run."""
    every = ProcedureOptions(every=True, at_most=100)
    return all(decide(script, options).passed for options in (ProcedureOptions(), every))


def generate_passing_scripts(batch: int) -> Iterator[str]:
    """No script appears twice, in one batch or in two."""
    seen = set()
    for script in map(generate_script, map(Random, count())):
        if crc32(script.encode()) % sizes.TIMED_BATCHES == batch and script not in seen and passes_check(script):
            yield script
        seen.add(script)


def insert_sleeps(script: str, random: Random) -> str:
    """Short sleeps are as likely as long ones, because most races are short."""
    first, *parts = script.split(";")
    pauses = (random.randint(0, random.choice((0, 1_000, 10_000, 60_000))) for _ in parts)
    return first + "".join(f"; Start-Sleep -Milliseconds {ms};{part}" for ms, part in zip(pauses, parts, strict=True))


def run_with_varied_durations(script: str, random: Random) -> Iterator[tuple[int, list[str]]]:
    """Yield the seed and the losses of each of several runs."""
    scenario = Procedure("change.ps1", VARIED, ProcedureOptions(), text=script).own_scenario
    case = CaseSearch(scenario, RunSettings()).build({})
    for seed in random.sample(range(10**6), 4):
        writes = run_scenario(case, seed=seed).verdict().writes
        yield seed, [f"{write.fate} ({write.cause})" for write in writes if write.fails]


@pytest.mark.long
@pytest.mark.parametrize("batch", range(sizes.TIMED_BATCHES))
def test_no_sleep_or_duration_loses_a_change_of_a_script_that_passes(batch: int) -> None:
    runs = loops = 0
    for script in islice(generate_passing_scripts(batch), sizes.TIMED_SCRIPTS):
        random = Random(script)
        loops += "foreach" in script
        for _ in range(sizes.SLEEPS_OF_A_SCRIPT):
            slowed = insert_sleeps(script, random)
            for seed, losses in run_with_varied_durations(slowed, random):
                assert not losses, f"seed {seed}:\n{slowed}"
                runs += 1
    assert runs == 4 * sizes.TIMED_SCRIPTS * sizes.SLEEPS_OF_A_SCRIPT  # four seeds for each
    assert loops >= sizes.TIMED_SCRIPTS // 8
