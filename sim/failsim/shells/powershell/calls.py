"""The methods of texts, arrays, tables, dates and objects, as far as they ask nobody.

Sources:  about_Methods, about_Arrays, about_Hash_Tables, the pages of the types of .NET that scripts
          use; recorded answers of the shell.
"""

from __future__ import annotations

import re
from collections.abc import Callable
from typing import Any

from failsim.shells.powershell import dates, operators, values
from failsim.shells.powershell.formatting import number
from failsim.shells.powershell.members import MORE, WRITABLE, not_known
from failsim.shells.powershell.values import (
    NOTHING,
    Array,
    Assumed,
    Char,
    Date,
    Growing,
    Table,
    Thing,
    Trouble,
    Unknown,
    convert,
    text_of,
)


def call(of: Any, name: str, given: list[Any]) -> Any:
    """`$of.name(...)`, of a method that asks nobody. Raises Trouble."""
    found = _called(of, name, given)
    assumed = next((each for each in (of, *given) if type(each) is Assumed), None)
    if assumed is None or not isinstance(of, str):
        return found
    return Unknown(assumed.why) if isinstance(found, bool | int) else values.supposed(found, assumed)


def _called(of: Any, name: str, given: list[Any]) -> Any:
    low = name.lower()
    if of is None:
        raise Trouble("InvokeMethodOnNull", "You cannot call a method on a null-valued expression.")
    if low == "gettype":
        return Thing(
            "System.RuntimeType",
            (("Name", values.type_name(of)), ("FullName", values.full_name(of))),
            values.full_name(of),
        )
    if low == "equals" and len(given) == 1:
        return operators.equal(of, given[0], True)
    if low == "compareto" and len(given) == 1:
        return operators.order(of, given[0], cased=True)
    if low == "gethashcode":
        return 0
    tables: tuple[tuple[type | tuple[type, ...], dict[str, Callable[..., Any]]], ...] = (
        (str, _TEXT),
        (Table, _TABLE),
        (Growing, _GROWING),
        (list, _ARRAY),
        (Date, _DATE),
        (Thing, _THING),
    )
    for kind, methods in tables:
        if isinstance(of, kind) and low in methods:
            try:
                return methods[low](of, *given)
            except (TypeError, ValueError, IndexError, AttributeError, OverflowError):
                text = f'Exception calling "{name}" with "{len(given)}" argument(s).'
                raise Trouble(
                    "MethodException", text, "System.Management.Automation.MethodInvocationException"
                ) from None
    if low == "tostring":
        if given and isinstance(of, int | float) and not isinstance(of, bool):
            return number(of, text_of(given[0]))
        return text_of(of)
    if isinstance(of, list):
        return _call_each(of, name, given)
    raise _no_method(of, name)


def _call_each(of: list[Any], name: str, given: list[Any]) -> Any:
    """A method that an array has not is called on its elements."""
    if not of:
        raise _no_method(of, name)
    return values.collected([result for item in of for result in values.each(call(item, name, given))])


def _no_method(of: Any, name: str) -> Trouble:
    return Trouble(
        "MethodNotFound",
        f"Method invocation failed because [{values.full_name(of)}] does not contain a method named '{name}'.",
    )


def _split(text: str, *by: Any) -> Array:
    options = [each for each in by[1:] if not isinstance(each, str) or len(each) > 1]
    marks = by[0] if by else None
    chars = "".join(map(text_of, marks)) if isinstance(marks, list) else text_of(marks)
    chars += "".join(each for each in by[1:] if isinstance(each, str) and len(each) == 1)
    parts = re.split(f"[{re.escape(chars)}]", text) if chars else text.split()
    most = next((each for each in options if isinstance(each, int)), 0)
    if 0 < most < len(parts):
        start = sum(len(part) + 1 for part in parts[: most - 1])
        parts = [*parts[: most - 1], text[start:]]
    if any(
        "removeempty" in text_of(each).lower() or each == 1
        for each in options
        if not isinstance(each, int) or most != each
    ):
        parts = [part for part in parts if part]
    return Array(parts, "string")


def _substring(text: str, start: Any, length: Any = None) -> str:
    first = convert("int", start)
    last = len(text) if length is None else first + convert("int", length)
    if first < 0 or last > len(text) or last < first:
        raise Trouble(
            "ArgumentOutOfRangeException",
            'Exception calling "Substring": "Index and length must refer to a location within the string."',
            "System.Management.Automation.MethodInvocationException",
        )
    return text[first:last]


def _replace(text: str, old: Any, new: Any = "") -> str:
    if not text_of(old):
        raise ValueError
    return text.replace(text_of(old), text_of(new))


def _strip(side: str) -> Callable[..., str]:
    def strip(text: str, *chars: Any) -> str:
        given = "".join(text_of(item) for each in chars for item in values.each(each))
        return str(getattr(text, side)(given or None))

    return strip


def _pad(side: str) -> Callable[..., str]:
    def pad(text: str, width: Any, char: Any = " ") -> str:
        length = convert("int", width)
        if length > operators.LONGEST:
            raise operators.TooMuch
        return str(getattr(text, side)(length, text_of(char)))

    return pad


def _cased(text: Any, more: tuple[Any, ...]) -> str:
    """Texts are compared letter by letter, or whatever their case where a method is told so."""
    return text_of(text).lower() if any("ignorecase" in text_of(each).lower() for each in more) else text_of(text)


_TEXT: dict[str, Callable[..., Any]] = {
    "split": _split,
    "replace": _replace,
    "substring": _substring,
    "toupper": lambda text: text.upper(),
    "tolower": lambda text: text.lower(),
    "toupperinvariant": lambda text: text.upper(),
    "tolowerinvariant": lambda text: text.lower(),
    "trim": _strip("strip"),
    "trimstart": _strip("lstrip"),
    "trimend": _strip("rstrip"),
    "padleft": _pad("rjust"),
    "padright": _pad("ljust"),
    "contains": lambda text, part, *more: _cased(part, more) in _cased(text, more),
    "startswith": lambda text, part, *more: _cased(text, more).startswith(_cased(part, more)),
    "endswith": lambda text, part, *more: _cased(text, more).endswith(_cased(part, more)),
    "indexof": lambda text, part, *more: _cased(text, more).find(_cased(part, more)),
    "lastindexof": lambda text, part: text.rfind(text_of(part)),
    "insert": lambda text, place, part: text[:place] + text_of(part) + text[place:],
    "remove": lambda text, place, count=None: text[:place] + ("" if count is None else text[place + count :]),
    "tochararray": lambda text: Array((Char(char) for char in text), "char"),
    "tostring": lambda text, *_: str(text),
    "normalize": lambda text: text,
    "clone": lambda text: text,
}


def _add_entry(table: Table, key: Any, value: Any) -> Any:
    if table.has(key):
        raise Trouble("ArgumentException", f"Item has already been added. Key in dictionary: '{text_of(key)}'")
    table.put(key, value)
    return NOTHING


_TABLE: dict[str, Callable[..., Any]] = {
    "containskey": lambda table, key: table.has(key),
    "contains": lambda table, key: table.has(key),
    "containsvalue": lambda table, wanted: any(operators.equal(value, wanted) for _, value in table.pairs()),
    "add": _add_entry,
    "remove": lambda table, key: table.drop(key) or NOTHING,
    "clear": lambda table: table.items.clear() or NOTHING,
    "clone": lambda table: Table(table.pairs(), ordered=table.ordered),
    "getenumerator": lambda table: Array(entries(table)),
}


def entries(table: Table) -> Array:
    """Its pairs, as a pipeline hands them on."""
    return Array(
        Thing("System.Collections.DictionaryEntry", (("Name", key), ("Key", key), ("Value", value)))
        for key, value in table.pairs()
    )


def _grow(items: list[Any], more: list[Any]) -> Any:
    items.extend(more)
    if len(items) > operators.LONGEST:
        raise operators.TooMuch
    return NOTHING


def _add(items: Growing, item: Any) -> Any:
    _grow(items, [item if not items.of else convert(items.of, item)])
    return NOTHING if items.of else len(items) - 1


def place_of(items: list[Any], wanted: Any) -> int:
    return next((at for at, item in enumerate(items) if operators.equal(item, wanted, True)), -1)


def _drop(items: Growing, wanted: Any) -> Any:
    place = place_of(items, wanted)
    if place >= 0:
        del items[place]
    return place >= 0 if items.of else NOTHING


_ARRAY: dict[str, Callable[..., Any]] = {
    "contains": lambda items, wanted: place_of(items, wanted) >= 0,
    "indexof": place_of,
    "getvalue": lambda items, place: items[place],
    "clone": lambda items: Array(items, getattr(items, "of", "object")),
    "getenumerator": Array,
    "getupperbound": lambda items, _: len(items) - 1,
    "tostring": values.full_name,
}
_GROWING: dict[str, Callable[..., Any]] = {
    "add": _add,
    "addrange": lambda items, more: _grow(items, values.each(more)),
    "remove": _drop,
    "removeat": lambda items, place: items.pop(place) and NOTHING,
    "insert": lambda items, place, item: items.insert(place, item) or NOTHING,
    "clear": lambda items: items.clear() or NOTHING,
    "toarray": lambda items: Array(items, items.of or "object"),
    "sort": lambda items: items.sort(key=text_of) or NOTHING,
    "reverse": lambda items: items.reverse() or NOTHING,
}


def _later(unit: int) -> Callable[[Date, Any], Date]:
    return lambda date, count: Date(date.at + round(values.as_number(count) * unit))


_DATE: dict[str, Callable[..., Any]] = {
    "addmilliseconds": _later(1000),
    "addseconds": _later(1_000_000),
    "addminutes": _later(60_000_000),
    "addhours": _later(3_600_000_000),
    "adddays": _later(86_400_000_000),
    "add": lambda date, span: Date(date.at + span.length),
    "subtract": operators.subtract,
    "tostring": lambda date, form="MM/dd/yyyy HH:mm:ss", *_: dates.written(date, text_of(form)),
    "toshortdatestring": lambda date: dates.written(date, "d"),
    "toshorttimestring": lambda date: dates.shown(date, "t"),
    "touniversaltime": lambda date: date,
    "tolocaltime": lambda date: date,
}


def _value_of(key: Thing, name: Any, default: Any = None, *options: Any) -> Any:
    found = key.get("*raw" if any(text_of(each).lower().startswith("donotexpand") for each in options) else "*values")
    wanted = text_of(name).lower()
    if isinstance(found, Table) and found.has(wanted):
        return found.get(wanted)
    return not_known(key, text_of(name)) if key.has(MORE) else default


def _kind_of(key: Thing, name: Any) -> str:
    kinds = key.get("*kinds")
    if not isinstance(kinds, Table) or not kinds.has(text_of(name)):
        raise Trouble("IOException", "The specified registry key does not exist.", "System.IO.IOException")
    return text_of(kinds.get(text_of(name)))


def _names_of(key: Thing) -> Any:
    """The names of its values; the default value has an empty one here."""
    if key.has(MORE):
        return not_known(key, "values")
    held = key.get("*values")
    return Array((text_of(name) for name, _ in held.pairs()) if isinstance(held, Table) else (), "string")


def _is_in_role(who: Thing, role: Any) -> Any:
    """Whoever runs the script is an administrator (assumed)."""
    administrators = re.search("admin|544", text_of(role), re.IGNORECASE) is not None
    return administrators or Unknown(f"depends on whether {text_of(who)} belongs to {text_of(role)}")


_THING: dict[str, Callable[..., Any]] = {
    "isinrole": _is_in_role,
    "getvalue": _value_of,
    "getvaluekind": _kind_of,
    "getvaluenames": _names_of,
    "getsubkeynames": lambda key: keys if type(keys := key.get("*keys")) is Unknown else Array(keys or (), "string"),
    **dict.fromkeys(("close", "dispose"), lambda key: key.put(WRITABLE, False) or NOTHING),
    "flush": lambda _: NOTHING,
    "refresh": lambda _: NOTHING,
}


ACTS = ("stop", "start", "kill", "delete", "remove", "set", "create", "change", "invoke", "terminate", "put", "run")
"""How methods begin that do something."""
MUTATING = frozenset([*_GROWING, "append"]) - {"toarray"}
"""Methods that change the object that they are called on."""
PURE = frozenset([*_TEXT, *_ARRAY, *_DATE, *_THING, *_TABLE, "gettype", "equals", "compareto", "where"]) - MUTATING
"""Methods that only compute."""
