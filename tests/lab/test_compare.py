"""`failsim lab`: the comparison of a results file with the simulated experiments."""

import json
import re
from importlib.resources import files
from pathlib import Path
from typing import Any

import pytest
import yaml
from click.testing import CliRunner, Result

from failsim.cli import main
from failsim.lab.experiments import EXPERIMENTS

AS_MODELED: dict[str, Any] = {
    "save-at-add": "new",
    "restore-at-online": "old",
    "save-at-offline": "old",
    "save-on-change": "new",
    "offline-waits": 0,
    "save-at-failure": "old",
    "first-checkpoint": "old",
    "monitoring-resumes": "new",
    "restore-control": "new",
}
"""Each experiment's expected result, by the documented and assumed rules. A number counts lost rounds."""

UNFINISHED = {"finished": False, "error": "Access to SECRETHOST is denied"}


@pytest.fixture(autouse=True)
def _in_empty_folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)


def document(changes: dict[str, Any] | None = None, **fields: Any) -> str:
    """Return a results file. An experiment that is set to None is left out."""
    experiments = {}
    for name, seen in (AS_MODELED | (changes or {})).items():
        if isinstance(seen, str):
            experiments[name] = {"finished": True, "observed": seen}
        elif isinstance(seen, int):
            experiments[name] = {"finished": True, "rounds": 50, "lost": seen}
        elif seen is not None:
            experiments[name] = seen
    header = {"failsim_lab": 1, "release": "2022", "build": 20348, "nodes": ["SECRETHOST", "SECRETHOST2"]}
    return json.dumps(header | {"experiments": experiments, "sql_server": []} | fields)


def compare(text: str | bytes, *options: str) -> Result:
    Path("results.json").write_bytes(text if isinstance(text, bytes) else text.encode())
    return CliRunner(charset="cp1252").invoke(main, ["lab", "results.json", *options], catch_exceptions=False)


def results(changes: dict[str, Any] | None = None, *options: str) -> tuple[int, dict[str, str], Any]:
    """Return the exit code, the result of each experiment, and the suggested settings."""
    done = compare(document(changes), "--json", *options)
    found = json.loads(done.stdout)
    return done.exit_code, {name: row["result"] for name, row in found["experiments"].items()}, found["engine"]


def test_script_is_printed_and_has_the_simulated_experiments() -> None:
    script = files("failsim").joinpath("data", "lab.ps1").read_text(encoding="ascii")
    assert CliRunner().invoke(main, ["lab"]).stdout.splitlines() == script.splitlines()
    assert re.findall(r"^    '([a-z-]+)' = \{", script, re.MULTILINE) == list(EXPERIMENTS)


@pytest.mark.slow
def test_a_race_that_was_never_lost_is_the_only_unconfirmed_agreement() -> None:
    assert results() == (0, dict.fromkeys(AS_MODELED, "confirmed") | {"offline-waits": "not contradicted"}, {})


@pytest.mark.sampled(one_in=3)
@pytest.mark.parametrize(
    ("changes", "engine"),
    [
        ({"save-at-offline": "new"}, {"saves_on_offline": True}),
        ({"offline-waits": 3}, {"offline_waits_for_saves": False}),
        ({"save-at-failure": "new"}, {"saves_on_failure": True}),
        ({"first-checkpoint": "new"}, {"first_checkpoint_from_owner": False}),
        ({"monitoring-resumes": "old"}, {"resumes_monitoring": False}),
        (
            {"save-on-change": "old", "offline-waits": 50, "monitoring-resumes": "old", "restore-control": "old"},
            {"saves_on_change": False},
        ),
        pytest.param(
            {"offline-waits": 50, "first-checkpoint": "new"},
            {"offline_waits_for_saves": False, "first_checkpoint_from_owner": False},
            marks=pytest.mark.long,
        ),
    ],
    ids="+".join,
)
def test_printed_settings_remove_the_difference(changes: dict[str, Any], engine: dict[str, bool]) -> None:
    done = compare(document(changes))
    differing = re.findall(r"^  (\S+): .* contrary to", done.stdout.replace("\n    ", " "), re.MULTILINE)
    assert (done.exit_code, set(differing)) == (1, set(changes))
    printed = re.findall(r"^cluster:\n(?:  .*\n)+", done.stdout, re.MULTILINE)[0]
    assert yaml.safe_load(printed) == {"cluster": {"engine": engine}}
    Path("cluster.yaml").write_text(printed + "  nodes: [N1, N2]\n  groups: {Role: {resources: {App: {}}}}\n")
    assert results(changes, "--cluster", "cluster.yaml")[::2] == (0, {})


@pytest.mark.long
@pytest.mark.slow
def test_timers_of_the_cluster_file_are_used() -> None:
    cluster = "nodes: [N1], groups: {Role: {resources: {App: {}}}}, engine: {offline_waits_for_saves: false}"
    Path("cluster.yaml").write_text(f"cluster: {{{cluster}, timing: {{checkpoint_save: 2min}}}}")
    assert results(None, "--cluster", "cluster.yaml")[1]["offline-waits"] == "differs"


def test_no_settings_explain_a_missing_restore() -> None:
    done = compare(document({"restore-at-online": "new", "save-at-offline": "new"}))
    assert (done.exit_code, "No engine settings" in done.stdout, "engine:" in done.stdout) == (1, True, False)


@pytest.mark.slow
@pytest.mark.parametrize("seen", [None, UNFINISHED, {"finished": True}, {"finished": False, "observed": "old"}])
def test_an_experiment_without_an_observation_is_inconclusive(seen: Any) -> None:
    code, rows, _ = results({"first-checkpoint": seen, "offline-waits": seen})
    assert (code, rows["first-checkpoint"], rows["offline-waits"]) == (3, "inconclusive", "inconclusive")


@pytest.mark.parametrize("failure", ["new", UNFINISHED])
def test_monitoring_is_not_confirmed_if_the_failure_may_have_saved_the_key(failure: Any) -> None:
    assert results({"save-at-failure": failure})[1]["monitoring-resumes"] == "not contradicted"


@pytest.mark.parametrize("restore", ["new", UNFINISHED])
def test_a_save_is_not_confirmed_unless_a_restore_was_observed(restore: Any) -> None:
    rows = results({"restore-at-online": restore})[1]
    assert rows["save-on-change"] == rows["restore-control"] == "not contradicted"


def test_a_missing_save_is_not_confirmed_if_the_control_saved_nothing_either() -> None:
    rows = results(
        {"save-on-change": "old", "offline-waits": 50, "monitoring-resumes": "old", "restore-control": "old"}
    )[1]
    assert rows["save-at-offline"] == rows["save-at-failure"] == "not contradicted"


@pytest.mark.parametrize(("held", "message"), [(None, "could not be read"), ([], "No SQL Server checkpoints")])
def test_unread_sql_server_checkpoints_are_not_reported_as_none(held: Any, message: str) -> None:
    assert message in compare(document(sql_server=held)).stdout
    assert json.loads(compare(document(sql_server=held), "--json").stdout)["sql_server"] == held


@pytest.mark.long
@pytest.mark.slow
def test_settings_name_their_release() -> None:
    output = compare(document({"save-at-offline": "new"}, release="2012 R2")).stdout
    assert "With 'release: 2012 R2', use these cluster settings:\ncluster:" in output


@pytest.mark.parametrize(
    ("changes", "withheld"),
    [
        ({"save-at-offline": "new", "save-at-failure": UNFINISHED}, ["saves_on_offline"]),
        ({"save-at-offline": "new", "restore-control": None}, ["saves_on_offline"]),
        ({"save-at-failure": "new", "restore-at-online": UNFINISHED}, ["saves_on_failure"]),
        ({"save-at-offline": "new", "save-at-failure": "new"}, ["saves_on_offline", "saves_on_failure"]),
    ],
)
def test_a_setting_without_its_control_is_not_recommended(changes: dict[str, Any], withheld: list[str]) -> None:
    found = json.loads(compare(document(changes), "--json").stdout)
    assert (list(found["withheld"]), "cluster:" in found["summary"]) == (withheld, False)


def test_results_from_before_the_control_still_pass_but_confirm_less() -> None:
    code, rows, _ = results({"restore-control": None})
    assert (code, rows["restore-control"], rows["save-at-offline"]) == (0, "skipped", "not contradicted")


def test_only_an_experiment_that_needs_two_nodes_can_be_skipped() -> None:
    code, rows, _ = results({name: {"skipped": True} for name in ("save-at-add", "save-on-change")})
    assert (code, rows["save-at-add"], rows["save-on-change"]) == (3, "skipped", "inconclusive")


def test_each_result_is_a_sentence() -> None:
    output = compare(document({"offline-waits": 3, "save-at-add": "missing"})).stdout.replace("\n    ", " ")
    assert "restore-at-online: Coming online restored the key, as predicted.\n" in output
    assert "lost it in 3 of 50 rounds, contrary to the prediction.\n" in output
    assert "save-at-add: The value disappeared, contrary to the prediction.\n" in output


def test_output_is_safe_and_the_summary_has_no_names() -> None:
    root = "SOFTWARE\\Microsoft\\Microsoft SQL Server\\MSSQL16.SECRET"
    held = [
        {"resource": "::error::SECRET \x1b[2J\u65e5\nx", "type": "Network Name", "keys": [f"{root}\\CPE", root]},
        {"resource": "x" * 200, "type": "SECRET type", "keys": [f"{root}\\MSSQLServer"]},
    ]
    output = compare(document({"save-at-failure": UNFINISHED, "SECRET": "old"}, sql_server=held)).stdout
    details, summary = output.split("Summary for a bug report")
    assert "SECRETHOST is denied" in details
    assert f"{root}\\CPE" in details
    assert "SECRET" not in summary
    assert "Network Name: CPE" in summary
    assert all(line.isprintable() and len(line) < 80 and not line.startswith("::") for line in output.split("\n"))


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16"])
def test_encodings_of_powershell_are_read(encoding: str) -> None:
    done = compare(document(release="2012 R2", experiments={}).encode(encoding))
    assert (done.exit_code, "Windows Server 2012 R2, build 20348" in done.stdout) == (3, True)


INVALID = {
    "empty": ("", "not a complete"),
    "truncated": (document()[:150], "not a complete"),
    "binary": (b"\0\0\1\2\0\0", "not a complete"),
    "deep": ("[" * 100_000, "not a complete"),
    "oversized": (document() + " " * (4 << 20), "larger than 4 MiB"),
    "long value": (document({"save-at-offline": "x" * 9999}), "not a complete"),
    "list": ("[]", "not a valid"),
    "newer": ('{"failsim_lab": 2}', "upgrade failsim"),
    "value": (document({"save-at-offline": "other"}), "observed"),
    "count": (document({"offline-waits": 51}), "not a valid"),
    "release": (document(release="2031"), "unknown release '2031'"),
    "surrogate": (document({"save-at-offline": "\ud800"}), "not a complete"),
}


@pytest.mark.parametrize(("text", "message"), INVALID.values(), ids=INVALID)
def test_invalid_file_gives_one_line(text: str | bytes, message: str) -> None:
    done = compare(text)
    assert (done.exit_code, done.stdout, done.stderr.count("\n")) == (2, "", 1)
    assert message in done.stderr
    assert len(done.stderr) < 400


@pytest.mark.parametrize("arguments", ["--json", "--cluster c.yaml", "r.json --out lab.ps1", "absent.json", "."])
def test_invalid_command_line_gives_one_line(arguments: str) -> None:
    done = CliRunner().invoke(main, ["lab", *arguments.split()])
    assert (done.exit_code, done.stdout, done.stderr.count("\n")) == (2, "", 1)
