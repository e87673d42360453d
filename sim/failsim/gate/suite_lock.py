"""The cluster as its suite accepted it (`cluster.lock`), and the changes since then.

The file has the `cluster:` and `matrix:` that the tests used, also for a collected cluster. So each earlier value is
known, and a test can run again with only some of the changes.

Invariant: the file decides no verdict. To state a default, or to spell a time differently, is no change.
"""

import os
import re
from collections.abc import Iterable, Iterator
from contextlib import suppress
from copy import deepcopy
from dataclasses import dataclass
from itertools import pairwise
from pathlib import Path
from typing import Any

from failsim.cluster.plan import ClusterPlan
from failsim.gate.suite_renames import keep_unambiguous
from failsim.json_types import JsonObject
from failsim.judge.wording import format_duration, join_with_and
from failsim.scenario.loader import of_document, resolve_document
from failsim.scenario.loading.source import Source
from failsim.scenario.model import Scenario
from failsim.scenario.spelling import read_document
from failsim.scenario.suite.policies import read_policies
from failsim.scenario.suite.rows import CLUSTER, PolicyName
from failsim.scenario.suite.subjects import list_roles
from failsim.scenario.suite.table import read_table
from failsim.scenario.times import parse_time
from failsim.scenario.validation import validate_document
from failsim.sql_server.instance import DEFAULT_INSTANCE
from failsim.syntax.sequences import without_key
from failsim.syntax.yaml_document import ScenarioError, read_bytes, to_utf8, to_yaml_node
from failsim.syntax.yaml_writer import write

LOCK_FILE = "cluster.lock"
TABLE_FILE = "roles.csv"

_FORMAT = 1
_HEADER = (
    f"# The accepted cluster. Commit this file; 'failsim init --suite --accept' updates it.\n# format: {_FORMAT}\n"
)
_SQL_SERVER = "sql_server"
_MATRIX = "matrix"
_ROLES = ("groups", "roles", _SQL_SERVER)
_OBJECTS = {"resources": "resource", "networks": "network", "storage": "storage", "sites": "site"}
"""The sections whose keys are names, besides those of `_ROLES`."""

_SECTIONS = ("properties", "parameters", "timing", "node_properties", "replicas")
_WORDS = {
    "resource_online": "the start time",
    "resource_offline": "the stop time",
    "quorum": "the quorum",
    _MATRIX: "the matrix",
}
_PROVENANCE = ("assumed", "inferred", "collected", "init_command")


@dataclass(frozen=True, eq=False)
class Change:
    """One value, or a whole object, at this path in the section. None stands for a missing one.

    A decision, such as to remove a node, has its own `text`, and consists of the changes in `parts`.
    """

    path: tuple[str, ...]
    before: Any
    after: Any
    text: str = ""
    parts: tuple["Change", ...] = ()

    @property
    def role(self) -> str:
        return self.path[1] if self.path[0] in _ROLES else CLUSTER

    @property
    def is_of_role(self) -> bool:
        """Whether it adds or removes a whole role."""
        return self.path[1:] == (self.role,)

    @property
    def may_follow_site(self) -> bool:
        """A site has its own addresses, and storage is replicated only between several."""
        return self.path[-1] == "address" or (self.path[-1] == "replication" and None in (self.before, self.after))

    def mentions(self, names: Iterable[str]) -> bool:
        """Whether one of the names is what it changes, or is only in the old or the new value."""
        differing = set(_list_words(self.before)).symmetric_difference(_list_words(self.after))
        return not differing.union(self.path[1:]).isdisjoint(names)


class Drift:
    """Compares a suite's cluster with its lock. `cluster`: the file, from the folder's parent. Raises ScenarioError."""

    def __init__(self, folder: Path, cluster: str) -> None:
        self.file = folder / LOCK_FILE
        reference = to_yaml_node({"cluster": os.path.join(os.pardir, cluster)})
        self._sections: JsonObject = resolve_document(Source(str(self.file), folder), reference).data()
        self._accepted = current = _flatten(self._sections)
        self.role_count = sum(len(current.get(key, ())) for key in _ROLES)
        self.is_recorded = self.file.is_file()
        self.problem = ""
        self.is_newer = False  # a later release wrote the file
        self.taken: list[Change] = []  # by `update`
        try:
            self._accepted = self._read() if self.is_recorded else current
        except ScenarioError as error:
            self.is_recorded = False
            self.problem = f"the accepted cluster is unreadable: {error}"
        self._plans: list[ClusterPlan | None] = [None, None]
        kept: set[str] = set()  # an entry for a generated role or resource only overrides its values
        with suppress(ScenarioError):  # today's registry may lack a key that the accepted cluster needs
            if self._accepted != current:
                self._plans[:] = old, new = [_load(each).cluster for each in (self.build(()), self._sections)]
                kept = {*old.groups, *old.resources} & {*new.groups, *new.resources}
        self.changes = list(_compare(self._accepted, current, (), kept))
        self.renames = _find_renames(self._accepted, current)
        for old_name, new_name in self.renames.items():
            self._join(("groups", new_name), {old_name, new_name}, f"{old_name}: the role was renamed to {new_name}.")
        self._join_nodes()

    def _join(self, path: tuple[str, ...], names: set[str], text: str, *, with_sites: bool = False) -> None:
        """Make one change of those that mention these names, or follow from a site. Other roles stay apart."""
        parts = tuple(
            each
            for each in self.changes
            if each.mentions(names) or (with_sites and each.may_follow_site)
            if not each.parts and (not each.is_of_role or each.role in names)
        )
        self.changes = [Change(path, names, names, text, parts), *(each for each in self.changes if each not in parts)]

    def _join_nodes(self) -> None:
        """New and removed nodes and sites bring their networks, addresses and places in lists along."""
        old, new = self._plans
        if old is None or new is None:
            return
        before, after = (
            dict.fromkeys(plan.nodes, "node") | dict.fromkeys(plan.sites.values(), "site") for plan in (old, new)
        )
        clauses = [f"the {kind} {name} was removed" for name, kind in before.items() if name not in after]
        clauses += [f"the {kind} {name} is new" for name, kind in after.items() if name not in before]
        if names := before.keys() ^ after.keys():
            networks = (each for each in self.changes if each.path[:-1] == ("networks",) and each.mentions(names))
            names |= {each.path[-1] for each in networks}
            with_sites = set(old.sites.values()) != set(new.sites.values())
            self._join(("nodes",), names, _name_role_of(CLUSTER, join_with_and(clauses)), with_sites=with_sites)

    def _read(self) -> JsonObject:
        file = str(self.file)
        text = to_utf8(read_bytes(self.file, file), file)
        stated = re.search(rb"(?m)^# format: (\d{1,9})", text)
        if stated and int(stated[1]) > _FORMAT:
            self.is_newer = True
            raise ScenarioError(file, 1, 1, "it is from a later release of failsim")
        if re.search(rb"(?m)^<{7} ", text):
            raise ScenarioError(file, 1, 1, "it has a merge conflict")
        document = read_document(text, file)
        validate_document(document, file)
        return _flatten(document.data())

    def build(self, changes: Iterable[Change]) -> JsonObject:
        """Return the sections of the accepted cluster with only these changes. It may be invalid."""
        return without_key(self._sections, _MATRIX) | self._record(changes)

    def _record(self, changes: Iterable[Change]) -> JsonObject:
        """Return those of the sections that the file has."""
        cluster = deepcopy(self._accepted)
        for change in (part for each in changes for part in each.parts or [each]):
            _set_value(cluster, change.path, change.after, is_ordered=change.path[0] in (_SQL_SERVER, _MATRIX))
        entries = cluster.pop(_SQL_SERVER)
        current = _flatten(self._sections)[_SQL_SERVER]
        order = current if entries.keys() == current.keys() else entries  # it selects default disks and addresses
        cluster[_SQL_SERVER] = [entries[name] for name in order]
        matrix = cluster.pop(_MATRIX)
        sections = {"cluster": {key: value for key, value in cluster.items() if value not in ([], {})}}
        return sections | {_MATRIX: matrix} if matrix else sections

    def update(self, role: str | None, *, accept: bool, matches_table: bool) -> dict[Path, bytes]:
        """Return the file, if it changes. A new role needs no `accept`. `role`: the only one to change.

        A suite without a lock gets one only if its table shows no change of the cluster, which would count as accepted.
        """
        # A new role may need a new node, or replace a removed role.
        may_add = not any(each.parts or (each.is_of_role and each.after is None) for each in self.changes)
        selected = (each for each in self.changes if role in (None, each.role))
        taken = self.taken = [each for each in selected if accept or (may_add and each.is_of_role)]
        is_needed = matches_table and not self.is_recorded and (accept or not self.problem)
        if self.is_newer or not (taken or is_needed):
            return {}
        return {self.file: (_HEADER + write(self._record(taken))).encode("utf-8", "surrogatepass")}

    def describe(self) -> dict[Change, str]:
        """Return a sentence for each change of an effective value."""
        return {change: text for change in self.changes if (text := change.text or _describe(change, self._plans))}

    def list_unguarded(self) -> list[str]:
        """Return the roles that the suite's table does not know yet."""
        with suppress(ScenarioError):
            if self.changes or not self.is_recorded:
                table, plan = read_table(self.file.with_name(TABLE_FILE)), _load(self._sections).cluster
                table.match_roles(plan.groups)
                return [role for role in list_roles(plan) if not table.knows(role)]
        return []


def _load(sections: JsonObject) -> Scenario:
    return of_document(to_yaml_node(without_key(sections, _MATRIX)))


def _set_value(section: JsonObject, path: tuple[str, ...], value: object, *, is_ordered: bool) -> None:
    """Unless order matters, a new key comes first, beside lines that rarely change. It then merges across branches."""
    key = path[0]
    below = path[1:]
    if key not in section and not is_ordered:
        others = dict(section)
        section.clear()
        section.update({key: {}} | others)
    if below:
        _set_value(section.setdefault(key, {}), below, value, is_ordered=is_ordered)
    elif value is None:
        del section[key]  # this can leave an empty section, which means the same as none
    else:
        section[key] = value


def _list_words(value: object) -> Iterator[str]:
    if isinstance(value, dict | list):
        for each in (*value, *value.values()) if isinstance(value, dict) else value:
            yield from _list_words(each)
    else:
        yield str(value)


def _find_renames(before: JsonObject, after: JsonObject) -> dict[str, str]:
    """Return the new name of each removed role whose settings exactly one new role has, and no other removed one."""
    old = _list_definitions(before)
    new = _list_definitions(after)
    pairs = [(one, other) for one in old.keys() - new for other in new.keys() - old if old[one] == new[other]]
    return keep_unambiguous(sorted(pairs))


def _list_definitions(cluster: JsonObject) -> dict[str, list[object]]:
    definitions: dict[str, list[object]] = {}
    for key in _ROLES:
        for name, entry in (cluster.get(key) or {}).items():
            definitions.setdefault(name, []).append((entry or {}) | {"role": ""})
    return definitions


def _flatten(sections: JsonObject) -> JsonObject:
    """Return `cluster:` with the matrix. The entries of `sql_server:` are by role, so that their order is no change."""
    cluster: JsonObject = sections["cluster"] | {_MATRIX: sections.get(_MATRIX, {})}
    entries = cluster.get(_SQL_SERVER, [])
    return cluster | {
        _SQL_SERVER: {_name_role(each): each for each in (entries if isinstance(entries, list) else [entries])}
    }


def _name_role(entry: JsonObject) -> str:
    instance = entry.get("instance", DEFAULT_INSTANCE).upper()
    return str(entry.get("role") or entry.get("availability_group") or f"SQL Server ({instance})")


def _is_object(path: tuple[str, ...]) -> bool:
    return (len(path) == 2 and path[0] in _ROLES) or (len(path) > 1 and path[-2] in _OBJECTS)


def _compare(before: Any, after: Any, path: tuple[str, ...], kept: set[str]) -> Iterator[Change]:
    is_section = all(isinstance(each, dict | None) and "between" not in (each or ()) for each in (before, after))
    if is_section and path == ("quorum",):  # a new model needs its witness
        is_section = (before or {}).get("model") == (after or {}).get("model")
    is_whole = _is_object(path) and None in (before, after) and (path[0] == _SQL_SERVER or path[-1] not in kept)
    if is_section and not is_whole:
        before, after = before or {}, after or {}
        for key in before | after:
            yield from _compare(before.get(key), after.get(key), (*path, key), kept)
    elif before != after:
        yield Change(path, before, after)


def _describe(change: Change, plans: Iterable[ClusterPlan | None]) -> str:
    """Such as `Orders: the start time is now 1 min 15 s; it was 15 s.` Empty if it changes no effective value."""
    path = change.path
    before = change.before
    after = change.after
    names = [
        f"the {_OBJECTS[parent]} {key}" if parent in _OBJECTS else _WORDS.get(key, key)
        for parent, key in pairwise(("", *path[2 if change.role else 0 :]))
        if key == path[-1] or key not in (*_SECTIONS, *_OBJECTS)
    ]
    subject = " of ".join(reversed(names)) or "the role"
    if _is_object(path) and None in (before, after):
        text = f"{subject} {'is new' if before is None else 'was removed'}"
    else:
        holder = next((key for parent, key in pairwise(path) if parent in _OBJECTS), "")
        old, new = (_read_effective(plan, change.role, PolicyName(path[-1], holder)) for plan in plans)
        if path[0] in _PROVENANCE or _show(before) == _show(after) or (None in (before, after) and old and old == new):
            return ""
        text = f"{subject} is now {_show(after, new)}; it was {_show(before, old)}"
    return _name_role_of(change.role, text)


def _name_role_of(role: str, text: str) -> str:
    return f"{role or 'Cluster'}: {text}."


def _read_effective(plan: ClusterPlan | None, role: str, policy: PolicyName) -> str:
    return read_policies(plan, role).get(policy, "") if plan and role in (CLUSTER, *plan.groups) else ""


def _show(value: object, default: str = "") -> str:
    match value:
        case None:
            return f"{default} (the default)" if default else "not set"
        case {"between": [low, high]}:
            return f"{_show(low)} to {_show(high)}"
        case {"model": model, **others}:
            return f"{model} with {_show(others)}" if others else str(model)
        case dict():
            return ", ".join(f"{key} {_show(each)}" for key, each in value.items())
        case list():
            return ", ".join(map(_show, value)) or "none"
        case bool():
            return str(value).lower()
    with suppress(ValueError):
        return format_duration(parse_time(str(value)), exact=True)
    return str(value)
