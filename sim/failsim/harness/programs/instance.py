"""Starts, stops and discards the process of a program, with the standard library's replacements installed."""

from threading import Thread

from failsim.harness.programs import patches
from failsim.harness.programs.loading import run_main
from failsim.harness.programs.process import ProgramProcess
from failsim.harness.programs.threads import join_threads
from failsim.winreg.process import running


class ProgramCode:
    """A program, as `Applications` runs it."""

    def __init__(self, process: ProgramProcess) -> None:
        self.process = process

    @property
    def due(self) -> int:
        return self.process.due

    def resume(self, *, stop: bool) -> None:
        """Run the program until it waits. Raises what ends it."""
        process = self.process
        with process.system.running(), patches.installed():
            if not process.tasks:
                process.spawn(self._run, Thread(name="MainThread", daemon=False))
                process.resume()
            if stop:
                process.spawn(process.on_stop)
            process.resume()

    def _run(self) -> None:
        process = self.process
        outcome: BaseException = SystemExit()
        try:
            try:
                run_main(process)
            except (SystemExit, KeyboardInterrupt) as error:  # this is the program's Ctrl+C, and not the test's
                outcome = error if isinstance(error, SystemExit) else SystemExit(1)
            join_threads(process)
        except KeyboardInterrupt:
            pass
        except BaseException as error:
            outcome = error
        process.outcome = process.outcome or outcome

    def close(self) -> None:
        with running(None), patches.installed():
            self.process.close()
