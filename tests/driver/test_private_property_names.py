"""The case in which a command spells the name of a private property does not change a run."""

import pytest

from tests.support.runs import run_once

LEVEL = "FailureConditionLevel"
FAILURE = {"fault": "fail", "resource": "Res"}

CASES = {
    "a second change": ("SQL Server", {LEVEL: 3}, [f"{LEVEL} 3", f"{LEVEL} 0"], FAILURE, False),
    "a deletion": ("SQL Server", {LEVEL: 0}, [f"{LEVEL} -Delete"], FAILURE, True),
    "another network": (
        "IP Address",
        {"Network": "Public"},
        ["Network Backup"],
        {"fault": "unavailable", "network": "Backup"},
        False,
    ),
}
"""The resource's type and parameters, the arguments of each command, a later fault, and whether the role survives."""


@pytest.mark.slow
@pytest.mark.parametrize("spell", [str, str.lower, str.upper])
@pytest.mark.parametrize("case", CASES)
def test_the_spelling_of_the_first_command_does_not_matter(case, spell):
    kind, parameters, (first, *others), fault, survives = CASES[case]
    cluster = {
        "release": "2022",
        "nodes": ["A", "B"],
        "networks": {"Public": {"role": "mixed"}, "Backup": {"role": "mixed"}},
        "groups": {"App": {"resources": {"Res": {"type": kind, "parameters": parameters}}}},
    }
    commands = [f"Get-ClusterResource Res | Set-ClusterParameter {each}" for each in (spell(first), *others)]
    commands += ("Stop-ClusterResource Res", "Start-ClusterResource Res")
    steps = [*({"do": command} for command in commands), {"at": "50s", **fault}]
    run = run_once({"cluster": cluster, "steps": steps, "until": "300s"})
    assert run.availability.roles["App"].online is survives
