"""Registry contents at any time, both as a page shows them and as computed from the history's JSON lines.

The computation uses neither the ledger nor the page. A place is named after its column on the page. A cell is a key
path and a value name, both in upper case; the name None stands for the key itself.
"""

from __future__ import annotations

import json
from collections.abc import Iterator
from typing import TYPE_CHECKING, Any

from failsim.registry import Value

if TYPE_CHECKING:
    from playwright.sync_api import Page

Cell = tuple[str, str | None]
Tree = dict[Cell, object]
"""Values as JSON has them; a key holds True."""

READ = """() => Array.from(document.querySelectorAll("table.values"), (table) => {
    const columns = Array.from(table.querySelectorAll("thead th:not(.name) bdi"), (head) => head.textContent);
    let key = null;
    return Array.from(table.querySelectorAll("tbody tr"), (row) => {
        const name = row.querySelector("th bdi").textContent;
        if (row.className === "key") key = name;
        const cells = Array.from(row.querySelectorAll("td[data-place]"), (cell) => cell.className === "outside" ? null
            : cell.classList.contains("absent") ? "absent" : cell.querySelector(".data").textContent);
        return [key, row.className === "itself" ? null : name, cells.map((text, at) => [columns[at], text])];
    });
}).flat()"""


def shown(page: Page) -> dict[tuple[str, Cell], str]:
    """By heading of the column and cell: what the page shows there."""
    found = {}
    for key, name, columns in page.evaluate(READ):
        for column, text in columns:
            if text is not None:
                column = column.partition(" of HKLM")[0]  # which key it is, where a resource has several
                found[column, (key.upper(), None if name is None else name.upper())] = text
    return found


def folds(lines: bytes) -> Iterator[dict[str, Tree]]:
    """After each event, the cells of every node and image, by the heading under which a page shows them."""
    state: Any = None
    for line in lines.splitlines():
        event = json.loads(line)
        if event["kind"] == "begin":
            state = _State(event)
        else:
            state.take(event)
        yield state.places()


class _State:
    def __init__(self, begin: dict[str, Any]) -> None:
        self.nodes = {node: _flat(tree, "HKLM") for node, tree in begin["registry"].items()}
        self.volatile = {path for tree in begin["registry"].values() for path in _volatile(tree, "HKLM")}
        self.setup = {node: dict(tree) for node, tree in self.nodes.items()}
        self.flushed = {node: dict(tree) for node, tree in self.nodes.items()}
        self.newest: dict[tuple[str, str], tuple[int, Tree]] = {}
        self.before: dict[tuple[str, str], tuple[int, Tree]] = {}
        self.saving: dict[int, Tree] = {}
        self.merging: dict[tuple[str, str], Tree] = {}
        for each in begin["checkpoints"]:
            owner = begin["resources"][each["resource"]]["node"]
            tree = self._stored(self.nodes[owner], each["key"])
            self.newest[each["resource"], each["key"]] = each["version"], tree

    def places(self) -> dict[str, Tree]:
        images: dict[str, Tree] = {}
        for (resource, _), (_, tree) in self.newest.items():
            images.setdefault(f"Checkpoint of {resource}", {}).update(tree)
        return {name: dict(tree) for name, tree in {**self.nodes, **images}.items()}

    def take(self, event: dict[str, Any]) -> None:
        name = str(event.get("resource")), str(event.get("key"))
        match event["kind"]:
            case "write" if not event["rejected"] and not event["key"].upper().startswith("HKLM\\CLUSTER"):
                _change(self.nodes[event["node"]], event["key"], event)
            case "merged":
                merged = dict(self.newest[name][1])
                for each in event["changes"]:
                    _change(merged, f"HKLM\\{each['key']}", each)
                self.merging[name] = merged
            case "save-started" if event["trigger"] == "merge":
                self.saving[event["id"]] = self.merging.pop(name)
            case "save-started":
                self.saving[event["id"]] = self._stored(self.nodes[event["node"]], event["key"])
            case "saved":
                if name in self.newest:
                    self.before[name] = self.newest[name]
                self.newest[name] = event["version"], self.saving.pop(event["save"])
            case "restored":
                images = [self.newest.get(name), self.before.get(name)]
                tree = next(image[1] for image in images if image is not None and image[0] == event["version"])
                node = self.nodes[event["node"]]
                for cell in list(_below(node, _full(event["key"]))):
                    del node[cell]
                _parents(node, _full(event["key"]))
                node.update(tree)
            case "image-damaged":
                self.newest.pop(name)
                if event["left"] is not None:
                    self.newest[name] = self.before.pop(name)
            case "checkpoint-removed":
                self.newest.pop(name, None)
                self.before.pop(name, None)
            case "hive-flushed":
                self.flushed[event["node"]] = dict(self.nodes[event["node"]])
            case "hive-reverted":
                back = self.setup if event["to"] == "setup" else self.flushed
                self.nodes[event["node"]] = self._lasting(back[event["node"]])
                self.flushed[event["node"]] = dict(self.nodes[event["node"]])

    def _stored(self, node: Tree, key: str) -> Tree:
        return self._lasting({cell: node[cell] for cell in _below(node, _full(key))})

    def _lasting(self, tree: Tree) -> Tree:
        """Without the keys that the machine forgets."""
        gone = [path for path in self.volatile if (path, None) in tree]
        return {cell: value for cell, value in tree.items() if not any(_under(cell[0], path) for path in gone)}


def text_of(value: object) -> str:
    """How a page shows it."""
    return "present" if value is True else Value.from_exact(value).show()


def _full(key: str) -> str:
    """The path of a checkpoint's key, where it really lies."""
    path = f"HKLM\\{key}".upper()
    return path.replace("HKLM\\SYSTEM\\CURRENTCONTROLSET", "HKLM\\SYSTEM\\CONTROLSET001")


def _under(path: str, above: str) -> bool:
    return path == above or path.startswith(above + "\\")


def _below(tree: Tree, key: str) -> Iterator[Cell]:
    return (cell for cell in tree if _under(cell[0], key))


def _parents(tree: Tree, key: str) -> None:
    names = key.split("\\")
    for depth in range(1, len(names) + 1):
        tree["\\".join(names[:depth]), None] = True


def _change(tree: Tree, key: str, change: dict[str, Any]) -> None:
    path, name = key.upper(), change["value"]
    if change["change"] == "delete":
        doomed = list(_below(tree, path)) if name is None else [(path, name.upper() or "(DEFAULT)")]
        for cell in doomed:
            tree.pop(cell, None)
        return
    _parents(tree, path)
    if name is not None:
        tree[path, name.upper() or "(DEFAULT)"] = change["data"]


def _flat(key: dict[str, Any], path: str) -> Tree:
    found: Tree = {(path.upper(), None): True}
    for name, value in key.get("values", {}).items():
        found[path.upper(), name.upper() or "(DEFAULT)"] = value
    for name, child in key.get("keys", {}).items():
        found.update(_flat(child, f"{path}\\{name}"))
    return found


def _volatile(key: dict[str, Any], path: str) -> Iterator[str]:
    if key.get("volatile"):
        yield path.upper()
    for name, child in key.get("keys", {}).items():
        yield from _volatile(child, f"{path}\\{name}")
