"""Who makes a step's writes, and which values the child process of an application has read.

Limit:  a PowerShell command counts as a read only if it names the value.
"""

from collections.abc import Iterable

from failsim.commands.requests import QueryKey, Shell
from failsim.driver.core.scripting.running_script import RunningScript
from failsim.driver.core.world import World
from failsim.driver.handlers.node_registries import read_registry
from failsim.history.events import OPERATOR, Cell, cell
from failsim.registry import KeyPath, Value
from failsim.scenario.script_protocol import Query


def get_author(world: World, index: int) -> str:
    return getattr(world.steps[index].act, "resource", None) or OPERATOR


def read_cell(world: World, node: str, place: Cell) -> Value | None:
    key = KeyPath(place[0])
    return read_registry(world, node, key).value_at(key, place[1] or "")


def note_reads(world: World, script: RunningScript, places: Iterable[Cell]) -> None:
    script.seen = tuple((dict(script.seen) | {each: read_cell(world, script.node, each) for each in places}).items())


def note_query(world: World, script: RunningScript, asked: Query) -> None:
    query = asked.command.request
    if not isinstance(query, QueryKey) or query.target.node or query.search:
        return
    key = query.target.key
    selected = asked.selected or query.name
    if selected is not None:
        note_reads(world, script, [cell(key, selected)])
    elif asked.command.shell is Shell.REG and (tree := read_registry(world, script.node, key).at(key)) is not None:
        note_reads(world, script, (cell(key, name) for name, _ in tree.values.items()))


def take_reads(world: World, script: RunningScript, written: list[Cell]) -> bool:
    """Return whether the script has read the current data of all these values, and forget those reads."""
    seen = dict(script.seen)
    script.seen = tuple(each for each in script.seen if each[0] not in written)
    return bool(written) and all(each in seen and seen[each] == read_cell(world, script.node, each) for each in written)
