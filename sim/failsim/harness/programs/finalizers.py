"""The finalizers of a program run only in its own threads, while it lives.

The garbage collector would otherwise run them later: in another process, or against the real computer.
"""

import builtins
import weakref
from logging import Logger, LogRecord
from typing import Any

from failsim.harness.programs.patches import replaces
from failsim.harness.programs.process import ProgramProcess, current
from failsim.harness.programs.termination import Killed

_build_class, _initialize, _handle = builtins.__build_class__, weakref.finalize.__init__, Logger.handle


def _confine(process: ProgramProcess, finalizer: Any) -> Any:
    if not hasattr(finalizer, "__code__") or finalizer.__code__.co_filename.startswith(Killed.spared):
        return finalizer
    owner = weakref.ref(process)

    def confined(*arguments: Any, **keywords: Any) -> Any:
        caller = current()
        return finalizer(*arguments, **keywords) if caller and caller is owner() and caller.outcome is None else None

    return confined


@replaces(builtins, "__build_class__")
def _define_class(process: ProgramProcess, /, *arguments: Any, **keywords: Any) -> Any:
    defined = _build_class(*arguments, **keywords)
    if isinstance(defined, type) and "__del__" in vars(defined):
        defined.__del__ = _confine(process, vars(defined)["__del__"])  # type: ignore[attr-defined]
    return defined


@replaces(weakref.finalize, "__init__")
def _register(process: ProgramProcess, self: Any, target: Any, function: Any, /, *rest: Any, **keywords: Any) -> None:
    _initialize(self, target, _confine(process, function), *rest, **keywords)


@replaces(Logger, "handle")
def _log(process: ProgramProcess, logger: Logger, record: LogRecord) -> None:
    """A process that has ended logs nothing. Thread pools and asyncio would log the exception that unwinds them."""
    if process.outcome is None:
        _handle(logger, record)
