"""Finds the rows of a suite's table that no test applies.

Invariant: a dead limit fails a test, so that the table still loads. A dead objective is an error, and so
           is the loss of all records or of their test.
           An idle row, which loses no protection, only gets a note.
"""

from collections.abc import Collection, Iterator
from itertools import chain
from pathlib import Path

from failsim.cluster.plan import ClusterPlan
from failsim.files.scenario_files import read_keys
from failsim.scenario.suite.rows import ALL_TESTS, CLUSTER, DEFAULT_LIMIT, LIMITS, Kind, Row, fold
from failsim.scenario.suite.subjects import list_roles
from failsim.scenario.suite.table import Table
from failsim.syntax.quoting import quote_path
from failsim.syntax.yaml_document import did_you_mean, quoted

TABLE = "table"
LOCK_FILE = "cluster.lock"

_RECORD_TEST = "configuration"


def describe_dead_row(table: Table, row: Row, reason: str) -> str:
    return f"line {row.line} of {table.name} has no effect, because {reason}; correct or remove it"


def list_unread_rows(folder: Path | None, table: Table, plan: ClusterPlan) -> Iterator[str]:
    """Yield a sentence for each limit or test that no file of the suite looks at."""
    paths = _index_files(folder)
    rows = table.select(*LIMITS)
    limited = {fold(row.test.name) for row in rows if row.limit is not None}
    unread = {name for name in limited & paths.keys() if TABLE not in read_keys(paths[name])}
    known = {*paths, *(fold(row.item) for row in rows if row.is_skip and not row.role)}
    # A role with records reports its own loss.
    untested = plan.groups.keys() - {*list_roles(plan), *(row.role for row in table if row.is_record)}
    for row in rows:
        name = row.test.name
        if fold(name) not in known and row.item != ALL_TESTS:
            known.add(fold(name))
            yield f"{table.name} lists the test {name}, but there is no {name}.yaml (line {row.line})"
        elif row.limit is not None and fold(name) in unread:
            yield describe_dead_row(table, row, f"{paths[fold(name)].name} has no '{TABLE}'")
        elif row.limit is not None and row.role in untested:
            yield describe_dead_row(table, row, f"{row.role} is not tested")
        elif row.is_skip and name == ALL_TESTS and not row.role:
            yield describe_dead_row(table, row, "it names neither a role nor a test")


def list_idle_rows(folder: Path | None, table: Table, plan: ClusterPlan) -> Iterator[str]:
    """Yield a sentence for each expected failure without a file, and each skipped role that does not exist."""
    known = {ALL_TESTS, *_index_files(folder), *(fold(row.test.name) for row in table.select(*LIMITS))}
    for row in table:
        if row.kind is Kind.FAILS and fold(row.test.name) not in known:
            yield describe_dead_row(table, row, f"there is no {row.test.name}.yaml")
        elif row.is_skip and row.role and row.role not in plan.groups:
            yield describe_dead_row(table, row, f"the cluster has no role {row.role}")


def require_rows(table: Table, cluster: str) -> None:
    """Reject a table that has lost all its tests and records. `cluster`: for the advice. Raises ScenarioError."""
    is_empty = all(row.kind in (Kind.DEFAULT, Kind.OBJECTIVE) for row in table)
    if is_empty and (table.folder / LOCK_FILE).is_file():
        problem = f"the table has no rows of tests or settings, although {LOCK_FILE} shows an accepted suite"
        fix = f"restore it, or accept the cluster as it is: failsim init {quote_path(cluster)} --suite --accept"
        raise table.fail(DEFAULT_LIMIT, f"{problem}; {fix}")


def require_record_test(folder: Path | None, table: Table, cluster: str) -> None:
    """Reject a table whose records no test compares with the cluster. Raises ScenarioError."""
    record = next((row for row in table if row.is_record), None)
    is_skipped = any(row.is_skip and fold(row.item) == _RECORD_TEST for row in table.list_rows(CLUSTER))
    paths = _index_files(table.folder) | _index_files(folder)
    candidates = chain(filter(None, [paths.get(_RECORD_TEST)]), paths.values())  # it may have been renamed
    if record and not is_skipped and not any(b"<losses>" in _read_ascii(path) for path in candidates):
        fix = f"to restore {_RECORD_TEST}.yaml, run: failsim init {quote_path(cluster)} --suite"
        raise table.fail(record, f"no test compares the recorded settings with the cluster; {fix}")


def check_objectives(folder: Path | None, table: Table, stem: str, roles: list[str], applied: Collection[Row]) -> None:
    """Reject an objective that the file `stem` should have applied, or that no file reads. Raises ScenarioError."""
    objectives = table.select(Kind.OBJECTIVE)
    paths = _index_files(table.folder) | _index_files(folder) if objectives else {}
    for row in objectives:
        name = fold(row.test.name)
        reason = ""
        if row.item == ALL_TESTS:
            if row.role and row.role not in roles:
                reason = f"{row.role} is not tested; correct or remove it"
        elif name not in paths:
            raise table.fail(row, f"unknown test {quoted(row.test.name)}{did_you_mean(name, list(paths))}")
        elif TABLE not in read_keys(paths[name]):
            reason = f"{paths[name].name} has no '{TABLE}'; set 'max_downtime' in that file instead"
        elif name == fold(stem) and row not in applied:
            keys = "'max_outage: <outage-limit>' or 'max_downtime: <limit>'"
            reason = f"no test {quoted(row.item)} has {keys} for {row.role or 'a role'}; correct or remove it"
        if reason:
            raise table.fail(row, f"this objective has no effect, because {reason}")

        # Accepting the loss of a test must not relax an objective for all roles or all tests.
        for lost in table.select(Kind.UNTESTED):
            is_covered = (row.role == lost.role or CLUSTER in (row.role, lost.role)) and row.covers(lost.test)
            is_lost = fold(lost.test.name) == fold(stem) and not lost.is_sampled
            if is_covered and is_lost and _takes_objectives(paths.get(fold(stem))):
                problem = f"this objective is no longer checked by '{lost.item}', which {lost.value}"
                remedy = f"undo that change and run --accept again, or remove line {lost.line} to accept it"
                raise table.fail(row, f"{problem}; {remedy}")


def _takes_objectives(path: Path | None) -> bool:
    """Only a test with `<limit>` or `<outage-limit>` checks an objective."""
    return path is None or b"limit>" in _read_ascii(path)


def _read_ascii(path: Path) -> bytes:
    """Return a file in lowercase, without the null bytes of UTF-16."""
    return path.read_bytes().replace(b"\0", b"").lower()


def _index_files(folder: Path | None) -> dict[str, Path]:
    return {fold(path.stem): path for path in sorted(folder.glob("*.y*ml"))} if folder else {}
