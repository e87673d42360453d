"""Tokens, captured output, messages and suggested commands work on Windows as they do on Linux."""

import errno
import io
import json
import os
import shlex
import shutil
import subprocess
import sys
from hashlib import sha256
from pathlib import Path

import pytest
from click.testing import CliRunner
from msgspec.structs import replace

from failsim import api
from failsim.cli import main, streams
from failsim.explore.runs.token import decode_token, encode_token
from failsim.scenario.loader import load, loads
from failsim.scripts.report.formats.paths import to_repository_path
from failsim.syntax.quoting import quote_argument
from tests.support.command_line import EDIT
from tests.support.project_files import CLUSTER, LOST, create
from tests.support.runs import run_once

LF = Path(EDIT).read_bytes().replace(b"\r\n", b"\n")
CRLF = LF.replace(b"\n", b"\r\n")
MIXED = LF.replace(b"\n", b"\r\n", 1)
WORDS = [
    *("A,B", "1,2", "-Name:a.b", "Print Group", "a&b|c;(d)<e>^", "it's", "*", "~", "#1", "@a", "{a}", "Köln", "X=1"),
    *(r"SOFTWARE\Contoso", r".\x.ps1", "MSSQL$PROD", r"SOFTWARE\My App\MSSQL$A\B$C D", "SQL Agent ($A)"),
]


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    create({"cluster.yaml": CLUSTER.to_yaml(), "failsim.toml": "cluster = 'cluster.yaml'\n", "drills/a.yaml": ""})


def failsim(*words):
    return CliRunner().invoke(main, words, catch_exceptions=False)


def token_of(data):
    Path("drills/a.yaml").write_bytes(data)
    return json.loads(failsim("run", os.path.join("drills", "a.yaml"), "--json").stdout)["replay"]


@pytest.mark.slow
def test_token_ignores_line_endings_and_has_forward_slashes():
    assert token_of(LF) == token_of(CRLF) == token_of(MIXED)
    assert decode_token(token_of(LF)).file == "drills/a.yaml"
    assert run_once(loads(LF)).replay == run_once(loads(CRLF)).replay


@pytest.mark.parametrize(
    ("then", "now", "warns"),
    [(CRLF, CRLF, False), (CRLF, LF, False), (LF, CRLF, False), (MIXED, MIXED, False), (CRLF, CRLF + b"#", True)],
    ids=["crlf", "to-lf", "to-crlf", "mixed", "edited"],
)
def test_older_token_from_windows_replays(then, now, warns):
    old = replace(decode_token(token_of(now)), file="drills\\a.yaml", sha256=sha256(then).hexdigest())
    result = failsim("replay", encode_token(old))
    assert (result.exit_code, "differs" in result.stderr) == (0, warns)


def test_older_sweep_folder_of_a_crlf_file_resumes():
    Path("drills/a.yaml").write_bytes(CRLF)
    api.sweep(replace(load("drills/a.yaml"), sha256=sha256(CRLF).hexdigest()), seeds=1, jobs=1, out=Path("out"))
    for data, code in ((CRLF, 0), (LF, 0), (LF + b"#", 2)):
        Path("drills/a.yaml").write_bytes(data)
        assert failsim("sweep", "drills/a.yaml", "--seeds", "2", "--jobs", "1", "--out", "out").exit_code == code


@pytest.mark.parametrize(
    ("page", "value", "shown"), [(437, "Köln", "Köln"), (437, "Köln €", "Köln ?"), (65001, "Köln € Ж", "Köln € Ж")]
)
def test_captured_output_is_in_the_code_page_of_the_console(monkeypatch, page, value, shown):
    create({"a.ps1": "\ufeff" + LOST.replace("Port 81", f"Name '{value}'")})
    piped = io.TextIOWrapper(io.BytesIO(), encoding="cp1252")
    monkeypatch.setattr(streams, "get_console_code_page", lambda: page)
    errors = io.StringIO()
    with monkeypatch.context() as patch:
        patch.setattr(sys, "stdout", piped)
        patch.setattr(sys, "stderr", errors)
        with pytest.raises(SystemExit, match="1"):
            main(["runbook", "a.ps1"])
    assert shown in piped.buffer.getvalue().decode(f"cp{page}")
    assert ("[Console]::OutputEncoding" in errors.getvalue()) == (shown != value)


@pytest.mark.parametrize(
    ("comment", "encoding", "warns"),
    [("", "ascii", False), ("ö", "utf-8", True), ("ö", "cp1252", True), ("", "utf-8-sig", True), ("", "utf-16", True)],
)
def test_piped_fix_warns_unless_it_is_ascii(comment, encoding, warns):
    Path("a.ps1").write_bytes(f"{LOST}# {comment}\n".encode(encoding))
    assert ("use --out FILE" in failsim("runbook", "a.ps1", "--fix").stderr) == warns
    assert "use --out FILE" not in failsim("runbook", "a.ps1", "--fix", "--out", "b.ps1").stderr


@pytest.mark.parametrize("words", ["runbook a.ps1 --page a.html", "report drills/a.yaml --out . --form page"])
def test_open_file_gets_the_advice_to_close_it(monkeypatch, words):
    def deny(source, target):
        raise PermissionError(errno.EACCES, "Access is denied", str(source), None, str(target))

    create({"a.ps1": LOST, "a.html": "", "drills/a.yaml": LF.decode()})
    monkeypatch.setattr(Path, "replace", deny)
    result = failsim(*words.split())
    assert (result.exit_code, "close the file if another program has it open" in result.stderr) == (2, True)


def test_repository_path_has_the_case_on_disk(monkeypatch):
    create({"Changes/Set Port.ps1": ""})
    monkeypatch.setattr(os.path, "lexists", lambda _: True)  # as on a file system that ignores case
    assert to_repository_path("Changes/SET PORT.ps1").as_posix() == "Changes/Set Port.ps1"


def test_suggested_init_command_keeps_its_backslashes():
    create({"a.ps1": LOST})
    command = json.loads(failsim("runbook", "a.ps1", "--no-config", "--json").stdout)["inferred_cluster"]
    assert r"SOFTWARE\Contoso" in shlex.split(command["init_command"])


@pytest.mark.parametrize("word", WORDS)
def test_argument_needs_only_the_quotes_that_cmd_knows(word):
    quoted = quote_argument(word)
    assert quoted.replace('"', "") == word
    assert not set(" &|<>^") & set("".join(quoted.split('"')[::2]))


@pytest.mark.slow
@pytest.mark.parametrize("shell", ["bash", pytest.param("pwsh", marks=pytest.mark.slow)])
def test_real_shell_reads_the_arguments(shell):
    if os.name == "nt" or not shutil.which(shell):
        pytest.skip(f"needs {shell} and printf")
    words = [*WORDS, "$true", "100%", "a!b", "C:\\dir\\", r"\\server\share", "Pa$$word", "a`b"]
    line = " ".join(("env printf '%s\\n'", *map(quote_argument, words)))
    printed = subprocess.run([shell, "-c", line], capture_output=True, encoding="utf-8", check=True, timeout=60)
    assert printed.stdout.splitlines() == words


def test_hint_quotes_a_program_name_and_keeps_it_on_one_line():
    call = '& "C:\\x\\my tool.exe"\n'
    create({"a.ps1": call, "b.ps1": f"{call}Stop-ClusterResource Spooler\n{call}"})
    running, stopped = (failsim("runbook", name).stdout for name in ("a.ps1", "b.ps1"))
    assert '--harmless "my tool"' in running
    assert r'--writes "my tool=HKLM\SOFTWARE\Contoso"' in running
    assert "--harmless" not in stopped
