"""A change on the owner node must not depend on a passive node's outdated data, however the script derives it."""

import pytest

import failsim
from tests.judge.two_nodes import ADD, KEY, REMOVE, TO_A, TO_B, case

PATH = r"HKLM:\SOFTWARE\App"
MOVE = "Move-ClusterGroup G -Node B"
READ = f"$old = Invoke-Command B {{ (gp {PATH}).Data }}"
READ_OWNER = READ.replace(" B ", " A ")
COPY = f"sp {PATH} Data $old"
COPY_OR_DELETE = f"if ($null -eq $old) {{ Remove-ItemProperty {PATH} Data }} else {{ {COPY} }}"


def check(*lines, current=5, passive=1, name="change.ps1", **options):
    own = {node: {KEY: {"Data": data}} for node, data in (("A", current), ("B", passive)) if data is not None}
    cluster = case(registry={"all": {KEY: {"Port": 80}}, **own})
    return failsim.check_procedure(name, cluster, text="\n".join(lines), **options)


def list_rules(result):
    return [finding.id for finding in result.findings() if finding.id != "not-reached"]


def list_losses(result):
    assert (result.passed, list_rules(result)) == (False, ["outdated-copy"])
    return [lost.text for lost in result.verdict.lost_settings]


DERIVED = {
    "data that is also in the text": (5, 1, f"Start-Sleep 1; {COPY}", "Data = 5 reverts to 1"),
    "a computed number": (5, 1, f"sp {PATH} Data ($old * 2)", "Data = 5 reverts to 2"),
    "empty": ("x", "", COPY, 'Data = "x" reverts to ""'),
    "missing": (5, None, f"sp {PATH} Data ($old + 1)", "Data = 5 reverts to 1"),
    "a deletion": (5, None, COPY_OR_DELETE, "Data = 5 is deleted"),
    "a retired value": (None, 1, f"if ($old) {{ {COPY} }}; sp {PATH} Port 81", "Data = 1 comes back"),
    "a branch": (5, 1, f"if ($old -eq 1) {{ sp {PATH} Data 2 }} else {{ sp {PATH} Data 6 }}", "Data = 5 reverts to 2"),
    "a text file": (5, 1, rf"$old | Set-Content C:\a.txt; $old = gc C:\a.txt; {COPY}", "Data = 5 reverts to 1"),
    "on every node": (5, 1, f"Invoke-Command B, A {{ sp {PATH} Data ($using:old + 1) }}", "Data = 5 reverts to 2"),
}


@pytest.mark.parametrize(("current", "passive", "write", "loss"), DERIVED.values(), ids=DERIVED)
def test_a_derived_write_loses_the_setting(current, passive, write, loss):
    assert list_losses(check(READ_OWNER, READ, write, current=current, passive=passive)) == [loss]

    safe = check(READ, READ_OWNER, write, current=current, passive=passive)
    assert (safe.passed, list_rules(safe)) == (True, [])


def test_binary_data_is_followed():
    data = {"current": {"type": "REG_BINARY", "hex": "01"}, "passive": {"type": "REG_BINARY", "hex": "02"}}
    assert list_rules(check(READ, f"sp {PATH} Data ([byte[]]$old)", **data)) == ["outdated-copy"]


@pytest.mark.parametrize(("node", "rules"), [("B", ["outdated-copy"]), ("A", [])])
def test_a_batch_file_is_followed(node, rules):
    read = rf"""for /f "tokens=3" %%v in ('reg query \\{node}\{KEY} /v Data') do set /a N=%%v+1"""
    lines = rf"reg query \\B\{KEY}", read, "if not defined N exit /b 1", f"reg add {KEY} /v Data /t REG_DWORD /d %N% /f"
    assert list_rules(check(*lines, name="change.cmd")) == rules


@pytest.mark.parametrize(
    "write",
    [f"sp {PATH} Port $old", f"if ($old -lt 3) {{ sp {PATH} Data 3 }}", f"if ($old -lt 3) {{ sp {PATH} Port 3 }}"],
)
def test_a_dependency_that_may_be_intended_is_a_warning(write):
    assert list_rules(check(READ, write)) == ["unverified-copy"]


SKIPPED = {
    "the only change": f"if ($old -ne 1) {{ sp {PATH} Data 1 }}",
    "before another change": f"if ($old -ne 1) {{ sp {PATH} Data 1 }}; sp {PATH} Port 81",
    "after a move": f"if ($old -eq 1) {{ return }}; {MOVE}; "
    f"if ((Get-ClusterGroup G).OwnerNode.Name -ne 'B') {{ throw 'no' }}; Invoke-Command B {{ sp {PATH} Data 1 }}",
}


@pytest.mark.parametrize("change", SKIPPED.values(), ids=SKIPPED)
def test_a_change_that_outdated_data_prevents_is_a_warning(change):
    findings = check(READ, change, "Write-Host done").findings()
    assert [(each.id, each.location.line) for each in findings if each.id != "not-reached"] == [("unverified-copy", 2)]
    assert list_rules(check(READ, READ_OWNER, change)) == []


@pytest.mark.parametrize(
    ("data", "rules"), [("$old", ["outdated-copy"]), ("($old + 1)", ["unverified-copy"]), ("5", [])]
)
def test_data_stays_suspect_after_an_error_in_a_branch_that_it_selects(data, rules):
    attempt = f"try {{ if ($old -ne 5) {{ sp {PATH} Port 80 -ErrorAction Stop }} }}"
    assert list_rules(check(READ, f"{attempt} catch {{ sp {PATH} Data {data}; throw }}")) == rules


def test_a_passive_node_may_get_its_own_data_back_after_an_error():
    restore = f"Invoke-Command B {{ sp {PATH} Data $using:old }}"
    result = check(READ, f"try {{ sp {PATH} Port 81 -ErrorAction Stop }} catch {{ {restore}; throw }}")
    assert (result.passed, list_rules(result)) == (True, [])
    assert list_rules(check(READ, restore)) == ["wrong-node"]


SET_AND_VERIFY = f"if ((gp {PATH}).Data -ne 1) {{ sp {PATH} Data 1 }}; if ((gp {PATH}).Data -ne 1) {{ throw 'no' }}"
SAFE = {
    "a constant": (READ, "Write-Host $old", f"sp {PATH} Data 7"),
    "a result that equals the passive node's": (READ, READ_OWNER, f"sp {PATH} Data ($old - 4)"),
    "a warning about drift": (READ, 'if ($old -ne 5) { Write-Host "$(Get-Date) drift" }', f"sp {PATH} Data 1"),
    "a query if there is no drift": (READ, "if ($old -eq 5) { Get-ClusterGroup G; sleep 1 }", f"sp {PATH} Data 1"),
    "a time and an unknown value": (READ, f'sp {PATH} Stamp "$(Get-Date -Format o)"', f'sp {PATH} Id "$(New-Guid)"'),
    "a loop that skips a finished node": (f"foreach ($n in 'B', 'A') {{ Invoke-Command $n {{ {SET_AND_VERIFY} }} }}",),
    "a change after a loop that verifies each node": (
        f"foreach ($n in 'A', 'B') {{ Invoke-Command $n {{ {SET_AND_VERIFY.replace('1', '7')} }} }}",
        f"sp {PATH} Port 81",
    ),
    "a repair of drift that resembles a later change": (
        READ,
        f"if ($old -ne 5) {{ Invoke-Command B {{ sp {PATH} Data 5 }} }}",
        f"sp {PATH} Port 81; Invoke-Command A, B {{ sp {PATH} Data 7 }}",
    ),
    "a loop that computes on each node": (f"Invoke-Command A, B {{ sp {PATH} Port ((gp {PATH}).Port + 1) }}",),
    "a read after the restore": (READ, MOVE, f"Invoke-Command B {{ sp {PATH} Data ((gp {PATH}).Data + 1) }}"),
    "a rollback after an error": (
        READ_OWNER,
        f"try {{ foreach ($n in 'B', 'A') {{ Invoke-Command $n {{ {SET_AND_VERIFY} }} -ErrorAction Stop }}",
        f"sp {PATH} Port 81 -ErrorAction Stop }} catch {{ {COPY}; throw }}",
    ),
}


@pytest.mark.sampled(one_in=4)
@pytest.mark.parametrize("lines", SAFE.values(), ids=SAFE)
def test_a_read_that_affects_no_write_on_the_owner_node_is_no_finding(lines):
    result = check(*lines)
    assert (result.passed, list_rules(result)) == (True, [])


@pytest.mark.parametrize(("read", "rules"), [(READ, ["unsafe-undo"]), (READ_OWNER, [])])
def test_an_undo_mode_knows_where_the_change_read_its_data(read, rules):
    undo = rf"if ($Rollback) {{ $old = Import-Clixml C:\old.xml; {COPY}; return }}"
    lines = "param([switch]$Rollback)", undo, READ, read, r"$old | Export-Clixml C:\old.xml", f"sp {PATH} Data 7"
    assert list_rules(check(*lines)) == rules


@pytest.mark.slow
def test_every_timing_has_the_same_result():
    assert list_rules(check(READ, COPY, MOVE, check=True)) == ["outdated-copy"]
    assert check(READ, READ_OWNER, COPY, MOVE, check=True).passed is True


LATER_EDIT = f"Invoke-Command B {{ sp {PATH} Data 7 }}"
FROM_FORMER_OWNER = {
    "file": (rf"reg export {KEY} \\files\x\a.reg /y", r"Invoke-Command B { reg import \\files\x\a.reg }"),
    "variable": (READ_OWNER, f"Invoke-Command B {{ sp {PATH} Data $using:old }}"),
}


@pytest.mark.parametrize(("read", "write"), FROM_FORMER_OWNER.values(), ids=FROM_FORMER_OWNER)
def test_a_former_owner_node_lacks_a_later_edit(read, write):
    assert list_losses(check(MOVE, LATER_EDIT, read, write, passive=5)) == ["Data = 7 reverts to 5"]
    assert list_losses(check(f"sp {PATH} Data 6", MOVE, LATER_EDIT, read, write)) == ["Data = 7 reverts to 6"]

    rollback = check(MOVE, read, LATER_EDIT, write)
    assert (rollback.passed, list_rules(rollback)) == (True, [])


def test_a_passive_node_lacks_an_edit_of_the_same_run():
    edit = f"sp {PATH} Data 7"
    assert list_losses(check(edit, READ, f"sp {PATH} Data ($old + 1)", passive=5)) == ["Data = 7 reverts to 6"]
    assert list_rules(check(edit, READ, COPY, passive=5)) == ["unverified-copy"]  # it may be a rollback


FAIL_ON_DRIFT = f"if ($old -ne 5) {{ reg delete {KEY} /v Absent /f; if ($LASTEXITCODE) {{ Write-Host absent }} }}"
BACKUPS = {
    "file": (r"$old | Export-Clixml C:\old.xml", r"Import-Clixml C:\old.xml"),
    "value": (r"Invoke-Command A, B { sp HKLM:\SOFTWARE\Free Port $using:old }", r"(gp HKLM:\SOFTWARE\Free).Port"),
}


def check_with_undo(load, *lines):
    undo = f"if ($Rollback) {{ $old = {load}; {COPY}; return }}"
    return list_rules(check("param([switch]$Rollback)", undo, *lines, f"sp {PATH} Data 7"))


@pytest.mark.sampled(one_in=2)
@pytest.mark.parametrize(("save", "load"), BACKUPS.values(), ids=BACKUPS)
def test_a_backup_is_followed_after_an_error_that_outdated_data_causes(save, load):
    assert check_with_undo(load, READ, save, FAIL_ON_DRIFT) == ["unsafe-undo"]
    assert check_with_undo(load, READ, FAIL_ON_DRIFT, save) == ["unsafe-undo"]
    assert check_with_undo(load, READ, FAIL_ON_DRIFT, READ_OWNER, save) == []


def test_a_file_that_only_outdated_data_brings_about_is_followed():
    save, load = BACKUPS["file"]
    assert check_with_undo(load, READ, f"if ($old -ne 5) {{ {save} }}") == ["unsafe-undo"]


@pytest.mark.parametrize(("data", "rules"), [("($old + 1)", ["unverified-copy"]), ("5", [])])
def test_data_without_the_runs_own_edit_stays_suspect_after_an_error(data, rules):
    attempt = f"try {{ if ($old -ne 7) {{ sp {PATH} Port 80 -ErrorAction Stop }} }}"
    result = check(f"sp {PATH} Data 7", READ, f"{attempt} catch {{ sp {PATH} Data {data}; throw }}", passive=5)
    assert list_rules(result) == rules


def test_a_skipped_change_is_found_after_an_error():
    change = SKIPPED["the only change"]
    assert list_rules(check(READ, FAIL_ON_DRIFT, change)) == ["unverified-copy"]
    assert list_rules(check(READ, FAIL_ON_DRIFT, READ_OWNER, change)) == []


@pytest.mark.long
@pytest.mark.slow
def test_a_skipped_change_is_assumed_in_a_very_long_script():
    lines = READ, "if ($old -eq 1) { exit 0 }", "1..600 | % { Write-Host $_; sleep 1 }", f"sp {PATH} Data 1"
    assert list_rules(check(*lines)) == ["unverified-copy"]


INCREMENT = f"Invoke-Command A, B {{ sp {PATH} Data ((gp {PATH}).Data + 1) }}"
ON_EACH_NODE = {
    "the next free name": (
        f'Invoke-Command A, B {{ $i = 0; while ((gp {PATH})."Arg$i") {{ $i++ }}; sp {PATH} "Arg$i" x }}',
    ),
    "verified, with a rollback": (INCREMENT, READ, f"if ($old -ne 6) {{ sp {PATH} Data 5 }}"),
    "repeated after a move": (INCREMENT, MOVE, INCREMENT),
}


@pytest.mark.sampled(one_in=3)
@pytest.mark.parametrize("lines", ON_EACH_NODE.values(), ids=ON_EACH_NODE)
def test_the_same_computed_edit_on_each_node_is_no_finding(lines):
    result = check(*lines, passive=5)
    assert (result.passed, list_rules(result)) == (True, [])


@pytest.mark.parametrize(("read", "rules"), [(READ_OWNER, ["outdated-copy"]), (READ, [])])
def test_a_former_owner_is_outdated_although_the_key_already_differed(read, rules):
    move = TO_B, TO_A, REMOVE, f"sp {PATH} Port 81", TO_B
    edits = f"Invoke-Command B {{ sp {PATH} Data 7; sp {PATH} Port 81 }}"
    assert (
        list_rules(check(*move, edits, read, f"Invoke-Command B {{ sp {PATH} Data ($using:old + 1) }}", ADD)) == rules
    )


def test_a_new_owner_still_lacks_an_edit_that_no_restore_has_brought():
    move = TO_B, TO_A, REMOVE, f"sp {PATH} Data 7", TO_B, f"Invoke-Command B {{ sp {PATH} Port 81 }}"
    write = f"Invoke-Command B {{ sp {PATH} Data ($using:old + 1) }}"
    assert list_losses(check(*move, READ, LATER_EDIT, write, ADD)) == ["Data = 7 reverts to 6"]
    assert list_rules(check(*move, LATER_EDIT, READ, write, ADD)) == []


GUARDED_EDIT = (
    f"foreach ($n in 'A', 'B') {{ Invoke-Command $n {{ $p = gp {PATH}; "
    f"if ($p.Port -ne 80) {{ throw 'no' }}; sp {PATH} Port 81 }} -ErrorAction Stop }}"
)
IF_NOT_MOVED = f"{MOVE}; if ((Get-ClusterGroup G).OwnerNode.Name -ne 'B')"


@pytest.mark.parametrize("edit", [GUARDED_EDIT, f"try {{ {GUARDED_EDIT} }} catch {{ sp {PATH} Port 80; throw }}"])
def test_data_is_followed_past_a_check_for_the_original_data(edit):
    write = f"sp {PATH} Data ($old + 1)"
    assert list_losses(check(edit, READ, write)) == ["Data = 5 reverts to 2"]
    assert list_rules(check(edit, READ_OWNER, write)) == []


@pytest.mark.parametrize(("nodes", "rules"), [("B", ["unverified-copy", "nothing-checked"]), ("B, A", [])])
def test_a_change_that_only_a_passive_node_already_has_is_a_warning(nodes, rules):
    assert list_rules(check(f"Invoke-Command {nodes} {{ {SET_AND_VERIFY} }}")) == rules


@pytest.mark.long
@pytest.mark.parametrize(("read", "rules"), [(READ, ["unverified-copy"]), (READ_OWNER, [])])
def test_a_write_to_another_key_does_not_hide_a_skipped_change(read, rules):
    other = r"if ($old -eq 1) { exit }; Invoke-Command A, B { sp HKLM:\SOFTWARE\Free Port 3 }"
    assert list_rules(check(read, other, f"{IF_NOT_MOVED} {{ throw 'no' }}", LATER_EDIT)) == rules


@pytest.mark.parametrize(("data", "rules"), [("($old + 1)", ["unverified-copy"]), ("5", [])])
def test_data_without_the_runs_own_edit_is_suspect_in_a_branch_that_it_selects(data, rules):
    lines = f"sp {PATH} Data 7", READ, f"if ($old -lt 7) {{ sp {PATH} Data {data} }}"
    assert list_rules(check(*lines, passive=5)) == rules


@pytest.mark.long
def test_an_unneeded_rollback_is_no_skipped_change_after_an_error():
    lines = READ, FAIL_ON_DRIFT, f"sp {PATH} Port 81", f"{IF_NOT_MOVED} {{ sp {PATH} Port 80; throw 'no' }}"
    assert list_rules(check(*lines)) == ["offline-edit"]  # only the rollback itself, if the role has failed back


OTHER_GUARDS = {
    "return": f"foreach ($n in 'A', 'B') {{ if ((Invoke-Command $n {{ (gp {PATH}).Port }}) -ne 80) {{ return }}; "
    f"Invoke-Command $n {{ sp {PATH} Port 81 }} }}",
    "two reads": GUARDED_EDIT.replace("-ne 80", f"-ne 80 -or (gp {PATH}).Port -ne 80"),
    "a backup first": GUARDED_EDIT.replace("if (", f"sp {PATH} Previous $p.Port; if ("),
    "a pause in the cleanup": f"try {{ {GUARDED_EDIT} }} finally {{ sleep 1 }}",
    "a change in the cleanup": f"try {{ {GUARDED_EDIT} }} catch {{ sp {PATH} Status failed; throw }}",
    "a backup in another key": GUARDED_EDIT.replace("if (", r"sp HKLM:\SOFTWARE\Free Port $p.Port; if ("),
}


@pytest.mark.parametrize("edit", OTHER_GUARDS.values(), ids=OTHER_GUARDS)
def test_the_form_of_a_check_for_the_original_data_does_not_matter(edit):
    assert list_losses(check(edit, READ, f"sp {PATH} Data ($old + 1)")) == ["Data = 5 reverts to 2"]


@pytest.mark.sampled(one_in=6)
@pytest.mark.parametrize("edit", OTHER_GUARDS.values(), ids=OTHER_GUARDS)
def test_the_owners_data_is_safe_after_any_form_of_the_check(edit):
    assert list_rules(check(edit, READ_OWNER, f"sp {PATH} Data ($old + 1)")) == []


@pytest.mark.sampled(one_in=3)
@pytest.mark.parametrize("repeat", ["", LATER_EDIT])
@pytest.mark.parametrize(("data", "rules"), [("($old + 1)", ["unverified-copy"]), ("7", [])])
def test_a_check_does_not_make_data_without_the_runs_own_edit_current(repeat, data, rules):
    lines = f"sp {PATH} Data 7", READ, "if ($old -ne 5) { throw 'no' }", repeat, f"sp {PATH} Data {data}"
    assert list_rules(check(*lines, passive=5)) == rules


@pytest.mark.long
def test_a_verified_move_is_no_check_for_the_original_data():
    move = f"{IF_NOT_MOVED} {{ throw 'no' }}"
    skipped = f"sp {PATH} Data 6", READ, f"if ($old -eq 6) {{ {move}; {LATER_EDIT} }}"
    assert list_rules(check(*skipped, passive=5)) == ["unverified-copy"]
    assert list_rules(check("$ErrorActionPreference = 'Stop'", INCREMENT, move, INCREMENT, passive=5)) == []


@pytest.mark.parametrize(("data", "rules"), [("$p.Port", ["unverified-copy"]), ("81", [])])
def test_a_check_of_one_value_does_not_hide_the_use_of_another(data, rules):
    guard = f"$p = Invoke-Command B {{ gp {PATH} }}; if ($p.Data -ne 5) {{ throw 'no' }}"
    lines = f"sp {PATH} Data 7; sp {PATH} Port 81", guard, LATER_EDIT, f"sp {PATH} Listen {data}"
    assert list_rules(check(*lines, passive=5)) == rules


LATER_USES = {
    "a skipped change": f"if ($port -eq 81) {{ sp {PATH} Listen 1 }}",
    "after a verified move": f"{IF_NOT_MOVED} {{ throw 'no' }}; Invoke-Command B {{ sp {PATH} Listen $using:port }}",
}


@pytest.mark.sampled(one_in=3)
@pytest.mark.parametrize("use", LATER_USES.values(), ids=LATER_USES)
@pytest.mark.parametrize(("port", "rules"), [("$p.Port", ["unverified-copy"]), ("81", [])])
def test_an_unchecked_value_is_followed_although_no_change_is_predicted(use, port, rules):
    guard = f"$p = Invoke-Command B {{ gp {PATH} }}; if ($p.Data -ne 5) {{ throw 'no' }}"
    lines = f"sp {PATH} Data 7; sp {PATH} Port 81", guard, LATER_EDIT, f"$port = {port}", use
    assert list_rules(check(*lines, passive=5)) == rules


@pytest.mark.long
@pytest.mark.parametrize(("data", "rules"), [("$p.Port", ["unverified-copy"]), ("81", [])])
def test_a_second_check_does_not_hide_the_use_of_another_value(data, rules):
    guard = f"$p = Invoke-Command B {{ gp {PATH} }}; if ($p.Data -ne 5) {{ throw 'no' }}"
    lines = f"sp {PATH} Data 7; sp {PATH} Port 81", guard, guard, LATER_EDIT, f"sp {PATH} Listen {data}"
    assert list_rules(check(*lines, passive=5)) == rules
