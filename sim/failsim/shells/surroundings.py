"""What a script finds where it runs: the names of the cluster, its node, and the files beside it."""

from __future__ import annotations

import re
from pathlib import PureWindowsPath

from failsim.cluster.plan import ClusterPlan
from failsim.registry import HiveError, KeyPath, KeyTree, physical, read_hive
from failsim.registry.reg_text import RegFile, RegTextError, import_reg
from failsim.scenario.command import CompareKeys, QueryKey
from failsim.scenario.words import CommandError, Files, Names, show
from failsim.shells import windows
from failsim.shells.disks import Beside, Content, Disks, Written, bytes_of
from failsim.shells.inputs import Inputs
from failsim.shells.windows import FOLDER, has_file
from failsim.text import WESTERN
from msgspec import Struct

CONFIRMS = re.compile(r"\b(?:y(?:es)?\s*(?:/|or|,)\s*n(?:o)?|continue|proceed|sure|press)\b", re.IGNORECASE)
"""Questions that whoever runs a script answers with yes; what else it asks for, nobody knows here."""


WHETHER_THERE = "of which nobody knows here whether it is there"
"""How what depends on a file ends."""


class SyntaxProblem(ValueError):  # noqa: N818 - what is wrong with a text, not with the program
    """The text is no script: what is wrong, and at which character."""

    def __init__(self, problem: str, offset: int) -> None:
        self.problem = problem
        self.offset = offset
        super().__init__(problem)


class Surroundings(Struct, frozen=True):
    """`files`: the bytes of those beside the script that it names, by their names in small letters, without a path.

    They are on every node (assumed: whoever runs it there has them there). `registry`: the node's as a scenario lists
    it; None: there is no more than a script finds.
    `code_page`: that of files in ANSI. `several`: the text is one of several, of which others may leave files for it.
    `inputs`: what the user supplies.
    """

    names: Names
    node: str
    files: dict[str, bytes] = {}
    registry: KeyTree | None = None
    code_page: int = WESTERN
    several: bool = False
    inputs: Inputs = Inputs()

    def readers(self, disks: Disks, node: str) -> Files:
        """How commands that run on this node read files: None is for one that the world has written, or nobody.

        They raise CommandError for one that is not what it should be.
        """

        def reg(name: str) -> RegFile | None:
            content = self.held(name, disks, node)
            if isinstance(content, Written) and content.unknown:
                raise CommandError(f"what {show(name)} holds {content.unknown}")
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
                raise CommandError(f"file {show(name)} is no hive that can be read: {error}") from None

        return Files(reg, tree)

    def held(self, path: str, disks: Disks, node: str) -> Content:
        """What a file holds, by the name that it has on this node; None: it is not there, as far as anybody knows."""
        data = self.data(path)
        place = disks.known(path, node, beside=data is not None)
        if place is not None:
            return disks.files[place]
        return None if data is None else Beside(data, self.code_page)

    def has_key(self, key: KeyPath) -> bool | None:
        """Whether a node has a key that is in no registry here; None: nobody knows."""
        if self.registry is None:
            return False
        return windows.has_key(physical(key), self.registry, self.names.services)

    def has_more(self, key: KeyPath) -> bool:
        """Whether a key may have values and keys that no scenario lists."""
        return self.registry is not None and windows.has_more(physical(key))

    def finds(self, asked: QueryKey | CompareKeys, *, found: bool) -> tuple[bool | None, str]:
        """Whether `reg query` finds something, or `reg compare` both keys; None: nobody knows. And what depends on what
        else it may say, ends in this; empty: it says no more. `found`: whether it does in what the scenario lists.
        """
        if isinstance(asked, CompareKeys):
            keys = (asked.left.key, asked.right.key)
            missing = next((key for key in keys if not found and self.has_key(key) is not False), None)
            return (found, "") if missing is None else (None, windows.not_listed(physical(missing)))
        key, more = asked.target.key, self.has_more(asked.target.key)
        why = windows.not_listed(physical(key), asked.name or "")
        if found:
            return True, why if more and (asked.name is None or asked.search is not None) else ""
        there = self.has_key(key)
        if there and asked.name is None and asked.search is None:
            return True, why
        return (None, why) if there is None or (there and more) else (False, "")

    def has(self, path: str, disks: Disks, node: str) -> bool | None:
        """Whether there is such a file or folder on this node; None: nobody knows here."""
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
            return f"{show(path)} was written on {other} and is not on {node}; copy it there first"
        if disks.known(path, node) is not None:
            return f"{show(path)} was deleted before"
        return f"there is no file {show(PureWindowsPath(path).name)} beside the procedure; put it there"

    def astray(self, machine: str) -> str:
        """Why a name leads to no node."""
        if self.names.machine(machine) is None:
            return f"{show(machine)} is no node of this cluster, and no Network Name has it"
        return f"{show(machine)} leads nowhere now: its Network Name is not online"

    def data(self, name: str) -> bytes | None:
        """The bytes of a file that lies beside the script, by whatever path it is named."""
        return self.files.get(PureWindowsPath(name.strip('" ')).name.lower())


def names_of(plan: ClusterPlan) -> Names:
    """What a cluster has, for commands that name it."""
    services = {}
    for name in plan.resources:
        services[plan.service_name(name)] = name
    return Names(plan.nodes, tuple(plan.groups), tuple(plan.resources), services, tuple(plan.network_names))
