r"""The registry provider: cmdlets on keys and values, at `HKLM:\...`.

Other drives hold files here, which no cluster restores: what is done to them is passed over.

Sources:  about_Registry_Provider, the pages of the item cmdlets; recorded answers of the shell.
"""

from __future__ import annotations

import re
from collections.abc import Callable
from typing import Any

from failsim.registry import KeyPath, as_typed, physical
from failsim.scenario.cmdlets import FOLLOWED
from failsim.scenario.command import (
    ClearValue,
    CopyItem,
    CopyValue,
    CreateKey,
    DeleteKey,
    DeleteValue,
    DeleteValues,
    Listing,
    QueryKey,
    Request,
    SetValue,
    Target,
)
from failsim.shells import machine
from failsim.shells.powershell import files, operators
from failsim.shells.powershell.asking import complain_of_answer, enter, look, typed, what_if
from failsim.shells.powershell.binding import cmdlet
from failsim.shells.powershell.data import NAMES, by_itself, data, key_thing, name_of, value_for, values_thing
from failsim.shells.powershell.frames import Stage, Then
from failsim.shells.powershell.members import MORE
from failsim.shells.powershell.paths import (
    absent,
    below,
    has_wildcards,
    hidden,
    is_other_root,
    key_of,
    paths_of,
    target,
)
from failsim.shells.powershell.state import Shell
from failsim.shells.powershell.values import (
    CUSTOM,
    NOTHING,
    Thing,
    Trouble,
    Unknown,
    each,
    text_of,
)
from failsim.shells.windows import not_listed

_SHARED = "Filter Include Exclude Credential"
CMDLETS = (
    *(known for name, known in FOLLOWED.items() if "Item" in name),
    cmdlet("Set-Item", f"Path LiteralPath Value {_SHARED}", "Force PassThru", "Path Value"),
    cmdlet("Test-Path", f"Path LiteralPath PathType OlderThan NewerThan {_SHARED}", "IsValid", "Path"),
)


# --- the cmdlets on values ----------------------------------------------------------------------------------


def _at_keys(shell: Shell, stage: Stage, item: Any, then: str) -> None:
    """Look at each key that is named, with what a wildcard stands for, and go on with `then`."""
    for path in reversed(paths_of(stage, item)):
        key = key_of(shell, path)
        if key is None:
            _elsewhere(shell, stage, path)
        elif has_wildcards(path) and "LiteralPath" not in stage.given:
            parent = KeyPath(
                key.names[: next(at for at, name in enumerate(key.names) if any(mark in name for mark in "*?["))]
            )
            request = QueryKey(target(parent), recurse=len(key.names) - len(parent.names) > 1, listing=Listing.CHILDREN)
            look(shell, request, "wildcard", [stage, str(key), then])
        else:
            look(shell, QueryKey(target(key), listing=Listing.VALUES), then, [stage, key, None])


def _meant(path: Any) -> bool:
    """Whether somebody meant a key, and left the colon out, or named a drive that is nowhere."""
    return _MEANT.match(text_of(path)) is not None


_OF_FILES = ("isreadonly", "attributes", "lastwritetime", "lastaccesstime", "creationtime", "")
"""Properties that a file has."""

_MEANT = re.compile(
    r"(?:HKLM|HKEY_LOCAL_MACHINE)\\"
    r"|(?!(?:env|variable|function|alias|cert|wsman|temp|hk\w+|microsoft[\w.]*|registry):)[a-z]\w+:(?!\\\\)",
    re.IGNORECASE,
)


def _elsewhere(shell: Shell, stage: Stage, path: Any) -> None:
    """A path that is no key of this machine."""
    name = text_of(stage.given.get("Name")).lower()
    of_key = stage.does.endswith("-ItemProperty") and not is_other_root(path) and name not in _OF_FILES
    if (of_key or _meant(path)) and stage.does not in (
        "Get-Item",
        "Get-ItemProperty",
        "Get-ItemPropertyValue",
        "Get-ChildItem",
        "Test-Path",
    ):
        text = f"Cannot find path '{text_of(path)}' because it does not exist."
        raise Trouble("NoKeysPath", text, "System.Management.Automation.ItemNotFoundException")
    if stage.does in ("Copy-Item", "Move-Item", "Rename-Item", "Remove-Item") and not is_other_root(path):
        files.carry(shell, stage, text_of(path))
    elif type(there := exists(shell, path)) is Unknown:
        shell.write([there], stage.out)
    elif stage.does in ("Get-Item", "Get-ItemProperty", "Get-ItemPropertyValue", "Get-ChildItem"):
        text = f"Cannot find path '{text_of(path)}' because it does not exist."
        if there and _DRIVE.match(text_of(path)):
            shell.write([_in_drive(shell, path)], stage.out)
            return
        if there:
            shell.write(
                [Thing("System.IO.FileInfo", (("Name", text_of(path)), ("FullName", text_of(path))), text_of(path))],
                stage.out,
            )
            return
        shell.complain(
            Trouble("PathNotFound", text, "System.Management.Automation.ItemNotFoundException"), stage.action
        )


_DRIVE = re.compile(r"(env|variable|function):\\?(.+)", re.IGNORECASE)
"""Drives that hold what a script has set."""


def exists(shell: Shell, path: Any) -> Any:
    """Whether there is something at a path that is no key of the machine; Unknown: nobody knows here."""
    if is_other_root(path):
        return Unknown(f"depends on {text_of(path)}, which no scenario lists")
    drive = _DRIVE.match(text_of(path))
    if drive is None:
        return files.exists(shell, path)
    if drive[1].lower() == "function":
        return shell.run_frame().scope.function(drive[2].lower()) is not None
    found = _in_drive(shell, path).get("Value")
    return found if type(found) is Unknown else found is not None


def _in_drive(shell: Shell, path: Any) -> Thing:
    drive = _DRIVE.match(text_of(path))
    assert drive is not None
    name = f"env:{drive[2]}" if drive[1].lower() == "env" else drive[2]
    return Thing("System.Collections.DictionaryEntry", (("Name", drive[2]), ("Value", shell.variable(name))), drive[2])


def _wildcard_then(shell: Shell, stage: Stage, pattern: str, then: str) -> None:
    answer = shell.answer
    assert answer is not None
    wanted = operators.wildcard(pattern.replace("`", "``"))
    depth = pattern.count("\\")
    found = [each_thing for each_thing in answer.things if wanted.fullmatch(each_thing.properties["Path"])]
    parent = KeyPath.parse(re.split(r"\\[^\\]*[*?\[]", pattern)[0])
    there = absent(shell, parent) if answer.error else shell.surroundings.has_more(parent)
    if there and stage.does.startswith("Get-"):
        shell.frames.append(Then("write", [[hidden(parent)], stage.out]))
    for thing in reversed([each_thing for each_thing in found if each_thing.properties["Path"].count("\\") == depth]):
        key = KeyPath.parse(thing.properties["Path"])
        shell.frames.append(Then(then, [stage, key, thing]))


def _found(shell: Shell, key: KeyPath, thing: machine.Thing | None, stage: Stage) -> machine.Thing | None:
    """The key that was looked at; where it is not there, that is an error."""
    if thing is not None:
        return thing
    answer = shell.answer
    if answer is not None and answer.things:
        return answer.things[0]
    said = answer.output if answer is not None and answer.error not in (None, machine.NOT_THERE) else ""
    if not said and stage.does.startswith("Get-") and (there := absent(shell, key)):
        more = Thing(CUSTOM, ((MORE, as_typed(physical(key))),))
        among = (None, more) if type(there) is Unknown else ()
        shell.write([Unknown(not_listed(physical(key)), among=among, about=str(key).lower())], stage.out)
        return None
    text = said or f"Cannot find path 'HKLM:\\{key}' because it does not exist."
    shell.complain(Trouble("PathNotFound", text, "System.Management.Automation.ItemNotFoundException"), stage.action)
    return None


def _set_property(shell: Shell, stage: Stage, item: Any) -> None:
    given = stage.given
    if "Name" not in given:
        source = given.get("InputObject", None if item is NOTHING else item)
        if not isinstance(source, Thing):
            kind = "System.Management.Automation.ParameterBindingException"
            raise Trouble("MissingMandatoryParameter", "Set-ItemProperty needs -Name and -Value.", kind)
        stage.kept = [source]
    elif "Value" not in given:
        kind = "System.Management.Automation.ParameterBindingException"
        raise Trouble("MissingMandatoryParameter", "Set-ItemProperty needs -Value.", kind)
    elif isinstance(given["Name"], list):
        kind = "System.Management.Automation.ParameterBindingException"
        raise Trouble(
            "CannotConvertArgument",
            "Cannot convert 'System.Object[]' to the type 'System.String' required by parameter 'Name'.",
            kind,
        )
    _at_keys(shell, stage, item if "Path" not in given and "LiteralPath" not in given else NOTHING, "set property")


def _new_property(shell: Shell, stage: Stage, item: Any) -> None:
    if "Name" not in stage.given:
        kind = "System.Management.Automation.ParameterBindingException"
        raise Trouble("MissingMandatoryParameter", "New-ItemProperty needs -Name.", kind)
    _at_keys(shell, stage, item, "set property")


def _set_property_then(shell: Shell, stage: Stage, key: KeyPath, thing: machine.Thing | None) -> None:
    answer = shell.answer
    known = thing or (answer.things[0] if answer is not None and answer.things else None)
    held = {} if known is None else {name.lower(): value for name, value in known.properties["Values"].items()}
    if stage.kept and "Name" not in stage.given:
        changes = [
            (name, by_itself(value)) for name, value in stage.kept[0].members.values() if not name.startswith("PS")
        ]
    else:
        name = name_of(stage.given["Name"])
        before = held.get(name.lower())
        try:
            changes = [(name, value_for(stage, before))]
        except Trouble as trouble:
            refused_before = before is not None and stage.does == "New-ItemProperty" and not stage.given.get("Force")
            if trouble.name == "ArgumentException" and not refused_before:
                raise
            shell.frames.append(Then("complain", [stage, trouble.name, trouble.text, trouble.kind]))
            shell.pass_over(stage.call.line, stage.call.text, trouble.text)
            return
    if what_if(stage):
        return
    new = stage.does == "New-ItemProperty"
    hands_on = (new or stage.given.get("PassThru")) and stage.out is not None
    for name, value in reversed(changes):
        request = SetValue(
            target(key), name, value, creates_key=False, may_exist=not new or bool(stage.given.get("Force"))
        )
        text = typed(
            stage.does,
            ("Path", f"HKLM:\\{key}"),
            ("Name", name or "(default)"),
            ("Value", data(value)),
            ("PropertyType" if new else "Type", NAMES.get(value.type)),
            ("Force", bool(stage.given.get("Force")) or None),
        )
        result = Thing(CUSTOM, ((name or "(default)", data(value)),)) if hands_on else None
        enter(shell, text, request, stage.call.line, "done", [stage, result])


def _names(stage: Stage) -> list[str]:
    return [text_of(name) for name in each(stage.given["Name"])] if stage.given.get("Name") is not None else []


def _no_property(shell: Shell, stage: Stage, key: KeyPath, name: str) -> None:
    text = f"Property {name} does not exist at path HKEY_LOCAL_MACHINE\\{key}."
    shell.complain(
        Trouble("PSArgumentException", text, "System.Management.Automation.PSArgumentException"), stage.action
    )


def _on_property_then(shell: Shell, stage: Stage, key: KeyPath, thing: machine.Thing | None) -> None:
    """Remove, clear, rename, copy or move values by their names."""
    found = _found(shell, key, thing, stage)
    if found is None or what_if(stage):
        return
    held = list(found.properties["Values"])
    for wanted in reversed(_names(stage)):
        pattern = operators.wildcard(wanted)
        names = [name for name in held if pattern.fullmatch(name or "(default)")]
        if not names and not any(mark in wanted for mark in "*?["):
            _no_property(shell, stage, key, wanted)
        for name in reversed(names):
            request = _property_request(shell, stage, target(key), name)
            if request is not None:
                more = [
                    (each_name, text_of(stage.given[each_name]))
                    for each_name in ("NewName", "Destination")
                    if each_name in stage.given
                ]
                text = typed(stage.does, ("Path", f"HKLM:\\{key}"), ("Name", name or "(default)"), *more)
                enter(shell, text, request, stage.call.line, "done", [stage, None])


def _property_request(shell: Shell, stage: Stage, at: Target, name: str) -> Request | None:
    match stage.does:
        case "Remove-ItemProperty":
            return DeleteValue(at, name)
        case "Clear-ItemProperty":
            return ClearValue(at, name)
        case "Rename-ItemProperty":
            return CopyValue(at, name, at, name_of(stage.given.get("NewName")), moves=True)
    goal = key_of(shell, stage.given.get("Destination"))
    return None if goal is None else CopyValue(at, name, target(goal), name, moves=stage.does == "Move-ItemProperty")


def _get_property_then(shell: Shell, stage: Stage, key: KeyPath, thing: machine.Thing | None) -> None:
    found = _found(shell, key, thing, stage)
    if found is None:
        return
    names = _names(stage)
    result = values_thing(found, shell.surroundings, names)
    missing = [
        name for name in names if values_thing(found, shell.surroundings, [name]) is None and not has_wildcards(name)
    ]
    if missing and shell.surroundings.has_more(key):
        shell.write([Unknown(not_listed(physical(key), missing[0]))], stage.out)
        return
    for name in missing:
        text = f"Property {name} does not exist at path HKEY_LOCAL_MACHINE\\{key}."
        kind = "System.Management.Automation.PSArgumentException"
        if stage.does == "Get-ItemPropertyValue":  # whatever -ErrorAction says (PowerShell issue 5906)
            raise Trouble("Argument", text, kind)
        shell.complain(Trouble("PSArgumentException", text, kind), stage.action)
    if result is None:
        return
    if stage.does == "Get-ItemPropertyValue":
        shell.write([result.get(name) for name in names if name not in missing], stage.out)
    elif names or found.properties["Values"]:
        shell.write([result], stage.out)


# --- the cmdlets on keys ------------------------------------------------------------------------------------


def _get_item_then(shell: Shell, stage: Stage, key: KeyPath, thing: machine.Thing | None) -> None:
    found = _found(shell, key, thing, stage)
    if found is not None:
        shell.write([key_thing(found, shell.surroundings)], stage.out)


def _children(shell: Shell, stage: Stage, item: Any) -> None:
    for path in reversed(paths_of(stage, item) or [shell.process.location[-1]]):
        key = key_of(shell, path)
        if key is None:
            _elsewhere(shell, stage, path)
        else:
            request = QueryKey(target(key), recurse=bool(stage.given.get("Recurse")), listing=Listing.CHILDREN)
            look(shell, request, "children", [stage, key])


def _children_then(shell: Shell, stage: Stage, key: KeyPath) -> None:
    answer = shell.answer
    assert answer is not None
    if answer.error:
        _found(shell, key, None, stage)
        return
    things = [key_thing(thing, shell.surroundings) for thing in answer.things]
    if stage.given.get("Filter") is not None or stage.given.get("Include") is not None:
        wanted = operators.wildcard(text_of(stage.given.get("Filter") or stage.given.get("Include")))
        things = [thing for thing in things if wanted.fullmatch(text_of(thing.get("PSChildName")))]
    more = [hidden(key)] if shell.surroundings.has_more(key) else []
    shell.write(
        [*(thing.get("PSChildName") if stage.given.get("Name") else thing for thing in things), *more], stage.out
    )


def _test_path(shell: Shell, stage: Stage, item: Any) -> None:
    for path in reversed(paths_of(stage, item)):
        key = key_of(shell, path)
        if path is None or text_of(path) == "":
            raise Trouble(
                "ParameterArgumentValidationErrorNullNotAllowed",
                "Cannot bind argument to parameter 'Path' because it is null.",
            )
        if key is None:
            shell.write([exists(shell, path)], stage.out)
        elif has_wildcards(path):
            parent = KeyPath(
                key.names[: next(at for at, name in enumerate(key.names) if any(mark in name for mark in "*?["))]
            )
            look(shell, QueryKey(target(parent), listing=Listing.CHILDREN), "tested", [stage, parent, str(key)])
        else:
            look(shell, QueryKey(target(key), listing=Listing.VALUES), "tested", [stage, key, ""])


def _tested_then(shell: Shell, stage: Stage, key: KeyPath, pattern: str) -> None:
    answer = shell.answer
    assert answer is not None
    there: Any = not answer.error and (
        not pattern or any(operators.wildcard(pattern).fullmatch(thing.properties["Path"]) for thing in answer.things)
    )
    if not there and answer.error in (None, machine.NOT_THERE):
        there = (
            hidden(key)
            if pattern and shell.surroundings.has_more(key)
            else absent(shell, key)
            if answer.error
            else False
        )
    shell.write([there], stage.out)


def _new_item(shell: Shell, stage: Stage, item: Any) -> None:
    given = stage.given
    for path in reversed(paths_of(stage, item) or [shell.process.location[-1]]):
        key = key_of(shell, path)
        if key is None and _MEANT.match(text_of(path)):
            _elsewhere(shell, stage, path)
        if key is None:
            files.keep(shell, path)
            continue
        if given.get("Name") is not None:
            key = KeyPath((*key.names, *below(text_of(given["Name"])).names))
        force = bool(given.get("Force"))
        default = by_itself(given["Value"]) if given.get("Value") is not None else None
        if what_if(stage):
            continue
        request = CreateKey(target(key), may_exist=force, parents=force, default=default)
        text = typed("New-Item", ("Path", f"HKLM:\\{key}"), ("Value", given.get("Value")), ("Force", force or None))
        if stage.action and not force and default is None:
            look(shell, QueryKey(target(key), listing=Listing.VALUES), "make sure", [stage, text, request])
        else:
            enter(shell, text, request, stage.call.line, "made", [stage, key])


def _make_sure_then(shell: Shell, stage: Stage, text: str, request: CreateKey) -> None:
    """`New-Item KEY -ErrorAction ...` counts on its error: where the key is there, no change has failed."""
    if shell.answer is not None and shell.answer.things:
        shell.complain(
            Trouble("IOException", "A key in this path already exists.", "System.IO.IOException"), stage.action
        )
    else:
        enter(shell, text, request, stage.call.line, "made", [stage, request.target.key])


def _made_then(shell: Shell, stage: Stage, key: KeyPath) -> None:
    answer = shell.answer
    assert answer is not None
    if answer.error or stage.out is None:
        complain_of_answer(shell, stage)
    else:
        look(shell, QueryKey(target(key), listing=Listing.VALUES), "get item", [stage, key, None])


def _on_item_then(shell: Shell, stage: Stage, key: KeyPath, thing: machine.Thing | None) -> None:
    """Remove, clear, set, copy, move or rename a key."""
    found = _found(shell, key, thing, stage)
    if found is None or what_if(stage):
        return
    given, at = stage.given, target(key)
    request: Request | None = None
    match stage.does:
        case "Remove-Item":
            # Where it asks, whoever runs the script says yes; on another node nobody is there.
            request = DeleteKey(at, recurse=bool(given.get("Recurse")) or shell.node is None)
        case "Clear-Item":
            request = DeleteValues(at)
        case "Set-Item":
            request = SetValue(at, "", by_itself(given.get("Value")), creates_key=False)
        case "Rename-Item":
            request = CopyItem(
                at, Target(at.key.parent / text_of(given.get("NewName"))), recurse=True, moves=True, renames=True
            )
        case "Copy-Item" | "Move-Item":
            goal = key_of(shell, given.get("Destination"))
            if goal is not None:
                moves = stage.does == "Move-Item"
                request = CopyItem(at, target(goal), recurse=bool(given.get("Recurse")), moves=moves)
    if request is None:
        return
    more = [(name, given[name]) for name in ("Value", "NewName", "Destination", "Recurse") if given.get(name)]
    text = typed(stage.does, ("Path", f"HKLM:\\{key}"), *more)
    enter(shell, text, request, stage.call.line, "done", [stage, None])


TAKE: dict[str, Callable[[Shell, Stage, Any], None]] = {
    "Set-ItemProperty": _set_property,
    "New-ItemProperty": _new_property,
    **dict.fromkeys(
        ("Remove-ItemProperty", "Clear-ItemProperty", "Rename-ItemProperty", "Copy-ItemProperty", "Move-ItemProperty"),
        lambda shell, stage, item: _at_keys(shell, stage, item, "on property"),
    ),
    **dict.fromkeys(
        ("Get-ItemProperty", "Get-ItemPropertyValue"),
        lambda shell, stage, item: _at_keys(shell, stage, item, "get property"),
    ),
    "Get-Item": lambda shell, stage, item: _at_keys(shell, stage, item, "get item"),
    "Get-ChildItem": _children,
    "Test-Path": _test_path,
    "New-Item": _new_item,
    **dict.fromkeys(
        ("Remove-Item", "Clear-Item", "Set-Item", "Copy-Item", "Move-Item", "Rename-Item"),
        lambda shell, stage, item: _at_keys(shell, stage, item, "on item"),
    ),
}
THEN: dict[str, Callable[..., None]] = {
    "wildcard": _wildcard_then,
    "set property": _set_property_then,
    "on property": _on_property_then,
    "get property": _get_property_then,
    "get item": _get_item_then,
    "children": _children_then,
    "tested": _tested_then,
    "make sure": _make_sure_then,
    "complain": lambda shell, stage, *trouble: shell.complain(Trouble(*trouble), stage.action),
    "made": _made_then,
    "on item": _on_item_then,
    "done": complain_of_answer,
}
