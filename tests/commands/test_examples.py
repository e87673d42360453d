"""Every documented switch and cmdlet is accepted and does what it says, or is refused in one line that says why."""

from __future__ import annotations

import random
import re

import pytest

import failsim
from failsim.commands import cluster_exe, cmdlets, reg_exe
from failsim.commands.cmdlet_specs import PLAIN_ALIASES as ALIASES
from failsim.commands.cmdlet_specs import SUPPORTED_CMDLETS
from failsim.history import events
from failsim.scripts.lowering import shell_for_line
from tests import sizes
from tests.commands.examples import BASE, ROWS, Row
from tests.support.command_steps import step
from tests.support.runs import run_once


def scenario(*lines: str) -> str:
    return f"{BASE}accept_warnings: [ambiguous-input]\nsteps:\n{''.join(map(step, lines))}"


def typed(*lines: str, profile: str = "nt4") -> list[tuple[events.Command, events.Completed | None]]:
    """The result of each line."""
    history = run_once(failsim.loads(scenario(*lines)), profile=profile).history
    ended = {event.command: event for event in history if isinstance(event, events.Completed)}
    return [(event, ended.get(event.id)) for event in history if isinstance(event, events.Command)]


@pytest.mark.parametrize("row", ROWS, ids=lambda row: f"{row.profile} {row.line} after {len(row.before)}")
def test_command_behaves_as_documented_or_is_rejected(row: Row) -> None:
    if row.refused is not None:
        with pytest.raises(failsim.ScenarioError) as caught:
            failsim.loads(scenario(*row.before, row.line))
        assert row.refused in str(caught.value)
        assert "\n" not in str(caught.value)
        return
    answers = typed(*row.before, row.line, profile=row.profile)
    assert [each.status for each, _ in answers[:-1]] == [0] * len(row.before), "what comes before must not fail"
    begun, ended = answers[-1]
    last = ended or begun
    assert (last.status, last.error and last.error.name) == (row.status, row.error)
    said = "\n".join(each.output for each in (begun, ended) if each is not None and each.output)
    assert row.said in said, said
    said.encode("cp1252")  # a console of the time


def left(text: str, profile: str) -> list[object]:
    """The final registries, and the owners of the resources."""
    found = run_once(failsim.loads(text), profile=profile).to_json()
    return [found["registry"], found["resources"], [sorted(each) for each in found["checkpoints"].values()]]


@pytest.mark.long
def test_a_line_does_the_same_in_a_script() -> None:
    """But a script does not know files that an earlier step has written, and assumes that an unlisted target exists."""
    rows = [row for row in ROWS if row.refused is None and not row.line.startswith(("@", "reg restore"))]
    rows = [row for row in rows if not re.match(r"Copy-ItemProperty \S+ \S+Nope", row.line)]
    for row in random.Random(1).sample(rows, min(sizes.TYPED_TWICE, len(rows))):
        quoted = row.line.replace("'", "''")
        script = f"  - script: '{quoted}'\n    shell: {shell_for_line(row.line)}\n"
        plain = left(scenario(*row.before, row.line), row.profile)
        assert left(scenario(*row.before) + script, row.profile) == plain, row.line


def test_every_documented_word_is_in_the_table() -> None:
    """A switch, an operation or a cmdlet that nobody typed here could be accepted and ignored."""
    lines = [row.line.lower() for row in ROWS]
    missing = []
    for kind, known in cluster_exe.KNOWN.items():
        about = [
            line
            for line in lines
            if re.match(
                r"cluster (res|resource) " if kind == "resource" else f"cluster {kind if kind != 'cluster' else ''}",
                f"{line} ",
            )
        ]
        for switch in (*known, *cluster_exe.UNMODELLED[kind]):
            least, _, more = switch.replace("]", "").partition("[")
            forms = [least + more[:length] for length in range(len(more) + 1)]
            if not any(re.search(rf"{re.escape(form)}(?![a-z])", line) for form in forms for line in about):
                missing.append(f"cluster {kind} {switch}")
    for verb, switches in reg_exe.SWITCHES.items():
        about = [line for line in lines if line.startswith(f"reg {verb} ")]
        missing += [
            f"reg {verb} {each}" for each in switches if not any(re.search(rf" {each}( |$)", line) for line in about)
        ]
    missing += [
        f"reg {verb}" for verb in reg_exe.UNMODELLED if not any(line.startswith(f"reg {verb} ") for line in lines)
    ]
    for cmdlet in (*SUPPORTED_CMDLETS, *cmdlets.UNMODELLED_CMDLETS):
        if not any(re.search(rf"(^|\| ){cmdlet.lower()}( |$)", line) for line in lines):
            missing.append(cmdlet)
    for cmdlet, parameters in cmdlets.UNMODELLED.items():
        missing += [
            f"{cmdlet} -{each}"
            for each in parameters
            if not any(f"{cmdlet.lower()} " in line and f"-{each.lower()}" in line for line in lines)
        ]
    assert missing == []


def asked(line: str) -> list[object]:
    """The requests of one line's steps."""
    return [command.request for step in failsim.loads(scenario(line)).steps for command in step.act.commands]  # type: ignore[union-attr]


@pytest.mark.parametrize("alias", ALIASES)
def test_alias_gives_the_same_request_as_its_cmdlet(alias: str) -> None:
    cmdlet = ALIASES[alias]
    lines = [row.line for row in ROWS if row.refused is None and not row.before and f"{cmdlet} " in row.line]
    assert lines, f"{cmdlet} is typed nowhere"
    for line in lines:
        assert asked(line.replace(f"{cmdlet} ", f"{alias.upper()} ")) == asked(line)


def test_command_can_be_a_yaml_block_scalar() -> None:
    """Which folds a long line, and ends in a line's end of its own."""
    long = r"reg add HKLM\SOFTWARE\Contoso\Spooler /v Port /t REG_DWORD /d 8080 /f"
    folded = long.replace(" /t", "\n      /t")
    blocks = f"{BASE}steps:\n  - do: >\n      {folded}\n  - do: |\n      {long}\n"
    texts = [command.text for step in failsim.loads(blocks).steps for command in step.act.commands]  # type: ignore[union-attr]
    assert texts == [long, long]
