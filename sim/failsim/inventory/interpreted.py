"""Decides which collected values are private: those with text or binary data that failsim does not interpret.

The collector must decide this on a node, so its script has the only table of interpreted values, and this module reads
it from there. A row is `KEY : NAME NAME ...`, in which `*` matches any text.
"""

import re
from collections.abc import Iterable
from functools import cache
from importlib.resources import files

from failsim.declarations.properties import find_property
from failsim.declarations.settings import PRIVATE
from failsim.inventory.json_values import as_text
from failsim.registry import KeyPath, Value

RESOURCE = "(resource)"
"""The key of the table's rows for the private properties of resources."""


class Privacy:
    """The rule for one collection. `shown`: the value names that the user wants to see, with `*` as a wildcard."""

    def __init__(self, shown: Iterable[str] = ()) -> None:
        names = (name.strip() for listed in shown for name in listed.split(","))
        self._readable = _compile([*_read_table(), *(f"* : {name}" for name in names if name)])

    def is_private(self, key: KeyPath, name: str, value: Value) -> bool:
        """Whether a registry value must be masked. A number, an empty value and a mask need not be."""
        if isinstance(value.plain(), int) or not value.data.strip(b"\0") or value.placeholder():
            return False
        return not self._is_readable(str(key), name)

    def is_private_property(self, name: str, data: object) -> bool:
        """The same for a resource's private property. In printed output, a documented number is text too."""
        if isinstance(data, int | float | None) or data in ("", []):
            return False
        if isinstance(data, str) and Value.sz(data).placeholder():
            return False
        known = find_property(name, PRIVATE)
        if known is not None and re.fullmatch(r"-?[0-9]{1,10}", str(known.read_value(as_text(data)))):
            return False
        return not self._is_readable(RESOURCE, name)

    def _is_readable(self, key: str, name: str) -> bool:
        return self._readable.fullmatch(f"{key} : {name or '(default)'}") is not None


def _compile(rows: Iterable[str]) -> re.Pattern[str]:
    patterns = (re.escape(row).replace(r"\*", ".*") for row in rows)
    return re.compile("|".join(patterns), re.IGNORECASE | re.DOTALL)


@cache
def _read_table() -> list[str]:
    """Return a row `KEY : NAME` for each interpreted value."""
    script = files("failsim").joinpath("data", "collector.ps1").read_text("utf-8")
    table = script.partition("$interpreted = @'\n")[2].partition("\n'@")[0]
    rows = (line.partition(" : ") for line in table.split("\n"))
    return [f"{key} : {name}" for key, _, names in rows for name in names.split()]
