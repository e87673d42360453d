"""The records of a suite's table, for tests that build a table by hand."""

from failsim.scenario.suite.records import list_differences
from failsim.scenario.suite.table import Table


def list_records(plan, role):
    """Return the rows for what the role, or the cluster, has now."""
    return [each.new for each in list_differences(plan, role, Table("")) if each.new]
