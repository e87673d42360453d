"""Generates the resources of a role, and merges them with those that the file lists. Raises ScenarioError.

A listed resource is the role's own if it has a generated name, or else if it has the same type and no other resource
of the role, such as a DTC, keeps it for itself. It then takes the place of the generated one, and its settings win.
If only the type suggests this, every result shows it as an assumption.
Generated entries have the location of the entry that they come from, so that later errors point at it.

Assumed:  addresses are in different subnets unless `networks`, Network or SubnetMask says otherwise, and the first one
          is in the subnet of the initial owner. `subnets` corrects this if the networks and sites show more.
"""

import re
from collections.abc import Callable, Sequence
from contextlib import suppress
from ipaddress import ip_address, ip_interface
from itertools import chain, filterfalse

from failsim.cluster.profile import Profile
from failsim.commands.arguments import find_name
from failsim.declarations.resource_types import SHARED_VOLUME, ResourceType, find_type_name
from failsim.declarations.type_specs import CLIENT_ADDRESSES
from failsim.json_types import JsonObject
from failsim.scenario.loading.cluster import split_dependency
from failsim.scenario.loading.properties import is_own_name
from failsim.scenario.loading.source import NO_SETTINGS, Source, alike, as_item_list, entries, get_value
from failsim.scenario.loading.subnets import UNPLACED, find_network
from failsim.scenario.loading.unsimulated import GUESSED
from failsim.scenario.schema import RELEASES
from failsim.stored.inputs import IS_TOKEN
from failsim.syntax.yaml_document import YamlNode, merge_nodes, quoted, to_yaml_node

DISK_TYPES = (ResourceType.PHYSICAL_DISK, SHARED_VOLUME)
MAIN_KEYS = ("checkpoints", "timing", "possible_owners", "disk")
"""The keys of a short role that apply to its main resource."""

_NETBIOS_LENGTH = 15
_ORIGINS = {"Address": "address", "InstanceName": "instance", "ServiceName": "service"}
"""The key from which a private property is generated. The others come from the network name."""


class RoleBuilder:
    """One role. Choose each resource before those that it depends on, because only then is it known who uses them.

    `place`: the entry that generates the role. `resources`: the generated entries, by name.
    `entry` collects the warnings about the role.
    `replaced` collects the generated names for which the file has resources of its own; None: match only by name.
    """

    def __init__(
        self, source: Source, cluster: YamlNode, name: str, place: YamlNode, replaced: list[str] | None
    ) -> None:
        self.source = source
        self.cluster = cluster
        self.place = place
        self.replaced = replaced
        self.stated = get_section(cluster, "groups", name)
        self.listed = list(get_section(self.stated, "resources").value)
        self.is_short = any(map(self.stated.get, ("type", "service", "address", "disks", *MAIN_KEYS)))
        self.resources: JsonObject = {}
        self.entry = to_yaml_node({}, place)
        self._own: list[str] = []
        self._guesses: JsonObject = {}  # the assumption about each resource that only its type suggests

    def finish(self, **settings: object) -> YamlNode:
        """Return the generated role with these settings. Call it after the last change to `resources`."""
        return merge_nodes(self.entry, to_yaml_node({"resources": self.resources, **settings}, self.place))

    def choose(self, name: str, kind: str, identity: str = "", *keys: str) -> str:
        """Return the role's own resource of this type. `name` is the generated one.

        `identity`: the value that it has in the private properties `keys`, such as the name of its service.
        """
        matching = []
        others = []
        for each in self.list_of_type(kind):
            stated = [str(item.value) for key in keys if (item := self.find_private(each, key))]
            # Without the property, the resource's name can tell, as in `Network Name (SQLPROD)` or `Sales_SALESLSN`.
            if identity and find_name(identity, stated or (each, *re.split("[ ()_]", each))):
                matching.append(each)
            elif kind == ResourceType.NETWORK_NAME:
                if self._is_free(each) and (not stated or self._list_users(each)):
                    others.append(each)
            elif not stated and (alike(each, kind) or not (identity and self.is_untyped(each))):
                others.append(each)

        if self.is_used(name):
            matching = others = []
        is_guess = identity and not matching
        if is_guess and others[1:] and kind == ResourceType.GENERIC_SERVICE:
            self.entry.warn(
                name,
                f"any of {', '.join(others)} could be the service {identity}; "
                "give each its 'ServiceName' under 'parameters'",
            )
            others = []
        fix = "give it that name, or list both under 'resources'" if is_guess else ""
        return self._take(name, (matching + others)[:1], fix)[0]

    def add(self, name: str, kind: str, depends_on: Sequence[object] = (), **private: str) -> JsonObject:
        """Generate a resource, and return its entry. The file's own value of a private property replaces this one."""
        if find_name(name, self.resources):
            problem = f"duplicate resource {quoted(name)}; a role's network name takes the role's name"
            raise self.source.fail(self.place, f"{problem}, and each disk and service needs a name of its own")

        # The alternatives of a network name are the file's to arrange, and a machine's configuration keeps its disks.
        listed = self._get_listed(name)
        if listed.get("depends_on") and kind not in (ResourceType.NETWORK_NAME, ResourceType.VIRTUAL_MACHINE):
            for each in filterfalse(self.is_used, map(str, depends_on)):
                problem = f"nothing depends on {quoted(each)}, because 'depends_on' of {quoted(name)} omits it"
                self.entry.warn(each, f"{problem}; add it there, or list it under 'resources' if that is intended")

        properties = {key: text for key, text in private.items() if text and not self._check_stated(name, key, text)}
        # A pasted Name, which is the resource's own, must not override the generated computer name.
        section = (
            "parameters" if "Name" in properties and get_section(listed, "properties").get("Name") else "properties"
        )
        entry = self.resources[name] = {
            "type": str(kind),
            "depends_on": list(depends_on),
            section: properties,
            GUESSED: self._guesses.get(name),
        }
        return entry

    def add_disks(self, stated: YamlNode | None, default: str = "") -> list[str]:
        """Add the disks in `disks:`, or else the role's own, or else the default one. Return their names."""
        if stated:
            disks = list(self.source.unique(stated, "disk"))
        else:
            free = list(filter(self._is_free, self.list_of_type(*DISK_TYPES)))
            disks = self._take(default, free, "list the instance's disks under 'disks'")
        for disk in disks:
            self.add(disk, ResourceType.PHYSICAL_DISK)
        return disks

    def choose_addresses(
        self, stated: YamlNode | None, naming: Callable[[int, str], str], default: str = ""
    ) -> dict[str, str]:
        """Return the role's own address resources, each with its address or an empty string.

        `stated`: the key `address`. `naming` gives the generated name for a number and an address.
        `default`: the resource to generate if the file has no address at all.
        """
        listed = {each: self._read_address(each) for each in self.list_of_type(*CLIENT_ADDRESSES)}
        free = list(filter(self._is_free, listed))
        if not stated:
            return {each: self._read_address(each) for each in self._take(default, free, "set 'address'")}

        # An address goes to the resource that has it, or else to one that has none, or else to a generated one.
        by_address = {address: each for each, address in listed.items()}
        blank = (each for each in free if not listed[each])
        items = as_item_list(stated)
        addresses = {}
        for number, item in enumerate(items, 1):
            try:
                ip_address(item.value)
            except ValueError:
                problem = f"{quoted(item.value)} is not an IP address; write one such as 10.0.0.21"
                raise self.source.fail(item, problem) from None
            addresses[by_address.get(item.value) or next(blank, naming(number, item.value))] = item.value
        if len(addresses) < len(items) or not addresses.keys() >= set(free):
            problem = "'address' must list each of the role's own IP address resources once, in their order"
            raise self.source.fail(stated, f"{problem}; correct it, or give the addresses only under 'resources'")
        return addresses

    def add_network_name(self, name: str, addresses: dict[str, str], **private: str) -> None:
        """Add a network name and its addresses."""
        subnets = {each: self._find_subnet(each, address) for each, address in addresses.items()}
        profile = RELEASES.get(str(get_value(self.cluster, "release")), get_value(self.cluster, "profile"))
        is_or = len(set(subnets.values())) > 1 and profile != Profile.NT4  # it is new in Server 2008 (fact 219)

        # An address of another subnet starts offline, unless the file arranges the addresses itself.
        is_arranged = "depends_on" in self._get_listed(name).value or any(
            key in self._get_listed(each).value for each in addresses for key in ("state", "possible_owners")
        )
        local: dict[str, str] = {}  # by type, because an IPv4 and an IPv6 address are online together
        for each, address in addresses.items():
            usual_type = ResourceType.IPV6_ADDRESS if ":" in address else ResourceType.IP_ADDRESS
            kind = get_value(self._get_listed(each), "type", usual_type)
            entry = self.add(each, kind, Address=address)
            if local.setdefault(kind, subnets[each]) != subnets[each] and is_or and not is_arranged:
                entry |= {"state": "Offline", UNPLACED: True}

        self.add(name, ResourceType.NETWORK_NAME, [list(addresses)] if is_or else list(addresses), **private)

    def is_used(self, name: str) -> bool:
        """Whether the file lists a resource of this name in the role, or a dependency on it."""
        return bool(find_name(name, self.listed) or self._list_users(name))

    def list_of_type(self, *kinds: str) -> list[str]:
        """Return the listed resources that can replace a generated one of these types."""
        if self.replaced is None:
            return []
        return [
            each
            for each in self.listed
            if get_type(self._get_listed(each)) in kinds
            or (self.is_untyped(each) and find_name(find_type_name(each), kinds))
        ]

    def is_untyped(self, name: str) -> bool:
        """Whether nothing says what an entry of a short role is. Elsewhere, it has always been a Generic Service."""
        is_typed = self._get_listed(name).value.keys() & {"type", "disk"} or self.find_private(name, "ServiceName")
        return self.is_short and not is_typed

    def find_private(self, name: str, key: str, *, is_generated: bool = False) -> YamlNode | None:
        """Return a private property that the file states for a resource. `is_generated`: there is another value."""
        for section in ("parameters", "properties"):
            stated = get_section(self._get_listed(name), section)
            item = stated.get(find_name(key, stated.value) or key)
            may_be_pasted = key == "Name" and section == "properties"
            if item and item.value and not (may_be_pasted and is_own_name(item.value, name, has_other=is_generated)):
                return item
        return None

    def _get_listed(self, name: str) -> YamlNode:
        return get_section(self.stated, "resources", name)

    def _take(self, default: str, own: list[str], fix: str = "") -> list[str]:
        """Return the role's own resources of one kind. The generated one stays if there is no other, or it is used.

        `fix`: how the file can settle the choice, if only their type suggests them. A listed dependency also does.
        """
        own = [each for each in own if not find_name(each, [default])]
        if own and self.replaced is not None:
            self.replaced.append(default)
        if default and (not own or self.is_used(default)):
            own.insert(0, default)
        elif default and fix:
            text = f"{{}} takes the place of the generated {default}. To confirm or correct this, {fix}"
            self._guesses |= {each: text for each in own if set(self._own).isdisjoint(self._list_users(each))}
        self._own += own
        return own

    def _list_users(self, name: str) -> list[str]:
        """Return the listed resources that depend on this one."""
        return [
            each
            for each in self.listed
            for entry in entries(self._get_listed(each).get("depends_on"))
            if find_name(name, (provider.value for provider in chain(*split_dependency(entry, self.listed))))
        ]

    def _is_free(self, name: str) -> bool:
        """Whether one of the role's own resources depends on this one, or nothing does that has data of its own."""
        # A mount point and a shadow copy task depend on a disk whose data belongs to another resource.
        sharing = self.list_of_type(*DISK_TYPES, ResourceType.SHADOW_COPY_TASK)
        users = [each for each in self._list_users(name) if each not in sharing]
        return not users or any(find_name(each, self._own) for each in users)

    def _check_stated(self, name: str, key: str, expected: str) -> bool:
        """Return whether the file states a private property. Report it if it contradicts what the role follows from."""
        item = self.find_private(name, key, is_generated=True)
        if item and not find_name(str(item.value), (expected, expected[:_NETBIOS_LENGTH])):
            origin = _ORIGINS.get(key, "listener" if "listener" in self.place.keys else "network_name")
            problem = f"{key} is {quoted(item.value)}, but '{origin}' is {quoted(expected)}; use the same value in both"
            if not IS_TOKEN.get():
                raise self.source.fail(item, problem)
        return item is not None

    def _read_address(self, name: str) -> str:
        """Return the stated address of a resource, or else the one in its name, as in `IP Address 10.0.0.21`."""
        if item := self.find_private(name, "Address"):
            return str(item.value)
        return "".join(re.findall(r"(?<![\d.])\d+\.\d+\.\d+\.\d+$", name))

    def _find_subnet(self, name: str, address: str) -> str:
        """Return a label that is the same for two addresses if the file shows that they are in one subnet."""
        if declared := find_network(self.source, self.cluster, address):
            return declared.lower()
        if mask := self.find_private(name, "SubnetMask"):
            with suppress(ValueError):
                return str(ip_interface(f"{address}/{mask.value}").network)
        network = self.find_private(name, "Network")
        return str(network.value).lower() if network else name


def get_section(item: YamlNode, *path: str) -> YamlNode:
    """Return the mapping below these case-insensitive keys. It is empty if the file has none."""
    for key in path:
        child = item.get(key) or item.get(find_name(key, item.value) or key)
        item = NO_SETTINGS if child is None or child.value is None else child
    return item


def get_type(resource: YamlNode) -> str:
    """Return the stated type of a resource. A vendor's disk counts as a Physical Disk."""
    if get_value(resource, "disk"):
        return ResourceType.PHYSICAL_DISK
    return str(get_value(resource, "type", ResourceType.GENERIC_SERVICE))
