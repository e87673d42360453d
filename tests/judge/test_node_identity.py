"""Law: no advice gives a node another node's identity, whichever command it comes from."""

import json

import pytest

import failsim
from failsim.judge.fixes.advice import KEEP_IDENTITY
from failsim.judge.fixes.node_identity import Identity, classify_value
from failsim.registry import EMPTY, KeyPath, Type, Value, write_reg
from failsim.scripts.runbook.fix import ONLINE_RECIPE, RECIPE, find_correction, give_up
from failsim.scripts.runbook.owners import decide
from failsim.scripts.runbook.search import CaseSearch, RunSettings
from tests.support.runs import run_once

APP, LOCAL = r"SOFTWARE\Contoso\App", r"SOFTWARE\Contoso\Agent"
TCPIP = r"SYSTEM\CurrentControlSet\Services\Tcpip\Parameters"
ADAPTER = rf"{TCPIP}\Interfaces\{{11111111-2222-3333-4444-555555555555}}"
ISCSI = r"SOFTWARE\Microsoft\Windows NT\CurrentVersion\iSCSI\Discovery"
GUIDS = "11111111-2222-3333-4444-555555555555", "66666666-2222-3333-4444-555555555555"
VALUES = [
    # key, name, data on NODE1 and on NODE2
    (TCPIP, "Hostname", ("a", "b"), Identity.WINDOWS),
    (TCPIP, "nv hostname", ("a", "b"), Identity.WINDOWS),
    (r"SYSTEM\CurrentControlSet\Control\ComputerName\ComputerName", "ComputerName", ("a", "b"), Identity.WINDOWS),
    (r"SOFTWARE\Microsoft\Cryptography", "MachineGuid", GUIDS, Identity.WINDOWS),
    (ADAPTER, "IPAddress", ("10.0.0.1", "10.0.0.2"), Identity.WINDOWS),
    (ISCSI, "DefaultInitiatorName", ("iqn.1991-05.a", "iqn.1991-05.b"), Identity.WINDOWS),
    (ADAPTER, "MTU", (1500, 9000), Identity.CERTAIN),
    (LOCAL, "Url", ("https://node1.contoso.com", "https://node2.contoso.com"), Identity.CERTAIN),
    (LOCAL, "Log", (r"D:\NODE1.log", None), Identity.CERTAIN),
    (LOCAL, "Listen", ("10.0.0.1:80", "10.0.0.2:80"), Identity.POSSIBLE),
    (LOCAL, "NodeId", (1, 2), Identity.POSSIBLE),
    (LOCAL, "Certificate", ("ab" * 20, ""), Identity.POSSIBLE),
    (LOCAL, "Installation", GUIDS, Identity.POSSIBLE),
    (TCPIP, "Seed", (b"\1", b"\2"), Identity.POSSIBLE),
    (TCPIP, "KeepAliveTime", (1, 2), Identity.NONE),
    (TCPIP, "NameServer", ("10.0.0.8", "10.0.0.9"), Identity.NONE),
    (LOCAL, "Peer", ("NODE10", "NODE20"), Identity.NONE),
    (LOCAL, "CheckCertificate", (1, 0), Identity.NONE),
    (LOCAL, "TrustServerCertificate", ("True", "no"), Identity.NONE),
]


def to_values(data):
    kinds = {str: Value.sz, int: Value.dword, bytes: lambda each: Value(Type.BINARY, each), type(None): lambda _: None}
    return {node: kinds[type(each)](each) for node, each in zip(("NODE1", "NODE2"), data, strict=True)}


def audit(folder, key, trees, checkpoints=()):
    for node, tree in trees.items():
        (folder / node).mkdir()
        (folder / node / "1.reg").write_bytes(write_reg(tree, KeyPath.parse(key)))
    resource = {"Name": "App", "OwnerGroup": "G", "State": 2, "RegistryCheckpoints": list(checkpoints)}
    groups = {"Name": "G", "OwnerNode": {"Name": "NODE1"}}
    about = {"nodes": [{"Name": node} for node in trees], "groups": groups, "resources": resource}
    (folder / "cluster.json").write_text(json.dumps(about), encoding="utf-8")
    return [(finding.value, bool(finding.advice)) for finding in failsim.audit(folder, show="*").findings]


@pytest.mark.quick(one_in=3)
@pytest.mark.parametrize("is_checkpointed", [False, True])
@pytest.mark.parametrize(("key", "name", "data", "identity"), VALUES)
def test_an_audit_copies_only_settings(tmp_path, key, name, data, identity, is_checkpointed):
    values = to_values(data)
    assert classify_value(KeyPath.parse(key), name, values) is identity
    trees = {node: EMPTY if value is None else EMPTY.with_value((), name, value) for node, value in values.items()}
    is_expected = identity is Identity.WINDOWS and not is_checkpointed
    expected = [] if is_expected else [(name, identity is Identity.NONE)]
    assert audit(tmp_path, key, trees, [key] * is_checkpointed) == expected


def test_each_node_has_its_own_adapters(tmp_path):
    trees = {
        node: EMPTY.with_value(("Interfaces", f"{{{guid}}}"), "EnableDHCP", Value.dword(0))
        for node, guid in zip(("NODE1", "NODE2"), GUIDS, strict=True)
    }
    assert audit(tmp_path, TCPIP, trees) == []


def cluster(**registry):
    groups = {"G": {"resources": {"App": {"checkpoints": [APP]}}}}
    return {
        "scenario": "Identity",
        "cluster": {"release": 2022, "nodes": ["NODE1", "NODE2"], "groups": groups},
        "registry": {"all": {rf"HKLM\{key}": {"Port": 1} for key in (APP, LOCAL, TCPIP)}, **registry},
    }


def advise(*commands, **registry):
    advice = run_once(cluster(**registry) | {"steps": [{"do": each} for each in commands]}).writes[1].advised
    return advice.commands, advice.fix


UNCOVER = "keep Url outside the checkpointed key, because it belongs to one node, and set it on each"
EDITS = [
    (rf"reg add \\NODE1\HKLM\{TCPIP} /v Hostname /d web /f", KEEP_IDENTITY),
    (rf"reg add \\NODE1\HKLM\{LOCAL} /v Url /d https://node1 /f", KEEP_IDENTITY),
    (rf"reg add \\NODE1\HKLM\{LOCAL} /v Listen /d 10.0.0.1 /f", KEEP_IDENTITY),
    (rf"reg add \\NODE1\HKLM\{LOCAL} /v Thumbprint /d {'ab' * 20} /f", KEEP_IDENTITY),
    (rf"reg add \\NODE2\HKLM\{APP} /v Url /d https://node2 /f", UNCOVER),
]


@pytest.mark.parametrize(("command", "fix"), EDITS)
def test_an_identity_gets_an_instruction_and_no_command(command, fix):
    assert advise(command) == ((), fix)


def test_the_other_values_of_a_command_are_not_called_an_identity():
    values = {rf"HKLM\{LOCAL}": {"Port": 2, "Url": "https://node2"}}
    steps = [{"on": "NODE2", "do": rf"reg copy HKLM\{LOCAL} HKLM\{APP} /f"}]
    writes = run_once(cluster(NODE2=values) | {"steps": steps}).writes
    assert [writes[number].advised.fix for number in (1, 2)] == [UNCOVER, UNCOVER]


@pytest.mark.slow
@pytest.mark.parametrize("command", [command for command, _ in EDITS])
def test_a_corrected_script_does_not_copy_an_identity(command):
    assert correct("a.cmd", command).text == command


REORDER = "make the change before cluster res App /off, while App is still online. It is then kept"


@pytest.mark.parametrize(("node", "fix"), [("NODE1", REORDER), ("NODE2", UNCOVER)])
def test_an_offline_edit_of_a_passive_node_is_not_moved_to_the_owner(node, fix):
    edit = rf"reg add \\{node}\HKLM\{APP} /v Url /d https://{node} /f"
    commands, text = advise("cluster res App /off", edit, "cluster res App /on")
    assert (bool(commands), text) == (fix == REORDER, fix)


def test_a_list_of_nodes_stays_in_the_checkpointed_key():
    commands, fix = advise(rf"reg add \\NODE2\HKLM\{APP} /v Members /d NODE1,NODE2 /f")
    assert (bool(commands), fix) == (True, "make the change on NODE1, which owns G at that time. It is then kept")


OWN_DATA = "make the change on every node, each with its own value; NodeId may be valid on only one node"


def correct(file, text):
    return find_correction(text, lambda text: failsim.runbook(file, cluster(), text=text))


@pytest.mark.slow
@pytest.mark.parametrize(
    ("file", "text", "fix"),
    [
        ("a.cmd", rf"reg add \\NODE2\HKLM\{APP} /v Url /d https://node2 /f", UNCOVER),
        ("a.ps1", rf"Invoke-Command NODE1, NODE2 {{ Set-ItemProperty HKLM:\{APP} Url $env:COMPUTERNAME }}", UNCOVER),
        ("a.cmd", rf"cluster res App /off & reg add \\NODE2\HKLM\{APP} /v Url /d https://node2 /f", UNCOVER),
        ("a.ps1", rf"param($Node = 'NODE1') Invoke-Command $Node {{ sp HKLM:\{LOCAL} NodeId 1 }}", OWN_DATA),
    ],
)
def test_a_manual_fix_does_not_repeat_an_identity_elsewhere(file, text, fix):
    assert correct(file, text).refusal == fix


@pytest.mark.parametrize(("host", "has_recipe"), [("node1", False), ("web", True)])
def test_the_recipe_for_every_node_is_not_offered_for_an_identity(host, has_recipe):
    text = f"cluster res App /off\nreg add HKLM\\{APP} /v Url /d https://{host} /f\ncluster res App /on"
    result = decide(CaseSearch(failsim.runbook("a.cmd", cluster(), text=text), RunSettings()))
    assert (RECIPE in give_up(text, result, "").refusal) is has_recipe


def test_the_recipe_for_a_passive_node_has_no_stop():
    text = rf"reg add \\NODE2\HKLM\{APP} /v Url /d https://web /f"
    result = decide(CaseSearch(failsim.runbook("a.cmd", cluster(), text=text), RunSettings()))
    assert give_up(text, result, "").refusal.endswith(ONLINE_RECIPE)


def test_a_new_checkpoint_covers_no_identity():
    port = rf"reg add \\NODE1\HKLM\{LOCAL} /v Port /t REG_DWORD /d 2 /f"
    repeated = (rf'reg add "\\NODE2\HKLM\{LOCAL}" /v Port /t REG_DWORD /d 2 /f',)
    assert advise(port, NODE1={rf"HKLM\{LOCAL}": {"NodeId": 1}})[0] == repeated
    assert advise(port, rf"reg add \\NODE1\HKLM\{LOCAL} /v NodeId /d 1 /f")[0] == repeated


@pytest.mark.parametrize(
    ("name", "data", "has_hint"),
    [("Hostname", "web", False), ("SearchList", "web", True), ("Url", "node1", False), ("Url", "%COMPUTERNAME%", True)],
)
def test_a_script_that_sets_an_identity_is_not_meant_for_each_node(name, data, has_hint):
    result = failsim.check_procedure("a.cmd", cluster(), text=rf"reg add HKLM\{TCPIP} /v {name} /d {data} /f")
    assert bool(result.context.hint) is has_hint
