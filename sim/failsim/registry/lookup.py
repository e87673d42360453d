"""Dictionaries of keys and values in which a name is found as Windows would find it."""

import re
from typing import Any

from failsim.registry.names import upcase

HKLM_PREFIX = re.compile(r"^(Computer\\|Registry::)?(HKLM|HKEY_LOCAL_MACHINE):?\\", re.IGNORECASE)
"""The root of a key, as reg.exe, PowerShell and the address bar of Registry Editor write it."""


class NameDict(dict[str, Any]):
    """A dictionary whose lookups ignore case, and how the root of a key is written. So do the dictionaries in it."""

    def __init__(self, entries: dict[str, Any]) -> None:
        super().__init__({name: NameDict(each) if isinstance(each, dict) else each for name, each in entries.items()})

    def __missing__(self, name: str) -> Any:
        for stored, entry in self.items():
            if _fold(stored) == _fold(name):
                return entry
        raise KeyError(name)

    def __contains__(self, name: object) -> bool:
        return _fold(name) in map(_fold, self)

    def get(self, name: str, default: Any = None) -> Any:
        return self[name] if name in self else default


def _fold(name: object) -> str:
    return upcase(HKLM_PREFIX.sub("", str(name)))
