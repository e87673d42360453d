"""`--within` and `--max-memory`, with a simulated clock and memory probe, and the cost of large inputs."""

from __future__ import annotations

import json
from collections.abc import Callable
from pathlib import Path
from types import SimpleNamespace

import pytest

import failsim
from failsim.cli import main
from failsim.driver.execution import queries
from failsim.explore.checker.tally import Tally
from failsim.judge.findings import warnings
from failsim.limits import memory_limit, time_limit
from failsim.registry import typos
from tests.support.clusters import ONE_ROLE
from tests.support.runs import run_once

STEP = r"""steps:
  - {at: {between: [10s, 40s]}, on: A, do: 'reg add HKLM\SOFTWARE\R /v Port /t REG_DWORD /d 81 /f', as: port}
  - {at: 20s, fault: crash, node: A}
"""
EDIT = "Set-ItemProperty HKLM:\\SOFTWARE\\R Port 81\n"
LOSS = f"Stop-ClusterResource R\n{EDIT}Start-ClusterResource R\n"
RUNBOOK = ("runbook", "a.ps1", "--cluster", "c.yaml", "--check", "--pace", "0s-10min")

Call = Callable[..., tuple[object, str]]


@pytest.fixture
def call(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]) -> Call:
    monkeypatch.chdir(tmp_path)
    Path("c.yaml").write_text(ONE_ROLE.to_yaml() + STEP, encoding="utf-8")

    def called(script: str, *words: str) -> tuple[object, str]:
        Path("a.ps1").write_text(script, encoding="utf-8")
        with pytest.raises(SystemExit) as ended:
            main(list(words))
        return ended.value.code, " ".join("".join(capsys.readouterr()).split())

    return called


def test_no_further_search_starts_after_the_time_limit(call: Call) -> None:
    code, out = call(LOSS, *RUNBOOK, "--disturbed", "--within", "0s", "--json")
    found = json.loads(out)
    assert (code, found["schedules"], found["complete"]) == (1, 1, False)
    assert {(each["schedules"], each["passed"]) for each in found["disturbed"].values()} == {(0, None)}


@pytest.mark.parametrize(
    ("more", "message"), [((), "No time was left"), (("--fix",), "none was found before --within 0s was reached")]
)
def test_time_limit_ends_the_search_for_a_fix(call: Call, more: tuple[str, ...], message: str) -> None:
    code, out = call(LOSS, *RUNBOOK, "--within", "0s", *more)
    assert code == 1
    assert message in out


def test_time_limit_does_not_let_another_owner_pass(call: Call) -> None:
    assert call(EDIT, *RUNBOOK[:5], "--any-owner", "--within", "0s")[0] == 3


OPTIONAL_STOP = f"if (Test-Path D:\\flag) {{ Stop-ClusterResource R }}\n{EDIT}Start-ClusterResource R\n"


@pytest.mark.parametrize(
    ("script", "expected", "message"),
    [
        (f"if (Test-Path D:\\flag) {{ {EDIT} }}", 3, "only 1 of the script's cases were checked"),
        (OPTIONAL_STOP, 3, "raise --within"),
        (EDIT, 3, "before every other owner was tried"),
        (LOSS, 1, "No time was left to search for a fix"),
    ],
    ids=["cases", "conditional loss", "owners", "certain loss"],
)
def test_time_limit_applies_without_check(call: Call, script: str, expected: int, message: str) -> None:
    code, out = call(script, *RUNBOOK[:4], "--within", "0s")
    assert code == expected
    assert message in out


def test_time_limit_ends_an_implied_check_of_timings(call: Call, monkeypatch: pytest.MonkeyPatch) -> None:
    script = f"Stop-ClusterResource R\nStart-ClusterResource R -Wait 0\nStart-Sleep 30\n{EDIT}"
    monkeypatch.setattr(time_limit.Limits, "search_timeout", lambda limits: "timed out" if limits.within else "")
    code, out = call(script, *RUNBOOK[:4], "--within", "1h")
    assert code == 3
    assert "timed out" in out


def test_time_limit_without_check_in_the_api_and_the_configuration(call: Call) -> None:
    assert failsim.check_procedure("a.ps1", ONE_ROLE.load(), text=EDIT, within="0s").passed is None
    assert failsim.check_procedure("a.ps1", ONE_ROLE.load(), text=EDIT, within="1h").passed is True
    Path("failsim.toml").write_text("within = '0s'\n", encoding="utf-8")
    assert call(EDIT, *RUNBOOK[:4])[0] == 3


def test_time_limit_ends_a_map(call: Call) -> None:
    code, out = call("", "check", "c.yaml", "--map", "port", "--within", "0s")
    assert code == 1  # a loss that nothing expects was found first
    assert "--within 0s was reached" in out


def test_search_leaves_time_for_the_rest(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(time_limit, "time", SimpleNamespace(monotonic=lambda: 9.0))
    assert time_limit.Limits(10_000_000, since=0).search_timeout() == "--within 10s was reached"
    assert not time_limit.Limits(20_000_000, since=0).search_timeout()


@pytest.mark.parametrize(("script", "expected"), [(EDIT * 2, 3), (LOSS, 1)], ids=["safe", "lost"])
def test_memory_limit_keeps_what_was_found(call: Call, script: str, expected: int) -> None:
    Path("failsim.toml").write_text("max-memory = '1MB'\n", encoding="utf-8")
    code, out = call(script, *RUNBOOK)
    assert code == expected
    assert "--max-memory 1MB was reached" in out
    assert "raise --max-memory" in out


def test_memory_error_is_inconclusive(call: Call, monkeypatch: pytest.MonkeyPatch) -> None:
    def add(*_: object) -> None:
        raise MemoryError

    monkeypatch.setattr(Tally, "add", add)
    code, out = call("", "check", "c.yaml")
    assert code == 3
    assert "the search stopped early (out of memory)" in out


@pytest.mark.parametrize("size", ["2", "2TB", "0MB", "-1GB"])
def test_invalid_size(call: Call, size: str) -> None:
    code, out = call("", "check", "c.yaml", f"--max-memory={size}")
    assert code == 2
    assert out.startswith(f"failsim: --max-memory '{size}': ")


def test_sizes() -> None:
    sizes = (memory_limit.parse_size(each) for each in ("1.5GB", "2g", "500 MiB"))
    assert list(map(memory_limit.format_size, sizes)) == ["1536MB", "2GB", "500MB"]


@pytest.mark.slow
def test_a_write_does_not_visit_the_other_values_of_its_key(monkeypatch: pytest.MonkeyPatch) -> None:
    visited = []
    monkeypatch.setattr(queries, "_format_value", lambda _, name, __: visited.append(name) or "")
    monkeypatch.setattr(typos, "_is_typo", lambda _, name: visited.append(name))
    names = [f"{letter * 4}Timeout" for letter in "abcdefghijklmnopqrst"]
    text = ", ".join(map(repr, names)) + " | % { Set-ItemProperty HKLM:\\SOFTWARE\\R $_ 1 }\n"
    verdict = run_once(failsim.runbook("a.ps1", ONE_ROLE.load(), text=text))
    assert len(verdict.writes) == len(names)
    assert warnings.find_write_warnings(verdict.history) == {}
    assert visited == []
