"""Verdicts that must not depend on a name, a spelling, or a write without an effect."""

import pytest

from failsim.history.jsonl import from_lines
from failsim.history.ledger import HistoryError
from tests.judge.histories import ADD, KEY, MOVE, REMOVE, edit, scenario
from tests.support.runs import run_once


def test_write_that_changes_nothing_tears_no_save() -> None:
    step = f"on: N1, do: ['reg add {KEY} /v New /d 1 /f', 'reg add {KEY} /v Mode /d fast /f']"
    assert run_once(scenario(step)).anomalies == ()


def test_value_that_is_set_again_on_another_node_is_not_resurrected() -> None:
    delete = f"on: N1, do: 'reg delete {KEY} /v Port /f'"
    assert run_once(scenario(delete, MOVE, edit("N2", 82), MOVE)).anomalies == ()


def test_node_that_never_joined_does_not_have_the_newest_database() -> None:
    steps = (
        "fault: crash, node: N2",
        "at: 1min, on: N1, do: 'cluster resource App /priv A=1'",
        "at: 2min, fault: crash, node: N1",
        "at: 3min, fault: boot, node: N2",
        "at: 10min, fault: crash, node: N2",
    )
    assert run_once(scenario(*steps)).writes[1].fate == "kept"


@pytest.mark.parametrize("program", ["reg", "reg.exe", r"C:\Windows\System32\REG.EXE"])
def test_direct_edit_of_the_database_has_one_cause(program: str) -> None:
    steps = rf"on: N2, do: '{program} add HKLM\Cluster /v X /d 1 /f'", "at: 1min, fault: crash, node: N2, for: 1min"
    assert run_once(scenario(*steps)).writes[1].cause == "wrong-node"


@pytest.mark.parametrize("first", ["type: Network Name", "parameters: {ServiceName: Web}"])
def test_service_key_is_needed_on_the_owners_of_every_resource_that_runs_it(first: str) -> None:
    groups = f"G: {{resources: {{Web: {{{first}, possible_owners: [N1]}}}}}}"
    groups += ", H: {resources: {Site: {parameters: {ServiceName: Web}}}}"
    step = r"on: N1, do: 'reg add HKLM\SYSTEM\CurrentControlSet\Services\Web /v X /d 1 /f'"
    assert run_once(scenario(step, groups=groups)).writes[1].fate == "unprotected"


@pytest.mark.parametrize(("name", "passed"), [("$n", True), ("N1", False), ("N10", False)])
def test_own_data_of_nodes_whose_names_overlap(name: str, passed: bool) -> None:
    loop = rf'$i = 0; foreach ($n in "N1", "N10") {{ $i++; reg add "\\$n\HKLM\SOFTWARE\X" /v P /d "{name}-$i" /f }}'
    assert run_once(scenario(f"on: N1, shell: powershell, script: '{loop}'", nodes="N1, N10")).passed is passed


def test_key_without_a_checkpoint_is_not_described_as_monitored() -> None:
    story = run_once(scenario(REMOVE, edit("N1", 81), MOVE, ADD)).story(1, advice=False)
    assert story[1].startswith("No checkpoint covered the key")


@pytest.mark.quick(one_in=3)
@pytest.mark.parametrize("separator", [" ", "\n"], ids=["one line", "two lines"])
@pytest.mark.parametrize(
    ("handler", "passed"),
    [
        ("cluster-rollback.cmd", None),
        ("Restore-ClusterSettings", None),
        ("sc.exe description App failed", False),
        ("sc.exe stop App", True),
        ("Move-ClusterGroup G", True),
    ],
)
def test_handler_of_a_failed_start_is_checked_if_it_can_write(
    separator: str, handler: str, passed: bool | None
) -> None:
    script = (
        "Set-ItemProperty HKLM:\\SOFTWARE\\App Port 81\nStart-Sleep 5\nStop-ClusterResource App\n"
        f"try {{ Start-ClusterResource App -ErrorAction Stop }}{separator}catch {{ {handler} }}\n"
    )
    cluster = {
        "release": 2022,
        "nodes": ["N1", "N2"],
        "groups": {"G": {"resources": {"App": {"checkpoints": [r"SOFTWARE\App"]}}}},
    }
    document = {
        "cluster": cluster,
        "registry": {"all": {KEY: {"Port": 80}}},
        "cases": "all",
        "steps": [{"on": "N1", "shell": "powershell", "script": script}],
        "expect": {"changes": "survive"},
    }
    assert run_once(document).passed is passed


def test_time_that_is_out_of_range_is_an_invalid_history() -> None:
    with pytest.raises(HistoryError, match="line 1"):
        from_lines(b'{"kind": "end", "id": 1, "at": 1e308}\n')
