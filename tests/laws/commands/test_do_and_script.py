"""A `do:` step accepts and rejects the same commands as a script, and they have the same effect.

The lines are the documented examples, and those examples with one argument removed, repeated or replaced.
`do:` may reject a line that changes nothing in a script, such as one for a file or for a service outside the cluster.
"""

import re
from collections.abc import Iterator

import pytest
from hypothesis import assume, given
from hypothesis import strategies as st

import failsim
from failsim.scripts.lowering import shell_for_line
from tests.commands.examples import BASE, PS, ROWS
from tests.support.command_steps import step
from tests.support.runs import run_once

REPLACEMENTS = {"powershell": ("", "''", "$null", "0", "Nope", "a,b"), "cmd": ("", '""', "0", "Nope")}
# Failing examples are left out, because only a script assumes that an unlisted key exists.
EXAMPLES = sorted(
    {row.line for row in ROWS if not (row.before or row.refused or row.error or row.line.startswith("@"))}
)


def mutate(line: str) -> Iterator[str]:
    yield line
    for word in list(re.finditer(r"""(?:'[^']*'|"[^"]*"|\S)+""", line))[1:]:
        is_option = word[0].startswith(("-", "/", "|", "="))
        for other in ("", f"{word[0]} {word[0]}") if is_option else REPLACEMENTS[shell_for_line(line)]:
            yield line[: word.start()] + other + line[word.end() :]


def find_effect(steps: str) -> object:
    """The final state, or None if the step is invalid, fails or is not analyzed."""
    try:
        result = run_once(failsim.loads(f"{BASE}steps:\n{steps}"))
    except failsim.ScenarioError:
        return None
    found = result.to_json()
    if result.passed is None or {note["code"] for note in found.get("all_warnings", ())} & {"rejected", "script-error"}:
        return None
    return found["registry"], found["resources"], [sorted(keys) for keys in found["checkpoints"].values()]


def compare(line: str) -> None:
    plain = find_effect(step(line))
    script = find_effect(step(line).replace("do:", "script:", 1) + f"    shell: {shell_for_line(line)}\n")
    assert plain == script or (plain is None and script == find_effect("  - wait: 1s\n")), line


@given(st.sampled_from(EXAMPLES).flatmap(lambda line: st.sampled_from(list(mutate(line)))))
def test_mutated_example_does_the_same_in_a_script(line: str) -> None:
    assume(not line.endswith(";"))  # it could be for either shell
    compare(line)


@pytest.mark.parametrize(
    "line",
    [
        f"Set-ItemProperty {PS} -Name '' -Value 1",
        f"Rename-Item {PS} ''",
        f"Rename-ItemProperty {PS} Port",
        "Add-ClusterGroup $null",
        "Add-ClusterCheckpoint Web -RegistryCheckpoint ''",
        "Stop-ClusterResource Spooler -ErrorAction Nope",
        "reg query HKLM\\SOFTWARE >",
    ],
)
def test_invalid_line_is_rejected_by_both(line: str) -> None:
    assert find_effect(step(line)) is None
    compare(line)
