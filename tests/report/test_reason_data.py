"""Reasons are data: each has a code and one wording, and no decision searches that wording."""

import copy
import json
import pickle
import re
from pathlib import Path

import pytest

import failsim
from failsim.commands.reasons import MARK_HARMLESS, choose_last_remedy, condition_reason, effect_reason
from failsim.commands.side_effects import suggest_harmless_remedy
from failsim.history.account import Entry, Location, Status
from failsim.syntax.reason import Reason, depends_on_unsupported, get_argument
from failsim.syntax.reason_wording import WORDINGS
from tests.support.clusters import SPOOLER
from tests.support.clusters import SPOOLER_KEY as KEY
from tests.support.command_line import called

ROOT = Path(failsim.__file__).parent
TEXT = r"(?:\w+\.)*(?:why|remedy|stopped_by|error\.reason)\b"
SEARCH = re.compile(
    rf"""(?:["']|\b[A-Z_]+) (?:not )?in {TEXT}(?!\.)"""
    rf"|\b{TEXT}\.(?:startswith|endswith|r?partition|r?find|split)\("
    rf"""|\.(?:search|match|fullmatch|findall|sub)\((?:r?"[^"]*", |\w+, )*{TEXT}[,)]"""
)


@pytest.mark.parametrize(
    "line",
    ['"harmless" in entry.remedy', "BACK_UP in each.why", 'why.startswith("depends")', 're.search("x", first.why)'],
)
def test_the_guard_finds_a_search(line):
    assert SEARCH.search(line)


def test_no_decision_searches_a_reason_or_a_remedy():
    lines = ((path, line) for path in sorted(ROOT.rglob("*.py")) for line in path.read_text("utf-8").splitlines())
    suspects = (
        (path, line)
        for path, line in lines
        if "why" in line or "remedy" in line or "stopped_by" in line or ".reason" in line
    )
    assert [f"{path.name}: {line.strip()}" for path, line in suspects if SEARCH.search(line)] == []


def test_every_kind_in_the_source_has_a_wording():
    source = "".join(path.read_text("utf-8") for path in ROOT.rglob("*.py"))
    kinds = set(re.findall(r'Reason\.of\(\s*"([^"]+)"', source))
    assert len(kinds) > 20
    assert kinds <= set(WORDINGS)


def test_a_nested_reason_keeps_the_data_of_its_cause():
    why = effect_reason(depends_on_unsupported("x"))
    assert (why, why.code) == ("what this line does depends on x, which failsim does not simulate", "unknown-value")
    why = condition_reason(Reason.of("unknown-name.element", name="A", others="B"))
    assert (why.code, get_argument(why, "name")) == ("unknown-name", "A")


@pytest.mark.parametrize("duplicate", [copy.deepcopy, lambda entry: pickle.loads(pickle.dumps(entry))])
def test_a_copy_of_an_entry_keeps_its_data(duplicate):
    why = Reason.of("not-simulated.program", what="a:b", program="a:b")
    entry = duplicate(Entry(Status.UNRESOLVED, Location(1), "a:b", why, suggest_harmless_remedy("a:b")))
    assert (entry.code, entry.why.arguments["program"], entry.remedy.program) == ("not-simulated", "a:b", "a:b")


def test_a_remedy_is_not_an_offer_because_of_its_words():
    remedy = "copy --harmless.txt to the script's folder"
    assert choose_last_remedy("reg import --harmless.txt", remedy) == remedy
    assert choose_last_remedy("reg import a.reg", MARK_HARMLESS) != MARK_HARMLESS


@pytest.mark.parametrize(
    ("file", "script", "code"),
    [
        ("a.cmd", "tool.exe /x", "not-simulated"),
        ("a.cmd", f"reg add {KEY} /v Port /t REG_DWORD /d /f", "invalid-command"),
        ("a.ps1", "exit 2\nStop-ClusterResource Spooler", "stopped"),
        ("a.ps1", "function f { Stop-ClusterResource Spooler }", "only-functions"),
    ],
)
def test_json_has_the_code_and_the_wording_of_the_terminal(capsys, tmp_path, file, script, code):
    (tmp_path / file).write_bytes(script.encode())
    (tmp_path / "c.yaml").write_bytes(SPOOLER.to_yaml().encode())
    command = ("runbook", str(tmp_path / file), "--cluster", str(tmp_path / "c.yaml"))
    (entry,) = json.loads(called(capsys, *command, "--json")[1])["passed_over"]
    assert entry["code"] == code
    assert entry["why"] in " ".join(called(capsys, *command)[1].split())


@pytest.mark.parametrize(
    ("line", "hint"),
    [
        ("Stop-ClusterResource Spooler a b c", "fix the problem on line 2"),
        ("Get-Item HKLM:\\SOFTWARE\\Contoso\\Spooler\\X", "correct the name on line 2"),
    ],
)
def test_the_hint_after_an_error_depends_on_its_id(capsys, tmp_path, line, hint):
    (tmp_path / "a.ps1").write_bytes(f"$ErrorActionPreference = 'Stop'\n{line}\nStop-ClusterResource Spooler".encode())
    (tmp_path / "c.yaml").write_bytes(SPOOLER.to_yaml().encode())
    _, out, _ = called(capsys, "runbook", str(tmp_path / "a.ps1"), "--cluster", str(tmp_path / "c.yaml"))
    assert hint in " ".join(out.split())
