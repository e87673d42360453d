"""Gives the simulated pywin32 and `winreg` to installed libraries that were imported before the program started.

Limits:   only a module's globals are replaced, so a real handle or COM object stays real, as does a function that is
          stored elsewhere.
"""

import sys
from functools import cache
from importlib import import_module
from types import BuiltinFunctionType, FunctionType, ModuleType

from failsim.harness.programs.state import Globals
from failsim.harness.pywin32.modules import get_process, has_module
from failsim.winreg.process import is_standard_library


@cache
def _list_imports(library: ModuleType) -> list[tuple[str, str, str]]:
    """Return the name of each global to replace, the module that it comes from, and its name there, if any."""
    found = []
    if not (is_standard_library(vars(library)) or library.__name__.startswith("failsim.")):
        for name, value in vars(library).copy().items():
            if type(value) is ModuleType:
                found.append((name, value.__name__, ""))
            elif type(value) in (BuiltinFunctionType, FunctionType, type):
                found.append((name, str(getattr(value, "__module__", "")), value.__name__))
    return [each for each in found if each[1] == "winreg" or has_module(each[1])]


def redirect_libraries() -> None:
    own = get_process().local(Globals)
    for library in sys.modules.copy().values():
        if type(library) is ModuleType:
            for name, module, attribute in _list_imports(library):
                simulated = import_module(module)
                own.add(library, **{name: getattr(simulated, attribute, None) if attribute else simulated})
