"""Runs native programs through the cmd.exe interpreter, so that they behave the same in both shells.

Sources:  about_Redirection, about_Automatic_Variables ($LASTEXITCODE); recorded PowerShell output.
"""

from __future__ import annotations

from typing import Any

from msgspec.structs import replace

from failsim.commands.requests import OnNode
from failsim.shells.batch import unknowns
from failsim.shells.batch.interpreter import Batch
from failsim.shells.batch.state import Unsure
from failsim.shells.powershell.library.native import answers, failed
from failsim.shells.powershell.runtime.frames import Stage, Then
from failsim.shells.powershell.runtime.state import Shell
from failsim.shells.powershell.runtime.values import Assumed, Unknown, text_of
from failsim.shells.protocol import End, Enter, PassOver, Say, nested


def start(shell: Shell, stage: Stage, text: str) -> None:
    """Start a program with the pipeline input as its stdin."""
    line = stage.call.line
    known = {name: value for name, value in shell.process.environment.items() if type(value) is str}
    inputs = replace(shell.surroundings.inputs, arguments=(), call="", environment=known)
    machine = Batch("", replace(shell.surroundings, node=shell.here, inputs=inputs), typed=True, line=line)
    machine.answered = answers(shell, stage)
    machine.disks = shell.disks
    machine.texts, machine.out = ("",), "text 0"
    if stage.kept:
        read = (machine.unknown(item.why) if type(item) is Unknown else text_of(item) for item in stage.kept)
        machine.read = "".join(f"{item}\n" for item in read)
    machine.program(text, line)
    shell.frames.append(Then("inner", [stage, machine, False]))


def go_on(shell: Shell, stage: Stage, machine: Batch, begun: bool) -> None:
    machine.disks = shell.disks
    asked = machine.resume(shell.answer if begun else None)
    shell.disks = machine.disks
    if isinstance(asked, End):
        if asked.accounted:
            shell.prove()
        _ended(shell, stage, machine)
        return
    asked = nested(asked, stage.call.location)
    if isinstance(asked, Enter):
        if isinstance(asked.command.request, OnNode) and machine.text is None:
            from failsim.shells.powershell.library import skipped  # noqa: PLC0415 - it needs all cmdlets

            here = shell.surroundings.node
            skipped.end_here(shell, f"the script shuts down its own node, {here}, so the remaining commands do not run")
        away = asked.node is not None and asked.node != shell.surroundings.node
        asked = replace(asked, label=f"line {stage.call.line}" + (f" on {asked.node}" if away else ""))
    elif isinstance(asked, PassOver):
        asked = replace(asked, line=stage.call.line)
    elif isinstance(asked, Say):
        asked = replace(asked, label=f"line {stage.call.line}")
    shell.frames.append(Then("inner", [stage, machine, True], asked))


def _ended(shell: Shell, stage: Stage, machine: Batch) -> None:
    """Store the program's exit code and write its output line by line."""
    status = machine.status
    unsure = _unknown(machine, status) if isinstance(status, Unsure) else None
    shell.status = int(status) if unsure is None else unsure
    shell.fault(status == 0 if unsure is None else _well(unsure))
    if status:
        failed(shell, stage)
    said = machine.texts[0] if machine.texts else ""
    shell.write([_line(machine, line) for line in said.splitlines()], stage.out)


def _line(machine: Batch, line: str) -> Any:
    """Convert an output line to a string, or to Unknown or Assumed if it contains uncertain parts."""
    found = unknowns.UNKNOWN.search(line) or unknowns.DOUBTFUL.search(line)
    if found is None:
        return line
    why = machine.unknowns[unknowns.number_of(found[0])].why
    return Unknown(why) if unknowns.UNKNOWN.match(found[0]) else Assumed(unknowns.plain(line), why)


def _unknown(machine: Batch, status: Unsure) -> Unknown:
    doubtful = machine.unknowns[unknowns.number_of(status.mark)]
    alone = () if doubtful.alone is None else (int(doubtful.alone or 0), 0)
    return Unknown(doubtful.why, among=alone, about=doubtful.about)


def _well(status: Unknown) -> Unknown:
    return Unknown(status.why, among=tuple(not case for case in status.among), about=status.about)
