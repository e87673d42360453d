"""A rollback that depends on a duration is checked, however the duration gets to its test."""

import pytest

from tests.runbook.small_checks import check
from tests.support.two_role_checks import EDIT, START, STOP, UNDO, shown

MEASURE = "$t = Get-Date; sleep 5; $d = ((Get-Date) - $t).TotalSeconds"
POLL = "$j = Start-Job { 1 }; while ($j.State -eq 'Running')"
SCRIPTS = {
    "exit 0": "if ($d -lt 60) { exit 0 }; UNDO",
    "exit": "if ($d -lt 60) { exit }; UNDO",
    "nested exit": "if ($d -lt 60) { if (!$keepOpen) { exit 0 } }; UNDO",
    "exit in a function": "function Quit($code) { exit $code }; if ($d -lt 60) { Quit 0 }; UNDO",
    "empty catch": "try { if ($d -gt 60) { throw }; $ok = $true } catch { }; if (!$ok) { UNDO }",
    "inner catch": "try { try { if ($d -gt 60) { throw } } catch { $late = 1 }; if ($late) { UNDO } } catch { exit 1 }",
    "finally": "try { if ($d -gt 60) { throw }; $ok = $true } finally { if (!$ok) { UNDO } }",
    "cleanup": "function F { if (!$ok) { UNDO } }; try { if ($d -gt 60) { throw }; $ok = $true } finally { F }",
    "Write-Error": "try { if ($d -gt 60) { Write-Error slow -ErrorAction Stop } } catch { UNDO }",
    "optional throw": "if ($d -gt 60) { $late = $true; if ($strict) { throw } }; if ($late) { UNDO }",
    "throw in elseif": "if ($d -lt 60) { $ok = $true } elseif ($d -gt 600) { throw }; if (!$ok) { UNDO }",
    "value of if": "$v = if ($d -gt 60) { 'slow' } else { 'ok' }; if ($v -eq 'slow') { UNDO }",
    "flag of catch": "$ok = $true; try { if ($d -gt 60) { throw } } catch { $ok = $false }; if (!$ok) { UNDO }",
    "local namesake": "function F { $d = 'x' }; F; if ($d -gt 60) { UNDO }",
    "foreach": "foreach ($x in @($d)) { if ($x -gt 60) { UNDO } }",
    "list": "$r = [Collections.ArrayList]@(); $r.Add($d); if ($r[0] -gt 60) { UNDO }",
    "nested table": "$r = @{G = @{}}; $r.G.S = $d; if ($r.G.S -gt 60) { UNDO }",
    "caller's table": "$r = @{}; function F { $r.S = $d }; F; if ($r.S -gt 60) { UNDO }",
    "Add-Member": "$r = [pscustomobject]@{}; $r | Add-Member NoteProperty S $d; if ($r.S -gt 60) { UNDO }",
    "returned count": f"function F {{ $n = 0; {POLL} {{ $n++; sleep 5 }}; $n }}; if ((F) -gt 300) {{ UNDO }}",
    "count in a table": f"$s = @{{N = 0}}; {POLL} {{ $s.N++; sleep 5 }}; if ($s.N -gt 300) {{ UNDO }}",
}


@pytest.mark.slow
@pytest.mark.parametrize("name", SCRIPTS)
def test_the_slow_branch_is_checked(name):
    unsafe = check(EDIT, MEASURE, SCRIPTS[name].replace("UNDO", f"\n{STOP}\n{UNDO}\n{START}\n"))
    assert unsafe.passed is False
    assert "(offline-edit)" in shown(unsafe)


@pytest.mark.slow
@pytest.mark.sampled(one_in=6)
@pytest.mark.parametrize("name", SCRIPTS)
def test_a_safe_slow_branch_passes(name):
    safe = check(EDIT, MEASURE, SCRIPTS[name].replace("UNDO", UNDO))
    assert safe.passed is True, shown(safe)


def test_a_table_with_a_count_keeps_its_other_entries():
    wait = f"{POLL} {{ $s.N++; sleep 5 }}; if ($s.N -gt 300) {{ Write-Warning slow }}"
    result = check("$s = @{N = 0; Name = 'App'}", wait, EDIT, "Stop-ClusterResource $s.Name", START)
    assert result.passed is True, shown(result)
