"""The ticket parser keeps a ticket's own words: in quotations, and in the names that it passes to a shell."""

import pytest

from failsim.commands.cluster_names import collect_cluster_names
from failsim.registry import EMPTY
from failsim.scripts.tickets.items import Instruction, is_powershell
from failsim.scripts.tickets.reader import find_commentary, parse_ticket
from tests.support.tickets import CLUSTER, EDIT

NAMES = collect_cluster_names(CLUSTER.load().cluster)


@pytest.mark.parametrize(
    "sentence",
    [
        "Log on to LIC1, the active node, and confirm that the backups succeeded.",
        "Ask Dr. Miller, i.e. the owner, whether the backups succeeded.",
        "The backups were _verified_ by Mr. Miller.",
    ],
)
def test_commentary_is_quoted_as_written(sentence):
    assert find_commentary(f"1. {sentence}\n2. Run `{EDIT}`\n", NAMES, EMPTY)[1] in sentence


def test_a_clause_that_is_not_understood_is_quoted_as_written():
    sentence = "Fail over to LIC2, then double click the installer, e.g. setup.msi"
    steps = parse_ticket(f"1. Run `{EDIT}`\n2. {sentence}\n", NAMES).steps
    (step,) = (each for each in steps if not isinstance(each, Instruction))
    assert step.text == sentence
    assert step.why.startswith("'then double click the installer, e.g. setup.msi': ")


@pytest.mark.parametrize(
    ("before", "expands"),
    [
        ("Log on to LIC1.", False),
        ("Run `Get-ClusterGroup`, then open a command prompt.", False),
        ("Open PowerShell.", True),
        ("Run `Get-ClusterGroup`", True),
    ],
)
def test_a_dollar_in_a_service_name_is_expanded_only_in_powershell(before, expands):
    steps = parse_ticket(f"1. {before}\n2. Then run net stop MSSQL$CRM\n", NAMES).steps
    *_, last = (each for each in steps if isinstance(each, Instruction))
    assert (last.text, is_powershell(last, variables=False)) == ("net stop MSSQL$CRM", expands)
