"""Starting values for a procedure whose cluster file gives only a product's defaults (`Scenario.assumed_values`).

A write of data that a value already has cannot be lost, and a script that checks first does not even make it. But
people set a value because the real one differs. So a default that the procedure would set is replaced by other data.
For the same reason, a setting or startup parameter that it would remove is taken to exist, and a value that
it compares or replaces is taken to have the data that it looks for.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from itertools import islice

from msgspec.structs import replace

from failsim.commands.arguments import find_name
from failsim.explore.runs.alternatives import list_texts
from failsim.explore.runs.rerun import run_scenario
from failsim.judge.verdict import Verdict
from failsim.judge.wording import join_with_and
from failsim.registry import EMPTY, KeyPath, Type, Value, as_typed
from failsim.scenario.model import Scenario
from failsim.sql_server.instance import PRODUCT_KEY, SERVICES_KEY
from failsim.sql_server.settings import PARAMETERS, SETTINGS, mentioned_parameters, read_startup_parameters, setting_at
from failsim.syntax.yaml_document import parse_to_data
from failsim.syntax.yaml_writer import write

ValuePlace = tuple[KeyPath, str]
"""A key and a value name in lower case."""

StartingValues = dict[ValuePlace, tuple[str, Value]]
"""The name as it is spelled, and the data that the value starts with."""

_SOUGHT = re.compile(
    r"""(?:-[ci]?(?:eq|ne|like|match|replace|contains)\s|\.(?:Replace|Contains|StartsWith)\(|==|\bEQU\b)\s*
        (?:'([^'\n]+)'|"([^"$%\n]+)"|([0-9]+)\b)""",
    re.IGNORECASE | re.VERBOSE,
)
"""The literal in a comparison or a replacement."""

_MAX_TRIALS = 24


def with_values_to_change(cluster: Scenario, build: Callable[[Scenario], Scenario]) -> Scenario:
    """Return the cluster with other data for each default that the procedure sets. `build` gives its scenario."""
    if not cluster.assumed_values.keys:
        return cluster
    defaults = _defaults(cluster)
    without_text = replace(cluster, text="")  # a trial needs no replay token, so it needs no YAML

    def run(values: StartingValues) -> Verdict:
        return _run(build(_starting_with(without_text, values)))

    def other(places: Iterable[ValuePlace]) -> StartingValues:
        return {place: _other_value(cluster, place, defaults[place]) for place in places}

    scenario = build(without_text)
    plain = _run(scenario)
    text = "\n".join(list_texts(scenario))
    found = _values_to_remove(cluster, text, plain, run)
    if unchanged := _set_to_default(plain, defaults):
        # A script that writes back what it read changes nothing, whatever the data is.
        varied = other(unchanged)
        written = _written(run(found | varied))
        found |= {place: each for place, each in varied.items() if set(written.get(place, ())) != {each[1]}}
    if plain.not_reached:
        settings = other(place for place in defaults if _is_setting(*place))
        checked = _set_to_default(run(settings), defaults)
        if checked.keys() - unchanged.keys():
            verdict = run(found | other(checked))
            if verdict.passed is False or _written(plain).keys() <= _written(verdict).keys():
                found |= other(checked)
    before = run(found) if found else plain
    changed = _changed(before, defaults, found)
    if before.passed and (before.not_reached or not changed or changed != _written(before).keys()):
        for trial in islice(_sought_values(cluster, text, defaults), _MAX_TRIALS):
            if not trial.keys() & found.keys() and _changed(run(found | trial), defaults, found | trial) > changed:
                return _starting_with(cluster, found | trial)
    return _starting_with(cluster, found)


def _changed(verdict: Verdict, defaults: Mapping[ValuePlace, Value], values: StartingValues) -> set[ValuePlace]:
    """The values that a run sets to other data than they started with."""
    start = {**defaults, **{place: value for place, (_, value) in values.items()}}
    return {place for place, data in _written(verdict).items() if any(each != start.get(place) for each in data)}


def _sought_values(cluster: Scenario, text: str, defaults: Mapping[ValuePlace, Value]) -> Iterator[StartingValues]:
    """Each setting that the procedure names, with each piece of data that it compares or replaces."""
    literals = ("".join(each).strip("^$*").replace("\\\\", "\\") for each in _SOUGHT.findall(text))
    has_parameters = bool(mentioned_parameters(text))
    for literal in dict.fromkeys(filter(None, literals)):
        for place, default in defaults.items():
            setting, data = setting_at(*place), str(default.plain())
            if setting is None:
                continue
            if setting.key != PARAMETERS:
                if place[1] in text.lower() and literal != data and (setting.type is Type.SZ or _is_dword(literal)):
                    value = Value.sz(literal) if setting.type is Type.SZ else Value.dword(int(literal))
                    yield {place: (setting.value, value)}
            elif has_parameters and literal[1:2] == ":":  # a folder
                moved = "\\".join((data[:2] + literal.rstrip("\\"), data.rpartition("\\")[2]))
                yield {place: (setting.value, Value.sz(moved))}
            elif has_parameters and literal.lstrip(";").startswith("-") and place[1] == "sqlarg2":
                keys = (tree.at(place[0]) or EMPTY for tree in cluster.machines.values())
                if all(each.value("SQLArg3") is None for each in keys):
                    yield {(place[0], "sqlarg3"): ("SQLArg3", Value.sz(literal.strip(";")))}


def _is_dword(text: str) -> bool:
    return re.fullmatch(r"[0-9]{1,9}", text) is not None


def _run(scenario: Scenario) -> Verdict:
    told = run_scenario(scenario)
    return told.verdict()


def _values_to_remove(
    cluster: Scenario, text: str, plain: Verdict, run: Callable[[StartingValues], Verdict]
) -> StartingValues:
    """The values that a new installation lacks, and that the procedure deletes if they exist."""
    found: StartingValues = {}
    product, done = cluster.assumed_values.at(PRODUCT_KEY), _written(plain)
    for name, defaults in product.keys if product else ():
        root = PRODUCT_KEY / name
        trees = [tree.at(root) or EMPTY for tree in cluster.machines.values()]
        if not (standard := read_startup_parameters(defaults)):
            continue
        absent: StartingValues = {}
        for each in SETTINGS.values():
            place = KeyPath.parse(f"{root}\\{each.key}"), each.value.lower()
            if place[1] in text.lower() and not any(done.get(place, ())) and not any(map(each.read, trees)):
                absent[place] = each.value, Value.dword(1) if each.type is Type.DWORD else Value.sz("old")
        if absent:
            written = _written(run(absent))
            found |= {place: each for place, each in absent.items() if None in written.get(place, ())}
        key = KeyPath.parse(f"{root}\\{PARAMETERS}")
        is_added = plain.passed is not None and any(done.get((key, f"sqlarg{len(standard)}"), ()))
        if not is_added and all(read_startup_parameters(tree) == standard for tree in trees):
            found |= _parameters_to_remove(key, len(standard), mentioned_parameters(text), run)
    return found


def _parameters_to_remove(
    key: KeyPath, first: int, candidates: Sequence[str], run: Callable[[StartingValues], Verdict]
) -> StartingValues:
    """Those of the candidate startup parameters that the procedure removes, numbered from `first`."""

    def numbered(parameters: Sequence[str]) -> StartingValues:
        return {(key, f"sqlarg{at}"): (f"SQLArg{at}", Value.sz(each)) for at, each in enumerate(parameters, first)}

    def removed(parameters: Sequence[str]) -> list[str]:
        values = numbered(parameters)
        written = _written(run(values)) if values else {}
        left = [written.get(place, [value])[-1] for place, (_, value) in values.items()]
        is_shorter = any(None in written.get(place, ()) for place in values)
        return [each for each in parameters if is_shorter and Value.sz(each) not in left]

    gone = removed(candidates)
    if not gone or len(gone) == len(candidates) or removed(gone) == gone:
        return numbered(gone)
    return numbered(candidates)  # it removes a parameter by its number


def _defaults(cluster: Scenario) -> dict[ValuePlace, Value]:
    return {
        (KeyPath(names), name.lower()): value
        for names, key in cluster.assumed_values.walk()
        for name, value in key.values
        if value.type in (Type.DWORD, Type.SZ)
    }


def _is_setting(key: KeyPath, name: str) -> bool:
    """Whether administrators change this value. Other data for a path or a name would only derail a script."""
    setting = setting_at(key, name)
    if setting is None:
        return name == "start" and key.parent == SERVICES_KEY
    return setting.key != PARAMETERS and name != "ipaddress"


def _written(verdict: Verdict) -> dict[ValuePlace, list[Value | None]]:
    found: dict[ValuePlace, list[Value | None]] = {}
    for course in verdict.monitor.courses.values():
        found.setdefault((course.event.key, (course.event.value or "").lower()), []).append(course.event.data)
    return found


def _set_to_default(verdict: Verdict, defaults: Mapping[ValuePlace, Value]) -> dict[ValuePlace, Value]:
    return {place: defaults[place] for place, data in _written(verdict).items() if defaults.get(place, ()) in data}


def _other_data(place: ValuePlace, value: Value) -> int | str:
    """Data that differs from the default, and that a script can still parse."""
    data, setting = value.plain(), setting_at(*place)
    if isinstance(data, int):
        choices: Iterable[int] = () if setting is None else dict(setting.choices)
        return next((each for each in choices if each != data), data + 1)
    if place[1] in ("tcpport", "tcpdynamicports"):
        return "49152" if data != "49152" else "49153"
    return f"{data}.old" if data else "old"


def _other_value(cluster: Scenario, place: ValuePlace, default: Value) -> tuple[str, Value]:
    listed, data = cluster.assumed_values.at(place[0]) or EMPTY, _other_data(place, default)
    name = find_name(place[1], [each for each, _ in listed.values]) or place[1]
    return name, Value.sz(data) if isinstance(data, str) else Value.dword(data)


def _starting_with(cluster: Scenario, values: StartingValues) -> Scenario:
    """The cluster with these values on each node that has the default."""
    if not values:
        return cluster
    registry, stated = dict(cluster.registry), dict[KeyPath, dict[str, object]]()
    for (key, _), (name, value) in values.items():
        default = (cluster.assumed_values.at(key) or EMPTY).value(name)
        stated.setdefault(key, {})[name] = value.plain()
        for node, tree in registry.items():
            if (found := tree.at(key)) is not None and found.value(name) == default:
                registry[node] = tree.with_value(key, name, value)
    places = ((key, name) for key, each in stated.items() for name in each)
    titles = dict.fromkeys(known.title if (known := setting_at(*place)) else place[1] for place in places)
    remark = (
        f"note: assuming another current value for {join_with_and(list(titles))}; the cluster file has only defaults"
    )
    return replace(cluster, registry=registry, text=cluster.text and _with_stated(cluster, stated), remarks=(remark,))


def _with_stated(cluster: Scenario, stated: Mapping[KeyPath, Mapping[str, object]]) -> str:
    """The cluster file with these values added for all nodes."""
    document = parse_to_data(cluster.text, cluster.file)
    section = document["registry"] = document.get("registry") or {}
    listed = section["all"] = section.get("all") or {}
    for key, values in stated.items():
        spelled = find_name(as_typed(key), listed) or as_typed(key)
        listed[spelled] = {**(listed.get(spelled) or {}), **values}
    return write(document)
