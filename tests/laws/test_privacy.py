"""Without `--show`, no command puts private data in any output: not from exports, collections, arguments or variables.

A hand-written cluster file is not masked, but its pages have only the data that their steps need.
"""

import base64
import json
import shlex
import shutil
from pathlib import Path

import pytest

import failsim
from failsim.cli import main
from failsim.playground.own_game import OwnGame
from failsim.registry import KeyPath, write_hive, write_reg
from failsim.registry.reg_text import RegTextError, import_reg
from failsim.scripts.report.formats import FORMATS
from tests.laws import privacy
from tests.laws.privacy import APP, CLUSTER, NODES, find_markers, make_registry, mark
from tests.support.command_line import called
from tests.support.runs import run_once

pytestmark = pytest.mark.slow

KEY = f"HKLM:\\{APP}"
REG = f"HKLM\\{APP}"
SCRIPTS = {
    "change.ps1": f"""param($Password)
. $PSScriptRoot\\settings.ps1
$ApiKey = '{mark("PowerShell variable")}'
$old = Get-ItemProperty {KEY}
Get-ClusterResource Till | Get-ClusterParameter
Stop-ClusterResource Till
Set-ItemProperty {KEY} Other $Password
Set-ItemProperty {KEY} Copy "$($old.Same) $ApiKey $env:TOKEN $Secret"
Remove-ItemProperty {KEY} OtherList
Start-ClusterResource Till
""",
    "settings.ps1": f"$Secret = '{mark('called script')}'\n",
    "change.cmd": f"""set "DB_PASS={mark("batch variable")}"
reg query {REG} /s
reg export {REG} C:\\old.reg /y
cluster res Till /priv
cluster res Till /offline /wait
reg add {REG} /v Other /d %2 /f
reg add {REG} /v SamePath /d "%TOKEN% %DB_PASS%" /f
reg delete {REG}\\Mail /f
cluster res Till /online /wait
unknown.exe /password:{mark("batch switch")} %TOKEN%
""",
    "change.sql": f"""ALTER LOGIN shop WITH PASSWORD = '{mark("T-SQL literal")}'
EXEC xp_regwrite 'HKEY_LOCAL_MACHINE', '{APP}', 'Other', 'REG_SZ', '$(Password)'
""",
    "pasted.txt": f"""$Password = '{mark("pasted variable")}'
Stop-ClusterResource Till
Set-ItemProperty {KEY} Other $Password
Start-ClusterResource Till
""",
}
ENV = f"--env TOKEN={mark('environment')}"
ARGUMENTS = f"{ENV} -- -Password {mark('argument')}"
EDIT = [
    {"script": f"param($Password)\nSet-ItemProperty {KEY} Same $Password", "arguments": [mark("step argument")]},
    {"do": f"$Token = '{mark('step variable')}'; Set-ItemProperty {KEY} SamePath $Token"},
    {"do": f"reg query {REG} /s"},
    {"do": "Stop-ClusterResource Till"},
    {"at": {"between": ["100s", "110s"]}, "do": f"Set-ItemProperty {KEY} Other new", "as": "edit"},
    {"at": "120s", "do": "Start-ClusterResource Till"},
]

RUNBOOK_OUTPUTS = (
    "",
    "--json",
    "--verbose --timeline",
    "--page out/page.html",
    *(f"--format {each}" for each in FORMATS),
)
POLICIES = "--policy overwrite --policy merge"
COMMANDS = {
    "audit": ["in", "in --json --page out/a.html", "in --baseline out/known.json --update-baseline"],
    "import": ["in --out out/cluster.yaml"],
    "runbook": [
        *(f"change.{kind} --cluster in {each} {ARGUMENTS}" for kind in ("ps1", "cmd") for each in RUNBOOK_OUTPUTS),
        f"change.sql --cluster in --json -- -P {mark('sqlcmd')} -v Password={mark('sqlcmd variable')}",
        f"change.cmd --scenario out/saved.yaml {ARGUMENTS}",
        f"change.ps1 --json {ARGUMENTS}",
        f"change.ps1 change.cmd --cluster in {ENV}",
        "pasted.txt --cluster in --check --verbose --page out/page.html",
    ],
    "run": [
        "edit.yaml --verbose --page out/run.html --history out/run.jsonl --images out/images --report out/report",
        "edit.yaml --json",
        "edit.yaml --stream out/stream.jsonl",
        "edit.yaml --guess --page out/guess.html",
    ],
    "check": ["edit.yaml --verbose --page out/check.html", "edit.yaml --json"],
    "sweep": ["edit.yaml --seeds 3 --jobs 1 --out out/sweep --page out/sweep.html --csv out/sweep.csv --verbose"],
    "compare": [f"edit.yaml {POLICIES} --page out/compare.html --csv out/compare.csv", f"edit.yaml {POLICIES} --json"],
    "blame": ["edit.yaml --verbose", "edit.yaml --json"],
    "report": ["edit.yaml --jobs 1 --out out --format page --format markdown --format junit --format trace"],
    "replay": [
        "{token} --verbose --history out/replay.jsonl",
        "{token} --json",
        "{file_token} --shrink --out out/a.yaml",
    ],
    "survive": [
        "in --verbose --jobs 1 --page out/a.html --csv out/a.csv",
        "in --jobs 1 --json",
        "in --baseline in --jobs 1 --markdown",
    ],
    "init": ["in --suite --budget 2000", f"out/guess.yaml --from change.ps1 {ARGUMENTS}"],
}
WITHOUT_PRIVATE_INPUT = {"collector", "demo", "examples", "explain", "fidelity", "profile", "schema"}
OTHERS = {
    "hive": "its purpose is to show or convert the data of the file that it is given",
    "lab": "it reads only the settings of a cluster",
    "live": "it prints the events of `run`, in real time",
    "play": "it has a test of its own below",
}
WRITERS = {
    "exports": privacy.write_exports,
    "old collection": privacy.write_unmasked_collection,
    "new collection": privacy.write_collection,
}


@pytest.fixture(scope="module", params=WRITERS)
def collection(request, tmp_path_factory):
    folder = tmp_path_factory.mktemp("marked") / "in"
    WRITERS[request.param](folder)
    has_markers = any(find_markers(file.read_bytes()) for file in folder.rglob("*.*"))
    assert has_markers is (request.param != "new collection")
    return folder


@pytest.fixture
def inputs(tmp_path, monkeypatch):
    """Write the scripts to an empty working and home folder."""
    monkeypatch.chdir(tmp_path)
    for variable in ("HOME", "USERPROFILE"):
        monkeypatch.setenv(variable, str(tmp_path))
    for name, text in SCRIPTS.items():
        Path(name).write_text(text, encoding="ascii")


def write_scenario(cluster, steps=EDIT, **more):
    Path("edit.yaml").write_text(
        json.dumps({"scenario": "edit", "cluster": cluster, "steps": steps, "expect": {"changes": "survive"}, **more}),
        "ascii",
    )


def run_command(capsys, line):
    """Return the console output, and the files that the command has written, by name."""
    shutil.rmtree("out", ignore_errors=True)
    Path("out").mkdir()
    before = set(Path().rglob("*"))
    code, out, err = called(capsys, *shlex.split(line))
    assert code in (0, 1, 3), err
    written = {str(file): file.read_bytes() for file in set(Path().rglob("*")) - before if file.is_file()}
    return {"console": (out + err).encode("utf-8", "replace")} | written


def list_leaks(outputs):
    return {name: places for name, data in outputs.items() if (places := find_markers(data))}


def test_every_command_is_covered():
    assert set(main.list_commands(None)) == {*COMMANDS, *WITHOUT_PRIVATE_INPUT, *OTHERS}


def test_the_search_finds_a_marker_in_every_encoding(inputs):
    marker = mark("encoded")
    registry = {"all": {REG: {"Login": marker}}}
    scenario = {"scenario": "a", "cluster": CLUSTER, "registry": registry, "steps": [{"wait": "1s"}]}
    token = run_once(failsim.loads(json.dumps(scenario))).replay
    for data in (marker.encode(), marker.upper().encode("utf-16-le"), marker.encode("utf-16-be")):
        forms = data, data.hex().encode(), data.hex(",").encode(), base64.b64encode(b"x" + data + b"yz"), token.encode()
        assert [find_markers(b"= " + form) for form in forms] == [["encoded"]] * len(forms)
    tree = make_registry("N1")
    assert len(find_markers(write_reg(tree, KeyPath(())))) == len(find_markers(write_hive(tree))) == 4 * 13


@pytest.mark.parametrize("command", COMMANDS)
def test_no_output_has_a_marker(capsys, collection, inputs, command):
    shutil.copytree(collection, "in")
    write_scenario("in")
    tokens = {}
    if command == "replay":  # this token contains the script, its inputs and the cluster
        given = {"arguments": [mark("argument")], "env": {"TOKEN": mark("environment")}}
        tokens["token"] = run_once(failsim.runbook("change.ps1", "in", **given)).replay
        tokens["file_token"] = failsim.check("edit.yaml").counterexample
        assert find_markers(str(tokens).encode()) == []
    for line in COMMANDS[command]:
        assert list_leaks(run_command(capsys, f"{command} {line.format_map(tokens)}")) == {}, line


def test_the_playground_gets_no_marker(collection):
    assert find_markers(json.dumps(OwnGame(str(collection)).describe(), default=repr).encode()) == []


@pytest.mark.parametrize("script", ["change.ps1", "change.cmd"])
def test_a_corrected_script_has_only_its_own_text_and_no_mask(capsys, collection, inputs, script):
    line = f"runbook {script} --cluster {shlex.quote(str(collection))} --fix --out out/{script} {ARGUMENTS}"
    outputs = run_command(capsys, line)
    corrected = str(Path("out", script))
    assert list_leaks(outputs) == {corrected: find_markers(SCRIPTS[script].encode())}
    assert b"masked" not in outputs[corrected]


def test_no_advice_or_imported_file_can_write_a_mask(capsys, collection, inputs):
    shutil.copytree(collection, "in")
    findings = failsim.audit("in").findings
    assert len(findings) > 20
    assert not any(finding.advice for finding in findings)

    run_command(capsys, "import in --out out/cluster.yaml")
    for node in NODES:
        with pytest.raises(RegTextError, match="masks instead of data"):
            import_reg(Path("out", "cluster", f"{node}.reg").read_bytes())
    assert called(capsys, "hive", "from-reg", "out/cluster/N1.reg", "--out", "N1.hiv")[0] == 2
    assert failsim.load("out/cluster.yaml").registry == failsim.import_cluster("in").registry


@pytest.mark.parametrize(
    "line",
    [
        "runbook pasted.txt --cluster edit.yaml --page out/page.html",
        "runbook pasted.txt --cluster edit.yaml --check --page out/page.html",
        "run edit.yaml --page out/page.html",
        "check edit.yaml --page out/page.html",
        f"compare edit.yaml {POLICIES} --page out/page.html",
        "sweep edit.yaml --seeds 3 --jobs 1 --page out/page.html",
        "report edit.yaml --jobs 1 --out out --format page --format question",
        "survive edit.yaml --jobs 1 --page out/page.html",
    ],
)
def test_a_page_of_a_hand_written_cluster_has_only_the_values_that_steps_use(capsys, inputs, line):
    for node in NODES:
        Path(f"{node}.reg").write_bytes(write_reg(make_registry(node), KeyPath(())))
    write_scenario(CLUSTER, EDIT[3:], registry={node: {"file": f"{node}.reg"} for node in NODES})
    pages = {name: data for name, data in run_command(capsys, line).items() if name.endswith(".html")}
    assert pages
    shown = {place for places in list_leaks(pages).values() for place in places}
    assert shown <= {f"{APP} Other {node} 0" for node in NODES}
    assert shown or line.startswith("survive")
