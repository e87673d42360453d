"""A backup from a passive node has that node's outdated data. It must not pass, and no fix may spread it."""

from itertools import product

import pytest

import failsim
from failsim.judge.fates.outdated_backups import BACK_UP_ON_OWNER
from tests.judge.two_nodes import KEY, case
from tests.support.runs import run_once

SAME = case(registry={"all": {KEY: {"Port": 80, "Database": "NEW"}}})
OUTDATED = case(registry={"all": {KEY: {"Port": 80, "Database": "NEW"}}, "B": {KEY: {"Database": "OLD"}}})
REVERTS = 'Database = "NEW" reverts to "OLD"'

EXPORT, IMPORT = rf"reg export {KEY} C:\app.reg /y", r"reg import C:\app.reg"
SHARE_EXPORT, SHARE_IMPORT = (text.replace("C:", r"\\files\backup") for text in (EXPORT, IMPORT))
EDIT = r"Set-ItemProperty HKLM:\SOFTWARE\App Port 81"
REMOVE = r"Remove-ClusterCheckpoint -ResourceName App -CheckpointName SOFTWARE\App -Force"
ADD = r"Add-ClusterCheckpoint -ResourceName App -RegistryCheckpoint SOFTWARE\App"
MOVE, BACK = "Move-ClusterGroup G -Node B", "Move-ClusterGroup G -Node A"
STOP, START = "Stop-ClusterResource App", "Start-ClusterResource App"
TO_BACKUP, FROM_BACKUP = f"reg copy {KEY} {KEY}Backup /s /f", f"reg copy {KEY}Backup {KEY} /s /f"
PATH = r"HKLM:\SOFTWARE\App"


def on(nodes, command):
    return f"Invoke-Command {', '.join(nodes)} {{ {command} }}"


def check(*lines, cluster=OUTDATED, **options):
    return failsim.check_procedure("change.ps1", cluster, text="\n".join(lines), **options)


def list_rules(result):
    return [finding.id for finding in result.findings()]


COPIES = {
    "import": (on("AB", EXPORT), MOVE, on("B", IMPORT)),
    "through a share": (on("B", SHARE_EXPORT), SHARE_IMPORT),
    "reg copy": (rf"reg copy \\B\{KEY} {KEY} /s /f",),
    "backup key": (on("AB", TO_BACKUP), MOVE, on("B", FROM_BACKUP)),
    "hive": (on("B", rf"reg save {KEY} C:\a.hiv"), MOVE, REMOVE, on("B", rf"reg restore {KEY} C:\a.hiv"), ADD),
}


@pytest.mark.parametrize("lines", COPIES.values(), ids=COPIES)
def test_a_copy_from_a_passive_node_loses_its_outdated_settings(lines):
    [lost] = check(*lines).verdict.lost_settings
    assert (lost.text, lost.cause, lost.node) == (REVERTS, "outdated-backup", "B")
    assert list_rules(check(*lines)) == ["outdated-copy"]
    assert list_rules(check(*lines, cluster=SAME)) == ["unverified-copy"]


SAFE = {
    "the owner's backup": (SHARE_EXPORT, EDIT, MOVE, on("B", SHARE_IMPORT)),
    "each node's own backup": (on("AB", EXPORT), EDIT, on("AB", IMPORT)),
    "each node's own backup key": (on("AB", TO_BACKUP), EDIT, on("AB", FROM_BACKUP)),
    "a line states what it has read": (on("AB", f"gp {PATH}"), "$new = 'OLD'", f"sp {PATH} Database $new"),
    "a backup after a restore": (MOVE, BACK, on("B", SHARE_EXPORT), EDIT, SHARE_IMPORT),
    "a line states the old data": (r"Set-ItemProperty HKLM:\SOFTWARE\App Database OLD",),
    "the key is brought along": (SHARE_EXPORT, REMOVE, on("B", SHARE_IMPORT), MOVE, ADD),
}


@pytest.mark.sampled(one_in=3)
@pytest.mark.parametrize("cluster", [OUTDATED, SAME], ids=["outdated", "same"])
@pytest.mark.parametrize("lines", SAFE.values(), ids=SAFE)
def test_other_copies_are_no_finding(lines, cluster):
    result = check(*lines, cluster=cluster)
    assert (result.passed, list_rules(result)) == (True, [])


def two_roles(**registry):
    """A owns G and B owns H. Their checkpointed keys have the same parent."""
    roles = {"H": {"owner": "B", "resources": {"Mail": {"checkpoints": [r"SOFTWARE\Vendor\Mail"]}}}}
    keys = {rf"{PARENT}\{name}": {"Port": 80, "Database": "NEW"} for name in ("App", "Mail")}
    return case(app={"checkpoints": [r"SOFTWARE\Vendor\App"]}, roles=roles, registry={"all": keys, **registry})


PARENT = r"HKLM\SOFTWARE\Vendor"


@pytest.mark.parametrize(
    ("registry", "rule"), [({}, "unverified-copy"), ({"A": {rf"{PARENT}\Mail": {"Database": "OLD"}}}, "outdated-copy")]
)
def test_a_backup_of_a_parent_key_is_judged_for_each_role(registry, rule):
    export, cluster = SHARE_EXPORT.replace(KEY, PARENT), two_roles(**registry)
    assert list_rules(check(export, EDIT.replace("App", r"Vendor\App"), SHARE_IMPORT, cluster=cluster)) == []
    assert list_rules(check(export, on("B", SHARE_IMPORT), cluster=cluster)) == [rule]


INDIRECT_COPIES = {
    "variable": (f"$old = {on('B', f'(gp {PATH}).Database')}", f"sp {PATH} Database $old"),
    "one value of a backup key": (
        on("AB", TO_BACKUP),
        MOVE,
        on("B", f"Copy-ItemProperty {PATH}Backup {PATH} Database"),
    ),
    "edited file": (on("B", SHARE_EXPORT), r"(gc \\files\backup\app.reg) -replace 'x1', 'x2' | sc C:\app.reg", IMPORT),
}


@pytest.mark.parametrize("lines", INDIRECT_COPIES.values(), ids=INDIRECT_COPIES)
def test_a_write_of_outdated_data_that_was_read_and_is_not_stated_is_a_copy(lines):
    [lost] = check(*lines).verdict.lost_settings
    assert (lost.text, lost.cause, lost.node) == (REVERTS, "outdated-backup", "B")
    assert list_rules(check(*lines, cluster=SAME)) == []


def test_a_text_that_is_built_from_outdated_data_is_a_copy():
    read, write = f"$old = {on('B', f'(gp {PATH}).Database')}", f'sp {PATH} Database "$old;Encrypt=True"'
    [lost] = check(read, write).verdict.lost_settings
    assert (lost.text, lost.cause) == ('Database = "NEW" reverts to "OLD;Encrypt=True"', "outdated-backup")
    assert list_rules(check(on("B", f"gp {PATH}"), f"$old = (gp {PATH}).Database", write)) == []


SHORTER = case(registry={"all": {KEY: {"Hosts": "web1;web2;web3"}}, "B": {KEY: {"Hosts": "web1"}}})


@pytest.mark.parametrize("entry", ["web4", "web2"])
def test_a_list_that_is_extended_from_a_shorter_outdated_one_is_a_copy(entry):
    lines = f"$old = {on('B', f'(gp {PATH}).Hosts')}", f'sp {PATH} Hosts "$old;{entry}"'
    [lost] = check(*lines, cluster=SHORTER).verdict.lost_settings
    assert (lost.text, lost.cause) == (f'Hosts = "web1;web2;web3" reverts to "web1;{entry}"', "outdated-backup")


@pytest.mark.parametrize("expression", ['"$old;web4"', "($old -replace ';web2')", "'web1;web4'", "web1", "web4"])
def test_a_script_may_change_a_list_that_is_shorter_on_a_passive_node(expression):
    lines = on("B", f"gp {PATH}"), f"$old = (gp {PATH}).Hosts", f"sp {PATH} Hosts {expression}"
    assert list_rules(check(*lines, cluster=SHORTER)) == []


@pytest.mark.parametrize(
    ("current", "wanted", "expression"),
    [
        (80, 8080, "0x1F90"),
        (80, 4096, "4KB"),
        ("a;b", "a;b;c", '"$old;c"'),
        ("x1;y2", "x1", "($old -replace ';y2')"),
        ("none", "log-A", '"log-$env:COMPUTERNAME"'),
    ],
)
def test_a_script_may_compute_what_a_passive_node_already_has(current, wanted, expression):
    cluster = case(registry={"all": {KEY: {"Data": current}}, "B": {KEY: {"Data": wanted}}})
    result = check(on("B", f"gp {PATH}"), f"$old = (gp {PATH}).Data", f"sp {PATH} Data {expression}", cluster=cluster)
    assert (result.passed, list_rules(result)) == (True, [])


def test_a_computed_write_on_a_passive_node_must_still_survive():
    cluster = case(registry={"all": {KEY: {"Port": 80}}, "B": {KEY: {"Port": 81}}})
    assert list_rules(check(on("B", f"gp {PATH}; sp {PATH} Port (80 + 1)"), cluster=cluster)) == ["wrong-node"]


@pytest.mark.parametrize("nodes", ["A", "AB", "BA"])
def test_a_value_that_the_backup_lacks_is_lost_with_the_deleted_key(nodes):
    cluster = case(registry={"A": {KEY: {"Added": 1}}})
    lines = on("B", SHARE_EXPORT), REMOVE, on(nodes, f"reg delete {KEY} /f; {SHARE_IMPORT}"), ADD
    assert [lost.text for lost in check(*lines, cluster=cluster).verdict.lost_settings] == ["Added = 1 is deleted"]

    corrected = check(*lines, STOP, START, f"sp {PATH} Added 1", cluster=cluster)
    assert [lost.text for lost in corrected.verdict.lost_settings] == ["Added = 1 is deleted temporarily"]


def test_a_start_with_the_imported_data_counts_although_a_later_line_corrects_it():
    correct = r"Set-ItemProperty HKLM:\SOFTWARE\App Database NEW"
    assert [each.id for each in check(*COPIES["reg copy"], correct).findings()] == ["unverified-copy"]
    [lost] = check(*COPIES["reg copy"], STOP, START, correct).verdict.lost_settings
    assert (lost.text, lost.cause) == (f"{REVERTS} temporarily", "outdated-backup")


@pytest.mark.parametrize(("backup", "restore"), [(EXPORT, IMPORT), (TO_BACKUP, FROM_BACKUP)], ids=["file", "key"])
def test_an_undo_mode_knows_where_the_change_took_its_backup(backup, restore):
    undo = f"if ($Rollback) {{ {on('B', restore)}; return }}"
    result = check("param([switch]$Rollback)", undo, on("AB", backup), EDIT, MOVE)
    assert [each.message for each in result.findings()] == [
        f"with the argument -Rollback: lost (outdated-copy): {REVERTS}"
    ]


def test_outdated_data_that_is_reverted_is_no_loss():
    result = check(on("AB", EXPORT), EDIT, MOVE, STOP, on("B", IMPORT), START, fix=True)
    assert [write.value for write in result.verdict.writes if write.fails] == ["Port"]
    assert {write.advised.fix for write in result.verdict.writes if not write.survives} == {BACK_UP_ON_OWNER}
    assert (result.fix.summary, result.fix.refusal) == ((), BACK_UP_ON_OWNER)


def test_a_comment_accepts_a_recovery_from_the_passive_node():
    comment = "# failsim: ignore[outdated-copy] B has the last good settings"
    assert check(comment, *COPIES["reg copy"]).passed is True
    assert check(STOP, comment, *COPIES["reg copy"], START).passed is False


@pytest.mark.slow
@pytest.mark.parametrize(
    ("cluster", "source"),
    [(OUTDATED, "A"), (OUTDATED, "B"), pytest.param(SAME, "A", marks=pytest.mark.long), (SAME, "B")],
    ids=["outdated-A", "outdated-B", "same-A", "same-B"],
)
def test_no_pass_and_no_fix_spreads_the_outdated_value(cluster, source):
    """The oracle reads the registry that the service ends with, on the cluster that has the outdated copy."""
    for target, moves, stops in product(("A", "B", "AB"), (False, True), (False, True)):
        lines = on(source, SHARE_EXPORT), EDIT, *[MOVE] * moves, *[STOP] * stops, on(target, SHARE_IMPORT)
        lines += (START,) * stops
        result = check(*lines, cluster=cluster, fix=True)
        if result.fix and result.fix.summary:
            lines = (result.fix.text,)
        elif result.findings():
            continue
        end = run_once(OUTDATED | {"steps": [{"on": "A", "script": "\n".join(lines)}]}).to_json()
        assert end["registry"][end["resources"]["App"]["node"]][KEY]["Database"] == "NEW", lines
