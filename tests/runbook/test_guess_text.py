"""The names that pasted headings give to a guessed cluster, and the description of that guess."""

import pytest

from failsim.registry import KeyPath
from failsim.scenario.script_protocol import Inputs
from failsim.scripts.runbook.loading.infer import Guess, GuessedInstance
from failsim.scripts.runbook.loading.infer_clues import Clue, Kind
from failsim.scripts.runbook.loading.infer_report import describe_guess, guess_to_file, init_command
from failsim.scripts.runbook.loading.infer_text import pasted_clues


def test_the_nodes_in_headings():
    text = "On SQL01:\n2. On SQL02: hostname\nrem on SQL03\nOn Monday:\necho on SQL04"
    assert [clue.name for clue in pasted_clues(text)] == ["SQL01", "SQL02", "SQL03"]


@pytest.mark.parametrize(
    ("fields", "options", "sentence"),
    [
        (
            {"id": "MSSQL14.FIN", "role": "Finance"},
            "--network-name SQL --instance-id MSSQL14.FIN --role Finance",
            "The instance FIN has the id MSSQL14.FIN, with the network name SQL and the standard checkpoints.",
        ),
        (
            {"availability_group": "AG1"},
            "--availability-group AG1 --listener SQL",
            "Its availability group is AG1, with the listener SQL.",
        ),
    ],
)
def test_a_guessed_instance_is_spelled_out(fields, options, sentence):
    guess = Guess(["A", "B"], [GuessedInstance("FIN", 2019, "SQL", **fields)])
    command = init_command(guess, "a.ps1", Inputs(), None)
    assert command == f"failsim init --nodes A,B --sql-server 2019 --instance FIN {options}"
    assert f"\n# - {sentence}\n" in guess_to_file(guess, "a.ps1")


@pytest.mark.parametrize(
    ("values", "sentence"),
    [
        ("P", "The value P exists, and is empty or 0."),
        ("PQRST", "The values P, Q, R and 2 more exist, and are empty or 0."),
    ],
)
def test_a_guess_with_values_is_repeated_from_the_procedure(values, sentence):
    key = KeyPath.parse(r"SOFTWARE\App")
    entries = [Clue(Kind.EXISTS, key=key, detail=name) for name in values]
    guess = Guess(["A", "B"], [GuessedInstance("FIN", 2019, "SQL")], entries=entries, unsaved=[key])
    assert describe_guess(guess)[-2:] == [r"No checkpoint covers HKLM\SOFTWARE\App.", sentence]

    command = init_command(guess, "a.ps1", Inputs(("1",), "Main", {"port": "80"}, ("notify",)), "B")
    assert command == 'failsim init --from a.ps1 --on B --call Main --env "PORT=80" --harmless notify -- 1'
