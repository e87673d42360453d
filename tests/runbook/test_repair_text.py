"""The text that each change of `--fix` produces, and the code that rules it out. No script is simulated here."""

import re
from functools import cache

import pytest
from msgspec.structs import replace

from failsim.scripts.runbook.repair import retarget, rewrites
from failsim.scripts.runbook.repair.checkpoint_removal import Removal, enclose_batch_lines, enclose_statements
from failsim.scripts.runbook.repair.checkpoint_routine import (
    FUNCTION,
    SUBROUTINE,
    find_inserted_lines,
    has_name_clash,
    insert_routine,
)
from failsim.scripts.runbook.repair.equivalence import EffectKind, TracedEffect, TracedRun, find_difference
from failsim.scripts.runbook.repair.node_dependencies import find_node_argument
from failsim.scripts.runbook.repair.protected_statements import FixBarriers, find_layout_problem
from failsim.scripts.runbook.repair.rewrite import ProcedureEditor
from tests.support.two_role_checks import EDIT, START, STOP, check

KEY = r"HKLM\SOFTWARE\App"
REG = f"reg add {KEY} /v Port /d 1 /f"
REMOTE_REG = REG.replace(KEY, rf"\\B\{KEY}")
CALL = r"Invoke-WithoutCheckpoint 'App' 'SOFTWARE\App'"
REMOVE, ADD = (rf'call :checkpoint {verb} "App" "SOFTWARE\App"' for verb in ("remove", "add"))
TEST = "if ($script:checkpointFailed) { exit 1 }"
NODES = "N1", "N2", "N10"


@cache
def verdict():
    """A run that supplies the nodes A and B, and a write to copy."""
    return check(EDIT).verdict


def write(**changes):
    ((_, event),) = verdict().reading.writes.values()
    return replace(event, **changes)


def barriers(text, shell="powershell"):
    return FixBarriers(ProcedureEditor(text, shell), TracedRun(text, verdict(), (), branches=True))


def enclose(text, copied=(), shell="powershell", features=()):
    """The script with the lines that edit Port enclosed, and without the routine; None if that is not possible."""
    group = [at for at, line in enumerate(text.split("\n")) if "Port" in line]
    removal = Removal("App", write().key, frozenset(["cmdlets", *features]), copied, dict.fromkeys(group, copied))
    result = (enclose_batch_lines if shell == "cmd" else enclose_statements)(barriers(text, shell), group, removal)
    if result is None or result.barrier:
        return None
    return re.sub(r"(?s)[^\n]*\n(#|rem) Added by failsim.*?\n(\}|:checkpoint_end)\n\n", "", result.text)


# --- removing the checkpoint


@pytest.mark.parametrize(
    ("before", "inside", "after"),
    [
        (f"{STOP}\n", f"{EDIT}\n{EDIT}1", f"\n{START}"),
        ("if ($a) { ", EDIT, " }"),
        ("if (Test-Path a) { ", EDIT, f"\n{START} }}"),
        ("switch ($a) { 1 { ", EDIT, " } }"),
        ("while ($a) { ", EDIT, " }"),
        ("", f"{EDIT}\nif (-not $?) {{ exit 2 }}", f"\n{START}"),
        ("", f"Invoke-Command B {{\n{EDIT}\n}}", ""),
        (f"$edit = {{ {EDIT} }}\n", "Invoke-Command B $edit", ""),
        ("function Edit { ", EDIT, " }\ntry { Edit } catch { Edit }"),
    ],
)
def test_the_enclosed_statements(before, inside, after):
    assert enclose(before + inside + after).split() == f"{before}{CALL} {{ {inside} }}{after} {TEST}".split()


@pytest.mark.parametrize("code", [f"$result = {EDIT}", f"{EDIT} -ErrorVariable bad", f"{EDIT}; $count++; {EDIT}"])
def test_a_change_that_sets_a_variable_keeps_its_scope(code):
    assert enclose(code).startswith(f". {CALL} {{")


@pytest.mark.parametrize("code", ["if ($x) { return }", "$args[0]", "$PSBoundParameters.Count", "$MyInvocation.Line"])
def test_code_that_refers_to_its_own_block_is_not_enclosed(code):
    assert enclose(f"{EDIT}\n{code}\n{EDIT}") is None
    assert enclose(f"{EDIT}\n& {{ {code} }}\n{EDIT}")


@pytest.mark.parametrize("template", [FUNCTION, SUBROUTINE], ids=["function", "subroutine"])
@pytest.mark.parametrize("tool", ["cmdlets", "program"])
def test_the_routine_is_inserted_once_in_short_lines(template, tool):
    features = {"lookup", "switch", "pause", "copy", "subkey", "owner", f"owner_{tool}"}
    features |= {"wait", f"wait_{tool}"}
    plain, full = (insert_routine("last", 0, template, {tool, *more}) for more in ((), features))
    assert insert_routine(plain, 0, template, {tool, *features}) == insert_routine(full, 0, template, {tool}) == full
    assert find_inserted_lines(full) == set(range(full.count("\n") - 1))
    assert max(map(len, full.split("\n"))) <= rewrites.MAX_WIDTH


@pytest.mark.parametrize("end", ["}", "} ", "} # end", "  }"])
def test_the_lines_below_an_edited_function_do_not_count_as_inserted(end):
    routine = insert_routine("", 0, FUNCTION, {"cmdlets"}).replace("\n}\n", f"\n{end}\n")
    inserted = find_inserted_lines(f"{routine}if ($apply) {{\n    {EDIT}\n}}\n")
    assert inserted <= set(range(routine.count("\n")))


def test_a_script_that_uses_a_variable_of_the_function_has_a_name_clash():
    automatic = {"$_", "$true", "$false", "$null", "$env:COMPUTERNAME", "$WhatIfPreference"}
    names = {name for name in re.findall(r"\$[\w:]+", FUNCTION) if "LASTEXITCODE" not in name} - automatic
    assert [name for name in names if not has_name_clash(f"{name} = 1")] == []
    assert not has_name_clash("$key, $resource, $checkpoint, $value = 1..4")


@pytest.mark.parametrize(
    ("text", "source"),
    [
        (EDIT, ""),
        ("$old = @{ Path = 'HKLM:\\SOFTWARE\\App'; Name = 'port' }\nSet-ItemProperty @old # Port", ""),
        (f"Invoke-Command B {{ {EDIT} }}", "-CopyFrom B "),
        (f"Invoke-Command -Session $s {{ {EDIT} }}", "-CopyFrom $s.ComputerName "),
        (
            "$key = [Microsoft.Win32.RegistryKey]::OpenRemoteBaseKey('LocalMachine', $n)\n$key.SetValue('Port', 1)",
            "-CopyFrom $n ",
        ),
    ],
)
def test_a_value_is_copied_from_the_edited_computer(text, source):
    assert f"\n}} {source}-CopyValues 'Port'\n" in enclose(text, [write()])


def test_a_subkey_is_copied_but_not_the_checkpointed_key():
    keys = [write(key=key, value=None, data=None) for key in (write().key, write().key / "Sub")]
    assert "\n} -CopyValues 'Sub\\'\n" in enclose(r"New-Item HKLM:\SOFTWARE\App\Sub # Port", keys)


def test_a_long_list_of_values_continues_on_the_next_line():
    lines = enclose(EDIT, [write(value=f"Value{number}") for number in range(20)]).split("\n")
    assert lines[2].endswith(",")
    assert lines[3].endswith("'Value19', 'Port'")
    assert max(map(len, lines)) <= rewrites.MAX_WIDTH


@pytest.mark.parametrize(
    ("text", "value"),
    [
        (f"Invoke-Command (Get-Random $nodes) {{ {EDIT} }}", "Port"),
        (f"Invoke-Command B -Credential $admin {{ {EDIT} }}", "Port"),
        (EDIT, ""),
        (EDIT, r"a\b"),
    ],
)
def test_a_value_that_cannot_be_read_again_is_not_copied(text, value):
    assert enclose(text, [write(value=value)]) is None


@pytest.mark.parametrize("early", ["if %X%==0 goto :eof", "if %X%==0 (\nexit /b 0\n)"])
@pytest.mark.parametrize(("command", "is_barrier"), [(f"reg export {KEY} a.reg", True), ("echo Stopped", False)])
def test_a_routine_continues_below_a_conditional_return(early, command, is_barrier):
    text = f"call :prepare\n{REG}\nexit /b\n:prepare\n{early}\n{command}\ngoto :eof\n:other\ncopy a b"
    assert bool(barriers(text, "cmd").to_move([1], [0])) is is_barrier


@pytest.mark.parametrize("name", ["used", "other"])
@pytest.mark.parametrize(
    ("shell", "text"),
    [
        ("cmd", f"call :pick\n{REG} %used%\nexit /b\n:pick\nif %X%==1 set NAME=90"),
        ("cmd", f"cluster res App /offline || set NAME=1\nif not defined used {REG}"),
        ("cmd", f"if %X%==1 set NAME=1\n{REG} %used:a=b%"),
        ("cmd", f"if %X%==1 set NAME-port=1\n{REG} %used-port%"),
        ("cmd", f"if %X%==1 set/a A=1, NAME=2\nset /a B=used+1 & {REG} !B!"),
        ("cmd", f"call :pick\n{REG} %used% & call :pick\nexit /b\n:pick\nif %X%==1 set NAME=90"),
        ("powershell", f"if ($x) {{ $NAME = 90 }}\nInvoke-Command A $edit\n$edit = {{ {EDIT} $using:used }}"),
        ("cmd", f"if %X%==1 set /a NAME *= 2\n{REG} %used%"),
        ("powershell", f"Pick\n{EDIT} $used\nfunction Pick {{ if ($x) {{ $script:NAME = 90 }} }}"),
    ],
)
def test_an_edit_stays_below_a_line_that_may_set_its_variable(shell, text, name):
    assert bool(barriers(text.replace("NAME", name), shell).to_move([1], [0])) is (name == "used")


@pytest.mark.parametrize("action", ["Inquire", "Continue"])
def test_an_edit_stays_below_a_warning_that_prompts(action):
    assert bool(barriers(f"Write-Warning Sure -WarningAction {action}\n{EDIT}").to_move([1], [0])) is (
        action == "Inquire"
    )


@pytest.mark.parametrize(
    ("shell", "text", "barrier", "harmless"),
    [
        ("cmd", f"call:save\n{REG}\nexit /b\n:save\nCODE", "copy a b", "echo Done"),
        ("cmd", "if %X%==1 echo Text>>CODE\nreg import %FILE%", "%SAME_FILE%", "nul"),
        ("cmd", f"if %X%==1 call :put P\n{REG} %P%\nexit /b\n:put\nset CODE=1", "%1", "Q"),
        ("cmd", f"if %X%==1 timeout /t CODE >nul\n{REG}", "-1", "5"),
        ("cmd", f"if %X%==1 cluster res App CODE >a.txt 2>&1\n{REG}", "/priv", "/offline /wait:60"),
        ("powershell", "if ($x) { 'Text' >> CODE }\nreg import $file", "$sameFile", "$null"),
        ("powershell", f"{STOP} CODE\nif (-not $bad) {{ {EDIT} }}", "-ErrorVariable bad", "-ErrorAction Stop"),
        ("powershell", f"{STOP}\nif (-not CODE) {{ {EDIT} }}", "$Error", "$skip"),
        ("powershell", f"if ($x) {{ Get-ClusterGroup B -ErrorAction CODE }}\n{EDIT}", "Stop", "Ignore"),
        ("powershell", f"if ($x) {{ Stop-Service B CODE }}\n{EDIT}", "-Confirm", "-Confirm:$false"),
        ("powershell", f"if ($x) {{ CODE = 1 }}\n{EDIT} $all.Port", "$same.Port", "$other"),
        ("powershell", f"foreach (CODE in $x) {{ }}\n{EDIT} $used", "$used", "$other"),
        ("powershell", f"if ($x) {{ CODE('a', 'b', 'c') }}\n{EDIT}", "[IO.File]::Replace", "[string]::Join"),
        ("powershell", f"Say -N 1\n{EDIT}\nfunction Say([CODE]$n) {{ }}", "ValidateRange(1, 9)", "Parameter()"),
        ("powershell", f"{STOP}\nif ($x) {{ CODE }} else {{ {EDIT} }}", "return", "throw 'No'"),
        ("powershell", f"{STOP}\nEdit\nfunction Edit {{ if ($x) {{ CODE }}; {EDIT} }}", "exit", "throw 'No'"),
        ("powershell", f"{STOP}\nEdit\nfunction Edit {{ {EDIT}; if ($x) {{ CODE $a }} }}", "Remove-Item", "New-Item"),
        ("powershell", f"Stop-Service A; Get-Service CODE\n{EDIT}\n$ErrorActionPreference = 'Stop'", "B", "A"),
        ("cmd", f"net stop A\nif %X%==1 (CODE) else {REG}", "exit /b 0", "exit /b 1"),
        ("cmd", f"net stop A\n{REG} || CODE", "pause", "echo Failed"),
        ("cmd", f"net stop A\nif %X%==1 (CODE) else {REG}", "start /wait backup.exe", "regedit /s a.reg"),
        ("cmd", f"CODE X=1\n{REG}", "set/p", "set"),
        ("powershell", f"Invoke-Command A $save\n{EDIT}\n$save = {{ CODE }}", "Copy-Item a b", STOP),
        ("powershell", f"Invoke-Command A CODE\n{EDIT}", "-FilePath save.ps1", f"{{ {STOP} }}"),
        ("powershell", f"Next\n{EDIT} (Next)\nfunction Next {{ CODE; $n }}", "$script:n++", "$n = 1"),
    ],
)
def test_a_barrier_is_found_however_it_is_called(shell, text, barrier, harmless):
    assert barriers(text.replace("CODE", barrier), shell).to_move([1], [0])
    assert not barriers(text.replace("CODE", harmless), shell).to_move([1], [0])


@pytest.mark.parametrize("name", ["dry", "other"])
def test_the_dry_run_switch_cannot_change_while_the_checkpoint_is_removed(name):
    assert (enclose(f"{EDIT} -WhatIf:$dry; ${name} = $x; {EDIT} -WhatIf:$dry") is None) is (name == "dry")


@pytest.mark.parametrize(
    ("text", "unsafe", "safe"),
    [
        (f"{EDIT} -WhatIf:$x; {EDIT} CODE", "", "-WhatIf:$X"),
        (f"{EDIT} -WhatIf:$x; {EDIT} CODE", "-WhatIf: $y", "-WhatIf: $x"),
        (f"{EDIT} -WhatIf:(-not $x); {EDIT} CODE", "", "-WhatIf:(-not $x)"),
        (f"param($x)\nInvoke-Command A {{ param(CODE) {EDIT} -WhatIf:CODE }} -ArgumentList $x", "$inner", "$x"),
        (f"Invoke-Command A {{\n{EDIT}\nif ($x) {{ CODE }}\n}}", "Move-ClusterGroup B", "Get-ClusterGroup B"),
        (f"$common = @{{CODE      = $x}}\n{EDIT} @common", "WhatIf", "Verbose"),
        (f"$common.Add('CODE', $x)\n{EDIT} @common", "WhatIf", "Verbose"),
        (f"Invoke-Command A {{ $CODE = $using:DryRun; {EDIT} }}", "WhatIfPreference", "unused"),
        (f"$common.CODE\n{EDIT} @common", "Add('WhatIf', $x)", "Remove('WhatIf')"),
        (f"$common = @{{CODE = $x}}\n{EDIT} @common", "WhatIf", "Verbose"),
        (f"if ($x) {{ function CODE {{ }} }}\n{EDIT}", "Set-ItemProperty", "Write-Log"),
        (f"if ($x) {{ Set-Alias CODE Write-Host }}\n{EDIT}", "Set-ItemProperty", "log"),
        (f"{EDIT} -WhatIf:CODE", "([bool]($x))", "([bool]$x)"),
        (f"{EDIT}\nif ($x) {{ CODE }}\n{EDIT}", "./failover.ps1", "Get-Date"),
        (f"{EDIT}\nif ($x) {{ Stop-Service CODE }}\n{EDIT}", "ClusSvc", "Spooler"),
        (f"{EDIT}\nif ($x) {{ Stop-Service 'CODE' }}\n{EDIT}", "Cluster Service", "Print Spooler"),
    ],
)
def test_a_removal_must_also_be_safe_with_other_arguments(text, unsafe, safe):
    assert enclose(text.replace("CODE", unsafe)) is None
    assert enclose(text.replace("CODE", safe))


@pytest.mark.parametrize("action", ["Stop", "Ignore"])
def test_an_edit_stays_after_a_guard_on_its_line(action):
    assert bool(barriers(f"{STOP}; Get-ClusterNode B -ea {action}; {EDIT}").to_reorder(0)) is (action == "Stop")


@pytest.mark.parametrize("drive", ["E", "HKLM"])
def test_a_skipped_deletion_of_files_is_not_sent_to_another_node(drive):
    text = f"Invoke-Command B {{\n{EDIT}\nif ($x) {{ Remove-Item {drive}:/Old }}\n}}"
    assert bool(barriers(text).to_rename([0])) is (drive == "E")


def test_the_exit_code_is_not_set_inside_a_comment():
    assert "<# a\nb #>" in enclose(f"{EDIT}\nif ($x) {{ 1 }} else {{ 2 }} <# a\nb #>")


def test_the_scripts_own_dry_run_switch_is_passed_to_the_function():
    assert "} -AsDryRun $dryrun\n" in enclose(f"{EDIT} -WhatIf:$DryRun")


@pytest.mark.parametrize(
    ("before", "rest", "after"),
    [
        ("", "", ""),
        ("", " || goto undo", ""),
        ("", "", "\nif errorlevel 1 exit /b 1"),
        ("if defined X (\n", " && goto done", "\n)"),
    ],
)
def test_a_batch_file_tests_its_edit_after_the_checkpoint_is_back(before, rest, after):
    expected = f"{before}{REMOVE}\n{REG}\n{ADD}{rest}{after}\nif defined CHECKPOINT_FAILED exit /b 1"
    assert enclose(before + REG + rest + after, shell="cmd") == expected


@pytest.mark.parametrize(
    ("text", "copy"),
    [(REG, REG.replace(KEY, rf"\\%%Z\{KEY}")), ("reg import Port.reg", rf'reg copy "{KEY}" "\\%%Z\{KEY}" /f')],
)
def test_a_batch_file_copies_its_edit(text, copy):
    fixed = enclose(text, [write()], "cmd")
    assert f"{text}\nif not errorlevel 1 for %%Z in (A B) do " in fixed
    assert f'{copy} >nul || set "CHECKPOINT_FAILED=1"\n)\n{ADD}' in fixed


def test_a_batch_file_copies_only_if_it_starts_on_the_owner_node():
    fixed = enclose("reg import Port.reg", [write()], "cmd", ["owner"])
    assert ':checkpoint_end\ncall :checkpoint_owner "App" "A B"\n' in fixed
    assert "for %%Z in (%CHECKPOINT_NODES%)" in fixed


def test_a_log_that_cannot_be_opened_still_reaches_the_handler():
    fixed = enclose(f"{REG} >> a.log || exit /b 2", shell="cmd")
    assert f"{REG} >> a.log || cmd /c exit 1\n{ADD} || exit /b 2" in fixed


@pytest.mark.parametrize(("body", "returns"), [("echo %*", True), ("exit 1", False), ("call other.cmd", False)])
def test_a_batch_loop_may_call_a_routine_that_only_logs(body, returns):
    lines = ["call :log", "exit /b", ":log", body, "goto :eof"]
    assert barriers("\n".join(lines), "cmd").runs_through(lines[:1]) is returns


@pytest.mark.parametrize("text", [f"{REG} & goto done", "regedit /s Port.reg"])
def test_batch_lines_that_cannot_be_enclosed(text):
    assert enclose(text, [write()], "cmd") is None


@pytest.mark.parametrize(
    ("rest", "is_safe"),
    [("&& del a", False), ("|| echo no & del a", False), ("|| (echo no) & del a", False), ("|| exit 1", True)],
)
def test_the_rest_of_a_line_does_not_escape_its_condition(rest, is_safe):
    assert bool(enclose(f"if defined X {REG} {rest}", shell="cmd")) is is_safe


@pytest.mark.parametrize(
    ("text", "exits"),
    [
        (REG, 1),
        (f"{EDIT}\nif ($a) {{ exit }} elseif ($b) {{ exit 2 }}\nexit 0 # done", 2),
        (f"{EDIT}\nif ($a) {{ return }}\nfunction F {{ return }}\nexit $code", 2),
        (f"try {{ {START} }} catch {{ {EDIT} }}", 1),
    ],
)
def test_each_successful_exit_tests_the_flag(text, exits):
    assert enclose(text).count(TEST) == exits


def test_no_code_is_added_below_a_signature():
    signature = "# SIG # Begin signature block\n# MIIF\n# SIG # End signature block"
    assert enclose(f"{EDIT}\n{START} # done\n{signature}").endswith(f"{TEST}\n{signature}")


# --- another node


def on_b(code):
    return f"Invoke-Command -ComputerName B {{ {code} -WhatIf:$using:WhatIfPreference }}"


@pytest.mark.parametrize(
    ("shell", "keep", "text", "expected"),
    [
        ("cmd", False, REG, REMOTE_REG),
        ("cmd", True, f"{REG}\nif errorlevel 1 exit", f"{REG}\nif not errorlevel 1 {REMOTE_REG}"),
        ("cmd", False, "regedit /s a.reg", None),
        ("commands", True, f"1. {REG}", f"1. {REG}\n   {REMOTE_REG}"),
        ("commands", False, f"1. `{EDIT}`", f"1. `Invoke-Command -ComputerName B {{ {EDIT} }}`"),
        ("powershell", False, f"sp $key Port '$1'\n{START}", on_b("sp $using:key Port '$1'")),
        ("powershell", False, "sp @edit -ea Stop", on_b("sp @using:edit -ea Stop") + " -ErrorAction Stop"),
        ("powershell", False, "sp K V $a.b", "$argument1_1 = $a.b\n" + on_b("sp K V $using:argument1_1")),
        ("powershell", True, "sp K V $a.b", None),
        ("powershell", True, "sp K V 1", on_b("sp K V 1") + " | Out-Null\nsp K V 1"),
        ("powershell", False, "$key = New-Item K", None),
        ("powershell", False, "$keys | sp -Name V -Value 1", None),
        ("powershell", False, "icm A { sp K V 1 }", "icm B { sp K V 1 }"),
        ("powershell", False, "icm -Session $s { sp K V 1 }", None),
        ("powershell", True, "icm A { sp K V 1 }", None),
    ],
)
def test_an_edit_is_sent_to_another_node(shell, keep, text, expected):
    changed = rewrites.run_on_nodes(ProcedureEditor(text, shell), 0, ["B"], keep=keep, remote=False)
    assert changed == (expected and {0: expected})


def test_a_long_remote_edit_has_short_lines():
    edit = f"{EDIT.removesuffix(' 1')} -Type {'String':70} -Value 'a -Value b'"
    changed = rewrites.run_on_nodes(ProcedureEditor(edit, "powershell"), 0, ["B"], keep=False, remote=False)
    first, _, last, _ = changed[0].split("\n")
    assert (first.partition("{ ")[2], last.strip()) == (
        "$WhatIfPreference = $using:WhatIfPreference",
        "-Value 'a -Value b'",
    )


@pytest.mark.parametrize(
    ("line", "expected"),
    [
        ("$nodes = 'N1', 'N10'", "$nodes = 'N1', 'N10', 'N2'"),
        ("icm ((Get-ClusterNode).Name -ne $owner)", "icm ((Get-ClusterNode).Name)"),
        ("for %%n in (N1 N2 N10) do", None),
        ("On N1:", None),
    ],
)
def test_a_list_is_extended_to_all_nodes(line, expected):
    assert retarget.include_all_nodes(line, NODES) == expected


def test_only_a_line_with_one_target_is_renamed():
    assert list(retarget.substitute_node("N2 is busy, so use N10", NODES[1:])) == ["N2 is busy, so use N2"]
    assert not list(retarget.substitute_node("Copy from N1 to N2", NODES))
    assert retarget.use_network_name("sqlcmd -S N10", NODES, "SQL") == "sqlcmd -S SQL"


def test_the_lines_of_a_remote_session():
    lines = r"PS C:\> Enter-PSSession N1", rf"[N1]: PS C:\> {EDIT}", rf"[N2]: PS C:\> {EDIT}"
    assert [retarget.find_session_lines(lines, at) for at in range(3)] == [[], [0, 1], [2]]


@pytest.mark.parametrize(
    ("source", "advice"),
    [
        ("param($Node)", "run the script for every node, with its name as -Node"),
        ("$node = Get-Content nodes.txt", "change the lookup that sets $node, so that it returns every node"),
        ("$node = Get-ClusterNode", "make sure that no error or condition skips the change on a node"),
        ("$node = 'B'", ""),
    ],
)
def test_advice_names_what_chooses_the_node(source, advice):
    assert find_node_argument([1], barriers(f"{source}\nicm $node {{ {EDIT} }}"), everywhere=True) == advice


@pytest.mark.parametrize(("use", "is_refused"), [("Write-Host $node", False), ("Restart-Computer $node", True)])
def test_a_node_is_not_renamed_if_another_change_uses_it(use, is_refused):
    reason = barriers(f"$node = 'B'\nicm $node {{ {EDIT} }}\n{use}").to_rename([0])
    assert reason == (f"changing the node would also affect '{use}'" if is_refused else "")


# --- another position, and New-Item


@pytest.mark.parametrize(
    ("shell", "passed", "moved", "is_refused"),
    [
        ("powershell", STOP, EDIT, False),
        ("powershell", "$port = 1", "sp K Port $port", True),
        ("powershell", "$ErrorActionPreference = 'Stop'", EDIT, True),
        ("powershell", STOP, f"if ($?) {{ {EDIT} }}", True),
        ("powershell", f"reg export {KEY} a.reg", EDIT, True),
        ("cmd", "net stop App", f"if exist a.flag {REG}", True),
        ("cmd", "call :halt", f"{REG}\n:halt\nnet stop App\ngoto :eof", False),
        ("cmd", "call :save", f"{REG}\n:save\ncopy a b\ngoto :eof", True),
        ("commands", "1. Wait until App is offline.", f"2. {REG}", False),
        ("commands", "1. // Storage switches the LUN.", f"2. {REG}", True),
    ],
)
def test_what_an_edit_may_move_above(shell, passed, moved, is_refused):
    reason = barriers(f"{passed}\n{moved}", shell).to_move([1], [0])
    assert reason == (f"moving the edit above '{passed}' could change the result" if is_refused else "")


def test_a_fix_keeps_step_numbers_in_order():
    assert "out of order" in find_layout_problem(["rem Step 1", "rem Step 2"], ["rem Step 2", "rem Step 1"])


@pytest.mark.parametrize(
    ("shell", "text", "expected"),
    [
        ("powershell", "ni $k -Force | Out-Null", "if (-not (Test-Path $k)) { ni $k -Force | Out-Null }"),
        ("powershell", "ni -Pa $k -Name:X", "if (-not (Test-Path (Join-Path $k X))) { ni -Pa $k -Name:X }"),
        ("powershell", "$key = ni $k", "$key = $(if (Test-Path $k) { Get-Item $k } else { ni $k })"),
        ("powershell", "ni $k -Value 1", None),
        ("commands", "1. `ni K -Force`", "1. `if (-not (Test-Path K)) { ni K -Force }`"),
        ("commands", "1. `ni (K`", None),
    ],
)
def test_new_item_runs_only_for_a_missing_key(shell, text, expected):
    assert rewrites.guard_new_item(ProcedureEditor(text, shell), 0) == expected


@pytest.mark.parametrize(
    ("shell", "lines", "edit", "stop", "order"),
    [
        ("powershell", [STOP, "$port = 1", "$other = 2", "sp K Port $port"], 3, 0, [1, 3, 0, 2]),
        ("powershell", [STOP, r"pushd HKLM:\SOFTWARE", "sp App Port 1", "popd", START], 2, 0, [1, 2, 3, 0, 4]),
        ("cmd", ["echo Stopping", "net stop App", REG], 2, 1, [2, 0, 1]),
    ],
)
def test_an_edit_moves_with_the_steps_that_belong_to_it(shell, lines, edit, stop, order):
    moved = ProcedureEditor("\n".join(lines), shell).move_above([edit], stop)
    assert moved.text.split("\n") == [lines[at] for at in order]


@pytest.mark.parametrize(
    ("text", "line", "expected"),
    [
        (f"1. {REG}\n2. net start App", 0, f"1. REMOVE\n2. {REG}\n3. ADD\n4. net start App"),
        (f"C:\\>{REG}", 0, f"C:\\>REMOVE\nC:\\>{REG}\nC:\\>ADD"),
    ],
)
def test_commands_are_inserted_in_the_format_of_their_neighbor(text, line, expected):
    assert ProcedureEditor(text, "commands").insert_around([line], "REMOVE", "ADD") == expected


@pytest.mark.parametrize(("edit", "node"), [(REG, "N2"), (f"On N1: {REG}", None)])
def test_the_node_that_a_moved_step_would_lose(edit, node):
    editor = ProcedureEditor(f"1. net stop App\n2. On N2:\n3. {edit}", "commands")
    assert editor.find_passed_node([2], 0, NODES) == node


@pytest.mark.parametrize(("separator", "is_refused"), [("&", False), ("&&", True)])
def test_commands_on_one_line_change_places_unless_they_are_conditional(separator, is_refused):
    line = barriers(f"net stop App {separator} {REG}", "cmd")
    assert line.procedure.put_edits_first(0) == f"{REG} {separator} net stop App"
    assert bool(line.to_reorder(0)) is is_refused


def test_a_list_keeps_its_node_for_a_step_without_a_known_effect():
    step = "2. // Install the agent."
    assert barriers(f"1. On B:\n{step}", "commands").to_rename([0]).endswith(f"also affect '{step}'")
    assert not barriers("1. On B:\n2. On A: // install the agent.", "commands").to_rename([0])


# --- comparing effects


@pytest.mark.parametrize(
    ("old", "new", "reason"),
    [
        ("stop wait wait edit", "edit stop wait", ""),
        ("stop edit", "stop checkpoint edit checkpoint", ""),
        ("read edit", "edit", "the procedure would read different registry values"),
        ("edit", "edit2", "the registry changes or their order would differ"),
        ("edit", "edit edit", "the fix would repeat an edit on the same node"),
        ("fixed edit", "edit fixed", "moving the edit above 'fixed' could change the result"),
        ("edit stop", "stop edit", "the edit would take effect later than it does now"),
        ("edit move edit2", "edit edit2 move", "the fix would overwrite a value that the procedure still relies on"),
    ],
)
def test_how_the_effects_of_a_fix_may_differ(old, new, reason):
    def run(words):
        effects = (TracedEffect(EffectKind(word.rstrip("2")), word, 1, word) for word in words.split())
        return TracedRun("", verdict(), tuple(effects), branches=True)

    assert find_difference(run(old), run(new)) == reason


THROWS = "$key.SetValue('Port', 1)"


@pytest.mark.parametrize(
    ("text", "is_enclosed_at_once"),
    [
        (THROWS, True),
        (f"{THROWS}\n{THROWS}", False),
        (f"function Log {{ [IO.File]::Delete('a') }}\n{EDIT}\nLog\n{EDIT}", False),
        (f"$ErrorActionPreference = 'Stop'\n{THROWS}\n{THROWS}", True),
        (f"$ErrorActionPreference = 'Stop'\n$ErrorActionPreference = 'Continue'\n{THROWS}\n{THROWS}", False),
        (f"function Put {{ [IO.File]::Delete('a') }}\nfunction Log {{ Put }}\n{EDIT}\nLog\n{EDIT}", False),
        (f"try {{\n{THROWS}\n{THROWS}\n}} catch {{ exit 1 }}", True),
        (f"try {{ Get-Date }} catch {{\n{THROWS}\n{THROWS}\n}}", False),
    ],
)
def test_an_exception_skips_no_statement_that_the_original_runs(text, is_enclosed_at_once):
    assert (enclose(text) is not None) is is_enclosed_at_once
