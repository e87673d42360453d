"""Random clusters with a simulated history, and with edits planted at the end for the collector to find."""

from __future__ import annotations

import random
from typing import Any

import yaml
from msgspec.structs import replace

import failsim
from failsim.driver.run import ActiveRun
from failsim.history import events
from failsim.history.events import AnyEvent
from failsim.registry import EMPTY, KeyPath, KeyTree, Value, as_typed, diff
from failsim.simulated.run import start_run
from tests.inventory.collected import Found

VENDOR = KeyPath.parse(r"SOFTWARE\Contoso")
SERVICES = KeyPath.parse(r"SYSTEM\ControlSet001\Services")
DATA = {
    "": Value.sz('a "quoted" C:\\path\\'),
    "Text": Value.sz("€ ü \U0001f600"),
    "Lines": Value.sz("one\r\ntwo\t"),
    "Empty": Value.sz(""),
    "Path": Value.expand_sz(r"%SystemRoot%\Contoso"),
    "List": Value.multi_sz(["one", "two words"]),
    "Nothing": Value.multi_sz([]),
    "Big": Value.qword(2**63 + 5),
    "Blob": Value.binary(bytes(range(32)) + bytes(range(128, 256)) + bytes(96)),
    "No bytes": Value.none(),
    "Old order": Value.dword_big_endian(7),
    "Huge": Value.dword(2**32 - 1),
    'A "name" \\ = [x]': Value.dword(0),
    "Password": Value.sz("hunter2"),
    "Connection": Value.sz("Server=db;Uid=app;Pwd=hunter2"),
}
"""One value for each way in which `.reg` text holds them; the last two are secrets."""


QUORUMS = [
    {"model": "NodeAndDiskMajority", "witness": "Disk Q"},
    {"model": "NodeAndFileShareMajority", "witness": r"\\SERVER\Witness"},
    {"model": "DiskOnly"},
]
"""With each of these, a two-node cluster survives the loss of a node."""
EDITS = [
    ("add", "", "Port"),
    ("add", "", "New one"),
    ("add", "", "Client secret"),
    ("add", r"\Sub\Deep", "Port"),
    ("add", r"\Not\there", "Port"),
    ("delete", "", "Port"),
    ("delete", r"\Sub\Deep", "Port"),
]
"""Commands, with a key below the checkpointed one and a value, which no service writes."""


class Lived:
    """A cluster whose groups were on every node: services wrote, a node crashed, and somebody edited where none ran.

    `expected` are the findings: the edits that no restore has undone since, and what was planted at the end. `owners`:
    where each resource is. `down`: a node that is not up any more.
    """

    def __init__(self, seed: int) -> None:
        self.rng = random.Random(seed)
        self.nodes = [f"NODE{number}" for number in range(1, self.rng.randint(2, 4) + 1)]
        self.groups: dict[str, Any] = {}
        self.steps: list[dict[str, Any]] = []
        self.edits: set[Found] = set()
        self.trees = dict.fromkeys(self.nodes, EMPTY)
        self.possible: dict[str, list[str]] = {}
        self.owners: dict[str, str] = {}
        names = [f"App {number}" for number in range(self.rng.randint(1, 4))]
        for name in names:
            self._role(name)
        self._tour(names)
        for name in names:
            self._edit(name, 0.6)
        settled = {name: self._settle(name) for name in names}
        planted = {each for each in settled.values() if each} | self._uncovered(names)
        spare = [node for node in self.nodes[1:] if node not in self.owners.values()]
        self.down = self.rng.choice(spare) if len(self.nodes) > 2 and spare and self.rng.random() < 0.3 else None
        if self.down:
            self.steps.append({"at": "+1min", "fault": "crash", "node": self.down})
        self.run, self.history = self._lived()
        planted |= {each for each in self.edits if self._stands(each) and not settled[str(each[1])]}
        self.expected = {each for each in planted if each[4] != self.down}
        for name in names:
            if not settled[name]:
                for node in set(self.possible[name]) - {self.down, self.owners[name]}:
                    self._expect_differences(name, node)

    def _role(self, name: str) -> None:
        """A group with a service that has a checkpoint, perhaps one that depends on it, and perhaps not every node."""
        rng, key = self.rng, VENDOR / name
        tree = KeyTree.built(rng.sample(sorted(DATA.items()), 6)).with_value(("Sub",), "Round", Value.dword(0))
        tree = tree.with_value(("Sub", "Deep"), "Port", Value.dword(80)).with_value((), "Port", Value.dword(80))
        service = KeyTree.built([("ImagePath", Value.expand_sz(r"%ProgramFiles%\x.exe")), ("Start", Value.dword(3))])
        for node in self.nodes:
            self.trees[node] = self.trees[node].with_key(key, tree).with_key(SERVICES / name, service)
        self.possible[name] = self.nodes if rng.random() < 0.7 else sorted(rng.sample(self.nodes, 2))
        resource = {"type": "Generic Service", "checkpoints": [str(key)], "properties": {"ServiceName": name}}
        resource["possible_owners"] = list(self.possible[name])
        agent = {"depends_on": [name], "possible_owners": list(self.possible[name])}
        resources = {name: resource, f"Agent of {name}": agent} if rng.random() < 0.4 else {name: resource}
        self.groups[f"Role of {name}"] = {"owner": self.possible[name][0], "resources": resources}
        self.owners[name] = self.possible[name][0]

    def _do(self, on: str, command: str) -> None:
        self.steps.append({"at": "+1min", "on": on, "do": command})

    def _move(self, name: str, node: str) -> None:
        if node != self.owners[name]:
            self._do(self.nodes[0], f'Move-ClusterGroup "Role of {name}" -Node {node}')
            self.owners[name] = node

    def _tour(self, names: list[str]) -> None:
        """Every group was everywhere, each time with something new; one node crashes with all that it has."""
        rounds = [(name, node) for name in names for node in self.possible[name]]
        self.rng.shuffle(rounds)
        crash = self.rng.randrange(len(rounds)) if self.rng.random() < 0.5 else None
        for number, (name, node) in enumerate(rounds, 1):
            self._move(name, node)
            self._do(node, f'reg add "HKLM\\{VENDOR / name}\\Sub" /v Round /t REG_DWORD /d {number} /f')
            self._edit(name, 0.2)
            if number == crash and node != self.nodes[0]:
                self.steps.append({"at": "+1min", "fault": "crash", "node": node})
                self.steps.append({"at": "+5min", "fault": "boot", "node": node})
                self.steps.append({"at": "+5min", "do": "cluster node"})
                for each in (each for each, owner in self.owners.items() if owner == node):
                    self.owners[each] = ""  # wherever it is by now
                    self._move(each, self.rng.choice(self.possible[each]))
        for name in names:
            self._move(name, self.rng.choice(self.possible[name]))

    def _edit(self, name: str, likely: float) -> None:
        """Edits where the resource does not run; those where it never can are nobody's loss."""
        for node in self.nodes:
            if node != self.owners[name] and self.rng.random() < likely:
                command, where, value = self.rng.choice(EDITS)
                data = f"/t REG_DWORD /d {self.rng.randint(81, 99)} " if command == "add" else ""
                self._do(node, f'reg {command} "HKLM\\{VENDOR / name}{where}" /v "{value}" {data}/f')
                if node in self.possible[name]:
                    self.edits.add(("edited", name, f"{(VENDOR / name).hklm}{where}", value, node))

    def _settle(self, name: str) -> Found | None:
        """Perhaps the resource ends offline, or without its key: then nothing is said of edits."""
        key, host, chance = VENDOR / name, self.owners[name], self.rng.random()
        if chance < 0.1:
            self._do(host, f'Stop-ClusterResource "{name}"')
            return "unsettled", name, key.hklm, None, host
        if chance < 0.2:
            self._do(host, f'reg delete "HKLM\\{key}" /f')
            return "missing", name, key.hklm, None, host
        return None

    def _uncovered(self, names: list[str]) -> set[Found]:
        """Perhaps a setting beside the checkpointed ones is not the same everywhere."""
        name = self.rng.choice(names)
        node, host, key = self.rng.choice(self.possible[name]), self.owners[name], SERVICES / name
        if self.rng.random() < 0.5:
            return set()
        self._do(node, f'reg add "HKLM\\{key}" /v Start /t REG_DWORD /d 4 /f')
        others = [other for other in self.possible[name] if other != host and node in (other, host)]
        return {("unprotected", name, as_typed(key), "Start", other) for other in others}

    def _lived(self) -> tuple[ActiveRun, tuple[AnyEvent, ...]]:
        quorum = self.rng.choice(QUORUMS)
        cluster = {"profile": "wsfc", "quorum": quorum, "nodes": self.nodes}
        self.steps[0]["at"] = "1min"
        start = {(VENDOR / name).hklm: {} for name in self.owners}  # the loader looks for them; the trees come below
        document = {
            "scenario": "Lived",
            "cluster": {**cluster, "groups": self.groups},
            "registry": {"all": start},
            "steps": self.steps,
        }
        text = yaml.safe_dump(document, sort_keys=False)
        run = start_run(replace(failsim.loads(text), registry=self.trees))
        return run, run.finish()

    def _expect_differences(self, name: str, node: str) -> None:
        """If the node crashed as the owner, dating its writes needs its logged start and all other logs."""
        crashed = {event.at for event in self.history if isinstance(event, events.Fault) and event.node == node}
        log = [
            event
            for event in self.history
            if isinstance(event, events.ResourceState) and event.resource == name and event.node != self.down
        ]
        starts = [event for event in log if event.state == "Online"]
        if max(event.at for event in log if event.node == node) not in crashed:
            return
        begin = max((event.at for event in starts if event.node == node), default=0)
        if begin and self.down not in self.possible[name]:
            return
        end = min(event.at for event in starts if event.at > begin)

        top = VENDOR / name
        written = {KeyPath((*top.names, *names)): 0 for names, _ in (self.trees[node].at(top) or EMPTY).walk()}
        for event in self.history:
            if isinstance(event, events.Write) and event.node == node and event.at > begin and not event.rejected:
                key = event.key
                while top.covers(key) and key not in written:  # a new key also changes its parent
                    written[key], key = event.at, key.parent
                written[key] = event.at
        copy, truth = (self.run.world.machines[each].registry.root for each in (node, self.owners[name]))
        for change in diff(copy, truth):
            key = KeyPath(change.path)
            if change.name is not None and top.covers(key) and begin < written.get(key, 0) <= end:
                self.expected.discard(("edited", name, key.hklm, change.name, node))
                self.expected.add(("differs", name, key.hklm, change.name, node))

    def _stands(self, edit: Found) -> bool:
        """Whether the resource has not come online there since."""
        _, resource, key, value, node = edit
        edited = came = -1
        for event in self.history:
            match event:
                case events.Write(node=str(where), key=there, value=name, rejected=False) if where == node:
                    edited = event.at if (there.hklm, name) == (key, value) else edited
                case events.ResourceState(node=str(where), resource=online, state="Online") if where == node:
                    came = event.at if online == resource else came
        return edited > came
