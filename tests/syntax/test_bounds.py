"""A file is parsed once, expansion is bounded, and an invisible character is named as the cause of an error."""

import re
from collections import Counter

import pytest

import failsim
from failsim.cli import main
from failsim.syntax.powershell.parser import Parser
from failsim.syntax.tsql import compiler, nodes

CLUSTER = "cluster:\n  nodes: [A1, B2]\n  sql_server: {version: 2019, instance: CRM, network_name: CRMSQL}\n"


def test_one_check_parses_each_file_once(tmp_path, monkeypatch):
    files = {
        "a.ps1": ". $PSScriptRoot\\b.ps1\nsqlcmd -S CRMSQL\\CRM -i c.sql",
        "b.ps1": "Write-Host 'b'",
        "c.sql": ":r d.sql\nEXEC xp_instance_regwrite N'HKEY_LOCAL_MACHINE',"
        " N'Software\\Microsoft\\MSSQLServer\\MSSQLServer', N'NumErrorLogs', REG_DWORD, 12",
        "d.sql": "PRINT 'd'",
    }
    files = {name: f"{text}\n{'#' if '.ps1' in name else '--'} {tmp_path.name}\n" for name, text in files.items()}
    monkeypatch.chdir(tmp_path)
    for name, text in {**files, "cluster.yaml": CLUSTER}.items():
        (tmp_path / name).write_bytes(text.encode())
    parsed, whole, read_text = Counter(), Parser.whole, compiler._Client.read_text
    monkeypatch.setattr(Parser, "whole", lambda self: parsed.update([self.text]) or whole(self))
    monkeypatch.setattr(
        compiler._Client, "read_text", lambda self, text, file: parsed.update([text]) or read_text(self, text, file)
    )
    with pytest.raises(SystemExit, match="0"):
        main(["runbook", "a.ps1", "--cluster", "cluster.yaml"])
    assert {name: parsed[text] for name, text in files.items()} == dict.fromkeys(files, 1)


def test_a_script_is_compiled_again_if_an_included_file_differs():
    for text in ("PRINT 1", "PRINT 2"):
        (step,) = compiler.compile_script([("", ":r other.sql")], {}, {"other.sql": text}.get).steps
        assert step.text == text


@pytest.mark.parametrize(
    ("text", "cause"),
    [
        (":setvar A x\n" + ':setvar A "$(A)$(A)"\n' * 60, "expand to more than"),
        (':setvar A "$(B)$(B)"\n:setvar B "$(A)$(A)"\n' * 30, "expand to more than"),
        (':setvar A "$(A)"\nPRINT $(A)', "$(A) is not defined"),
        ("PRINT 1\n\ufeffPRINT 2", "byte order mark"),
    ],
    ids=["doubling", "mutual", "itself", "byte order mark"],
)
def test_tsql_that_cannot_be_compiled_names_its_cause(text, cause):
    (step,) = compiler.compile_script([("", text)], {}).steps
    assert isinstance(step.action, nodes.Unsupported)
    assert cause in repr(step.action)


@pytest.mark.parametrize(
    "at", [at for at, char in enumerate(CLUSTER) if char == " " and CLUSTER[:at].rsplit("\n", maxsplit=1)[-1].strip()]
)
def test_a_no_break_space_in_yaml_is_read_or_named(at):
    line = CLUSTER.count("\n", 0, at) + 1
    text = f"{CLUSTER[:at]}\u00a0{CLUSTER[at + 1 :]}"
    if re.search(r"(?m)^ *\w+:\u00a0", text):
        assert failsim.loads(text).cluster == failsim.loads(CLUSTER).cluster
    else:
        with pytest.raises(failsim.ScenarioError, match=rf":{line}:\d+: invalid YAML: found a no-break space"):
            failsim.loads(text)
