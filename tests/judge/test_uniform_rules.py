"""A value without a checkpoint is kept if every possible owner has it: which nodes count, and which data is equal."""

import pytest

import failsim
from tests.judge.tables import table
from tests.judge.two_nodes import FREE, SERVICES, case, delete, describe_fates, edit, on, procedure, run, script
from tests.support.runs import run_once

LSA = r"HKLM:\SYSTEM\CurrentControlSet\Control\Lsa\Audit"
INSTANCE = r"HKLM\SOFTWARE\Microsoft\Microsoft SQL Server\MSSQL15.MSSQLSERVER"
ONLY_A = {"possible_owners": ["A"]}
GROUP = {"type": "SQL Server Availability Group", "parameters": {"InstanceName": "MSSQLSERVER"}, "checkpoints": []}


@pytest.mark.quick(one_in=3)
@table(
    "found, later, is_kept",
    {
        "left alone": ("5", "", True),
        "found as text": ("'5'", "", True),
        "other data found": ("6", "", False),
        "changed": ("5", f"Set-ItemProperty {LSA} Level 6", False),
        "value deleted": ("5", f"Remove-ItemProperty {LSA} Level", False),
        "key deleted": ("5", f"Remove-Item {LSA} -Recurse", False),
        "other value set": ("5", f"Set-ItemProperty {LSA} Size 6", True),
        "other key deleted": ("5", r"Remove-Item HKLM:\SOFTWARE\Free -Recurse", True),
    },
)
def test_a_node_on_which_the_script_found_the_data_counts_until_the_script_changes_it(found, later, is_kept):
    """The script finds the data on B, and line 2 sets it on A. Line 3 is judged separately."""
    lines = (
        f"if ((Get-ItemProperty {LSA}).Level -eq {found}) {{",
        f"Invoke-Command A {{ Set-ItemProperty {LSA} Level 5 }}",
        f"{later} }}",
    )
    verdict = run_once(failsim.runbook("a.ps1", case(nodes="BA"), text="\n".join(lines)))
    expected = [] if is_kept else ["writes: line 2 on A: expected kept or superseded, found unprotected"]
    assert [line for line in verdict.failures if "line 3" not in line] == expected
    assert verdict.passed is (is_kept and not later)


@table(
    "key, settings, fate",
    {
        "service with one owner": (rf"{SERVICES}\App", {"app": ONLY_A}, "kept"),
        "service with all owners": (rf"{SERVICES}\App", {}, "unprotected"),
        "another service": (rf"{SERVICES}\Web", {"app": ONLY_A}, "unprotected"),
        "key of all services": (SERVICES, {"app": ONLY_A}, "unprotected"),
        "same name outside the services": (rf"{FREE}\Sub\App", {"app": ONLY_A}, "unprotected"),
        "name of a network name": (rf"{SERVICES}\App", {"app": ONLY_A | {"type": "Network Name"}}, "unprotected"),
        "instance with one replica": (INSTANCE, {"app": GROUP | ONLY_A}, "kept"),
        "service of that instance": (rf"{SERVICES}\SQLSERVERAGENT", {"app": GROUP | ONLY_A}, "kept"),
        "another instance": (f"{INSTANCE}2", {"app": GROUP | ONLY_A}, "unprotected"),
        "instance also on B": (INSTANCE, {"app": GROUP | ONLY_A, "registry": {"B": {INSTANCE: {}}}}, "unprotected"),
        "other software only on A": (INSTANCE, {"registry": {"A": {INSTANCE: {}}}}, "unprotected"),
    },
)
def test_nodes_that_need_a_change_made_on_a(key, settings, fate):
    assert describe_fates(run(case(edit("A", key=key), **settings))) == fate


@table(
    "name, on_a, on_b, fate",
    {
        "different text": ("Log", "'x'", "'y'", "kept"),
        "different lists": ("Log", "[string[]]('x', 'y')", "[string[]]('x', 'z')", "kept"),
        "different numbers": ("Log", "1", "2", "unprotected"),
        "numbers as text": ("Log", "'1'", "'2'", "unprotected"),
        "empty text": ("Log", "'x'", "''", "unprotected"),
        "name of the other node": ("Log", "'B.log'", "'y'", "unprotected"),
        "different startup parameters": ("SQLArg3", "'-T1'", "'-T2'", "unprotected"),
        "different files of an instance": ("SQLArg2", "'-lx'", "'-ly'", "kept"),
    },
)
def test_one_command_sets_each_nodes_own_data(name, on_a, on_b, fate):
    data = f"(@{{A = {on_a}; B = {on_b}}}[$env:COMPUTERNAME])"
    step = script(rf"Invoke-Command A, B {{ Set-ItemProperty HKLM:\SOFTWARE\Free {name} {data} }}")
    assert describe_fates(run(procedure(step))) == f"{fate}, {fate}"


def test_two_calls_of_a_function_are_not_one_command():
    function = r"function Set-Log($node, $file) { reg add \\$node\HKLM\SOFTWARE\Free /v Log /d $file /f }"
    verdict = run(procedure(script(function, "Set-Log A x", "Set-Log B y")))
    assert describe_fates(verdict) == "unprotected, unprotected"


@table("nodes, fate", {"only A had it": ("A", "kept"), "B still has it": ("AB", "unprotected")})
def test_removal_of_a_startup_parameter_that_was_just_added(nodes, fate):
    added = (edit(node, "-T1", "SQLArg3", FREE) for node in nodes)
    *_, removal = run(case(*added, delete("A", "SQLArg3", FREE))).writes
    assert removal.fate == fate


def undo_with(kind, node):
    return on(node, f"reg add {FREE} /v Port /t {kind} /d 80 /f")


@table(
    "steps, passed",
    {
        "same type": ([undo_with("REG_DWORD", "A"), undo_with("REG_DWORD", "B")], True),
        "text on one node": ([undo_with("REG_SZ", "A"), undo_with("REG_DWORD", "B")], False),
        "a longer number on one node": ([undo_with("REG_DWORD", "A"), undo_with("REG_QWORD", "B")], False),
        "text on both nodes": ([undo_with("REG_SZ", "A"), undo_with("REG_SZ", "B")], True),
    },
)
def test_an_undo_must_leave_one_type_on_all_nodes(steps, passed):
    assert run_once(procedure(edit("A", key=FREE), edit("B", key=FREE), *steps)).passed is passed


@pytest.mark.slow
@table("on_b, passed", {"same type": ("String", True), "another type": ("ExpandString", False)})
def test_an_undo_of_unlisted_data_must_leave_one_type_on_all_nodes(on_b, passed):
    text = f"""
        foreach ($each in @{{A = 'String'; B = '{on_b}'}}.GetEnumerator()) {{
            Invoke-Command $each.Key -ArgumentList $each.Value -ErrorAction Stop {{
                param($kind)
                $old = Get-ItemPropertyValue {LSA} Level -ErrorAction Stop
                Set-ItemProperty {LSA} Level x
                Set-ItemProperty {LSA} Level $old -Type $kind
            }}
        }}"""
    assert run_once(failsim.runbook("a.ps1", case(), text=text)).passed is passed


@table("on_b, fate", {"same type": ("String", "kept"), "another type": ("ExpandString", "unprotected")})
def test_each_nodes_own_data_has_one_type(on_b, fate):
    kind = f"(@{{A = 'String'; B = '{on_b}'}}[$env:COMPUTERNAME])"
    step = script(rf"Invoke-Command A, B {{ Set-ItemProperty HKLM:\SOFTWARE\Free Log $env:COMPUTERNAME -Type {kind} }}")
    assert describe_fates(run(procedure(step))) == f"{fate}, {fate}"


def test_a_change_that_is_undone_is_not_said_to_be_missing_on_its_own_node():
    cluster = case(registry={"all": {r"HKLM\SOFTWARE\Other": {"Mode": "on"}}})
    text = "\n".join(rf"reg add \\B\HKLM\SOFTWARE\Other /v Mode /d {data} /f" for data in ("off", "on"))
    [finding] = failsim.check_procedure("change.cmd", cluster, text=text).findings()
    assert finding.message.endswith("this change is not made on A")
