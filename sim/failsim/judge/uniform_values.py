r"""Uniform values: a value without a checkpoint survives a failover if every possible owner node has the same data.

Microsoft recommends this for a service's root key, which must not be checkpointed (facts 48, 49): make the change on
every node (KB 290651, KB 237541).

For a key below `SYSTEM\CurrentControlSet\Services`, the relevant nodes are the possible owners of the resources with
that ServiceName, as the cluster database lists them. For a key of a stand-alone SQL Server instance, they are its
availability group's possible owners and every node that has the instance. For any other key, all nodes are relevant.
An evicted node never is.
"""

from __future__ import annotations

from collections.abc import Iterator
from functools import partial
from itertools import count, takewhile
from typing import TYPE_CHECKING

from failsim.history import resource_types
from failsim.history.events import Change, Write
from failsim.history.ledger import Place
from failsim.judge.fate_database import effective_copies, list_nodes, read_property
from failsim.judge.write_record import get_written_data
from failsim.registry import EMPTY, KeyPath, KeyTree, Value, physical, upcase
from failsim.registry.placeholders import contains_unknown, read_unknown, unknown_text
from failsim.registry.unknown_text import show_unknown
from failsim.registry.unlisted import entry_identity
from failsim.syntax import lazy_re as re

if TYPE_CHECKING:
    from failsim.judge.monitor import Monitor

SERVICES = physical(KeyPath.parse(r"SYSTEM\CurrentControlSet\Services"))
_OPTIONAL_PARAMETER = re.compile(r"SQLArg(?:[3-9]|[1-9][0-9]+)|<SQLArgN>", re.IGNORECASE)
"""SQLArg3, SQLArg4 and so on, or `<SQLArgN>` for one whose number is unknown."""


def is_on_all_owners(monitor: Monitor, event: Write) -> bool:
    """Return whether the write is still in effect on its node, and every possible owner has the same data."""
    assert event.node is not None
    stands = event.write in monitor.nodes[event.node].standing.get(event.cell, ())
    return stands and not find_nodes_lacking_write(monitor, event)


def get_original(monitor: Monitor, event: Write, node: str) -> object:
    """A node's initial data in the place of a write, in the form of `Place.value_at`."""
    return Place(monitor.begin.registry.get(node, EMPTY)).value_at(event.key, event.value)


def writes_original(monitor: Monitor, event: Write) -> bool:
    """Whether a write sets what its node had at the start. That includes unlisted data that was read from there."""
    original = get_original(monitor, event, str(event.node))
    if isinstance(original, Value) and event.data is not None and str(original.plain()) == str(event.data.plain()):
        return True
    if unknown := read_unknown(event.data):
        entry = entry_identity(event.key, event.value)
        return unknown.identity in (unknown_text(read, unknown.expression) for read in (entry, f"{event.node}:{entry}"))
    return original == get_written_data(event)


def is_complete_undo(monitor: Monitor, event: Write) -> bool:
    """Whether a write undoes a change, and every node is back at its original data."""

    def is_unchanged(node: str) -> bool:
        place = monitor.nodes[node]
        standing = (monitor.records[write].event for write in place.standing.get(event.cell, ()))
        is_same = place.value_at(event.key, event.value) == get_original(monitor, event, node)
        return is_same or any(writes_original(monitor, write) for write in standing)

    return bool(event.replaced) and writes_original(monitor, event) and all(map(is_unchanged, monitor.begin.nodes))


def find_nodes_lacking_write(monitor: Monitor, event: Write) -> list[str]:
    """The nodes that can own the service of a write's key, and do not have its data."""
    data = get_written_data(event)
    owners = possible_owners(monitor, event)
    if _is_startup_parameter(event) and not any(_has_unknown_parameter(monitor, event.key, node) for node in owners):
        return [node for node in owners if _lacks_parameter_change(monitor, event, node)]
    differing = (node for node in owners if monitor.nodes[node].value_at(event.key, event.value) != data)
    return [node for node in differing if not (_has_own_data(monitor, event, node) or _had_data(monitor, event, node))]


def _had_data(monitor: Monitor, event: Write, node: str) -> bool:
    """Whether the script has found the data in an unlisted value of this node, and has left that value alone."""
    if event.data is None or event.value is None or not monitor.found_data:
        return False
    entry, data = f"{node}:{entry_identity(event.key, event.value)}", event.data.plain()
    if monitor.found_data.isdisjoint({(entry, repr(data)), (entry, repr(str(data)))}):
        return False

    for record in monitor.records.values():
        other = record.event
        deletes_key = other.value is None and other.change is Change.DELETE and other.key.covers(event.key)
        if other.node == node and (other.cell == event.cell or deletes_key):
            return False
    return True


def _is_startup_parameter(event: Write) -> bool:
    """Whether it writes an optional startup parameter of SQL Server. SQLArg0 to SQLArg2 name the instance's files."""
    return bool(_OPTIONAL_PARAMETER.fullmatch(show_unknown(event.value or "")))


def has_other_parameters(monitor: Monitor, event: Write, node: str) -> bool:
    """Whether it writes a startup parameter, and this node began with another list than the write's node."""
    own, other = (monitor.begin.registry.get(name, EMPTY).at(event.key) for name in (str(event.node), node))
    return _is_startup_parameter(event) and _list_parameters(own) != _list_parameters(other)


def _has_unknown_parameter(monitor: Monitor, key: KeyPath, node: str) -> bool:
    """Whether a node's list has an entry with unknown data. That may stand for a removal, so the order matters."""
    return any(map(contains_unknown, _list_parameters(monitor.nodes[node].tree.at(key))))


def _lacks_parameter_change(monitor: Monitor, event: Write, node: str) -> bool:
    """Whether a node lacks the parameter that a write adds, or has the one that it removes, under any number."""
    assert event.node is not None
    initial = monitor.begin.registry.get(event.node, EMPTY).at(event.key) or EMPTY
    on_write_node = _list_parameters(monitor.nodes[event.node].tree.at(event.key))
    on_this_node = _list_parameters(monitor.nodes[node].tree.at(event.key))
    replaced = initial.value(event.value or "")
    if event.data is None and replaced is None:  # it deletes a parameter that the script has added
        return monitor.nodes[node].value_at(event.key, event.value) not in (None, *on_write_node)

    # Removing a parameter moves the later ones up. Such a write adds nothing, so other nodes need not have its data.
    is_renumbered = replaced != event.data and event.data in _list_parameters(initial)
    is_missing = event.data is not None and event.data not in on_this_node and not is_renumbered
    return is_missing or (replaced in on_this_node and replaced not in on_write_node)


def _list_parameters(key: KeyTree | None) -> list[Value]:
    """Return the optional startup parameters before the first gap in the numbers, and those with unknown numbers."""
    tree = key or EMPTY
    numbered = takewhile(
        lambda parameter: parameter is not None, (tree.value(f"SQLArg{number}") for number in count(3))
    )
    unnumbered = (value for name, value in tree.values if show_unknown(name) == "<SQLArgN>")
    return [parameter for parameter in (*numbered, *unnumbered) if parameter is not None]


def _has_own_data(monitor: Monitor, event: Write, node: str) -> bool:
    """Whether the command of a write has also set the value on this node, to that node's own data."""
    standing = monitor.nodes[node].standing.get(event.cell, ())
    return any(is_counterpart(monitor, event, monitor.records[write].event) for write in standing)


def is_counterpart(monitor: Monitor, event: Write, other: Write) -> bool:
    """Whether one command made both writes of a value, on two nodes, with data that belongs to each node.

    That is unknown data, or text that does not name the other node. Numbers that differ are usually a counter, and
    startup parameters must be the same on every node.
    """
    if event.data is None or event.node == other.node or _get_source(monitor, event) != _get_source(monitor, other):
        return False
    if contains_unknown(event.data):
        return True
    assert event.node is not None
    assert other.node is not None
    text, other_text = _folded_text(event.data), _folded_text(other.data)
    node, other_node = upcase(event.node), upcase(other.node)
    if node in text and text.split(node) == other_text.split(other_node):
        return True  # the same text, apart from each node's own name
    is_text = all(data and not data.isdecimal() for data in (text, other_text))
    is_mixed_up = _names_other(text, node, other_node) or _names_other(other_text, other_node, node)
    return is_text and not is_mixed_up and not _is_startup_parameter(event)


def _get_source(monitor: Monitor, write: Write) -> object:
    """Identify the statement that made a write. Only a statement in code can run again with other data.

    Each script counts its own lines, and the commands of a `do:` step all have the line of that step.
    """
    script = monitor.script_texts.get(monitor.commands[write.command].step)
    location = monitor.locations.get(write.command)
    if location is None or not (script or location.file):
        return write.command
    return script, location, monitor.callers.get(write.command), monitor.positions.get(write.command)


def _names_other(text: str, node: str, other: str) -> bool:
    """Whether a node's text names the other node, and not just as a part of its own name, like SQL1 in SQL10."""
    return text.count(other) > text.count(node) * node.count(other)


def _folded_text(value: Value | None) -> str:
    """The text of a string or a multi-string in upper case; empty for other data."""
    data = None if value is None else value.plain()
    if isinstance(data, list):
        data = "\n".join(data)
    return upcase(data) if isinstance(data, str) else ""


def possible_owners(monitor: Monitor, event: Write) -> tuple[str, ...]:
    """Return the possible owners of the service that the key belongs to; all nodes if that is unknown."""
    nodes = list_nodes(monitor)
    if owners := {node for name in _find_services(monitor, event.key) for node in list_resource_owners(monitor, name)}:
        return tuple(node for node in nodes if node in owners)

    # An instance's root key and a service's key both have four names, as in SYSTEM\ControlSet001\Services\MSSQLSERVER.
    top = KeyPath(event.key.names[:4])
    owners = {node for name in _find_availability_groups(monitor, top) for node in list_resource_owners(monitor, name)}
    owners |= {node for node, tree in monitor.begin.registry.items() if owners and tree.at(top) is not None}
    return tuple(node for node in nodes if not owners or node in owners)


def _find_availability_groups(monitor: Monitor, top: KeyPath) -> Iterator[str]:
    """Yield the availability groups of the instance that has this root key or service key."""
    for name, resource in monitor.resources.items():
        if resource.type == resource_types.ResourceType.SQL_SERVER_AVAILABILITY_GROUP:
            get_property = partial(
                read_property, effective_copies(monitor)[0].tree, ("Resources", resource.guid, "Parameters")
            )
            services = [resource_types.service_of(kind, get_property) for kind in ("SQL Server", "SQL Server Agent")]
            # Such as SOFTWARE\Microsoft\Microsoft SQL Server\MSSQL15.PROD for the instance PROD.
            root = (
                rf"SOFTWARE\\Microsoft\\Microsoft SQL Server\\MSSQL\d+\.{re.escape(str(get_property('InstanceName')))}"
            )
            if re.fullmatch(root, str(top), re.IGNORECASE) or top in (
                SERVICES / service for service in services if service
            ):
                yield name


def list_resource_owners(monitor: Monitor, resource: str) -> tuple[str, ...]:
    """Return a resource's possible owners, as the cluster database lists them now."""
    path = "Resources", monitor.resources[resource].guid
    return list_nodes(monitor, read_property(effective_copies(monitor)[0].tree, path, "PossibleOwners"))


def find_service_resource(monitor: Monitor, key: KeyPath) -> str | None:
    """Return the resource that runs the service that the key belongs to, if any."""
    return next(_find_services(monitor, key), None)


def _find_services(monitor: Monitor, key: KeyPath) -> Iterator[str]:
    """Yield each resource that runs the key's service. A network name or a disk runs none, whatever it is called."""
    if len(key) <= len(SERVICES) or not SERVICES.covers(key):
        return
    database, service = effective_copies(monitor)[0].tree, key.folded[len(SERVICES)]
    for name, resource in monitor.resources.items():
        get_property = partial(read_property, database, ("Resources", resource.guid, "Parameters"))
        named = resource_types.service_of(resource.type, get_property)
        is_service = name not in monitor.deleted and resource.type not in resource_types.WITHOUT_SETTINGS
        if is_service and upcase(named or name) == service:
            yield name


def is_root_of_service(key: KeyPath) -> bool:
    """Return whether the key is a service's root key or above it: never a checkpoint (facts 48, 49)."""
    return key.covers(SERVICES) or (len(key) == len(SERVICES) + 1 and SERVICES.covers(key))
