"""In real PowerShell, a corrected script with a rollback ends as its original intends, whichever command fails."""

from __future__ import annotations

import re
import subprocess
from collections import Counter

import pytest

import failsim
from failsim.scripts.runbook.fix import find_correction
from failsim.scripts.runbook.repair.checkpoint_routine import FUNCTION, VARIANTS, insert_routine
from failsim.scripts.runbook.result import Correction
from tests.differential.equivalence import CHECKPOINTS, lost
from tests.differential.generator import NAMES, Script
from tests.differential.pwsh import PWSH, execute, require_pwsh
from tests.differential.traces import Trace, cluster
from tests.support.runs import run_once
from tests.support.two_role_checks import CLUSTER, EDIT, START, STOP

RESOURCE, PATH = f"'{NAMES['resource']}'", NAMES["path"]
STATEMENTS = {
    "stop": f"Stop-ClusterResource {RESOURCE}",
    "start": f"Start-ClusterResource {RESOURCE}",
    "edit": f"Set-ItemProperty {PATH} Port 8080",
    "edit-mode": f"Set-ItemProperty {PATH} Mode live",
    "undo": f"Set-ItemProperty {PATH} Port $old",
    "verify": f"if ((Get-ItemProperty {PATH}).Port -ne 8080) {{ throw 'not set' }}",
    "copy": "Copy-Item a b",
    "exit": "exit 1",
    "try": "try {",
    "catch": "} catch {",
    "finally": "} finally {",
    "trap": "trap {",
    "function": "function Undo-Change {",
}
SCRIPTS = [
    "try stop edit verify catch undo throw finally start }",
    "stop edit try start catch undo start exit }",
    "try stop edit start catch undo start throw }",
    "stop try edit edit-mode catch undo finally start }",
    "stop edit start try copy catch stop undo start exit }",
    "stop try edit copy catch undo throw finally start }",
    "function undo start } try stop copy edit start catch Undo-Change exit }",
    "trap undo start exit } stop edit start",
]


def build(words: str) -> str:
    lines, depth = ["$ErrorActionPreference = 'Stop'", f"$old = (Get-ItemProperty {PATH}).Port"], 0
    for line in (STATEMENTS.get(word, word) for word in words.split()):
        depth -= line.startswith("}")
        lines.append("    " * depth + line)
        depth += line.endswith("{")
    return "\n".join(lines)


def run(text: str, failing: str = "", *, times: int = 1) -> Trace:
    """The effects of a script in which a command fails the first `times` that it runs."""
    if failing:
        fail = rf"Get-Item {PATH}\Missing"
        text = "$global:calls = 0\n" + re.sub(
            rf"{failing}( -ErrorAction \w+)?",
            lambda call: f"$(if (++$global:calls -le {times}) {{ {fail}{call[1] or ''} }} else {{ {call[0]} }})",
            text,
        )
    (executed,) = execute([Script("change.ps1", {"change.ps1": text})])
    assert all(problem.startswith("ended by an error") for problem in executed.problems)
    return executed.effects


def without(effects: Trace, *actions: str) -> Trace:
    return tuple(effect for effect in effects if effect.action not in (*actions, *CHECKPOINTS))


def values_at_starts(effects: Trace) -> list[dict[str | None, object]]:
    starts = (at for at, effect in enumerate(effects) if effect.action == "online")
    return [{effect.name: effect.data for effect in effects[:at] if effect.action == "set"} for at in starts]


def ends_online(effects: Trace) -> bool:
    actions = [effect.action for effect in effects]
    return actions.count("offline") == actions.count("online")


@pytest.mark.long
@pytest.mark.slow
@pytest.mark.parametrize("words", SCRIPTS)
def test_the_change_and_its_rollback_are_corrected(words: str) -> None:
    require_pwsh()
    text = build(words)
    fix = find_correction(text, lambda new: failsim.runbook("change.ps1", cluster(), text=new))
    assert (fix.refusal, fix.verdict.passed) == ("", True), fix.text
    assert "SilentlyContinue" not in fix.text

    for word in ("", "stop", "edit", "edit-mode", "copy", "start"):
        failing = re.escape(STATEMENTS.get(word, ""))
        before, after = run(text, failing), run(fix.text, failing)
        is_changed = any(effect.action == "set" and str(effect.data) != "80" for effect in after)
        assert not (is_changed and lost(after)), word  # otherwise the rollback only repeats the checkpoint's data
        ignored = ("set", "offline", "read") if "-CopyValues" in fix.text else ("set", "offline")  # a copy reads first
        assert without(after, *ignored) == without(before, *ignored), word
        assert Counter(without(before, "set", "offline")) <= Counter(after), word  # no read is dropped
        assert values_at_starts(after) == values_at_starts(before), word
        assert ends_online(after) >= ends_online(before), word

    # The added commands can fail too, once or every time. The resource must still be started.
    for verb, times in (("Remove", 1), ("Remove", 9), ("Add", 1), ("Add", 9)):
        assert ends_online(run(fix.text, rf"{verb}-ClusterCheckpoint .*HeldKey(?: -Force)?", times=times)), verb


def test_a_guarded_start_never_runs_without_the_checkpoint() -> None:
    text = build("stop edit") + "\ntry {{ {start} }} catch {{ {undo}; {start} }}".format_map(STATEMENTS)
    fix = find_correction(text, lambda new: failsim.runbook("change.ps1", cluster(), text=new))
    assert fix.verdict.passed
    assert fix.text.count("} -StopFailed -CopyValues 'Port'") == 1  # the fix pauses the cluster's retries


def correct(*lines: str) -> Correction:
    text = "\n".join([build(""), *lines])
    return find_correction(text, lambda new: failsim.runbook("change.ps1", cluster(), text=new))


def test_a_rollback_in_finally_is_copied_unless_the_script_runs_on_a_passive_node() -> None:
    fix = correct("try {{\n{edit}\n{stop}\n{start}\n}} finally {{\n{stop}\n{undo}\n{start}\n}}".format_map(STATEMENTS))
    assert (fix.verdict.passed, "-CopyValues 'Port'" in fix.text) == (True, True)
    passive = run_once(failsim.runbook("change.ps1", cluster(), text=fix.text, on="NODE2"))
    assert {write.node for write in passive.writes} == {"NODE2"}


@pytest.mark.long
def test_a_loop_over_values_is_enclosed_once() -> None:
    loop = f"foreach ($name in 'Port', 'Limit') {{ Set-ItemProperty {PATH} $name 80 }}"
    fix = correct(
        "{edit}; {stop}".format_map(STATEMENTS),
        "try {",
        STATEMENTS["start"],
        "} catch {",
        loop,
        STATEMENTS["start"],
        "throw }",
    )
    assert fix.verdict.passed, fix.refusal
    assert fix.text.rindex("Invoke-WithoutCheckpoint") < fix.text.index(loop) < fix.text.index("-CopyValues")
    assert "SilentlyContinue" not in fix.text


@pytest.mark.long
@pytest.mark.slow
@pytest.mark.parametrize(
    ("backup", "undo"),
    [
        ("", STATEMENTS["undo"]),
        (rf"reg export HKLM\{NAMES['subkey']} $env:TEMP\old.reg /y", r"reg import $env:TEMP\old.reg"),
    ],
)
def test_a_rollback_after_a_move_reaches_the_new_owner(backup: str, undo: str) -> None:
    move = f"Move-ClusterGroup '{NAMES['group']}' -Node"
    fix = correct(
        backup,
        STATEMENTS["edit"],
        f"try {{ {move} NODE2 }} catch {{",
        undo,
        f"throw }} finally {{ {move} NODE1 }}",
    )
    assert fix.verdict.passed, fix.refusal
    assert "copy the edit" in fix.summary[-1]


def test_stale_data_of_a_passive_node_is_not_copied() -> None:
    save = f"$old = Invoke-Command NODE2 {{ (Get-ItemProperty {PATH}).Port }}"
    undo = f"Invoke-Command NODE2 {{ Set-ItemProperty {PATH} Port $using:old }}"
    fix = correct(
        save, "{edit}; {stop}\ntry {{ {start} }} catch {{".format_map(STATEMENTS), undo, STATEMENTS["start"], "throw }"
    )
    assert fix.refusal
    assert "-CopyValues" not in fix.text


@pytest.mark.slow
@pytest.mark.parametrize(
    ("data", "is_copied"),
    [
        (r"(Get-ItemProperty HKLM:\SOFTWARE\Fabrikam\Host).Id", False),
        ("$env:COMPUTERNAME", False),
        ("(Get-NetIPAddress)[0].IPAddress", False),
        (f"(Get-NetIPAddress)[0].IPAddress + (Get-ItemProperty {PATH}).Port", False),
        ("'a'\nif ($env:COMPUTERNAME -eq 'NODE1') {\n$data = 'b'\n}", False),
        pytest.param("Get-Port", True, marks=pytest.mark.long),
        pytest.param('$old; Write-Host "On $env:COMPUTERNAME"', True, marks=pytest.mark.long),
        ("$old", True),
        pytest.param("'fixed'", True, marks=pytest.mark.long),
    ],
)
def test_a_former_owners_own_data_is_not_copied(data: str, is_copied: bool) -> None:
    fix = correct(
        f"function Get-Port {{\n(Get-ItemProperty {PATH}).Port\n}}",
        STATEMENTS["edit"],
        f"Move-ClusterGroup '{NAMES['group']}' -Node NODE2",
        "if ((Read-Host 'Continue?') -ne 'y') { exit 2 }",
        f"$data = {data}",
        f"Set-ItemProperty {PATH} Mode $data",
    )
    assert (not fix.refusal, "-CopyValues" in fix.text) == (is_copied, is_copied), fix.text


@pytest.mark.slow
def test_a_value_that_the_nodes_name_selects_is_not_sent_to_another_node() -> None:
    text = f"""
$name = $env:COMPUTERNAME
switch ($name) {{
    'NODE1' {{ $mode = 'first' }}
    'NODE2' {{ $mode = 'second' }}
}}
Move-ClusterGroup '{NAMES["group"]}' -Node NODE2
Read-Host 'Continue'
Set-ItemProperty {PATH} Mode $mode"""
    fix = find_correction(text, lambda new: failsim.runbook("change.ps1", cluster(), text=new))
    assert fix.text == text


@pytest.mark.long
@pytest.mark.slow
def test_the_holder_is_found_in_real_powershell() -> None:
    require_pwsh()
    function = insert_routine("", 0, FUNCTION, {"cmdlets", "lookup"})
    rows = (("'Other'", "SYSTEM"), (RESOURCE, NAMES["subkey"]))
    listed = "; ".join(f"[pscustomobject]@{{ Resource = {holder}; Name = '{name}' }}" for holder, name in rows)
    effects = run(
        f"function Get-ClusterCheckpoint {{ {listed} }}\n{function}Invoke-WithoutCheckpoint $null {PATH} {{ }}"
    )
    assert [(effect.action, effect.subject) for effect in effects[:-1]] == [
        (f"{verb}-checkpoint", NAMES["subkey"]) for verb in ("remove", "add")
    ]


@pytest.mark.long
@pytest.mark.slow
@pytest.mark.parametrize(
    ("version", "edits", "failing", "ending", "code", "steps"),
    [
        ("profile: nt4", EDIT, "none", "", 0, "edit start"),
        ("profile: nt4", EDIT, "remove", "", 1, "edit start"),
        ("profile: nt4", EDIT, "add", "exit 0", 1, "edit start"),
        ("release: 2019", EDIT, "remove", "", 1, "edit start"),
        ("release: 2019", f"{EDIT}\nCopy-Item a b\n{EDIT}1", "remove", "", 1, "edit copy edit start"),
    ],
)
def test_a_failed_checkpoint_command_sets_the_exit_code_after_the_restart(
    version, edits, failing, ending, code, steps, tmp_path
) -> None:
    require_pwsh()
    described = failsim.loads(CLUSTER.to_yaml().replace("release: 2019", version))
    text = f"$ErrorActionPreference = 'Stop'\n{STOP}\nRead-Host 'Continue'\n{edits}\n{START}\n{ending}"
    fix = find_correction(text, lambda new: failsim.runbook("change.ps1", described, text=new))
    assert fix.verdict.passed, fix.refusal

    stubs = f"""
        function cluster {{ $global:LASTEXITCODE = [int]("$args" -match '/{failing}') }}
        function Stop-ClusterResource {{ }}
        function Remove-ClusterCheckpoint {{ throw 'access denied' }}
        function Add-ClusterCheckpoint {{ }}
        function Copy-Item {{ 'copy' }}
        function Read-Host {{ }}
        function Set-ItemProperty {{ 'edit' }}
        function Start-ClusterResource {{ 'start' }}
    """
    script = tmp_path / "change.ps1"
    script.write_text(stubs + fix.text, encoding="utf-8")
    ended = subprocess.run(
        [PWSH, "-NoProfile", "-File", script], capture_output=True, text=True, timeout=60, check=False
    )
    assert (ended.returncode, ended.stdout.split(), bool(ended.stderr)) == (code, steps.split(), bool(code))


@pytest.mark.long
@pytest.mark.slow
def test_a_batch_rollback_is_corrected_although_its_copy_can_fail() -> None:
    edit, resource = r"reg add HKLM\SOFTWARE\App /v Port /t REG_DWORD /f /d", "cluster res App /wait"
    change = f"{resource} /offline\ncopy a b\n{edit} 1 || goto undo\n{resource} /online || goto undo\nexit /b 0"
    text = f"{change}\n:undo\n{resource} /online\n{edit} 80\nexit /b 1"
    fix = find_correction(text, lambda new: failsim.runbook("change.cmd", CLUSTER.load(), text=new))
    assert fix.verdict.passed, fix.refusal
    assert r"reg add \\%%Z\HKLM" in fix.text.partition("\n:undo")[2]


def call_variant(variant: set[str], owner: str, pending_polls: int) -> str:
    """Roll back on NODE1 while the resource has failed on `owner`. Return the actions with their nodes."""
    stubs = f"""
        $global:polls = 0
        function Start-Sleep {{ }}
        function Get-ClusterResource {{
            $state = if ($global:polls++ -lt {pending_polls}) {{ 'Pending' }} else {{ 'Failed' }}
            $role = [pscustomobject]@{{ State = $state }}
            [pscustomobject]@{{ State = 'Failed'; OwnerGroup = $role; OwnerNode = @{{ Name = '{owner}' }} }}
        }}
        function Stop-ClusterResource {{ [Stubs.World]::Observe('offline', '', '') }}
        function Start-ClusterResource {{ [Stubs.World]::Observe('online', '', '') }}
    """
    options = " -StopFailed" * ("pause" in variant) + " -CopyValues 'Port'" * ("copy" in variant)
    call = f"Invoke-WithoutCheckpoint {RESOURCE} '{NAMES['subkey']}' {{ {STATEMENTS['edit']} }}{options}"
    text = insert_routine(
        f"{stubs}\n{call}\nif ($script:checkpointFailed) {{ exit 1 }}", 0, FUNCTION, {"cmdlets", *variant}
    )
    effects = run(text)
    return " ".join(f"{each.action}{each.node}" for each in effects) + f" {effects[-1].subject}"


@pytest.mark.slow
@pytest.mark.parametrize("variant", VARIANTS, ids=lambda variant: "-".join(sorted(variant)))
def test_each_variant_in_real_powershell(variant: set[str]) -> None:
    require_pwsh()
    copy = " setNODE2" if "copy" in variant else ""
    stop, start = ("offline ", " online") if "pause" in variant else ("", "")
    assert call_variant(variant, "NODE1", 0) == f"{stop}remove-checkpoint setNODE1 add-checkpoint{start} exit 0"
    assert call_variant(variant, "NODE2", 5) == f"{stop}remove-checkpoint setNODE1{copy} add-checkpoint{start} exit 0"
    if "pause" in variant:  # a role that never settles keeps its checkpoint
        assert call_variant(variant, "NODE1", 999) == "error setNODE1 add-checkpoint exit 1"
