"""The windows of losses under a disturbance, and `--tolerate`."""

from __future__ import annotations

from pathlib import Path

import pytest
from msgspec.structs import replace

import failsim
from failsim import check_procedure
from failsim.cli import main
from failsim.explore.check import check
from failsim.explore.checker.search import StopSearch
from failsim.explore.checker.window_search import DISTURBANCE
from failsim.gate.config import find_targets
from failsim.judge.loss_windows.loss_window import WindowKind
from failsim.scripts.runbook.disturbances.risk import accept_stops, measure_windows
from failsim.scripts.runbook.disturbances.stops import require_undoing
from failsim.scripts.runbook.procedure import Procedure, ProcedureOptions
from failsim.scripts.runbook.result import ProcedureResult
from tests.support.disturbed_checks import CLUSTER, EDIT, LOOKUP, SECOND, disturbed
from tests.support.runs import run_once

REMOTE = f"Invoke-Command -ComputerName $owner {{\n{EDIT}}}\n"


def tolerating(script: str) -> ProcedureResult:
    options = ProcedureOptions(every=True, disturbed=True, tolerate=SECOND)
    return check_procedure("a.ps1", CLUSTER, options, text=script.encode())


@pytest.mark.slow
def test_an_edit_on_the_owner_that_was_looked_up_passes() -> None:
    result = tolerating(LOOKUP + REMOTE)
    document = result.to_json()
    assert (result.passed, document["passed"], document["tolerated"]) == (True, True, 2)
    (window,) = document["disturbed"]["A fails"]["loss_windows"]
    assert (window["line"], window["kind"], window["seconds"], window["tolerated"]) == (3, "unavoidable", 0.2, True)
    assert not result.windows["somebody moves G"]
    assert not result.findings()
    assert [each.rule for each in result.notes()] == ["tolerated"] * 2
    page = result.to_html(LOOKUP + REMOTE)
    assert "2 losses tolerated" in page
    assert page.count('<span class="note">tolerated: the change can be lost (unsaved); if A ') == 2


@pytest.mark.slow
def test_an_edit_of_a_fixed_node_fails_even_on_the_first_line() -> None:
    result = tolerating(EDIT)
    assert result.passed is result.to_json()["passed"] is False
    (finding,) = result.findings()
    assert finding.id == "wrong-node"
    assert finding.message.endswith("if G moves to B before the procedure starts, the window is open-ended")
    page = result.to_html(EDIT)
    assert "passes if" not in page + "".join(each.message for each in result.notes())
    assert f'<span class="note">lost (wrong-node): {finding.message}</span>' in page
    assert '<td class="outcome failed">can fail</td>' in page
    assert "<b>1</b> line can fail" in page


def test_a_window_is_tolerated_up_to_its_length() -> None:
    checked = disturbed(EDIT, "A fails")
    assert [measure_windows(checked, None, limit)[0].passed for limit in (199_999, 200_000)] == [False, True]


@pytest.mark.long
def test_the_window_includes_every_time_that_loses_the_change() -> None:
    """The move can come long before the edit, although it is too late if it comes before the lookup."""
    checked = disturbed(f"Start-Sleep 5\n{LOOKUP}Start-Sleep 3\n{REMOTE}", "somebody moves G")
    remaining, windows = measure_windows(checked, None, SECOND)
    (window,) = (each for each in windows if not each.tolerated)
    times = range(3_500_000, 9 * SECOND, 500_000)
    runs = {at: run_once(replace(checked.scenario, choices={"may/1/1": 1, DISTURBANCE: at})) for at in times}
    losing = [at for at, run in runs.items() if not run.passed]
    assert (remaining.passed, window.kind) == (False, WindowKind.BOUNDED)
    assert window.length is not None
    assert 2 * SECOND < losing[-1] - losing[0] <= window.length < 5 * SECOND


@pytest.mark.slow
@pytest.mark.parametrize(("rest", "passed"), [("", True), (f"if ($away) {{ {EDIT} }}", None)])
def test_a_disturbance_may_stop_the_script_before_commands_that_run_without_it(rest: str, passed: bool | None) -> None:
    script = f"Start-Sleep 3\n{LOOKUP}$away = $owner -ne 'A'\nif ($away) {{ throw 'moved' }}\n{EDIT}{rest}"
    undisturbed = check(failsim.runbook("a.ps1", CLUSTER, text=script))
    checked, _ = measure_windows(disturbed(script, "somebody moves G"), None, SECOND)
    assert checked.passed is None
    assert accept_stops(checked, undisturbed).passed is passed


@pytest.mark.slow
def test_a_disturbance_that_leaves_the_resource_offline_is_inconclusive() -> None:
    guard = f"Start-Sleep 5\n{LOOKUP}if ($owner -ne 'A') {{ throw 'moved' }}\n"
    script = f"{EDIT}Start-Sleep 2\nStop-ClusterResource R\n{guard}Start-ClusterResource R\n"
    undisturbed = check(failsim.runbook("a.ps1", CLUSTER, text=script))
    checked, _ = measure_windows(disturbed(script, "somebody moves G"), None, SECOND)
    assert require_undoing(accept_stops(checked, undisturbed), frozenset()).passed is None


def test_the_memory_limit_applies_to_the_window_search() -> None:
    options = ProcedureOptions(every=True, disturbed=True, max_memory=1 << 20)
    watch = Procedure("a.ps1", CLUSTER, options, text=EDIT.encode()).limits.watching(None)
    with pytest.raises(StopSearch, match="--max-memory 1MB"):
        watch(0, 0)


def test_an_unfinished_search_tolerates_nothing() -> None:
    def stop(*_: int) -> None:
        raise StopSearch

    remaining, (window,) = measure_windows(disturbed(EDIT, "A fails"), None, 3600 * SECOND, stop)
    assert (remaining.passed, window.kind, window.tolerated) == (False, WindowKind.UNKNOWN, False)


def test_tolerate_is_a_setting_and_requires_disturbed(tmp_path: Path, capsys) -> None:
    (tmp_path / "failsim.toml").write_text("tolerate = '1s'\n", encoding="utf-8")
    script = tmp_path / "a.ps1"
    script.write_text(EDIT, encoding="utf-8")
    assert find_targets(str(script))[0].options.tolerate == SECOND
    with pytest.raises(SystemExit) as end:
        main(["runbook", str(script), "--check", "--tolerate", "1s"])
    assert end.value.code == 2
    assert "--tolerate requires --check and --disturbed" in capsys.readouterr().err
