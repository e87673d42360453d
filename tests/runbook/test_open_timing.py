"""No pass on one lucky timing: scripts that do not wait, leave a destination open, or run on several nodes at once."""

import pytest

import failsim
from tests.support.builder import nodes
from tests.support.runs import run_once

CLUSTER = nodes("N1", "N2", "N3", release=2019).checkpoint("App", "Svc", r"SOFTWARE\App", Port=80).load()
EDIT = r"Set-ItemProperty HKLM:\SOFTWARE\App Port 8080"
RESTART = "Stop-ClusterResource Svc; Start-ClusterResource Svc"
ON_OWNER = "if ((Get-ClusterGroup App).OwnerNode.Name -eq $env:COMPUTERNAME)"
SLOW_MOVE = f"Move-ClusterGroup App -Node N2 -Wait 0\nStart-Sleep 5\nInvoke-Command N2 {{ {EDIT} }}"


def check(text, **options):
    return failsim.check_procedure("a.ps1", CLUSTER, text=text, **options)


@pytest.mark.slow
@pytest.mark.parametrize(
    "text",
    [
        f"Suspend-ClusterNode -Drain\n{EDIT}\nResume-ClusterNode",
        SLOW_MOVE,
        f"Move-ClusterGroup App\nInvoke-Command N2 {{ {EDIT} }}",
    ],
)
def test_a_lucky_timing_does_not_pass(text):
    result, single = check(text), check(EDIT).to_json()
    document = result.to_json()
    assert (result.passed, document["passed"]) == (False, False)
    assert single.keys() - {"owner_conditions"} <= document.keys()
    assert document["failures"]
    assert {"lost", "stranded"} & {each["fate"] for each in document["writes"]}


@pytest.mark.long
@pytest.mark.slow
def test_a_script_that_passes_in_every_timing_keeps_its_single_run():
    result = check(SLOW_MOVE.replace("Start-Sleep 5", "while ((Get-ClusterGroup App).State -ne 'Online') { sleep 5 }"))
    assert (result.passed, result.check) == (True, None)


@pytest.mark.parametrize("text", [f"{EDIT}\n{RESTART}", f"{EDIT}\nMove-ClusterGroup App -Node N2"])
def test_a_script_that_waits_leaves_no_timing_open(text):
    assert not run_once(failsim.runbook("a.ps1", CLUSTER, text=text)).monitor.facts.has_open_timing


@pytest.mark.parametrize(
    ("text", "races"),
    [
        (f"Invoke-Command N1, N2 {{ {EDIT}; {RESTART} }}", True),
        (f"Invoke-Command N1, N2 {{ {EDIT}; {ON_OWNER} {{ Move-ClusterGroup App -Node N2 }} }}", True),
        (f"{EDIT}; Invoke-Command N2, N3 {{ Stop-Service ClusSvc; Start-Service ClusSvc }}", True),
        (f"Invoke-Command N1, N2 -ThrottleLimit 1 {{ {EDIT}; {RESTART} }}", False),
        (f"Invoke-Command N1, N2 {{ {EDIT}; {ON_OWNER} {{ {RESTART} }} }}", False),
        (f"Invoke-Command N1, N2 {{ {EDIT} }}; Invoke-Command N2, N1 {{ Start-ClusterResource Svc }}", False),
    ],
)
def test_copies_of_a_block_race_over_a_role(text, races):
    unresolved = run_once(failsim.runbook("a.ps1", CLUSTER, text=text)).unresolved
    assert {"on all nodes at once" in each.why for each in unresolved} == ({True} if races else set())


STOP_ONCE = "if ((Get-ClusterResource Svc).State -eq 'Online') { Stop-ClusterResource Svc }"
ON_N1 = "if ($env:COMPUTERNAME -eq 'N1')"
MOVE = "Move-ClusterGroup App -Node N2"
EDIT_BY_NAME = r"reg add \\APPNET\HKLM\SOFTWARE\App /v Port /t REG_DWORD /d 8080 /f"
NEW_KEY = r"New-Item HKLM:\SOFTWARE\Log"
ADD = r"Add-ClusterCheckpoint -ResourceName Svc -RegistryCheckpoint SOFTWARE\Log"
ADD_ONCE = f"if (-not (Get-ClusterCheckpoint -ResourceName Svc | ? Name -like '*Log')) {{ {ADD} }}"
STOP_IF_RUNS = "if ($service.Status -eq 'Running') { Stop-ClusterResource Svc }"
STOP = "Stop-ClusterResource Svc"
OWNER_STOPS = f"{EDIT}; {ON_OWNER} {{ {STOP} }}"
GET = "$g = Get-ClusterGroup App"
IF_OWNER = "if ($g.OwnerNode.Name -eq $env:COMPUTERNAME)"
MOVE_AWAY = f"{{ {EDIT}; Move-ClusterGroup App -Node N3 }}"
HIDDEN_RACES = {
    "the first copy stops the role": (f"{EDIT}; {STOP_ONCE}", True),
    "the same without an edit": (STOP_ONCE, False),
    "only the owner stops it": (f"{EDIT}; {ON_OWNER} {{ Stop-ClusterResource Svc }}", False),
    "a query after a restart": (f"{EDIT}; {ON_OWNER} {{ {RESTART} }}; Get-ClusterResource Svc", False),
    "the first copy moves it": (f"if ((Get-ClusterGroup App).OwnerNode.Name -eq 'N1') {{ {EDIT}; {MOVE} }}", True),
    "an edit through its name": (f"{ON_N1} {{ {EDIT_BY_NAME} }} else {{ {RESTART} }}", True),
    "the same without a restart": (EDIT_BY_NAME, False),
    "a move to a paused node": (f"Suspend-ClusterNode; {ON_N1} {{ {MOVE} }}; Resume-ClusterNode", True),
    "the same without a move": (f"Suspend-ClusterNode; {EDIT}; Resume-ClusterNode", False),
    "another copy adds a checkpoint": (f"{ON_N1} {{ {NEW_KEY} }} else {{ {ADD}; {RESTART} }}", True),
    "the first copy adds it offline": (f"{ON_N1} {{ Stop-ClusterResource Svc }}; {NEW_KEY}; {ADD_ONCE}", True),
    "the first copy adds it online": (f"{NEW_KEY}; {ADD_ONCE}", True),
    "each asks for its own service": (f"{EDIT}; $service = Get-Service Svc; {STOP_IF_RUNS}", False),
    "each asks for the owner's service": (f"{EDIT}; $service = Get-Service Svc -ComputerName N1; {STOP_IF_RUNS}", True),
    "the owner adds it": (f"{NEW_KEY}; {ON_OWNER} {{ {ADD}; {RESTART} }}", False),
    "a stored owner": (f"{EDIT}; {GET}; {IF_OWNER} {{ {STOP} }}", False),
    "a stored node name": (
        f"{EDIT}; {GET}; $me = hostname; if ($g.OwnerNode -eq $me) {{ {STOP} }}",
        False,
    ),
    "a stored group is stopped": (f"{EDIT}; {GET}; {IF_OWNER} {{ $g | Stop-ClusterGroup }}", False),
    "it is stopped by name": (f"{EDIT}; {GET}; {IF_OWNER} {{ Stop-ClusterGroup $g.Name }}", False),
    "a stored state": (f"{EDIT}; {GET}; $h = $g; if ($h.State -eq 'Online') {{ {STOP} }}", True),
    "a filter on the state": (f"{EDIT}; Get-ClusterGroup App | ? State -eq Online | Stop-ClusterGroup", True),
    "a selected state": (f"{EDIT}; {GET}; if (($g | select -Expand State) -eq 'Online') {{ {STOP} }}", True),
    "the state as text": (f"""{EDIT}; {GET}; if ("$($g.State)" -eq 'Online') {{ {STOP} }}""", True),
    "a table of a piped group": (f"{OWNER_STOPS}; {GET}; $g | Get-ClusterResource | select Name, State", False),
    "the groups of a piped node": (f"if (Get-ClusterNode N1 | Get-ClusterGroup) {MOVE_AWAY}", True),
    "a stop in a column": (f"{EDIT}; {GET}; $g | select @{{n='a'; e={{ if ($_.State -eq 0) {{ {STOP} }} }} }}", True),
    "a table after a stop": (f"{OWNER_STOPS}; Get-ClusterResource Svc | ft", False),
    "a message after a stop": (f'{OWNER_STOPS}; {GET}; Write-Host "It is $($g.State)"', False),
    "the owner moves it to a third node": (f"{ON_OWNER} {MOVE_AWAY}", False),
    "any copy moves it there": (f"{GET}; if ($g.OwnerNode.Name -eq 'N1') {MOVE_AWAY}", True),
}


@pytest.mark.parametrize("order", ["N1, N2", "N2, N1"])
def test_the_owner_may_start_a_role_before_its_edit(order):
    text = f"{STOP}; Invoke-Command {order} {{ {GET}; {IF_OWNER} {{ Start-ClusterResource Svc; {EDIT} }} }}"
    assert check(text).passed


@pytest.mark.sampled(one_in=2)
@pytest.mark.parametrize("order", ["N1, N2", "N2, N1"])
def test_any_copy_may_list_a_new_checkpoint_of_an_existing_key(order):
    block = f"{EDIT}; {ON_OWNER} {{ {ADD} }}; Get-ClusterCheckpoint -ResourceName Svc"
    assert check(f"{NEW_KEY}; Invoke-Command {order} {{ {block} }}").passed


def list_orders():
    """Each block in both orders. `.ci/run` has each race with the owner first, and a sample of the rest."""
    for number, (name, (block, races)) in enumerate(HIDDEN_RACES.items()):
        for order, is_kept in (("N1, N2", races or number % 5 == 1), ("N2, N1", number % 9 == 0)):
            yield pytest.param(block, races, order, id=f"{name}-{order}", marks=() if is_kept else pytest.mark.long)


@pytest.mark.parametrize(("block", "races", "order"), list(list_orders()))
def test_the_simulated_order_of_copies_hides_no_race(block, races, order):
    resources = {"APPNET": {"type": "Network Name"}, "Svc": {"checkpoints": [r"SOFTWARE\App"]}}
    cluster = {
        "scenario": "A role with a network name",
        "cluster": {"release": 2019, "nodes": ["N1", "N2", "N3"], "groups": {"App": {"resources": resources}}},
        "registry": {"all": {r"HKLM\SOFTWARE\App": {"Port": 80}}},
    }
    text = f"Invoke-Command {order} {{ {block} }}; Start-ClusterResource Svc"
    unresolved = run_once(failsim.runbook("a.ps1", cluster, text=text)).unresolved
    assert {"on all nodes at once" in each.why for each in unresolved} == ({True} if races else set())


@pytest.mark.slow
@pytest.mark.parametrize("kind", ["Physical Disk", "Network Name", "IP Address"])
@pytest.mark.parametrize(
    ("on_timeout", "passed"),
    [("Write-Warning 'slow'", False), pytest.param("throw 'slow'", True, marks=pytest.mark.long)],
)
def test_a_dependency_can_outlast_a_bounded_poll(kind, on_timeout, passed):
    resources = {"Base": {"type": kind}, "Svc": {"checkpoints": [r"SOFTWARE\App"], "depends_on": ["Base"]}}
    cluster = {
        "cluster": {"release": 2019, "nodes": ["N1", "N2"], "groups": {"App": {"resources": resources}}},
        "registry": {"all": {r"HKLM\SOFTWARE\App": {"Port": 80}}},
    }
    is_down = "(Get-ClusterResource Svc).State -ne 'Online'"
    text = f"""Stop-ClusterGroup App; Start-ClusterGroup App -Wait 0
        for ($tries = 0; $tries -lt 5 -and {is_down}; $tries++) {{ Start-Sleep 1 }}
        if ({is_down}) {{ {on_timeout} }}
        {EDIT}"""
    assert failsim.check_procedure("a.ps1", cluster, text=text).passed is passed
