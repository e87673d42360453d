"""Builds the modules that a program imports. Each process has its own, so that stand-ins do not leak."""

import re
from functools import cache
from importlib import import_module
from importlib.machinery import ModuleSpec
from importlib.resources import files
from importlib.util import module_from_spec
from types import ModuleType
from typing import Any, NoReturn

import yaml

from failsim.harness.node_process import find_caller
from failsim.harness.programs.process import ProgramProcess, current, outside
from failsim.harness.pywin32.errors import com_error, error
from failsim.harness.pywin32.signatures import Opaque, add_checks
from failsim.harness.session import SimulationError


def get_process() -> ProgramProcess:
    process = current()
    if process is None:
        raise SimulationError("the simulated pywin32 works only in a Program")
    process.check_alive()
    return process


def refuse(name: str, case: str = "") -> NoReturn:
    get_process().refuse(f"{find_caller()}: {name} is not simulated{case}; pass stand_ins={{'{name}': ...}}")


class _Unknown(Opaque):
    """A function, class, constant or submodule that is not simulated. It can only be passed around."""

    def __init__(self, name: str) -> None:
        self._name = name

    def __getattr__(self, name: str) -> object:
        if name.startswith("_") or re.fullmatch(_load_data()["complete"], f"{self._name}.{name}"):
            raise AttributeError(f"{self._name} has no attribute {name!r}")
        return vars(self).setdefault(name, _Unknown(f"{self._name}.{name}"))

    def __call__(self, *_arguments: object, **_keywords: object) -> NoReturn:
        refuse(self._name)

    __bool__ = __index__ = __str__ = __hash__ = __getitem__ = __mro_entries__ = __instancecheck__ = __call__
    __eq__ = __lt__ = __le__ = __gt__ = __ge__ = __invert__ = __call__
    __or__ = __ror__ = __and__ = __rand__ = __add__ = __radd__ = __sub__ = __rsub__ = __call__


@cache
def _load_data() -> Any:
    return yaml.safe_load(files("failsim").joinpath("data", "pywin32.yaml").read_bytes())


class _Modules(dict[str, ModuleType]):
    def __missing__(self, name: str) -> ModuleType:
        module = self[name] = module_from_spec(ModuleSpec(name, None, is_package=True))
        names = vars(module)
        data = _load_data()
        names.update(data["constants"].get(name, {}), __getattr__=_Unknown(name).__getattr__, __file__=f"{name}.pyd")
        names.update(error=error, com_error=com_error)
        if name in data["implemented"]:
            for key, each in vars(import_module(f"{__package__}.{name}")).items():
                if key[0].isupper() and getattr(each, "__module__", "").startswith(str(__package__)):
                    names[key] = each
        for key, signature in data["signatures"].get(name, {}).items():
            names[key] = add_checks(names[key], key, signature)
        return module


@cache
def has_module(name: str) -> bool:
    return bool(re.fullmatch(outside(_load_data)["modules"], name, re.VERBOSE))


def find_module(name: str) -> ModuleType | None:
    """Return the calling program's copy of a module, or None if pywin32 does not have it."""
    if not has_module(name):
        return None
    return outside(get_process().local(_Modules).__getitem__, name)


def call(module: str, function: str, *arguments: object) -> Any:
    """Call a function of pywin32, or its stand-in."""
    return getattr(find_module(module), function)(*arguments)
