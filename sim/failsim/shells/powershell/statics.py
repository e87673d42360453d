"""What belongs to a type: `[math]::Max(1, 2)`, `[int]::MaxValue`, and how an object of it is made.

Sources:  the pages of the types of .NET that scripts use; recorded answers of the shell.
"""

from __future__ import annotations

import math
import re
from collections.abc import Callable
from typing import Any

from failsim.shells.powershell import calls, enumerations, members, operators, values
from failsim.shells.powershell.formatting import formatted
from failsim.shells.powershell.values import (
    CUSTOM,
    NOTHING,
    Array,
    Assumed,
    Date,
    Growing,
    Int64,
    Kind,
    Span,
    Table,
    Thing,
    Trouble,
    Unknown,
    convert,
    text_of,
)
from failsim.shells.windows import TEMP, TEMP_FILE


def administrator() -> Thing:
    """Who runs a script: an administrator (assumed), as an identity and as what has its roles."""
    name = Assumed("CONTOSO\\Administrator", "depends on who runs the script, which is not known here")
    return Thing("System.Security.Principal.WindowsPrincipal", (("Name", name), ("IsAuthenticated", True)), name)


_TIMES = {"now": "now", "utcnow": "now", "today": "today"}


WATCH = "System.Diagnostics.Stopwatch"


def needs_time(of: Any, name: str) -> str:
    """Which moment a property of the type DateTime, or of a stopwatch, is; empty: it is none."""
    if isinstance(of, Thing) and of.kind == WATCH:
        return name.lower() if name.lower() in ("elapsed", "elapsedmilliseconds") else ""
    if not isinstance(of, Kind):
        return ""
    return _TIMES.get(name.lower(), "") if text_of(of).lower() == "system.datetime" else ""


def static(of: Kind, name: str) -> Any:
    """`[of]::name`."""
    full, low = text_of(of).lower(), name.lower()
    for kind, (least, most) in values.WHOLE.items():
        known = "System.Int32" if kind is int else f"System.{kind.__name__}"
        if full == known.lower() and low in ("maxvalue", "minvalue"):
            return kind(most if low == "maxvalue" else least)
    constants: dict[tuple[str, str], Any] = {
        ("string", "empty"): "",
        ("math", "pi"): math.pi,
        ("math", "e"): math.e,
        ("environment", "newline"): "\r\n",
        ("double", "nan"): math.nan,
        ("intptr", "size"): 8,
        ("io.path", "directoryseparatorchar"): "\\",
        ("datetime", "minvalue"): Date(-(10**17)),
        ("datetime", "maxvalue"): Date(10**17),
        ("timespan", "zero"): Span(0),
        ("guid", "empty"): "00000000-0000-0000-0000-000000000000",
    }
    if (full.removeprefix("system."), low) in constants:
        return constants[full.removeprefix("system."), low]
    if (full.removeprefix("system."), low) == ("microsoft.win32.registry", "localmachine"):
        return members.base_key()
    found = enumerations.member(text_of(of), name)
    return Unknown(f"depends on [{of.name}]::{name}, which is not known here") if found is None else found


def static_call(of: Kind, name: str, given: list[Any]) -> Any:
    """`[of]::name(...)`, of a method that asks nobody. Raises Trouble."""
    full, low = text_of(of).lower(), name.lower()
    found = _STATIC.get((full.removeprefix("system."), low))
    if found is not None:
        try:
            return found(*given)
        except (TypeError, ValueError, AttributeError, OverflowError):
            text = f'Exception calling "{name}" with "{len(given)}" argument(s).'
            raise Trouble("MethodException", text, "System.Management.Automation.MethodInvocationException") from None
    if full.endswith("diagnostics.eventlog"):
        return (
            Unknown("depends on the event log, which is not known here") if low.endswith("exists") else values.NOTHING
        )
    if low == "new":
        return made(text_of(of) if full.startswith("system.") else of.name, given)
    if low == "parse" and len(given) == 1:
        return convert(text_of(of), given[0])
    raise Trouble(
        "MethodNotFound", f"Method invocation failed because [{text_of(of)}] does not contain a method named '{name}'."
    )


def made(kind: str, given: list[Any]) -> Any:
    """A new object of a type. Raises Trouble."""
    low = kind.lower()
    if "arraylist" in low or "generic.list" in low or low.startswith(("list[", "system.list[")):
        inner = kind[kind.index("[") + 1 : -1] if "[" in kind else ""
        return Growing(given[0] if given and isinstance(given[0], list) else (), inner)
    if "hashtable" in low or "dictionary" in low:
        return Table(ordered="ordered" in low)
    if low.endswith("exception"):
        text = text_of(given[0]) if given else ""
        name = values.ALIASES.get(low, kind)
        return Thing(name, (("Message", text),), f"{name}: {text}")
    if low.endswith(("psobject", "pscustomobject")) or low == "system.object":
        return Thing(CUSTOM)
    if low.endswith("timespan"):
        units = {
            1: (0.1,),
            3: (3_600_000_000, 60_000_000, 1_000_000),
            4: (86_400_000_000, 3_600_000_000, 60_000_000, 1_000_000),
        }
        return Span(int(sum(part * unit for part, unit in zip(given, units.get(len(given), ()), strict=False))))
    if low.endswith("windowsprincipal"):
        return administrator()
    if low.endswith("string"):
        return text_of(given[0]) * (convert("int", given[1]) if len(given) > 1 else 1) if given else ""
    raise Trouble("TypeNotFound", f"Cannot find type [{kind}]: nothing here makes one.")


def _span_of(unit: int) -> Callable[[Any], Span]:
    return lambda count: Span(round(values.as_number(count) * unit))


def _extreme(pick: Callable[..., Any]) -> Callable[..., Any]:
    return lambda one, other: pick(values.as_number(one), values.as_number(other))


def match(found: re.Match[str] | None) -> Thing:
    """What a regular expression has found, and its groups."""
    groups = [] if found is None else [(place, found[place]) for place in range(len(found.groups()) + 1)]
    of = "System.Text.RegularExpressions."
    things = Array(
        Thing(f"{of}Group", (("Value", text or ""), ("Success", text is not None), ("Name", str(place))), text or "")
        for place, text in groups
    )
    text = "" if found is None else found[0]
    said = (("Success", found is not None), ("Value", text), ("Groups", things), ("Length", len(text)))
    return Thing(f"{of}Match", (*said, ("Index", 0 if found is None else found.start())), text)


def _round(value: Any, digits: Any = 0, *_: Any) -> float:
    return float(round(values.as_number(value), convert("int", digits)))


_STATIC: dict[tuple[str, str], Callable[..., Any]] = {
    ("math", "max"): _extreme(max),
    ("math", "min"): _extreme(min),
    ("math", "abs"): lambda value: abs(values.as_number(value)),
    ("math", "round"): _round,
    ("math", "floor"): lambda value: float(math.floor(values.as_number(value))),
    ("math", "ceiling"): lambda value: float(math.ceil(values.as_number(value))),
    ("math", "truncate"): lambda value: float(math.trunc(values.as_number(value))),
    ("math", "pow"): lambda value, power: float(values.as_number(value)) ** float(values.as_number(power)),
    ("math", "sqrt"): lambda value: math.sqrt(values.as_number(value)),
    ("string", "isnullorempty"): lambda text: not text_of(text),
    ("string", "isnullorwhitespace"): lambda text: not text_of(text).strip(),
    ("string", "join"): lambda by, *items: text_of(by).join(
        text_of(item) for item in (items[0] if len(items) == 1 and isinstance(items[0], list) else items)
    ),
    ("string", "format"): lambda template, *given: formatted(
        text_of(template), list(given[0]) if len(given) == 1 and isinstance(given[0], list) else list(given)
    ),
    ("string", "concat"): lambda *items: "".join(map(text_of, items)),
    ("string", "equals"): lambda one, other, *_: text_of(one) == text_of(other),
    ("string", "compare"): lambda one, other, *_: operators.order_texts(text_of(one), text_of(other)),
    ("convert", "toint32"): lambda value, base=10: (
        int(text_of(value), base) if isinstance(value, str) else convert("int", value)
    ),
    ("convert", "toint64"): lambda value, base=10: (
        Int64(int(text_of(value), base)) if isinstance(value, str) else convert("long", value)
    ),
    ("convert", "tostring"): lambda value, base=10: _in_base(value, base),
    ("convert", "toboolean"): values.truth,
    ("convert", "tobyte"): lambda value, base=10: convert(
        "byte", int(text_of(value), base) if isinstance(value, str) else value
    ),
    ("regex", "escape"): lambda text: re.sub(r"([\\*+?|{\[()^$.# ])", r"\\\1", text_of(text)),
    ("regex", "ismatch"): lambda text, pattern, *_: operators.matched(text, pattern, True) is not None,
    ("regex", "replace"): lambda text, pattern, by, *_: operators.binary("creplace", text, Array([pattern, by])),
    ("regex", "match"): lambda text, pattern, *_: match(operators.matched(text, pattern, True)),
    ("regex", "matches"): lambda text, pattern, *_: Array(
        map(match, operators.expression(text_of(pattern), True).finditer(text_of(text)))
    ),
    ("regex", "split"): lambda text, pattern, *_: operators.binary("csplit", text, pattern),
    ("security.principal.windowsidentity", "getcurrent"): administrator,
    ("guid", "newguid"): lambda: "00000000-0000-4000-8000-000000000001",
    ("timespan", "fromseconds"): _span_of(1_000_000),
    ("timespan", "fromminutes"): _span_of(60_000_000),
    ("timespan", "fromhours"): _span_of(3_600_000_000),
    ("timespan", "frommilliseconds"): _span_of(1000),
    ("timespan", "fromdays"): _span_of(86_400_000_000),
    ("io.path", "combine"): lambda *parts: "\\".join(text_of(part).strip("\\") for part in parts),
    ("io.path", "getfilename"): lambda path: text_of(path).rpartition("\\")[2],
    ("io.path", "getdirectoryname"): lambda path: text_of(path).rpartition("\\")[0],
    ("io.path", "gettemppath"): lambda: f"{TEMP}\\",
    ("io.path", "gettempfilename"): lambda: TEMP_FILE,
    ("char", "isdigit"): lambda char: text_of(char).isdigit(),
    ("char", "isletter"): lambda char: text_of(char).isalpha(),
    ("array", "reverse"): lambda items: items.reverse() or NOTHING,
    ("array", "indexof"): calls.place_of,
}


def _in_base(value: Any, base: int) -> str:
    whole = convert("int", value) if not isinstance(value, str) else value
    return {2: "{:b}", 8: "{:o}", 16: "{:x}"}.get(base, "{}").format(whole)
