"""The cmdlets that handle objects, one by one or all together.

Sources:  the page of each (Microsoft.PowerShell.Core and Utility).
"""

from __future__ import annotations

import functools
from collections.abc import Callable
from typing import Any

from failsim.shells.powershell import calls, members, operators
from failsim.shells.powershell.binding import BINDING, arguments, cmdlet
from failsim.shells.powershell.frames import Stage, Then
from failsim.shells.powershell.state import Shell
from failsim.shells.powershell.values import (
    CUSTOM,
    NOTHING,
    Array,
    Block,
    Table,
    Thing,
    Trouble,
    as_number,
    convert,
    each,
    text_of,
    truth,
)

# --- each object --------------------------------------------------------------------------------------------


def _begin_for_each(shell: Shell, stage: Stage) -> None:
    given = stage.given
    for name in sorted(given.keys() & {"Parallel", "RemainingScripts", "InputObject"}):
        raise Trouble("NotFollowed", f"-{name} of ForEach-Object is not followed")
    blocks = each(given.pop("Process", None)) if given.get("Process") is not None else []
    if len(blocks) > 1 and "Begin" not in given:
        given["Begin"] = blocks.pop(0)
        if len(blocks) > 1 and "End" not in given:
            given["End"] = blocks.pop()
    given["Process"] = blocks[0] if blocks else given.get("MemberName")
    if isinstance(given.get("Begin"), Block):
        shell.call_block(given["Begin"], NOTHING, stage.out)


def _for_each(shell: Shell, stage: Stage, item: Any) -> None:
    process = stage.given["Process"]
    if isinstance(process, Block):
        shell.call_block(process, None if item is NOTHING else item, stage.out)
    elif process is not None:
        name, given = text_of(process), each(stage.given.get("ArgumentList"))
        if isinstance(item, Thing) and not item.has(name) and name.lower().startswith(calls.ACTS):
            shell.pass_over(stage.call.line, stage.call.text, f"what {name}() of {item.kind} does is not followed")
        elif (isinstance(item, Thing | Table) and item.has(name)) or members.get(item, name) is not None:
            shell.write(each(members.get(item, name)), stage.out)
        elif isinstance(item, Thing):
            shell.write([None], stage.out)
        else:
            shell.write(
                each(calls.call(item, name, given if stage.given.get("ArgumentList") is not None else [])), stage.out
            )


def _end_for_each(shell: Shell, stage: Stage) -> None:
    if isinstance(stage.given.get("End"), Block):
        shell.call_block(stage.given["End"], NOTHING, stage.out)


_TESTS = frozenset(
    f"{case}{name}"
    for name in (
        "eq",
        "ne",
        "gt",
        "ge",
        "lt",
        "le",
        "like",
        "notlike",
        "match",
        "notmatch",
        "contains",
        "notcontains",
        "in",
        "notin",
    )
    for case in ("", "i", "c")
) | {"is", "isnot"}


def _begin_where(shell: Shell, stage: Stage) -> None:
    """`{ $_.State -eq 'Online' }`, or `State -eq Online`."""
    loose: list[Any] = []
    test = ""
    for kind, name, value, _ in arguments(shell, stage.call):
        if kind == "value" or (kind == "named" and name.lower() in ("property", "value", "filterscript")):
            loose.append(value)
        elif name.lower() in ("inputobject", "not"):
            raise Trouble("NotFollowed", f"-{name} of Where-Object is not followed")
        elif name.lower() in _TESTS:
            test = name.lower()
            loose += [value] if kind == "named" else []
    if not loose:
        raise Trouble("MissingMandatoryParameter", "Where-Object needs a block or the name of a property.", BINDING)
    stage.given = {"What": loose[0], "Test": test, "Value": loose[1] if len(loose) > 1 else None}


def _where(shell: Shell, stage: Stage, item: Any) -> None:
    if item is NOTHING:
        return
    what = stage.given["What"]
    if isinstance(what, Block):
        found: list[Any] = []
        shell.frames.append(Then("where", [stage, item, found]))
        shell.call_block(what, item, found)
        return
    value = members.get(item, text_of(what))
    test = stage.given["Test"]
    if truth(operators.binary(test, value, stage.given["Value"]) if test else value):
        shell.write([item], stage.out)


def _where_then(shell: Shell, stage: Stage, item: Any, found: list[Any]) -> None:
    if truth(found if len(found) > 1 else found[0] if found else None):
        shell.write([item], stage.out)


# --- collections --------------------------------------------------------------------------------------------


def _keep(_: Shell, stage: Stage, item: Any) -> None:
    """Remember it until no more come."""
    if item is not NOTHING and item is not None:
        stage.kept.append(item)
        if len(stage.kept) > operators.LONGEST:
            raise operators.TooMuch


def _select(shell: Shell, stage: Stage, item: Any) -> None:
    if item is NOTHING or item is None:
        return
    given = stage.given
    if "Last" in given or "Unique" in given or "Index" in given or "SkipLast" in given:
        stage.kept.append(item)
        return
    seen = stage.kept[0] if stage.kept else 0
    stage.kept[:] = [seen + 1]
    skip = convert("int", given.get("Skip"))
    if seen < skip:
        return
    first = convert("int", given["First"]) if "First" in given else None
    if first is not None and seen - skip >= first - 1:
        stage.full = True
    if first is None or seen - skip < first:
        _selected(shell, stage, [item])


def _end_select(shell: Shell, stage: Stage) -> None:
    given = stage.given
    if not ("Last" in given or "Unique" in given or "Index" in given or "SkipLast" in given):
        return
    items = stage.kept
    if "Index" in given:
        items = [
            items[place]
            for place in map(functools.partial(convert, "int"), each(given["Index"]))
            if 0 <= place < len(items)
        ]
    if "SkipLast" in given:
        items = items[: max(0, len(items) - convert("int", given["SkipLast"]))]
    if "Last" in given:
        skip = convert("int", given.get("Skip"))
        items = items[: len(items) - skip][-convert("int", given["Last"]) :] if convert("int", given["Last"]) else []
    elif "Skip" in given:
        items = items[convert("int", given["Skip"]) :]
    if "First" in given:
        first = convert("int", given["First"])
        items = [*stage.kept[: min(first, len(stage.kept) - len(items))], *items] if "Last" in given else items[:first]
    if given.get("Unique"):
        chosen: list[Any] = []
        shell.frames.append(Then("unique", [stage, chosen, stage.out]))
        stage.out = chosen
    _selected(shell, stage, items)


def _unique_then(shell: Shell, stage: Stage, chosen: list[Any], out: Any) -> None:
    """`-Unique` compares what was selected."""
    stage.out = out
    shell.write(
        [
            item
            for at, item in enumerate(chosen)
            if not any(_same(item, one, whole="Property" in stage.given) for one in chosen[:at])
        ],
        out,
    )


def _same(one: Any, other: Any, *, whole: bool) -> bool:
    if isinstance(one, Thing) and isinstance(other, Thing):
        return text_of(one) == text_of(other) if whole else one.text == other.text
    return type(one) is type(other) and operators.equal(one, other, True)


def _selected(shell: Shell, stage: Stage, items: list[Any]) -> None:
    """Whole objects, some of their properties, or what one property holds."""
    given = stage.given
    if "ExpandProperty" in given:
        name = text_of(given["ExpandProperty"])
        found: list[Any] = []
        for item in items:
            if isinstance(item, Thing | Table) and item.has(name):
                found += each(item.get(name))
            elif (
                not isinstance(item, Thing | Table) and members.get(item, name) is not None and name.lower() == "length"
            ):
                found.append(members.get(item, name))
            else:
                shell.complain(Trouble("ExpandPropertyNotFound", f'Property "{name}" cannot be found.'), stage.action)
        shell.write(found, stage.out)
        return
    wanted = each(given["Property"]) if "Property" in given else []
    if not wanted or any(text_of(name) == "*" for name in wanted if not isinstance(name, Table)):
        shell.write(items, stage.out)
        return
    made: list[Any] = []
    shell.frames.append(Then("write", [made, stage.out]))  # when the blocks above have said what is computed
    made += [_with_properties(shell, item, wanted) for item in items]


def _with_properties(shell: Shell, item: Any, wanted: list[Any]) -> Thing:
    made = Thing(CUSTOM)
    for name in wanted:
        if isinstance(name, Table):
            label = next(
                (value for key, value in name.pairs() if text_of(key).lower() in ("name", "n", "label", "l")), ""
            )
            what = next((value for key, value in name.pairs() if text_of(key).lower() in ("expression", "e")), None)
            made.put(text_of(label), None if isinstance(what, Block) else members.get(item, text_of(what)))
            if isinstance(what, Block):
                found: list[Any] = []
                shell.frames.append(Then("property", [made, text_of(label), found]))
                shell.call_block(what, item, found, own=True)
            continue
        typed = text_of(name)
        if "*" in typed and isinstance(item, Thing):
            for known, value in item.members.values():
                if operators.wildcard(typed).fullmatch(known):
                    made.put(known, value)
            continue
        made.put(typed, members.get(item, typed))
    return made


def _property_then(_: Shell, made: Thing, name: str, found: list[Any]) -> None:
    made.put(name, None if not found else found[0] if len(found) == 1 else Array(found))


def _end_measure(shell: Shell, stage: Stage) -> None:
    name = stage.given.get("Property")
    items = [members.get(item, text_of(name)) for item in stage.kept] if name is not None else stage.kept
    items = [item for item in items if item is not None]
    result: list[tuple[str, Any]] = [("Count", len(items))]
    if any(stage.given.get(each) for each in ("Sum", "Average", "Maximum", "Minimum")):
        numbers = [as_number(item) for item in items]
        if None in numbers:
            raise Trouble("NotFollowed", "Measure-Object is followed for numbers alone")
        result += [
            ("Average", sum(numbers) / len(numbers) if numbers and stage.given.get("Average") else None),
            ("Sum", float(sum(numbers)) if stage.given.get("Sum") else None),
            ("Maximum", max(numbers) if numbers and stage.given.get("Maximum") else None),
            ("Minimum", min(numbers) if numbers and stage.given.get("Minimum") else None),
        ]
    shell.write([Thing("Microsoft.PowerShell.Commands.GenericMeasureInfo", result)], stage.out)


CMDLETS = (
    cmdlet(
        "ForEach-Object",
        "Process Begin End MemberName ArgumentList RemainingScripts InputObject ThrottleLimit Parallel",
        "",
        "Process",
    ),
    cmdlet("Where-Object"),
    cmdlet(
        "Select-Object",
        "Property First Last Skip SkipLast ExpandProperty Index ExcludeProperty InputObject",
        "Unique Wait",
        "Property",
    ),
    cmdlet("Measure-Object", "Property InputObject", "Sum Average Maximum Minimum Line Word Character", "Property"),
)
BEGIN: dict[str, Callable[[Shell, Stage], None]] = {"ForEach-Object": _begin_for_each, "Where-Object": _begin_where}
TAKE: dict[str, Callable[[Shell, Stage, Any], None]] = {
    "ForEach-Object": _for_each,
    "Where-Object": _where,
    "Select-Object": _select,
    **dict.fromkeys(("Sort-Object", "Measure-Object", "Group-Object", "Compare-Object"), _keep),
}
FINISH: dict[str, Callable[[Shell, Stage], None]] = {
    "ForEach-Object": _end_for_each,
    "Select-Object": _end_select,
    "Measure-Object": _end_measure,
}
THEN: dict[str, Callable[..., None]] = {"where": _where_then, "property": _property_then, "unique": _unique_then}
