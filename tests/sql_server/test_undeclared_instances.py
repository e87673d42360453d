"""The name, the checkpoints and the availability groups of an instance that is written without `sql_server:`."""

import json

import pytest

import failsim
from failsim.sql_server.instance import find_instances
from tests.support.runs import run_once

ROOT = r"SOFTWARE\Microsoft\Microsoft SQL Server\MSSQL15.CRM"


def load(**others):
    own = {
        "CRMSQL": {"type": "Network Name"},
        "SQL Server (CRM)": {"type": "SQL Server", "depends_on": ["CRMSQL"]},
    }
    keys = {rf"HKLM\{ROOT}\MSSQLServer": {"LoginMode": 1}, r"HKLM\SOFTWARE\Backup": {"Port": 1}}
    keys |= {rf"HKLM\{key}": {"Port": 1} for other in others.values() for key in other.get("checkpoints", ())}
    cluster = {"release": 2022, "nodes": ["A", "B"], "groups": {"CRM": {"resources": others | own}}}
    return failsim.loads(json.dumps({"cluster": cluster, "registry": {"all": keys}}))


def test_the_network_name_is_the_one_that_the_engine_depends_on():
    scenario = load(CRMDTC={"type": "Network Name"})
    assert [each.server_name for each in find_instances(scenario.cluster, scenario.registry["A"])] == [r"CRMSQL\CRM"]


@pytest.mark.parametrize("holder", ["Generic Service", "Network Name"])
@pytest.mark.parametrize(
    ("key", "is_assumed"),
    [
        (r"SOFTWARE\Backup", True),
        (r"SOFTWARE\Microsoft\Microsoft SQL Server\150\SSIS\ServiceConfigFile", True),
        (r"SOFTWARE\Microsoft\Microsoft SQL Server\MSAS15.CRM\CPE", True),
        (r"SOFTWARE\Microsoft\Microsoft SQL Server\SSRS\Setup", True),
        (r"SOFTWARE\Microsoft\Microsoft SQL Server\PBIRS\Setup", True),
        (r"SOFTWARE\Microsoft\MSSQLServer\Client\ConnectTo", True),
        (rf"{ROOT}\MSSQLServer", False),
        (r"SOFTWARE\Microsoft\MSSQLServer\MSSQLServer", False),
        (r"SOFTWARE\Wow6432Node\Microsoft\Microsoft SQL Server\MSSQL10.CRM\MSSQLServer", False),
    ],
)
def test_only_a_checkpoint_of_sql_server_replaces_the_standard_ones(holder, key, is_assumed):
    alone, shared = (
        each.cluster.resources["SQL Server (CRM)"]
        for each in (load(), load(Backup={"type": holder, "checkpoints": [key]}))
    )
    assert alone.checkpoints
    assert shared.checkpoints == (alone.checkpoints if is_assumed else ())


def test_the_groups_of_an_instance_fail_together_in_any_letter_case():
    def role(name, instance):
        resource = {"type": "SQL Server Availability Group", "parameters": {"InstanceName": instance}}
        return {name: {"resources": {name: resource}}}

    cluster = {"release": 2022, "nodes": ["A", "B"], "groups": role("Pay", "crm") | role("Stock", "CRM")}
    run = run_once({"cluster": cluster, "steps": [{"fault": "fail", "resource": "Pay"}]})
    assert [each.online for each in run.availability.roles.values()] == [False, False]
