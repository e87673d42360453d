"""Applies the rows of a suite's table to one test.

Invariant: a limit that names the test applies even if the test's file has no placeholder for it.
"""

from collections.abc import Iterable, Sequence
from typing import NamedTuple

from failsim.cluster.plan import ClusterPlan
from failsim.history.service_state import AVAILABLE_STORAGE
from failsim.scenario.loading.expectations import expand_all
from failsim.scenario.loading.source import Source
from failsim.scenario.suite.rows import ALL_TESTS, CLUSTER, LIMITS, OF_TESTS, Kind, Row, TestName, fold
from failsim.scenario.suite.table import Table
from failsim.scenario.times import format_time
from failsim.syntax.sequences import distinct
from failsim.syntax.yaml_document import YamlNode, merge_nodes, to_yaml_node

PLACEHOLDERS = {"limit": Kind.TEST, "outage-limit": Kind.OUTAGE, "outage-count": Kind.OUTAGES}
_KEYS = {Kind.TEST: "max_downtime", Kind.OUTAGE: "max_outage", Kind.OUTAGES: "max_outages"}
_UNLIMITED = "168h"


class LimitUse(NamedTuple):
    """A placeholder for a role's limit, and the key that it is under."""

    role: str
    kind: Kind
    key: str


class Bound(NamedTuple):
    """A role's limit of this kind is at most that of the row, which can be an objective."""

    role: str
    kind: Kind
    row: Row


class TestRows:
    """The rows that cover one test of `role`. `is_new`: limits are being measured, so none applies."""

    def __init__(self, role: str, test: TestName, table: Table, default: Row, *, is_new: bool) -> None:
        self._test = test
        self._table = table
        self._default = default
        self._is_new = is_new
        self._rows: dict[str, list[Row]] = {}
        own = [row for row in self.select(role, *OF_TESTS) if row.role == role]
        self.is_recorded = is_new or any(row.kind in LIMITS and row.item != ALL_TESTS for row in own)
        self.known_failures = tuple(row.value for row in own if row.kind is Kind.FAILS)
        self.sampled = [row for row in own if row.is_sampled]

    def select(self, role: str, *kinds: Kind) -> list[Row]:
        if role not in self._rows:
            rows = (row for each in distinct((CLUSTER, role)) for row in self._table.list_rows(each))
            covering = (row for row in rows if row.kind in OF_TESTS and row.covers(self._test))
            self._rows[role] = sorted(covering, key=lambda row: row.line)
        return [row for row in self._rows[role] if row.kind in kinds]

    def is_skipped(self, role: str) -> bool:
        return any(row.is_skip and row.item != ALL_TESTS for row in self.select(role, *LIMITS))

    def find_value(self, role: str, kind: Kind) -> str | int | None:
        """Return the value of a placeholder; None if the number of outages has no limit."""
        if self._is_new:
            return None if kind is Kind.OUTAGES else _UNLIMITED
        if kind is Kind.OUTAGES:
            return min(map(_get_limit, self.list_limits(role, kind)), default=None)
        rows = self.list_limits(role, kind) or self.list_limits(role, Kind.TEST)  # a total also limits each outage
        return min(rows, key=_get_limit, default=self._default).value

    def list_limits(self, role: str, kind: Kind) -> list[Row]:
        """A row that names a test but no role gives way to a more specific one. All others apply together."""
        rows = [row for row in self.select(role, kind) if row.limit is not None]
        named = [row for row in rows if row.item != ALL_TESTS]
        best = max(named, key=lambda row: (bool(row.role), bool(row.test.detail)), default=None)
        return [row for row in rows if row.role or row.item == ALL_TESTS or row is best]

    def list_bounds(self, roles: Iterable[str], uses: Sequence[LimitUse]) -> list[Bound]:
        """Return the limits and objectives of these roles, and of any other that has a placeholder, lowest last."""
        bounds: list[Bound] = []
        stated = set(uses)
        used = {(use.role, use.kind) for use in uses}
        for role in () if self._is_new else dict.fromkeys((*roles, *(use.role for use in uses))):
            is_used = any((role, kind) in used for kind in _KEYS)
            for kind, key in _KEYS.items():
                # `*` spares the tests without a placeholder, since some stop the role on purpose.
                rows = [row for row in self.list_limits(role, kind) if is_used or row.item != ALL_TESTS]
                if (role, kind) in used:
                    is_time = kind is not Kind.OUTAGES and LimitUse(role, kind, key) in stated
                    rows = self.select(role, Kind.OBJECTIVE) if is_time else []
                bounds += (Bound(role, kind, row) for row in rows)
        return sorted(bounds, key=lambda bound: -_get_limit(bound.row))


def _get_limit(row: Row) -> int:
    assert row.limit is not None
    return row.limit


def find_objectives(bounds: Iterable[Bound], kind: Kind) -> dict[str, int]:
    """Return each role's lowest objective for this kind of limit."""
    return {each.role: _get_limit(each.row) for each in bounds if (each.kind, each.row.kind) == (kind, Kind.OBJECTIVE)}


def apply_bounds(
    source: Source, plan: ClusterPlan, document: YamlNode, bounds: Sequence[Bound], failures: Sequence[str]
) -> YamlNode:
    """Return a valid document with these limits, wherever its own are higher or missing. `failures` are expected."""
    if not bounds:
        return document
    document = merge_nodes(document, to_yaml_node({"expect": {"roles": {}}}, document))  # copies these two levels
    expect = document.value["expect"].value
    roles = (name for name, group in plan.groups.items() if group.resources and fold(name) != AVAILABLE_STORAGE)
    stated_roles = expand_all(source, expect["roles"], roles)

    spellings = {fold(name): name for name in reversed(stated_roles.value)}
    lowered: dict[str, dict[str, str | int]] = {}
    for role, kind, row in bounds:
        key = _KEYS[kind]
        limit = _get_limit(row)
        is_count = kind is Kind.OUTAGES
        name = spellings.get(fold(role))
        stated = stated_roles.value[name].get(key) if name else None
        if key in lowered.get(role, ()):
            stated = to_yaml_node(lowered[role][key])
        # The expected failure of a lower total could not be told from that of the objective.
        is_excused = (row.kind, kind) == (Kind.OBJECTIVE, Kind.TEST) and f"roles: {role}" in failures
        if is_excused or not stated or limit < (stated.value if is_count else source.time(stated)):
            lowered.setdefault(role, {})[key] = limit if is_count else format_time(limit)
    expect["roles"] = merge_nodes(stated_roles, to_yaml_node(lowered, document))
    return document
