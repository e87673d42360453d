"""What a script finds where it runs: the names of the cluster, its node, and the files beside it."""

from __future__ import annotations

import re
from pathlib import PureWindowsPath

from msgspec import Struct

from failsim.cluster.plan import ClusterPlan
from failsim.commands.arguments import CommandError, Files, Names, show
from failsim.commands.requests import CompareKeys, QueryKey
from failsim.commands.services import running_services
from failsim.registry import EMPTY, HiveError, KeyPath, KeyTree, physical, read_hive
from failsim.registry.placeholders import NOT_COLLECTED, PLACEHOLDER, is_placeholder
from failsim.registry.reg_text import RegFile, RegTextError, import_reg
from failsim.shells.filesystem import Beside, Content, Disks, Written, bytes_of
from failsim.shells.inputs import Inputs
from failsim.shells.known_keys import HIDDEN_DATA, Described
from failsim.shells.reasons import CORRECT_NAME, FILE_NOT_FOUND, SUPPLY_FILE, Reason, prefixed
from failsim.shells.windows_defaults import FOLDER, has_file
from failsim.text import WESTERN

CONFIRMS = re.compile(r"\b(?:y(?:es)?\s*(?:/|or|,)\s*n(?:o)?|continue|proceed|sure|press)\b", re.IGNORECASE)
"""Questions that whoever runs a script answers with yes; what else it asks for, nobody knows here."""


OTHER_PROVIDER = re.compile(r"(?!filesystem::)(?:[\w.]+\\)?\w{2,}:", re.IGNORECASE)
"""A path on a PowerShell drive that has no drive letter, such as `Cert:`, or one that names its provider."""


class Surroundings(Struct, frozen=True):
    """`files`: the bytes of those beside the script that it names, by their names in small letters, without a path.

    They are on every node (assumed: whoever runs it there has them there). `registry`: the node's as a scenario lists
    it; None: there is no more than a script finds.
    `code_page`: that of files in ANSI. `several`: the text is one of several, of which others may leave files for it.
    `knows_time`: the scenario states the time of day.
    `inputs`: what the user supplies. `collected`: as `ClusterPlan.collected`.
    """

    names: Names
    node: str
    files: dict[str, bytes] = {}
    registry: KeyTree | None = None
    code_page: int = WESTERN
    several: bool = False
    inputs: Inputs = Inputs()
    knows_time: bool = True
    collected: dict[str, tuple[KeyPath, ...]] = {}

    def readers(self, disks: Disks, node: str) -> Files:
        """How commands that run on this node read files: None is for one that the world has written, or nobody.

        They raise CommandError for one that is not what it should be.
        """

        def reg(name: str) -> RegFile | None:
            content = self.held(name, disks, node)
            if isinstance(content, Written) and content.unknown:
                raise CommandError(prefixed(f"the content of {show(name)}", content.unknown))
            text = bytes_of(content)
            try:
                return None if text is None else import_reg(text, code_page=self.code_page)
            except RegTextError as error:
                raise CommandError(f"{show(name)}, line {error.line}: {error.message}") from None

        def tree(name: str) -> KeyTree | None:
            text = bytes_of(self.held(name, disks, node))
            try:
                return None if text is None else read_hive(text)
            except HiveError as error:
                raise CommandError(f"file {show(name)} is not a readable registry hive: {error}") from None

        return Files(reg, tree)

    def held(self, path: str, disks: Disks, node: str) -> Content:
        """What a file holds, by the name that it has on this node; None: it is not there, as far as anybody knows."""
        data = self.data(path)
        place = disks.known(path, node, beside=data is not None)
        if place is not None:
            return disks.files[place]
        return None if data is None else Beside(data, self.code_page)

    def described(self, node: str | None = None) -> Described:
        """The known part of a node's registry; by default, of the node on which the script runs."""
        listed = EMPTY if self.registry is None else self.registry
        return Described(listed, tuple(self.names.services), self.collected.get(node or self.node))

    def has_key(self, key: KeyPath, node: str | None = None) -> bool | None:
        """Whether a node has a key that is in no registry here; None: nobody knows."""
        return self.registry is not None and self.described(node).has_key(physical(key))

    def has_more(self, key: KeyPath, node: str | None = None) -> bool:
        """Whether a key may have values and keys that the scenario does not describe."""
        return self.registry is not None and self.described(node).has_more(physical(key))

    def finds(
        self, asked: QueryKey | CompareKeys, *, found: bool, node: str | None = None, output: str = ""
    ) -> tuple[bool | None, str]:
        """Whether `reg query` finds something, or `reg compare` gives the simulated result; None: unknown.

        The text is the reason for whatever depends on the rest of its output; empty: it prints nothing else.
        `found` and `output`: the result on the simulated registry, when it is typed on `node`.
        """
        if isinstance(asked, CompareKeys):
            for side in (asked.left, asked.right):
                where = side.node or node
                if self.has_more(side.key, where) if found else self.has_key(side.key, where) is not False:
                    return None, self.described(where).reason(physical(side.key))
                if found and self._hides_data(side.key, asked.name):
                    return None, HIDDEN_DATA
            return found, ""
        key, node = asked.target.key, asked.target.node or node
        more, why = self.has_more(key, node), self.described(node).reason(physical(key), asked.name or "")
        if asked.search is not None and asked.search.data and self._hides_data(key, asked.name):
            return found or None, HIDDEN_DATA
        if found:
            rows = [row for row in output.splitlines() if "REG_" in row]
            unread = all(NOT_COLLECTED in row for row in rows)
            if unread and ((rows and asked.name is not None) or self.described(node).may_lack(physical(key))):
                return None, why
            if more and (asked.name is None or asked.search is not None or asked.recurse):
                return True, why
            return True, HIDDEN_DATA if PLACEHOLDER.search(output) else ""
        there = self.has_key(key, node)
        if there and asked.name is None and asked.search is None:
            return True, why
        return (None, why) if there is None or more else (False, "")

    def _hides_data(self, key: KeyPath, name: str | None) -> bool:
        """Whether a value of this name (None: any) in or below the key is a placeholder."""
        tree = None if self.registry is None else self.registry.at(physical(key))
        return tree is not None and any(
            is_placeholder(value) and (name is None or name.lower() == held.lower())
            for _, below in tree.walk()
            for held, value in below.values.items()
        )

    def has(self, path: str, disks: Disks, node: str) -> bool | None:
        """Whether there is such a file or folder on this node; None: nobody knows here."""
        if OTHER_PROVIDER.match(path):
            return None
        if disks.known(path, node) is not None or self.data(path) is not None:
            return self.held(path, disks, node) is not None
        folder = path.strip('"').replace("/", "\\").rstrip("\\").lower()
        found = has_file(folder)
        if found or (found is False and not self.several):
            return found
        # One without a path would lie beside the script, where everything is known.
        beside = not PureWindowsPath(path).anchor or folder.startswith(FOLDER.lower())
        return False if (beside and "*" not in path and "?" not in path) or disks.elsewhere(path, node) else None

    def missing(self, path: str, disks: Disks, node: str) -> str:
        """Why a command finds no such file on this node; empty: it may be there."""
        if self.held(path, disks, node) is not None:
            return ""
        other = disks.elsewhere(path, node)
        if other:
            why = f"{show(path)} was written on {other} and is not on {node}"
            return Reason(why, f"copy the file to {node} before this command", FILE_NOT_FOUND)
        if disks.known(path, node) is not None:
            why = f"{show(path)} was deleted by an earlier command"
            return Reason(why, "delete the file after this command, not before it", FILE_NOT_FOUND)
        return Reason(f"file {show(PureWindowsPath(path).name)} not found", SUPPLY_FILE, FILE_NOT_FOUND)

    def astray(self, machine: str) -> str:
        """Why a name leads to no node."""
        if self.names.machine(machine) is None:
            return Reason(f"{show(machine)} is not a node or a network name of this cluster", CORRECT_NAME)
        why = f"{show(machine)} is unreachable because its Network Name resource is not online"
        return Reason(why, "use the name of a node, or bring that resource online first")

    def data(self, name: str) -> bytes | None:
        """The bytes of a file that lies beside the script, by whatever path it is named."""
        return self.files.get(PureWindowsPath(name.strip('" ')).name.lower())


def names_of(plan: ClusterPlan) -> Names:
    """What a cluster has, for commands that name it."""
    services = {}
    for name in plan.resources:
        services[plan.service_name(name)] = name
    named = (plan.nodes, tuple(plan.groups), tuple(plan.resources), services, tuple(plan.network_names))
    return Names(*named, plan.name, running_services(plan))
