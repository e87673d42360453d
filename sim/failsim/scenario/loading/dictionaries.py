"""Converts a scenario that is given as a Python dictionary to YAML, and locates its errors by key."""

from collections.abc import Iterator, Mapping
from datetime import timedelta

from failsim.scenario.times import format_time
from failsim.syntax.yaml_document import DEPTH_LIMIT, ScenarioError, YamlNode, combine_errors

ROOT = "scenario"


def to_plain(value: object, path: str = ROOT, depth: int = 0) -> object:
    """Return a copy that has only the types of YAML. Raises ScenarioError."""
    if depth > DEPTH_LIMIT:
        raise ScenarioError(ROOT, 0, 0, f"nested deeper than {DEPTH_LIMIT} levels; check whether it contains itself")
    if isinstance(value, Mapping):
        return {str(key): to_plain(child, f"{path}[{key!r}]", depth + 1) for key, child in value.items()}
    if isinstance(value, list | tuple):
        return [to_plain(child, f"{path}[{index}]", depth + 1) for index, child in enumerate(value)]
    if isinstance(value, timedelta):
        return format_time(value // timedelta.resolution)
    if value is None or isinstance(value, str | int | float):
        return value
    raise ScenarioError(path, 0, 0, f"unsupported type {type(value).__name__}; use a string, number, list or dict")


def locate_by_key(error: ScenarioError, document: YamlNode) -> ScenarioError:
    """Return the error with a location such as `scenario['steps'][0]['on']` instead of a line and column."""
    return combine_errors(_locate_one(each, document) if each.file == error.file else each for each in error.split())


def _locate_one(error: ScenarioError, document: YamlNode) -> ScenarioError:
    earlier = [path for path, item in _walk(document, ROOT) if (item.line, item.column) < (error.line, error.column)]
    exact = [path for path, item in _walk(document, ROOT) if (item.line, item.column) == (error.line, error.column)]
    # A mapping starts where its first key does, so the outermost match is the one that fits both.
    return ScenarioError(exact[0] if exact else earlier[-1], 0, 0, error.problem)


def _walk(item: YamlNode, path: str) -> Iterator[tuple[str, YamlNode]]:
    """Yield the item and everything in it, each with its path, in the order of the document."""
    yield path, item
    if item.is_mapping:
        for key, child in item.items():
            yield f"{path}[{key!r}]", item.keys[key]
            yield from _walk(child, f"{path}[{key!r}]")
    elif item.is_list:
        for index, child in enumerate(item.value):
            yield from _walk(child, f"{path}[{index}]")
