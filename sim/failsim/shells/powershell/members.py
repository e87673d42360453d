"""What values have: properties and indexes.

Sources:  about_Properties, about_Arrays, about_Hash_Tables, about_Member-Access_Enumeration; recorded answers of the
          shell.
"""

from __future__ import annotations

from typing import Any

from failsim.registry import NATIVE
from failsim.shells.powershell import dates, values
from failsim.shells.powershell.enumerations import Member
from failsim.shells.powershell.values import (
    CUSTOM,
    NOTHING,
    Array,
    Char,
    Date,
    Int64,
    Kind,
    Reference,
    Span,
    Switch,
    Table,
    Thing,
    Trouble,
    Unknown,
    convert,
    text_of,
)

KEY = "Microsoft.Win32.RegistryKey"
VIEW = "*view"
"""The property of a hive's root that says whether it was opened as 32-bit programs see it."""
WRITABLE = "*writable"
"""The property of a key that is open for writing."""
NODE = "*node"
"""The property of a key that was opened on another node: which; None: it is where the script runs."""


def base_key(node: str | None = None, view: int = NATIVE) -> Thing:
    """HKEY_LOCAL_MACHINE as an object of .NET."""
    root = "HKEY_LOCAL_MACHINE"
    return Thing(KEY, (("Name", root), (NODE, node), (VIEW, view), (WRITABLE, True)), root)


def is_error(thrown: Any, kind: str) -> bool:
    """Whether `catch [kind]` takes what was thrown."""
    wanted = kind.lower().rpartition(".")[2]
    if wanted in ("exception", "systemexception", "runtimeexception") or not isinstance(thrown, Thing):
        return True
    return thrown.kind.lower().rpartition(".")[2] == wanted


# --- properties ---------------------------------------------------------------------------------------------


def get(of: Any, name: str) -> Any:
    """`$of.name`."""
    low = name.lower()
    match of:
        case None:
            return 0 if low in ("count", "length") else None
        case list():
            if low in ("count", "length", "longlength"):
                return len(of)
            return _of_each(of, name)
        case Table():
            if of.has(name):
                return of.get(name)
            if low == "count":
                return len(of.items)
            if low == "length":
                return 1
            if low in ("keys", "values"):
                return Array(pair[low == "values"] for pair in of.pairs())
            return None
        case Thing():
            if of.has(name):
                return of.get(name)
            if low == "psobject":
                return Thing("PSObject", (("Properties", _properties(of)), ("TypeNames", Array([of.kind]))), "")
            if low == "count" or (low == "length" and not of.kind.startswith("System.IO.")):
                return 1 if of.kind != CUSTOM else None
            return None if _is_whole(of) else not_known(of, name)
        case Member() if low == "value__":
            return of.number
        case str() if low == "length" and not isinstance(of, Char):
            return len(of)
        case Date():
            return _of_date(of, low)
        case Span():
            return _of_span(of, low)
        case Kind():
            full = text_of(of)
            return {"name": full.rpartition(".")[2], "fullname": full}.get(low)
        case Switch() if low == "ispresent":
            return of.on
        case Reference() if low == "value":
            return of.variables.get(of.name)
    return 1 if low in ("count", "length") else None


_WHOLE = frozenset(
    [
        *("PSCustomObject", "PSObject", "PSNoteProperty", "PSVariable", "RegistryKey", "Version", "InvocationInfo"),
        *("ErrorRecord", "DictionaryEntry", "GenericMeasureInfo", "GroupInfo", "Match", "Group"),
    ]
)
"""The types that have here all that they have."""
WHOLE = "*whole"
"""The property of an object that has no more than it was handed on with."""
MORE = "*more"
"""The property of a key's values that names the key where it has more than a scenario lists."""


def _is_whole(of: Thing) -> bool:
    kind = of.kind.rpartition(".")[2]
    return (kind in _WHOLE or kind.endswith("Exception") or of.has(WHOLE)) and not of.has(MORE)


def not_known(of: Thing, name: str) -> Unknown:
    """A property that an object has, and that is not modelled."""
    what = of.get(MORE) or text_of(of) or of.kind.rpartition(".")[2]
    return Unknown(f"depends on the {name} of {what}, which is not known here")


_OF_TABLES = ("keys", "values")


def _of_each(items: list[Any], name: str) -> Any:
    """The property of every element that has it."""
    found: list[Any] = []
    for item in items:
        if isinstance(item, list):
            found += values.each(_of_each(item, name))
            continue
        hidden = isinstance(item, Thing) and not _is_whole(item)
        if isinstance(item, Thing | Table) and not item.has(name) and not hidden and name.lower() not in _OF_TABLES:
            continue
        if isinstance(item, str | int | float) and name.lower() != "length":
            continue
        if isinstance(item, int | float):
            value: Any = 1
        else:
            value = get(item, name)
        found += value if isinstance(value, list) else [value]
    return NOTHING if not items else None if not found else values.collected(found)


def _properties(of: Thing) -> Array:
    return Array(
        Thing("PSNoteProperty", (("Name", name), ("Value", value)), name)
        for name, value in of.members.values()
        if not name.startswith("*")
    )


def _of_date(of: Date, name: str) -> Any:
    if name in ("year", "month", "day", "dayofyear", "dayofweek") and dates.is_today(of):
        return Unknown("depends on the day on which it runs")
    moment = dates.when(of)
    whole = {
        "year": moment.year, "month": moment.month, "day": moment.day, "hour": moment.hour, "minute": moment.minute,
        "second": moment.second, "millisecond": moment.microsecond // 1000, "dayofyear": moment.timetuple().tm_yday,
    }  # fmt: skip
    if name in whole:
        return whole[name]
    if name == "dayofweek":
        return moment.strftime("%A")
    if name == "timeofday":
        return Span(of.at % 86_400_000_000)
    if name == "date":
        return Date(of.at - of.at % 86_400_000_000)
    return Int64(of.at * 10) if name == "ticks" else None


def _of_span(of: Span, name: str) -> Any:
    units = {
        "days": 86_400_000_000,
        "hours": 3_600_000_000,
        "minutes": 60_000_000,
        "seconds": 1_000_000,
        "milliseconds": 1000,
    }
    whole = name.removeprefix("total")
    if whole not in units:
        return None
    if name.startswith("total"):
        return int(of.length) / units[whole]
    above = {"days": 10**18, "hours": 24, "minutes": 60, "seconds": 60, "milliseconds": 1000}[whole]
    return int(of.length) // units[whole] % above


def put(of: Any, name: str, value: Any) -> None:
    """`$of.name = value`. Raises Trouble."""
    match of:
        case Table():
            of.put(name, value)
        case Reference() if name.lower() == "value":
            of.variables[of.name] = value
        case Thing() if of.has(name):
            of.put(name, value)
        case list():
            raise Trouble("Refused", f"{name} cannot be set on an array; 'foreach' sets it on each element")
        case Unknown():
            """What belongs to the process, such as the title of its window."""
        case _:
            text = (
                f"The property '{name}' cannot be found on this object. Verify that the property exists and can be set."
            )
            raise Trouble("PropertyNotFound", text)


def at(of: Any, index: Any) -> Any:
    """`$of[index]`. Raises Trouble."""
    if of is None:
        raise Trouble("NullArray", "Cannot index into a null array.")
    if isinstance(of, Table):
        if isinstance(index, list):
            return Array(of.get(key) for key in index)
        if of.ordered and isinstance(index, int) and not of.has(index):
            found = list(of.pairs())
            return found[index][1] if -len(found) <= index < len(found) else None
        return of.get(index)
    if isinstance(index, list):
        return Array(item for each in index if (item := at(of, each)) is not None)
    if isinstance(of, str | list):
        place = convert("int", index)
        if not -len(of) <= place < len(of):
            return None
        return Char(of[place]) if isinstance(of, str) else of[place]
    if isinstance(of, Thing) and isinstance(index, str):
        return of.get(index)
    return of if index in (0, -1) else NOTHING


def put_at(of: Any, index: Any, value: Any) -> None:
    """`$of[index] = value`. Raises Trouble."""
    if of is None:
        raise Trouble("NullArray", "Cannot index into a null array.")
    if isinstance(of, Table):
        of.put(index, value)
        return
    if isinstance(of, list):
        place = convert("int", index)
        if -len(of) <= place < len(of):
            kind = getattr(of, "of", "object")
            of[place] = value if kind in ("object", "") else convert(kind, value)
            return
        raise Trouble(
            "IndexOutOfRange", "Index was outside the bounds of the array.", "System.IndexOutOfRangeException"
        )
    raise Trouble("CannotIndex", f"Unable to index into an object of type {values.full_name(of)}.")
