"""Loads and runs the code of a program."""

from pathlib import Path

from failsim.harness.programs.process import ProgramProcess


def run_main(process: ProgramProcess) -> None:
    path = Path(process.program.target)
    exec(compile(path.read_bytes(), path, "exec"), {"__name__": "__main__"})
