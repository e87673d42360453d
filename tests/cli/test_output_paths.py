"""Every option that names an output is checked before the command starts. A new option is tested automatically."""

from pathlib import Path

import click
import pytest
from click.testing import CliRunner

from failsim.cli import COMMANDS, main
from tests.library import ROOT

EDIT = str(ROOT / "scenarios" / "offline-edit.yaml")

INPUTS = {"audit --baseline", "lab --cluster", "play --levels", "runbook --config"}
CHECKED_LATER = {"examples --copy"}  # it does no other work


def list_outputs() -> list[str]:
    commands = {name: main.commands[name] for name in COMMANDS}
    commands |= {f"hive {name}": each for name, each in getattr(commands["hive"], "commands", {}).items()}
    found = {
        f"{name} {option.opts[0]}"
        for name, command in commands.items()
        for option in command.params
        if isinstance(option, click.Option) and option.metavar in ("FILE", "DIR")
    }
    outputs = sorted(found - INPUTS - CHECKED_LATER)
    return [option.replace("live --history", "live --dir new --history") for option in outputs]


@pytest.fixture(autouse=True)
def in_an_empty_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def refusal(*words: str) -> str:
    result = CliRunner().invoke(main, words)
    assert (result.exit_code, result.stdout, result.stderr.count("\n")) == (2, "", 1), words
    return result.stderr


def test_an_unwritable_output_is_reported_before_any_input_is_read():
    Path("file").touch()
    for option in list_outputs():
        assert "cannot be written" in refusal(*option.split(), "file/below"), option


@pytest.mark.parametrize("option", ["run --page", "run --history", "sweep --csv", "check --figure"])
def test_a_forgotten_output_name_is_reported_before_any_input_is_read(option):
    Path("a.yaml").write_bytes(b"cluster: {}")
    assert refusal(*option.split(), "a.yaml", "absent.yaml").startswith("a.yaml: not written")


def test_two_outputs_need_two_names():
    assert "both --page and --csv" in refusal("sweep", EDIT, "--seeds", "1", "--page", "x", "--csv", "./x")
    assert "both --page and --scenario" in refusal(
        "demo", "--page", "failsim-demo.html", "--scenario", "failsim-demo.html"
    )


@pytest.mark.parametrize(
    "line",
    [
        "sweep --seeds 1 --csv runs/a.txt --page a.txt --out runs/a",
        "run --history a.json",
        "run --history a.txt",
        "report --form markdown --out .",
    ],
)
def test_an_output_may_be_in_a_new_output_folder_and_may_be_written_again(line):
    for _ in range(2):
        assert CliRunner().invoke(main, [*line.split(), EDIT]).exit_code == 0
    assert not list(Path().rglob("*.part"))


def test_a_report_does_not_replace_the_ticket_that_is_named_like_its_scenario():
    ticket = Path("offline-edit.md")
    ticket.write_bytes(b"# Change\n\nStop the role.\n")
    assert "is not a report from failsim" in refusal("report", EDIT, "--form", "markdown", "--out", ".")
    assert ticket.read_bytes() == b"# Change\n\nStop the role.\n"
