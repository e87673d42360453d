"""What users stored with any release opens whole.

`data/COMMIT/` has files that the release at that commit really wrote, and the inputs that they name. Its `known.json`
lists, by format, what each file must give. Its `suites.json` packs several suites, whose common files are under `all`.
Never edit these files to make a test pass.
"""

import json
import re
import shutil
from pathlib import Path
from xml.etree import ElementTree

import pytest

import failsim
from failsim.history.jsonl import from_lines
from failsim.playground.level import load_levels
from tests.support.clean_python import python
from tests.support.command_line import called

DATA = Path(__file__).parent / "data"


def read_json(path):
    return json.loads(Path(path).read_text("utf-8"))


def list_stored(kind):
    """Parametrize a test with every stored file of this kind."""
    cases = [
        pytest.param(folder.name, name, known, id=f"{folder.name}-{number}")
        for folder in sorted(DATA.iterdir())
        for number, (name, known) in enumerate(read_json(folder / "known.json").get(kind, {}).items())
    ]
    assert cases, kind
    return pytest.mark.parametrize(("release", "name", "known"), cases, indirect=["release"])


@pytest.fixture
def release(request, tmp_path, monkeypatch):
    """Work in a copy of one release's files."""
    monkeypatch.chdir(shutil.copytree(DATA / request.param, tmp_path / "stored"))
    suites = read_json("suites.json") if Path("suites.json").exists() else {}
    common = suites.pop("all", {})
    for suite, files in suites.items():
        for file, text in (common | files).items():
            Path(suite, file).parent.mkdir(parents=True, exist_ok=True)
            Path(suite, file).write_text(text, encoding="utf-8")


@pytest.fixture
def ask(capsys):
    """Run a command with --json, and return its document."""

    def ask(words):
        code, out, err = called(capsys, *words.split(), "--json")
        assert code in (0, 1, 3), err
        return json.loads(out)

    return ask


def assert_known(known, **found):
    assert {key: found[key] for key in known} == known


def summarize(result):
    document = result.to_json()
    return {
        "passed": document["passed"],
        "fates": [[write["label"], write["fate"], write["cause"]] for write in document["writes"]],
        "downtime": {role: figures["downtime"] for role, figures in document["availability"]["roles"].items()},
    }


def edit(file, old, new):
    text = Path(file).read_text("utf-8")
    assert old in text
    Path(file).write_text(text.replace(old, new), encoding="utf-8")


@list_stored("token")
def test_a_token_replays(release, name, known):
    run = failsim.replay(name)
    assert_known(known, diverged=bool(run.diverged), **summarize(run))


@list_stored("scenario")
def test_a_generated_scenario_runs(release, name, known):
    assert_known(known, **summarize(failsim.run(name)))


@list_stored("history")
def test_a_history_is_judged(release, name, known):
    history = from_lines(Path(name).read_bytes())
    assert_known(known, events=len(history), **summarize(failsim.Verdict(history)))


@list_stored("sweep")
def test_a_sweep_keeps_its_runs(release, name, known):
    scenario, seeds, folder = name.split()
    journal = Path(folder, "sweep.log")
    before = journal.read_bytes()
    document = failsim.sweep(scenario, seeds=int(seeds), jobs=1, out=folder).to_json()

    assert journal.read_bytes().startswith(before)
    fates = {
        label: {fate: share["count"] for fate, share in write["fates"].items()}
        for label, write in document["writes"].items()
    }
    roles = document["availability"]["roles"]
    means = {role: round(figures["mean_downtime"], 3) for role, figures in roles.items() if "mean_downtime" in figures}
    assert_known(known, fates=fates, downtime=means, **{"runs again": journal.read_bytes() != before})


@list_stored("hive")
def test_a_checkpoint_image_is_read(release, name, known, capsys):
    assert called(capsys, "hive", "to-reg", name, "--key", r"HKLM\SOFTWARE\Any", "--out", "image.reg")[0] == 0
    lines = Path("image.reg").read_text("utf-16").splitlines()
    assert_known(known, lines=[line for line in lines if line.startswith(("[", '"', "@"))])


@list_stored("audit")
def test_a_collection_matches_its_baseline(release, name, known, ask):
    cluster = failsim.import_cluster(name.split()[0])
    findings = [f"{each['kind']} {each['key']} {each['value']}" for each in ask(f"audit {name}")["findings"]]
    assert_known(known, nodes=list(failsim.Simulation(cluster).nodes), findings=sorted(findings))


def list_fates(document):
    writes = document["writes"]
    if isinstance(writes, dict):
        return {label: write["always"] for label, write in writes.items()}
    return {write["label"]: write["fate"] for write in writes}


@pytest.mark.slow
@list_stored("script")
def test_a_script_keeps_its_verdict(release, name, known, ask):
    document = ask(f"runbook {name}")
    if isinstance(document, list):
        assert_known(known, fates=list(map(list_fates, document)))
    else:
        assert_known(known, passed=document["passed"], fates=list_fates(document))


@list_stored("lab")
def test_lab_results_are_read(release, name, known, ask):
    observed = {key: each["observed"] for key, each in ask(f"lab {name}")["experiments"].items()}
    assert known["observed"].items() <= observed.items()


@list_stored("level")
def test_a_level_loads(release, name, known):
    story = re.search(r"story: (.*)", Path(name).read_text("utf-8"))[1]
    assert any(story in level.story for level in load_levels(Path(name).parent).values())


@pytest.mark.slow
@list_stored("suite")
def test_a_suite_and_its_golden_verdicts_pass(release, name, known):
    python(name, "-m", "pytest", "--strict-config", "--junitxml=tests.xml", "--failsim-check", "--failsim-strict")
    passed = {}
    for case in ElementTree.parse(Path(name, "tests.xml")).iter("testcase"):
        problems = [part for part in case if part.tag in ("failure", "error", "skipped")]
        is_expected = all(part.get("type") == "pytest.xfail" for part in problems)
        passed[f"{case.get('classname')}::{case.get('name')}"] = is_expected
    assert_known(known, tests=len(passed), **passed)


@pytest.mark.slow
@list_stored("ci")
def test_a_suite_passes_with_its_own_ci_command(release, name, known, capsys, monkeypatch):
    folder, command = name.split(": ")
    monkeypatch.chdir(folder)
    code, out, _ = called(capsys, *command.split(), "--jobs", "1")
    assert code == 0, out


@pytest.mark.slow
@list_stored("changed")
def test_a_stored_limit_or_verdict_is_compared(release, name, known):
    folder, file, old, new, command = name.split(" | ")
    edit(Path(folder, file), old, new)
    code, out, _ = python(folder, "-m", *command.split())
    assert code == 1, out


@pytest.mark.slow
@list_stored("lock")
def test_a_lock_remembers_the_former_witness(release, name, known, capsys, monkeypatch):
    monkeypatch.chdir(name)
    edit("cluster.yaml", "witness: account", "witness: another")
    called(capsys, "report", "scenarios/configuration.yaml", "scenarios/crash.yaml", "--format", "markdown")
    assert "account" in Path("failsim-reports/index.md").read_text("utf-8")
