"""Files as people save them: each is read correctly or refused in one line, and none is ever overwritten."""

from __future__ import annotations

import io
import json
import os
import random
import subprocess
import sys
import zipfile
from pathlib import Path

import pytest

import failsim
from failsim.api import write_imported
from failsim.cli import main
from failsim.files.outputs import CORRECTED_SCRIPT
from failsim.inventory import archive as collected_folder
from failsim.inventory.reader import read_cluster
from failsim.inventory.to_scenario import ImportedScenario
from failsim.syntax.procedure_file import read_procedure_file
from failsim.syntax.yaml_document import SIZE_LIMIT
from tests.support.runs import run_once

KEY = r"HKLM\SOFTWARE\Contoso\Spooler"
CLUSTER = r"""scenario: A print cluster
cluster:
  profile: wsfc
  code_page: {}
  nodes: [NODE1, NODE2]
  groups:
    Print:
      resources:
        Spooler: {{checkpoints: ['SOFTWARE\Contoso\Spooler']}}
registry:
  all:
    HKLM\SOFTWARE\Contoso\Spooler: {{Port: 80}}
"""
STOP, START = "Stop-ClusterResource Spooler\n", "Start-ClusterResource Spooler\n"
EDIT = "Set-ItemProperty HKLM:\\SOFTWARE\\Contoso\\Spooler `\n  -Name Site -Value 'Köln'\n"
LOSING, FIXED = STOP + EDIT + START, EDIT + STOP + START
REG = "Windows Registry Editor Version 5.00\r\n\r\n[HKEY_LOCAL_MACHINE\\SOFTWARE\\Contoso\\Spooler]\r\n"
RUNBOOK = ("runbook", "a.ps1", "--cluster", "c.yaml")


def add(data: str) -> str:
    return f'reg add {KEY} /v Site /d "{data}" /f\r\n'


def collection(node: str = "NODE2") -> dict[str, bytes]:
    spooler = {"Name": "Spooler", "OwnerGroup": "Print", "Type": "Generic Service", "State": "Online"}
    about = {
        "nodes": [{"Name": name, "State": "Up"} for name in ("NODE1", node)],
        "groups": [{"Name": "Print", "OwnerNode": "NODE1", "State": "Online"}],
        "resources": [{**spooler, "RegistryCheckpoints": [KEY[5:]]}],
    }
    registry = f'{REG}"Port"=dword:00000050\r\n'.encode("utf-16")
    return {"cluster.json": json.dumps(about).encode(), "NODE1/a.reg": registry, "NODE2/a.reg": registry}


def save(files: dict[str, bytes], folder: str = ".") -> None:
    for name, data in files.items():
        Path(folder, name).parent.mkdir(parents=True, exist_ok=True)
        Path(folder, name).write_bytes(data)


def zipped(files: dict[str, bytes]) -> bytes:
    data = io.BytesIO()
    with zipfile.ZipFile(data, "w") as archive:
        for name, content in files.items():
            info = zipfile.ZipInfo()
            info.filename = name  # the constructor would replace backslashes on Windows
            archive.writestr(info, content, zipfile.ZIP_DEFLATED)
    return data.getvalue()


def link(name: str, target: str) -> None:
    try:
        Path(name).symlink_to(Path(target).resolve())
    except OSError:
        pytest.skip("symbolic links need a privilege on Windows")
    if not Path(name).is_symlink():
        pytest.skip("Wine does not create symbolic links")


@pytest.fixture(autouse=True)
def _folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    save({"c.yaml": CLUSTER.format(1252).encode(), "a.ps1": LOSING.encode()})


@pytest.fixture
def call(capsysbinary):
    def called(*arguments: str) -> tuple[int, bytes, str]:
        with pytest.raises(SystemExit) as end:
            main(list(arguments), prog_name="failsim")
        out, err = capsysbinary.readouterr()
        return int(end.value.code or 0), out, err.decode()

    return called


def refusal(result: tuple[int, bytes, str]) -> str:
    code, _, err = result
    assert code == 2, err
    return err.splitlines()[-1]


def site(name: str, data: bytes, code_page: int = 1252) -> tuple[str, str]:
    """The data that a procedure leaves in the value Site, and the remarks on how it was read."""
    save({name: data})
    scenario = failsim.runbook(name, failsim.loads(CLUSTER.format(code_page)))
    run = run_once(scenario)
    assert run.passed
    return run.to_json()["registry"]["NODE2"][KEY]["Site"], " ".join(scenario.remarks)


# --- --fix


@pytest.mark.parametrize(
    ("mark", "encoding", "ending"),
    [
        ("", "utf-8", "\n"),
        ("\ufeff", "utf-8", "\r\n"),
        ("\ufeff", "utf-16-le", "\r\n"),
        ("\ufeff", "utf-16-be", "\n"),
        ("", "cp1252", "\r\n"),
        ("", "utf-8", "\r"),
    ],
)
def test_fix_keeps_encoding_bom_and_line_endings(call, mark, encoding, ending):
    given, fixed = ((mark + text.replace("\n", ending)).encode(encoding) for text in (LOSING, FIXED))
    save({"a.ps1": given})
    assert call(*RUNBOOK, "--fix")[:2] == (0, fixed)


def test_fix_uses_the_code_page_of_the_cluster(call):
    given, fixed = (text.replace("Köln", "Łódź").encode("cp1250") for text in (LOSING, FIXED))
    save({"a.ps1": given, "c.yaml": CLUSTER.format(1250).encode()})
    assert call(*RUNBOOK, "--fix")[:2] == (0, fixed)


def test_mixed_line_endings_stay_with_their_lines():
    assert read_procedure_file(b"a\r\nb\nc\r\nd", "a.ps1").encode("b\nnew\na\nc\nd") == b"b\nnew\r\na\r\nc\r\nd"


def test_ascii_script_gets_a_bom_when_it_gains_non_ascii_text():
    assert read_procedure_file(b"a\n", "a.ps1").encode("ö\n") == "ö\n".encode("utf-8-sig")


def test_a_batch_file_is_saved_in_the_code_page_of_each_line():
    data = "rem ö\r\nchcp 1251\r\n".encode("cp850") + "rem ж\r\nchcp 65001\r\n".encode("cp1251") + "rem €".encode()
    saved = read_procedure_file(data, "a.cmd")
    assert (saved.text, saved.encode(saved.text)) == ("rem ö\nchcp 1251\nrem ж\nchcp 65001\nrem €", data)
    with pytest.raises(UnicodeEncodeError):
        saved.encode("rem ж")


def test_out_writes_the_fix_and_diff_shows_it(call):
    code, out, err = call(*RUNBOOK, "--fix", "--out", "b.ps1")
    assert (code, out, Path("b.ps1").read_bytes()) == (0, b"", CORRECTED_SCRIPT.mark(FIXED.encode()))
    assert "a.ps1: fix: " in err
    lines = call(*RUNBOOK, "--fix", "--diff")[1].decode().splitlines(keepends=True)
    assert lines[:2] == ["--- a.ps1\n", "+++ a.ps1\n"]
    sides = ["".join(line[1:] for line in lines[3:] if line[0] != sign) for sign in "+-"]
    assert sides == [LOSING, FIXED]
    assert "--fix" in refusal(call(*RUNBOOK, "--diff"))


@pytest.mark.parametrize("text", [LOSING, FIXED])
def test_a_signed_script_must_be_signed_again_only_if_it_changes(call, text):
    save({"a.ps1": f"{text}# SIG # Begin signature block\n# AAAA\n# SIG # End signature block\n".encode()})
    assert ("sign it again" in call(*RUNBOOK, "--fix", "--out", "b.ps1")[2]) == (text == LOSING)
    assert Path("b.ps1").read_bytes().endswith(b"# SIG # End signature block\n")


def test_an_unedited_output_is_not_replaced_while_it_is_the_input(call):
    call(*RUNBOOK, "--fix", "--out", "b.ps1")
    assert "also an input" in refusal(call("runbook", "b.ps1", "--cluster", "c.yaml", "--fix", "--out", "b.ps1"))


@pytest.mark.parametrize("name", ["a.ps1", "a.cmd", "a.txt", "a.md", "a.sql"])
def test_a_seal_changes_no_result(call, name):
    save({name: b"SELECT 1\nGO" if name == "a.sql" else add("x").encode()})
    before = call("runbook", name, "--cluster", "c.yaml")[0]
    call("runbook", name, "--cluster", "c.yaml", "--fix", "--out", f"fixed-{name}")
    assert b"checksum" in Path(f"fixed-{name}").read_bytes()
    assert call("runbook", f"fixed-{name}", "--cluster", "c.yaml")[0] == before


# --- inputs are never overwritten


@pytest.mark.parametrize(
    "arguments",
    [
        (*RUNBOOK, "--page", "a.ps1"),
        (*RUNBOOK, "--scenario", "c.yaml"),
        (*RUNBOOK, "--fix", "--out", "coll/../a.ps1"),
        (*RUNBOOK, "--fix", "--out", "hard.ps1"),
        ("runbook", "main.ps1", "--cluster", "c.yaml", "--fix", "--out", "a.ps1"),
        ("runbook", "a.ps1", "--cluster", "coll", "--page", "coll/cluster.json"),
        ("audit", "coll", "--page", "coll/NODE2/a.reg"),
        ("audit", "coll.zip", "--page", "coll.zip"),
        ("run", "c.yaml", "--history", "c.yaml"),
        ("run", "c.yaml", "--stream", "c.yaml"),
        ("report", "c.md", "--out", ".", "--form", "markdown"),
        ("hive", "from-reg", "coll/NODE1/a.reg", "--out", "coll/NODE1/a.reg"),
    ],
    ids=" ".join,
)
def test_an_output_that_is_an_input_is_refused(call, arguments):
    save(collection(), "coll")
    save({"main.ps1": b". .\\a.ps1\n", "coll.zip": zipped(collection()), "c.md": CLUSTER.format(1252).encode()})
    os.link("a.ps1", "hard.ps1")
    before = {path: path.read_bytes() for path in Path().rglob("*.*")}
    assert "not written, because it " in refusal(call(*arguments))
    assert {path: path.read_bytes() for path in Path().rglob("*.*")} == before


def test_file_name_inside_a_longer_word_is_not_an_input(call):
    save({"spool": CORRECTED_SCRIPT.mark(b"an earlier result")})
    assert call(*RUNBOOK, "--fix", "--out", "spool")[0] == 0


def test_a_link_to_an_input_is_refused(call):
    link("other.yaml", "c.yaml")
    assert "also the input c.yaml" in refusal(call(*RUNBOOK, "--scenario", "other.yaml"))


def test_a_redirected_standard_input_is_protected(call, monkeypatch):
    with Path("a.ps1").open(encoding="utf-8") as script:
        monkeypatch.setattr(sys, "stdin", script)
        assert "<stdin>" in refusal(call("runbook", "-", "--cluster", "c.yaml", "--fix", "--out", "a.ps1"))


def test_a_redirect_onto_an_input_is_refused_but_not_one_into_its_folder(call, monkeypatch):
    save(collection(), "coll")
    with Path("a.ps1").open("a", encoding="utf-8") as script, monkeypatch.context() as patch:
        patch.setattr(sys, "stdout", script)
        assert "redirected to this input" in refusal(call(*RUNBOOK, "--fix"))
    assert Path("a.ps1").read_bytes() == LOSING.encode()
    with Path("coll/report.txt").open("w", encoding="utf-8") as report, monkeypatch.context() as patch:
        patch.setattr(sys, "stdout", report)
        assert call("audit", "coll")[0] != 2


@pytest.mark.parametrize(("name", "data"), [("a.ps1", b""), ("a.cmd", b" \r\n"), ("a.txt", b"\xff\xfe")])
def test_an_empty_procedure_is_an_error(call, name, data):
    save({name: data})
    assert "is empty" in refusal(call("runbook", name, "--cluster", "c.yaml"))


def test_standard_input_that_is_closed_or_too_large_is_an_error(call, monkeypatch):
    monkeypatch.setattr(sys, "stdin", None)
    assert "closed" in refusal(call("runbook", "-", "--cluster", "c.yaml"))
    endless = io.BytesIO(bytes(2 * SIZE_LIMIT))
    monkeypatch.setattr(sys, "stdin", io.TextIOWrapper(endless))
    assert "4 MiB" in refusal(call("runbook", "-", "--cluster", "c.yaml"))
    assert endless.tell() == SIZE_LIMIT + 1


@pytest.mark.slow
@pytest.mark.parametrize("option", ["--fix", "--json"])
def test_a_closed_pipe_ends_with_141(option):
    reading, writing = os.pipe()
    os.close(reading)
    command = [sys.executable, "-c", "from failsim.cli import main; main()", *RUNBOOK, option]
    done = subprocess.run(command, stdout=writing, stderr=subprocess.PIPE, check=False)
    os.close(writing)
    assert (done.returncode, done.stderr) == (141, b"")


# --- collected folders and zips


@pytest.mark.parametrize("node", ["../../mine", "..\\mine", "/mine", "C:mine", "..", "NUL", "a\0b", "n" * 300])
def test_node_name_that_is_an_invalid_file_name_is_rejected(call, node):
    save(collection(node), "coll")
    assert "not a valid node name" in refusal(call("import", "coll", "--out", "new.yaml"))
    assert sorted(path.name for path in Path().iterdir()) == ["a.ps1", "c.yaml", "coll"]


def test_an_import_writes_nothing_outside_its_folder():
    with pytest.raises(failsim.ClusterError, match="outside"):
        write_imported(ImportedScenario({}, {"new/../../mine.reg": b""}, ()), Path("below/new.yaml"))
    assert not Path("below").exists()


@pytest.mark.parametrize("name", ["NODE2", "NODE2/a.reg"])
def test_a_link_out_of_a_collected_folder_is_not_followed(name):
    save(collection(), "coll")
    Path("coll", name).rename("outside")
    link(f"coll/{name}", "outside")
    cluster = read_cluster("coll")
    assert (len(cluster.unread), cluster.registry["NODE2"].tops) == (1, [])
    assert "links that point outside" in cluster.unread[0].why


def test_a_zip_with_backslashes_is_read_as_its_folder():
    save(collection(), "coll")
    entries = {"coll\\": b"", "coll\\NODE1\\": b""}
    save({"a.zip": zipped(entries | {f"coll/{name}".replace("/", "\\"): data for name, data in collection().items()})})
    cluster = read_cluster("a.zip")
    assert (cluster.unread, cluster.registry) == ((), read_cluster("coll").registry)


def test_damaged_zip_is_reported_as_damaged():
    whole, chance = zipped(collection()), random.Random(1)
    body = whole.index(b"NODE2/a.reg") + len("NODE2/a.reg")
    for _ in range(20):
        at = body + chance.randrange(60)
        for data in (
            whole[: chance.randrange(len(whole) - 1)],
            whole[:at] + bytes([whole[at] ^ 255]) + whole[at + 1 :],
        ):
            save({"a.zip": data})
            with pytest.raises(failsim.ClusterError, match="damaged or truncated"):
                read_cluster("a.zip")


@pytest.mark.parametrize(
    ("name", "cause"),
    [("../a.reg", "points outside"), ("NODE1\\a.reg", "two different"), ("b.reg", "200 times its size")],
)
def test_a_zip_that_is_unsafe_or_ambiguous_is_refused(call, monkeypatch, name, cause):
    monkeypatch.setattr(collected_folder, "EXPANDS_FREELY", 1000)
    save({"a.zip": zipped({**collection(), name: bytes(1 << 20 if name == "b.reg" else 1)})})
    assert cause in refusal(call("audit", "a.zip"))


@pytest.mark.parametrize(("data", "cause"), [(b"", "is empty"), (REG.replace("\n", "").encode(), "CR line endings")])
def test_unreadable_export_reports_the_reason(data, cause):
    save({**collection(), "NODE2/a.reg": data}, "coll")
    assert cause in read_cluster("coll").unread[0].why


@pytest.mark.parametrize("ending", ["\r\n", "\r"])
def test_excel_lists_are_read_and_unreadable_ones_reported(ending):
    lists = {
        "nodes.csv": "sep=;\nName;State;Id\nNODE1; up ;1\n",
        "resources.csv": "sep=;\nName;State;OwnerGroup\nSpooler;ONLINE;Print\n",
        "checkpoints.csv": f"Resource,Name\nSpooler,{KEY[5:]}\n",
    }
    save({name: text.replace("\n", ending).encode() for name, text in lists.items()}, "coll")
    cluster = read_cluster("coll")
    assert (cluster.nodes[0].state, cluster.resources[0].state) == ("Up", "Online")
    save({"coll/resources.csv": b'[{"Name": '})
    with pytest.raises(failsim.ClusterError, match=r"resources\.csv: line 1: the JSON is invalid"):
        read_cluster("coll")


# --- encodings


@pytest.mark.parametrize(
    ("above", "encoding", "code_page", "data", "remark"),
    [
        ("chcp 850 >nul", "cp850", 1252, "Büro Köln", ""),
        ("@echo off & chcp.com 866", "cp866", 1252, "Москва", ""),
        (">nul chcp 1252", "cp1252", 1252, "Büro €", ""),
        ("chcp 65001", "utf-8", 1252, "東京", ""),
        ("chcp 932", "cp932", 1252, "表示", ""),
        ("rem chcp 866", "cp850", 1252, "Köln", "OEM code page 850"),
        ("@echo off", "cp852", 1250, "Łódź", "OEM code page 852"),
        ("@echo off", "utf-8", 1252, "Köln", "chcp 65001"),
    ],
)
def test_a_batch_file_is_read_in_the_code_page_of_the_console(above, encoding, code_page, data, remark):
    found, remarks = site("a.cmd", f"{above}\r\n{add(data)}".encode(encoding), code_page)
    assert (found, remark in remarks, bool(remarks)) == (data, True, bool(remark))


def test_utf8_under_another_code_page_arrives_garbled_as_in_cmd():
    found, remarks = site("a.cmd", f"chcp 1252\r\n{add('Köln')}".encode())
    assert (found, "chcp 65001" in remarks) == ("KÃ¶ln", True)


def test_a_called_batch_file_inherits_the_code_page():
    save({"inner.cmd": add("Москва").encode("cp866")})
    assert site("a.cmd", b"chcp 866\r\ncall inner.cmd\r\n")[0] == "Москва"


@pytest.mark.parametrize("above", ["", "// Hello,\r\n\r\nOn NODE1:\r\n\r\n", "set X=1\r\n"])
def test_pasted_text_is_read_in_the_code_page_of_the_cluster(above):
    assert site("a.txt", f"{above}{add('Łódź')}".encode("cp1250"), 1250)[0] == "Łódź"


@pytest.mark.parametrize(("encoding", "ending"), [("cp1252", "\r\n"), ("utf-8", "\r"), ("utf-16", "\r\n")])
def test_called_script_is_decoded_like_the_main_script(encoding, ending):
    text = f"# A comment\n{EDIT}".replace("\n", ending).encode(encoding)
    save({"inner.ps1": text})
    assert site("a.ps1", b". .\\inner.ps1")[0] == site("b.ps1", text)[0] == "Köln"


def test_a_called_utf16_script_names_a_file():
    save({"inner.ps1": "reg import site.reg".encode("utf-16"), "site.reg": f'{REG}"Site"="Bonn"\r\n'.encode("utf-16")})
    assert site("a.ps1", ". .\\inner.ps1".encode("utf-16"))[0] == "Bonn"


def test_a_batch_file_with_cr_line_endings_never_passes(call):
    save({"cr.cmd": f"rem one\r{add('x')}".encode(), "a.cmd": f"{add('y')}call cr.cmd\r\n".encode()})
    assert "cr.cmd:1:8: the line ends with CR alone" in refusal(call("runbook", "cr.cmd", "--cluster", "c.yaml"))
    assert call("runbook", "a.cmd", "--cluster", "c.yaml")[0] == 3
