"""Loads and runs the code of a program, as `python SCRIPT`, `python -m MODULE` or an entry point would."""

import asyncio
import os
import re
import runpy
import sys
import traceback
from inspect import iscoroutine, isgeneratorfunction
from pathlib import Path
from pkgutil import resolve_name
from types import ModuleType

from failsim.harness.programs.assertions import compile_program
from failsim.harness.programs.files import watch_existence_tests
from failsim.harness.programs.imports import Imports
from failsim.harness.programs.process import ProgramProcess
from failsim.harness.programs.state import isolate
from failsim.harness.programs.windows import is_programs
from failsim.harness.pywin32.libraries import redirect_libraries
from failsim.harness.pywin32.win32serviceutil import ServiceFramework, host_service
from failsim.winreg.process import get_package

_TARGETS = "pass the path of a script, the name of a module on sys.path, or 'module:callable'"


class _TargetError(Exception):
    """The target module cannot be run, as opposed to an import that fails inside it."""


def run_main(process: ProgramProcess) -> None:
    isolate(process)
    watch_existence_tests(process)
    target = process.program.target
    is_name = isinstance(target, str) and re.fullmatch(r"[\w.]+(:[\w.]+)?(?<!\.py)(?<!\.pyw)", target)
    module, _, function = str(target if is_name else "").partition(":")
    script = Path(target).absolute()
    if not module and not script.is_file():
        process.refuse(f"{script} is not a file; {_TARGETS}")

    sys.argv = [module or str(script), *process.program.arguments]
    sys.path.insert(0, os.getcwd() if module else str(script.resolve().parent))
    imports = Imports(process, module.partition(".")[0])
    redirect_libraries()
    main = sys.modules["__main__"] = ModuleType("__main__")
    try:
        imports.set_stand_ins("__main__" if function else module or script.stem)
        if function:
            _call(process, module, function)
            return
        if module:
            _, spec, code = vars(runpy)["_get_module_details"](module, _TargetError)
            main.__spec__, main.__package__, sys.argv[0] = spec, spec.parent, spec.origin
        else:
            code = compile_program(script.read_bytes(), str(script))
        main.__file__ = sys.argv[0]
        exec(code, vars(main))
        host_service(process, vars(main))
    except _TargetError as error:
        process.refuse(f"{error}; {_TARGETS}")
    except ModuleNotFoundError as error:
        frames = traceback.walk_tb(error.__traceback__)
        *_, where = target, *(f"{frame.f_code.co_filename}:{line}" for frame, line in frames if is_programs(frame))
        is_standard = error.name in sys.stdlib_module_names
        remedy = "this Python lacks it, so" if is_standard else "install it, add it to sys.path, or"
        process.refuse(f"{where}: {error}; {remedy} pass stand_ins={{{error.name!r}: Mock()}}")
    except Exception as error:
        *_, (innermost, _) = traceback.walk_tb(error.__traceback__)
        package = get_package(innermost.f_globals)
        if isinstance(error, ImportError) and error.name == "six.moves":
            error.add_note("Note: for winreg, pass stand_ins={'six.moves.winreg': failsim.winreg}.")
        elif package == "ctypes":
            error.add_note("Note: a Windows DLL needs a stand-in, such as stand_ins={'ctypes.cdll': Mock()}.")
        elif not (is_programs(innermost) or package in (*sys.stdlib_module_names, "failsim")):
            error.add_note(
                f"Note: failsim shares {package} between starts. If its state is the cause, list it in 'private'."
            )
        raise


def _call(process: ProgramProcess, module: str, name: str) -> None:
    function = resolve_name(f"{module}:")
    for part in name.split("."):
        function = getattr(function, part, None)
    if not callable(function):
        process.refuse(f"{module} has no function or class {name!r}; {_TARGETS}")
    if isgeneratorfunction(function):
        process.refuse(f"{name} is a generator; pass it as the application, without Program")
    if isinstance(function, type) and issubclass(function, ServiceFramework):
        if not process.resource:
            process.refuse(f"{name} is a service; make it the application of a resource")
        host_service(process, {name: function})
        return
    result = function()
    sys.exit(asyncio.run(result) if iscoroutine(result) else result)
