"""A fix repeats a startup parameter of SQL Server only where its number is the next free one."""

from itertools import product

import pytest

import failsim
from tests.smoke.tables import scenario, sql_cluster
from tests.support.runs import run_once

KEY = r"HKLM\SOFTWARE\Microsoft\Microsoft SQL Server\MSSQL15.MSSQLSERVER\MSSQLServer\Parameters"
LISTS = [{}, {"SQLArg3": "-T3226"}]


@pytest.mark.parametrize(("own", "other"), list(product(LISTS, LISTS)))
def test_a_fix_replaces_no_parameter_and_leaves_no_gap(own, other):
    design = sql_cluster("AB", {"availability_group": "App"}) | {"registry": {"A": {KEY: own}, "B": {KEY: other}}}
    step = f"""{{on: A, do: 'reg add "{KEY}" /v SQLArg{3 + len(own)} /d -T1222 /f'}}"""
    (write,) = run_once(failsim.loads(scenario(f"scenario: test\nsteps: [{step}]", design))).to_json()["writes"]
    assert write["fate"] == "unprotected"
    assert bool(write["advice"]) == (own == other), write["advice"]
