"""Starts, stops and discards the process of a program, with the standard library's replacements installed."""

from collections.abc import Iterator
from contextlib import contextmanager, nullcontext, suppress
from importlib import _bootstrap
from threading import Thread

from failsim.harness.programs import (
    clocks,
    event_loops,  # noqa: F401
    file_calls,  # noqa: F401
    finalizers,
    guards,
    handles,
    identity,  # noqa: F401
    patches,
    windows_paths,  # noqa: F401
)
from failsim.harness.programs.exits import run_exit_functions, send_signal
from failsim.harness.programs.loading import run_main
from failsim.harness.programs.process import ProgramProcess
from failsim.harness.programs.threads import join_threads
from failsim.winreg.process import Process, running

try:
    from failsim.harness.programs.databases import closing_databases
except ImportError:  # some builds of Python lack SQLite
    closing_databases = nullcontext  # type: ignore[assignment]


@contextmanager
def simulating(system: Process | None) -> Iterator[None]:
    """Run user code as this process. None refuses all registry calls."""
    guards.add_audit_hook()
    with running(system), patches.installed():
        yield


class ProgramCode:
    """A program, as `Applications` runs it."""

    def __init__(self, process: ProgramProcess) -> None:
        self.process = process
        self._import_locks: dict[str, object] = {}

    @property
    def due(self) -> int:
        return self.process.due

    def resume(self, *, stop: bool) -> None:
        """Run the program until it waits. Raises what ends it."""
        process = self.process
        process.storage.take_inputs()
        with simulating(process.system):
            clocks.warn_if_frozen(process)
            if not process.tasks:
                handles.collect_garbage()
                process.spawn(self._run, Thread(name="MainThread", daemon=False))
                process.resume()
            if stop:
                process.spawn(process.on_stop)
            process.resume()

    @contextmanager
    def _use_own_import_locks(self) -> Iterator[None]:
        """A program that waits during an import must not block another process, which imports its own copy."""
        table = vars(_bootstrap)
        usual = table["_module_locks"]
        table["_module_locks"] = self._import_locks
        try:
            yield
        finally:
            table["_module_locks"] = usual

    def _run(self) -> None:
        process = self.process
        process.while_running(self._use_own_import_locks)
        process.on_stop = lambda: send_signal(process)
        outcome: BaseException = SystemExit()
        try:
            try:
                run_main(process)
            except (SystemExit, KeyboardInterrupt) as error:  # this is the program's Ctrl+C, and not the test's
                outcome = error if isinstance(error, SystemExit) else SystemExit(130 if process.resource else 1)
            join_threads(process)
        except KeyboardInterrupt:
            pass
        except BaseException as error:
            outcome = error
        with suppress(KeyboardInterrupt):
            run_exit_functions(process)
            finalizers.run_finalizers(process, outcome)
        process.local(handles.Handles).flush()
        process.outcome = process.outcome or outcome

    def close(self) -> None:
        with simulating(None):
            try:
                with closing_databases(self.process):
                    self.process.close()
            finally:
                finalizers.dispose(self.process)
