"""The rows of the usual queries for an availability group's replicas (fact 194). Other results are unknown."""

from failsim.files.text import collapse_spaces
from failsim.scenario.script_protocol import ClusterView
from failsim.scripts.availability_groups import find_groups, list_roles
from failsim.scripts.powershell.runtime.values import PSObject
from failsim.scripts.sql_routes import Connection
from failsim.syntax import lazy_re as re

# The patterns apply to a query whose white space has been reduced to single spaces.
# One of the three views, with an optional alias: `sys.availability_groups AS g`
_VIEW = r"sys\.(?:availability_(?:replicas|groups)|dm_hadr_availability_replica_states)(?: (?:as )?\w+)?"
_JOIN = rf" (?:inner )?join {_VIEW} on [\w.]+\.(?:group|replica)_id ?= ?[\w.]+\.(?:group|replica)_id"
# For example: SELECT r.replica_server_name FROM sys.availability_replicas r
#              JOIN sys.dm_hadr_availability_replica_states s ON r.replica_id = s.replica_id WHERE role_desc = 'PRIMARY'
_QUERY = re.compile_nocase(
    rf"select (?P<columns>[\w., ]+) from {_VIEW}(?:{_JOIN})*(?: where (?P<tests>[\w.'\\=<> -]+?))?"
    r"(?P<order> order by (?:\w+\.)?replica_server_name)? ?;?"
)
_SAME_ROWS = re.compile_nocase(r"sys\.dm_hadr_availability_replica_cluster_(?:states\b|nodes\b(?!.* join ))")
"""Views that are taken to have the same rows as sys.availability_replicas; `..._nodes` only if no join follows."""
_NAME = r"(?:\w+\.)?(?P<name>replica_server_name|role_desc|name)"
# A column is `r.replica_server_name AS Server`, and a test is `role_desc <> N'PRIMARY'`.
_COLUMN = re.compile_nocase(rf"{_NAME}(?: (?:as )?(?P<alias>\w+))?")
_TEST = re.compile_nocase(rf"{_NAME} ?(?P<operator>=|<>) ?N?'(?P<value>[^']*)'")


def list_rows(view: ClusterView, connection: Connection, query: str) -> list[PSObject] | None:
    """Return a query's rows, or None if it is not understood. Raises ConnectError."""
    text = collapse_spaces(query)
    if "sys.availability_replicas" not in text.lower():
        text = _SAME_ROWS.sub("sys.availability_replicas", text, count=1)
    select = _QUERY.fullmatch(text)
    if select is None or "sys.availability_replicas" not in text.lower():
        return None
    has_states = "replica_states" in text.lower()
    if has_states and not re.search_nocase(r"\.replica_id ?= ?\w+\.replica_id", text):
        return None  # a join by group alone repeats rows

    columns = [_COLUMN.fullmatch(column.strip()) for column in select["columns"].split(",")]
    tests = list(map(_TEST.fullmatch, re.split(r"(?i) and ", select["tests"]))) if select["tests"] else []
    if not all((*columns, *tests)):
        return None

    replicas = []
    for group in find_groups(view, connection):
        for node, role in list_roles(view, group).items():
            if not (has_states and role == "Unknown"):
                replicas.append((node, role, group.instance.availability_group))
    if select["order"]:
        replicas.sort()

    rows = []
    for node, role, group_name in replicas:
        row = {"replica_server_name": node, "role_desc": role.upper(), "name": group_name}
        if all(_passes(row, test) for test in tests if test):
            cells = ((column["alias"] or column["name"], row[column["name"].lower()]) for column in columns if column)
            rows.append(PSObject("System.Data.DataRow", cells))
    return rows


def _passes(row: dict[str, str], test: re.Match[str]) -> bool:
    is_equal = row[test["name"].lower()].lower() == test["value"].lower()
    return is_equal == (test["operator"] == "=")
