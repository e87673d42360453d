"""Text that the classifier alone may not ignore in a ticket, and the rest of a ticket's account."""

import pickle

import pytest

import failsim
from failsim.cli.exit_codes import exit_code_for_runs
from failsim.history.events import PassedOver
from failsim.scripts.tickets.pasted.misspelled_commands import find_lookalike
from tests.scripts.sampling import sample_passes
from tests.support.tickets import CLUSTER, EDIT, found

STOP, START = 'Stop-ClusterResource "License Server"', 'Start-ClusterResource "License Server"'
SET = r"Set-ItemProperty -Path 'HKLM:\SOFTWARE\Kestrel\License' -Name Seats -Value 90"
KEY = r"HKLM\SOFTWARE\Kestrel\License"
SENTENCE = "Thank the help desk."
"""The classifier ignores it, as the first test shows, so only the state of the cluster can make it unresolved."""

cluster = CLUSTER.load()


def run(text):
    return failsim.run(failsim.runbook("ticket.txt", cluster, text=text))


def unresolved(text):
    verdict = run(text)
    assert all(each.remedy for each in verdict.unresolved)
    assert exit_code_for_runs([verdict]) == (3 if verdict.unresolved else 0)
    return sorted(each.location.line for each in verdict.unresolved)


SENTENCES = [
    (f"{EDIT}\n{SENTENCE}\n{STOP}\n{START}\n{SENTENCE}", []),
    (f"{EDIT}\n{STOP}\n{SENTENCE}\n{START}", [3]),
    (f"{EDIT}\n{STOP}\n\n{SENTENCE}\n\n```\n{START}\n```", [4]),
    (f'{EDIT}\ncluster res "License Server" /offline\n{SENTENCE}\n{START}', [3]),
    (f"1. {EDIT}\n2. Take the role offline.\n3. {SENTENCE}\n4. Bring the role online.", [3]),
    (f"1. {EDIT}\n2. Stop the role. {SENTENCE} Start the role.", [2]),
    (f"1. {EDIT}\n2. {SENTENCE} Stop the role. Start the role.", []),
    (f"{EDIT}\n{STOP}\n{SENTENCE}", [3]),
    (f"| 21:00 | `{EDIT}` | Apps |\n| 21:05 | `{STOP}` | Wintel |\n| 21:10 | `{START}` | Wintel |", []),
    (f"{EDIT}\n{STOP}\n// {SENTENCE}\n{START}", []),
    (f"{EDIT}\n{STOP}\n// failsim: harmless\n{SENTENCE}\n{START}", []),
    (f"1. On LIC1: {EDIT}\n2. Log on to LIC2.\n3. {SENTENCE}", [1, 3]),
    (f"1. On LIC1: {EDIT}\n2. Log on to the passive node.\n3. {SENTENCE}", [1, 3]),
    (f"1. On LIC1: {EDIT}\n2. Move the role to LIC2.\n3. {SENTENCE}", [3]),
    (f"1. On LIC1: {EDIT}\n2. Move the role to LIC2.\n3. On LIC2: Get-ClusterGroup\n4. {SENTENCE}", []),
    (f"1. On the active node: {EDIT}\n2. {SENTENCE}", []),
    (f"1. {EDIT}\n2. Enter-PSSession LIC2\n3. {SENTENCE}\n4. Exit-PSSession", [1, 3]),
    (f"1. On LIC1: {EDIT}\n2. Move the role to LIC2.\n\nThanks,\nBea", []),
]


@pytest.mark.parametrize(
    ("text", "lines"),
    sample_passes(SENTENCES, lambda row: not row[1], 3),
)
def test_a_sentence_is_unresolved_where_an_edit_would_be_lost(text, lines):
    assert unresolved(text) == lines


@pytest.mark.parametrize(
    ("above", "exempt"),
    [
        ("When you are ready:", True),
        ("## Last step", True),
        ("Start the service again.", True),
        ("Add trace flag 4199 to the startup parameters.", False),
        ("Add trace flag 4199 to the startup parameters:", False),
        (f"{SENTENCE} When you are ready:", False),
    ],
)
def test_a_caption_directly_above_a_command_is_exempt(above, exempt):
    assert unresolved(f"{EDIT}\n{STOP}\n\n{above}\n{START}") == ([] if exempt else [4])


def test_looking_at_the_cluster_leaves_the_history_alone():
    with_it, without = (run(f"1. {EDIT}\n2. {STOP}\n{line}\n4. {START}") for line in (f"3. {SENTENCE}", ""))
    assert with_it.unresolved
    assert not any(isinstance(event, PassedOver) for event in with_it.history)
    assert list(with_it.history)[1:] == list(without.history)[1:]
    assert pickle.loads(pickle.dumps(with_it.unresolved)) == with_it.unresolved


def test_a_check_reports_the_sentence_too():
    text = f"{EDIT}\n{STOP}\n{SENTENCE}\n{START}"
    assert failsim.check(failsim.runbook("ticket.txt", cluster, text=text)).passed is None


@pytest.mark.sampled(one_in=2)
@pytest.mark.parametrize(
    "command",
    [
        *(SET.replace("Set-", f"Set{dash}") for dash in "\u2010\u2011\u2013\u2212\xad"),
        SET.replace("Set-", "Set-\u200b").replace("-Value", "\u2013Value"),
        *(SET.replace("Set-", typo) for typo in ("Sett-", "Ste-", "Set ", "Set - ")),
        *(EDIT.replace("reg add", typo) for typo in ("rge add", "reg ad", "regadd", "req add")),
        f"reg delte {KEY} /f",
        "Stop\u2011ClusterGroup 'License Role'",
        "Stpo-Service KestrelLic",
        *(f"{typo} KestrelLic" for typo in ("nte stop", "net spot", "ENT START")),
        'clutser res "License Server" /offline',
    ],
)
@pytest.mark.parametrize(
    "ticket", ["1. {}\n2. On LIC1, run: {}", "C:\\> {}\n\nC:\\> hostname\nLIC1\n{}", "Run `{}` and `{}`."]
)
def test_text_that_resembles_a_changing_command_is_not_ignored(command, ticket):
    assert found(ticket.format(EDIT, command)) != "kept"


@pytest.mark.parametrize(
    "text",
    [
        "Restart - service desk is informed",
        "The self-service portal and the in-service training",
        "Get-ItemProperty shows it; Get-ClusterResource too",
        "Set items aside, start clustering later",
        f"reg query {KEY} /v Seats",
        f"the red key {KEY}",
        *("Step not required", "The ten post checks passed", "Top sent messages are listed"),
    ],
)
def test_ordinary_text_resembles_no_changing_command(text):
    assert not find_lookalike(text)


@pytest.mark.sampled(one_in=5)
@pytest.mark.parametrize(
    "output",
    [
        "FEHLER: Zugriff verweigert",
        "Erreur\xa0: Acc\xe8s refus\xe9.",
        "Acceso denegado.",
        "\u30a8\u30e9\u30fc: \u30a2\u30af\u30bb\u30b9\u304c\u62d2\u5426\u3055\u308c\u307e\u3057\u305f\u3002",
        "The operation was canceled by the user.",
        "\nSystemfehler 5 aufgetreten.",
        "reg exited on LIC1 with error code 1.",
    ],
)
@pytest.mark.parametrize(
    "ticket",
    [
        "C:\\> {}\n{}\n\nC:\\> echo done",
        "LIC1> {}\n{}",
        "PS C:\\> $n = 1\nPS C:\\> {}\n{}",
        "Here is what we ran last night:\n\nC:\\> {}\n{}\n\nThanks",
        "Here is what we ran:\n```\nC:\\> {}\n{}\n```",
        "We ran this:\n```\n{}\n```\n```\n{}\n```",
    ],
)
def test_unrecognized_output_of_a_change_is_inconclusive(ticket, output):
    assert found(ticket.format(EDIT, output)) == "open"


@pytest.mark.parametrize(
    "session",
    [
        f"C:\\> {EDIT}\nThe operation completed successfully.",
        f"C:\\> {EDIT[:-3]}\nValue Seats exists, overwrite(Yes/No)? y\nThe operation completed successfully.",
        f"C:\\> {EDIT}\nC:\\> net stop KestrelLic\nThe License service is stopping..",
        f"PS C:\\> {SET} -PassThru\n\nSeats       : 90\nPSChildName : License\n",
        f"C:\\> whoami\nkestrel\\bea\n\nC:\\> {EDIT}",
    ],
)
def test_output_that_means_success_is_recognized(session):
    assert found(session) == "kept"


@pytest.mark.parametrize(
    ("text", "lines"),
    [
        (f"Hi team,\n\n{SENTENCE}\n\nThanks", [1]),
        (f"1. {SENTENCE}\n2. Get-ClusterGroup", [1]),
        (f"1. {SENTENCE}\n2. Restart the role.", [1]),
        ("1. Restart the role.", []),
    ],
)
def test_a_ticket_without_an_understood_change_is_inconclusive(text, lines):
    assert unresolved(text) == lines


def test_a_change_that_a_false_condition_skips_is_not_reached():
    """The condition comes first, because after a change, a move of the role is tried."""
    verdict = run(f"If the role is on LIC2, run:\n{EDIT}\n\nThen run:\n{EDIT}")
    assert (exit_code_for_runs([verdict]), [each.location.line for each in verdict.not_reached]) == (0, [2])


@pytest.mark.parametrize(
    "heading", ["h2. Rollback", "h3. Backout plan", "== Rollback ==", "<h2>Rollback</h2>", "*Rollback*"]
)
def test_a_rollback_under_a_wiki_heading_is_not_run(heading):
    verdict = run(f"Please run:\n{EDIT}\n\n{heading}\n{{code}}\n{SET}\n{{code}}")
    assert [write.label for write in verdict.writes] == ["line 2"]


@pytest.mark.parametrize("heading", ["## Undoing the port change", "Quick reversal"])
def test_commands_below_another_heading_about_undoing_are_inconclusive(heading):
    assert 4 in unresolved(f"Please run:\n{EDIT}\n\n{heading}\n\n{SET}")


@pytest.mark.parametrize(
    ("steps", "data"),
    [
        (f"Set Seats to 40 (hexadecimal) in {KEY}.", None),
        (f"Set Seats to hex 40 in {KEY}.", None),
        (f"Set Seats to 40h in {KEY}.", None),
        (f"Set Seats to 1f (hex) in {KEY}.", None),
        (f"Set Seats to 40 hex (64 decimal) in {KEY}.", None),
        (f"1. Go to {KEY}.\n2. Double-click Seats, select Hexadecimal.\n3. Enter 40.", None),
        (
            f"Open regedit and go to this key:\n`{KEY}`\n\nThen change these values:\n\n"
            "| Name | Data (hex) |\n|---|---|\n| Seats | 40 |",
            None,
        ),
        (f"Set Seats to 0x40 (hexadecimal) in {KEY}.", 64),
        (f"Set Seats to 8 (hexadecimal) in {KEY}.", 8),
        (f"Set Seats to 40 (decimal) in {KEY}.", 40),
    ],
)
def test_a_number_that_may_be_hexadecimal_is_not_read_as_decimal(steps, data):
    verdict = run(steps)
    assert (bool(verdict.unresolved), bool(verdict.writes)) == (data is None, data is not None)
    assert verdict.to_json()["registry"]["LIC2"][KEY]["Seats"] == (data or 50)


@pytest.mark.parametrize(("sentence", "lines"), [(SENTENCE, []), ("Thank the users of the Print Role.", [3])])
def test_with_two_roles_the_node_must_own_the_one_that_the_sentence_names(sentence, lines):
    two = CLUSTER.role("Print Role", preferred_owners=["LIC2"]).checkpoint("Print Role", "Spooler", r"SOFTWARE\P", A=1)
    text = f"1. Get-ClusterGroup 'Print Role'\n2. On LIC1: {EDIT}\n3. {sentence}"
    verdict = failsim.run(failsim.runbook("ticket.txt", two, text=text))
    assert [each.location.line for each in verdict.unresolved if "would be lost" in each.why] == lines


@pytest.mark.parametrize(("query", "lines"), [("select @@servername", []), ("exec xp_regwrite @a", [2])])
def test_a_test_with_a_command_is_ignored_if_the_command_is_harmless(query, lines):
    assert unresolved(f'1. {EDIT}\n2. Test with sqlcmd -S LICVS,14330 -Q "{query}"') == lines


MOVED = f"1. On LIC1: {EDIT}\n2. Move the role to LIC2.\n\n"


TEMPLATE_LINES = [
    ("## Communication\n\nEmail the help desk when finished.", []),
    ("## Sign-off\n\nApproved by: Ann Lee\nDate: 2026-03-01", []),
    ("Implemented by: ______  Date: ______", []),
    ("**Post-implementation review**", []),
    ("Email the help desk when finished.", []),
    ("Approved by: Ann, set Seats too", [4]),
    ("## Communication\n\nEmail the help desk\nand raise the seat limit.", [7]),
    ("## Verification\n\nRaise the seat limit.", [6]),
]


@pytest.mark.parametrize(
    ("ending", "lines"),
    sample_passes(TEMPLATE_LINES, lambda row: not row[1], 3),
)
def test_template_lines_are_commentary_even_where_an_edit_would_be_lost(ending, lines):
    assert unresolved(MOVED + ending) == lines


@pytest.mark.parametrize(
    ("text", "lines"),
    [
        (f"1. Do not stop the role yet. The key must be changed while the role is online.\n2. {EDIT}", []),
        (f"1. {EDIT}\n2. Stop the role.\n3. Don't bring it online yet.\n4. Start the role.", []),
        (f"1. Do not start the role yet.\n2. {EDIT}", [1]),
        (f"1. On LIC1: {EDIT}\n2. Do not move the role to LIC2 yet.", []),
        (f"1. On LIC1: {EDIT}\n2. Do not move the role to LIC1 yet.", [2]),
        (f"1. {EDIT}\n2. Do not stop the role yet. Apply the GPO.", [2]),
    ],
)
def test_a_postponed_action_is_not_run_and_its_implied_state_is_checked(text, lines):
    assert unresolved(text) == lines
