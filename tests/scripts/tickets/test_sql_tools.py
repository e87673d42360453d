"""Steps in Configuration Manager and SSMS make the writes, and get the results, that `sql_tools.txt` lists."""

from __future__ import annotations

import re
from functools import cache
from pathlib import Path

import pytest
from click.testing import CliRunner

import failsim
from failsim.cli import main
from failsim.cli.exit_codes import exit_code_for_runs
from failsim.commands.cluster_names import collect_cluster_names
from failsim.history.events import Write
from failsim.registry.unknown_text import show_unknown
from failsim.scripts.tickets.items import Instruction
from failsim.scripts.tickets.reader import parse_ticket
from tests.scripts.sampling import sample_passes
from tests.support.clusters import SQL_INSTANCE

_FILE = Path(__file__).with_name("sql_tools.txt").read_text(encoding="utf-8")
TICKETS = [tuple(each.split("\n", 1)) for each in _FILE.split("\n%% ")[1:]]


@cache
def cluster():
    return SQL_INSTANCE.load()


def shown(write: Write) -> str:
    key = write.key.names[-1]
    prefix = f"{key}." if write.value == "Enabled" or re.fullmatch(r"IP\d+", key) else ""
    return f"{write.node} {prefix}{write.value}={'-' if write.data is None else write.data.plain()}"


@pytest.mark.parametrize(
    ("head", "text"),
    sample_passes(TICKETS, lambda row: row[0].startswith("kept"), 4),
    ids=[head.split(" · ")[-1] for head, _ in TICKETS],
)
def test_ticket_makes_the_expected_writes(head, text):
    text = re.sub(r"SSCM(\d)", r"Open Configuration Manager on OAK\1.", text)
    verdict = failsim.run(failsim.runbook("ticket.txt", cluster(), text=text))
    writes = ", ".join(show_unknown(shown(each)) for each in verdict.history if isinstance(each, Write))
    result = {0: "kept", 1: "lost", 3: "open"}[exit_code_for_runs([verdict])]
    assert [result, writes] == head.split(" · ")[:2]


@pytest.mark.parametrize(
    "step",
    [
        "Flip it back.",
        "Click Cancel.",
        "Hide the instance.",
        "Select Force Encryption.",
        "Force Encryption: Yes",
        "The port should be 14330.",
        "Type the port that you want in the TCP Port box.",
        "Do not enable Named Pipes.",
        "If Named Pipes is not needed, disable it.",
        "If the number of error logs is 6, change it to 30.",
        "Under Client Protocols, enable Named Pipes.",
        "Create an alias for the instance.",
        "On the FILESTREAM tab, tick the first box.",
        "On the Log On tab, enter the new password.",
        "Pick the new certificate from the list.",
        "Set Extended Protection to Yes.",
        "Set Login auditing to None.",
        "Set the startup parameters to -T1222.",
        "Add -dK:\\master.mdf to the startup parameters.",
        "Disable SQL Server Agent.",
        "Wait 2 minutes, then untick the box.",
        "I have also ticked Force Encryption.",
    ],
)
def test_unclear_step_in_the_tool_is_never_commentary(step):
    text = f"Open SSCM on OAK1 and set Hide Instance to Yes.\nClick OK.\n{step}\n"
    found = parse_ticket(text, collect_cluster_names(cluster().cluster))
    assert [each.line for each in found.steps if isinstance(each, Instruction) and each.sql] == [1]
    assert [each.line for each in found.steps if each.line == 3 and not isinstance(each, Instruction)] == [3]


def test_page_names_the_tool_in_a_sentence_that_is_not_understood():
    text = "Have a good look around Object Explorer.\nSet Login auditing to None.\n"
    found = parse_ticket(text, collect_cluster_names(cluster().cluster))
    assert [each.line for each in found.steps if isinstance(each, Instruction)] == [2]


def test_fix_moves_the_clicks_with_the_change(tmp_path):
    steps = ["Take the role offline.", "In SSCM, open Startup Parameters.", "Type -T1222.", "Click Add, then OK."]
    steps.append("Bring the role online.")
    (tmp_path / "sql.yaml").write_text(SQL_INSTANCE.to_yaml(), encoding="utf-8")
    (tmp_path / "ticket.txt").write_text("".join(f"- {each}\n" for each in steps), encoding="utf-8")
    arguments = ["runbook", str(tmp_path / "ticket.txt"), "--cluster", str(tmp_path / "sql.yaml"), "--fix"]
    assert CliRunner().invoke(main, arguments).stdout.splitlines() == [f"- {steps[at]}" for at in (1, 2, 3, 0, 4)]
