"""Extracting commands and their nodes from tickets and wiki pages."""

import random

import pytest

from failsim.commands.arguments import ClusterNames
from failsim.registry import KeyPath, KeyTree, Value
from failsim.scripts.tickets import reader
from failsim.scripts.tickets.entities import Entity
from failsim.scripts.tickets.items import Instruction, Precondition, UnparsedInstruction
from failsim.scripts.tickets.node_mentions import OWNER
from tests.sizes import sized

NAMES = ClusterNames(("SQLN1", "SQLN2"), ("Print Group",), ("Spooler",))
PORT = "reg add HKLM\\SOFTWARE\\Contoso /v Port /t REG_DWORD /d 8080 /f"
OFF, ON = "cluster res Spooler /offline", "cluster res Spooler /online"


def read(*given):
    found = reader.parse_ticket(*given)
    return found and found.steps


def typed(text):
    return [
        (each.line, each.nodes, each.text) for each in read(text, NAMES) if not isinstance(each, UnparsedInstruction)
    ]


TEXTS = {
    "steps": (f"1. {OFF}\n2. {PORT}\n3) {ON}", [(1, (), OFF), (2, (), PORT), (3, (), ON)]),
    "a step that introduces": (f"1. Stop the service:\n\n     {OFF}\n\n2. Done.", [(3, (), OFF)]),
    "bullets and boxes": (f"- {OFF}\n* {PORT}\n- [ ] {ON}", [(1, (), OFF), (2, (), PORT), (3, (), ON)]),
    "times": (f"Sunday, change 4711\n22:05 {OFF}\n22:10:30 {PORT}", [(2, (), OFF), (3, (), PORT)]),
    "a fence": (f"Please run\n```\n{PORT}\n```\nand tell me.", [(3, (), PORT)]),
    "a fence with prompts": (f"```\nC:\\>{PORT}\nThe operation completed successfully.\n```", [(2, (), PORT)]),
    "code in a sentence": (f"Then run `{PORT}` and wait.", [(1, (), PORT)]),
    "a command in a sentence": (f"At a command prompt, type {PORT}", [(1, (), PORT)]),
    "one that is not to be run": (f"Do not run `{PORT}` any more.\n\n{OFF}", [(3, (), OFF)]),
    "a table": (f"| who | what |\n| SQLN2 | {PORT} |", [(2, ("SQLN2",), PORT)]),
    "a table says where": (
        f"| 1 | both nodes | `{PORT}` |\n| 2 | active node | **{OFF}** |\n| 3 | SQLN1, SQLN2 | {ON} |",
        [(1, ("SQLN1", "SQLN2"), PORT), (2, ("<owner>",), OFF), (3, ("SQLN1", "SQLN2"), ON)],
    ),
    "regedit in a table": (
        r"""| SQLN1 | Open regedit and go to `HKEY_LOCAL_MACHINE\SOFTWARE\Contoso` |
| SQLN1 | Change `Folder` from `E:\In` to `F:\In` |""",
        [(2, ("SQLN1",), r"Set-ItemProperty -LiteralPath 'HKLM:\SOFTWARE\Contoso' -Name 'Folder' -Value 'F:\In'")],
    ),
    "another wiki's list and code": (f"# {{{{{OFF}}}}}\n# {{{{{PORT}}}}}", [(1, (), OFF), (2, (), PORT)]),
    "one after the other": (
        f"On the node where the role is NOT running:\n{PORT}\nNow fail the role over, and do it again on the other one",
        [
            (2, ("<other> of Print Group",), PORT),
            (3, (), "Move-ClusterGroup -Name 'Print Group'"),
            (2, ("<other>",), PORT),
        ],
    ),
    "on both nodes": (f"On both nodes:\n\n{PORT}", [(3, ("SQLN1", "SQLN2"), PORT)]),
    "log on to": (f"RDP to SQLN2 and open a prompt.\n{PORT}", [(2, ("SQLN2",), PORT)]),
    "a node as heading": (f"## SQLN1\n{OFF}\n## SQLN2\n{PORT}", [(2, ("SQLN1",), OFF), (4, ("SQLN2",), PORT)]),
    "the owner": (f"On the active node, run:\n{PORT}", [(2, ("<owner>",), PORT)]),
    "a goal is no place": (f"Log on to SQLN1.\nWe fail over to SQLN2 later.\n{PORT}", [(3, ("SQLN1",), PORT)]),
    "again": (f"On SQLN1:\n{PORT}\nRepeat this on SQLN2.", [(2, ("SQLN1",), PORT), (2, ("SQLN2",), PORT)]),
    "a plan for a failure": (f"Change it with care:\n{PORT}\n\nRollback\n\n{OFF}", [(2, (), PORT)]),
    "if it fails": (f"1. {PORT}\n2. If this fails, run `{OFF}`\n3. {ON}", [(1, (), PORT), (3, (), ON)]),
    "wrapped by a mailer": (f"Please type:\n{PORT.replace(' /t', chr(10) + '   /t')}", [(2, (), PORT)]),
    "in the editor": (
        "1. Open regedit, go to HKLM\\SOFTWARE\\Contoso\n2. Change Port from 80 to 8080.",
        [(2, (), "Set-ItemProperty -LiteralPath 'HKLM:\\SOFTWARE\\Contoso' -Name 'Port' -Value 8080")],
    ),
    "a value behind its key": (
        "1. Log on to SQLN1\n2. In regedit, set HKLM\\SOFTWARE\\Contoso\\Port to 8080",
        [(2, ("SQLN1",), "Set-ItemProperty -LiteralPath 'HKLM:\\SOFTWARE\\Contoso' -Name 'Port' -Value 8080")],
    ),
    "as an article has it": (
        "a. Locate this key:\n   HKEY_LOCAL_MACHINE\\SOFTWARE\\Contoso App\nb. Right-click Port, click Modify, type"
        " 14330 in the Value data box, and then click OK.",
        [(3, (), "Set-ItemProperty -LiteralPath 'HKLM:\\SOFTWARE\\Contoso App' -Name 'Port' -Value 14330")],
    ),
    "a table of what is done": (
        f"|22:00|Take the Print Group offline|\n|22:05|{PORT}|\n|22:10|Bring the group online|",
        [
            (1, (), "Stop-ClusterGroup -Name 'Print Group'"),
            (2, (), PORT),
            (3, (), "Start-ClusterGroup -Name 'Print Group'"),
        ],
    ),
    "a mail": (
        f"Hi, please do this on both file servers:\n\n{PORT}\n\nAfter that reboot SQLN2 first, then SQLN1.",
        [
            (3, ("SQLN1", "SQLN2"), PORT),
            (5, (), "shutdown /r /m \\\\SQLN2"),
            (5, (), "shutdown /r /m \\\\SQLN1"),
        ],
    ),
    "an underlined plan for a failure": (
        f"Steps\n-----\n1) {PORT}\n\nBackout\n-------\nput it back\n1) {OFF}\n\nClosing\n-------\n{ON}",
        [(3, (), PORT), (12, (), ON)],
    ),
    "the sections of a plan for a failure": (
        f"# Steps\n{PORT}\n# Rollback\n## On SQLN1\n{OFF}\n## On SQLN2\n{OFF}\n# Closing\n{ON}",
        [(2, (), PORT), (9, (), ON)],
    ),
    "programs that are not known": (
        f"1. {PORT}\n2. sqlcmd -S CRM -i change.sql\n3. setup.exe\n4. Wait a minute - or two",
        [(1, (), PORT), (2, (), "sqlcmd -S CRM -i change.sql"), (3, (), "setup.exe"), (4, (), "timeout /t 60")],
    ),
    "a wiki's own signs": (
        f"h2. Steps\n# Log on to SQLN1\n# {{{{{PORT}}}}}\n{{code}}\n{ON}\n{{code}}",
        [(3, ("SQLN1",), PORT), (5, ("SQLN1",), ON)],
    ),
    "nodes as prompts": (f"Both, please:\nSQLN1> {OFF}\nSQLN2> {PORT}", [(2, ("SQLN1",), OFF), (3, ("SQLN2",), PORT)]),
    "a test of the failover": (
        f"1. {PORT}\n2. Failover test: move the role to SQLN2, check that Spooler starts, and move it back to SQLN1.",
        [
            (1, (), PORT),
            (2, (), "Move-ClusterGroup -Name 'Print Group' -Node SQLN2"),
            (2, (), "Move-ClusterGroup -Name 'Print Group' -Node SQLN1"),
        ],
    ),
    "in the console": (
        "1. Take the Print Group offline.\n2. Move the Print Group to SQLN2",
        [
            (1, (), "Stop-ClusterGroup -Name 'Print Group'"),
            (2, (), "Move-ClusterGroup -Name 'Print Group' -Node SQLN2"),
        ],
    ),
}


@pytest.mark.parametrize("case", TEXTS)
def test_commands_are_found_with_their_nodes(case):
    text, right = TEXTS[case]
    assert typed(text) == right


@pytest.mark.parametrize(
    "text", [PORT, f"C:\\>{PORT}\nThe operation completed successfully.", f"@echo off\n{PORT}\nexit /b 0"]
)
def test_text_without_prose_is_run_verbatim(text):
    assert read(text, NAMES) is None


@pytest.mark.parametrize(
    "step", ["Run setup.exe", "Edit the registry as agreed", "Restart the server", "Import the port"]
)
def test_unrecognized_instruction_is_reported(step):
    (left,) = (each for each in read(f"1. {step}\n2. {PORT}", NAMES) if isinstance(each, UnparsedInstruction))
    assert (left.line, left.text) == (1, step)


@pytest.mark.parametrize(
    ("step", "command"),
    [
        ("Ask the DBA to stop the group.", "Stop-ClusterGroup -Name 'Print Group'"),
        ("Operations takes the Print Group offline.", "Stop-ClusterGroup -Name 'Print Group'"),
        ("Drain SQLN1.", "Suspend-ClusterNode -Name SQLN1 -Drain"),
        ("Pause SQLN1 and drain roles.", "Suspend-ClusterNode -Name SQLN1 -Drain"),
        ("Fail the group over to SQLN2.", "Move-ClusterGroup -Name 'Print Group' -Node SQLN2"),
        ("Fail over to SQLN2.", "Move-ClusterGroup -Name 'Print Group' -Node SQLN2"),
        (
            "Right-click the Print Group, Move, Select Node..., SQLN2.",
            "Move-ClusterGroup -Name 'Print Group' -Node SQLN2",
        ),
        ('Close regedit, right-click "Spooler" and choose Take Offline', "Stop-ClusterResource -Name 'Spooler'"),
        ("Bring the Print Group online again.", "Start-ClusterGroup -Name 'Print Group'"),
        ("Shut down SQLN1.", "shutdown /s /t 0 /m \\\\SQLN1"),
        ("Start SQLN1 again and wait until it is up.", "Start-ClusterNode -Name SQLN1"),
        ("Wait 2 minutes.", "timeout /t 120"),
        ("Failover Cluster Manager > Roles > Print Group > Stop Role", "Stop-ClusterGroup -Name 'Print Group'"),
        ('Right-click "Print Group" > Move > Select Node > SQLN2', "Move-ClusterGroup -Name 'Print Group' -Node SQLN2"),
        ("Roles > Print Group > Move > Select Node > SQLN2", "Move-ClusterGroup -Name 'Print Group' -Node SQLN2"),
    ],
)
def test_a_plain_step_is_a_command(step, command):
    found = read(f"1. {step}\n2. On SQLN1: {PORT}", NAMES)
    assert [each for each in found if not isinstance(each, Precondition)] == [
        Instruction(1, command, (), "-Cluster" in command if "timeout" not in command else None),
        Instruction(2, PORT, ("SQLN1",)),
    ]


@pytest.mark.parametrize(
    ("step", "nodes", "value"),
    [
        (r"Set Port to 8080 in HKLM\SOFTWARE\Contoso\Spooler on the active node.", (OWNER,), "'Port' -Value 8080"),
        (r"Change Port in HKLM\SOFTWARE\Contoso\Spooler from 80 to 8080.", (), "'Port' -Value 8080"),
        (r"Change Port under HKLM\SOFTWARE\Contoso\Spooler on SQLN2 to 8080.", ("SQLN2",), "'Port' -Value 8080"),
        (r"Set HKLM\SOFTWARE\Contoso\Spooler\Port on SQLN2 to 8080.", ("SQLN2",), "'Port' -Value 8080"),
        (r"regedit > HKLM\SOFTWARE\Contoso\Spooler > Port = 8080", (), "'Port' -Value 8080"),
        (r"HKLM\SOFTWARE\Contoso\Spooler  Port: 80 -> 8080", (), "'Port' -Value 8080"),
        (r"HKLM\SOFTWARE\Contoso\Spooler\Port: 80 -> 8080", (), "'Port' -Value 8080"),
        (r"HKLM\SOFTWARE\Contoso\Spooler\Port = 8080", (), "'Port' -Value 8080"),
        (r"In HKLM\SOFTWARE\Contoso\Spooler on both nodes, set `Port` to 8080.", NAMES.nodes, "'Port' -Value 8080"),
    ],
)
def test_key_value_and_node_are_recognized_in_any_order(step, nodes, value):
    command = rf"Set-ItemProperty -LiteralPath 'HKLM:\SOFTWARE\Contoso\Spooler' -Name {value}"
    assert read(f"1. {step}", NAMES) == [Instruction(1, command, nodes, True)]


SET = r"Set-ItemProperty -LiteralPath 'HKLM:\SOFTWARE\Contoso' -Name "


@pytest.mark.parametrize(
    ("step", "command"),
    [
        ("Raise Port to 8080.", f"{SET}'Port' -Value 8080"),
        ("Increase Port from 80 to 8080 and note it.", f"{SET}'Port' -Value 8080"),
        ("Point Folder at F:\\In.", f"{SET}'Folder' -Value 'F:\\In'"),
        ("Port -> 8080", f"{SET}'Port' -Value 8080"),
        ("Enter 8080 for Port.", f"{SET}'Port' -Value 8080"),
        ("Give Port the value 8080.", f"{SET}'Port' -Value 8080"),
        ("Add a string value Region with data EU.", f"{SET}'Region' -Value 'EU' -Type String"),
        ("Add the DWORD Most = 20.", f"{SET}'Most' -Value 20 -Type DWord"),
        (
            "Rename Mode to RunMode.",
            "Rename-ItemProperty -LiteralPath 'HKLM:\\SOFTWARE\\Contoso' -Name 'Mode' -NewName 'RunMode'",
        ),
        ("Right-click Mode, Rename, type .", None),
        ("Port must be 8080.", None),
        ("Increase the number of ports to 8.", None),
        ("Port: 8080", None),
        ("Make sure Port is 8080.", None),
        ("Add a new key named Tls.", "New-Item -Path 'HKLM:\\SOFTWARE\\Contoso\\Tls'"),
        ("Export the key as a backup.", ""),
        ("Check that Port is 80.", ""),
    ],
)
def test_step_after_opening_a_key_edits_it_or_is_reported(step, command):
    """`None`: told, since it is not understood; empty: it changes nothing."""
    found = read(f"1. On SQLN1 open regedit and go to HKLM\\SOFTWARE\\Contoso.\n2. {step}", NAMES)
    assert [each.text for each in found] == ([step] if command is None else [command] if command else [])


def test_registry_editor_input_gets_the_selected_type():
    there = "1. Start > Run > regedit, and go to HKLM\\SOFTWARE\\Contoso\n2. Double-click Port"
    command = r"Set-ItemProperty -LiteralPath 'HKLM:\SOFTWARE\Contoso' -Name 'Port' -Value 8080"
    at_once, apart = read(f"{there}, select Decimal and enter 8080.", NAMES), read(f"{there}.\n3. Enter 8080.", NAMES)
    assert at_once == [Instruction(2, command, (), True)]
    assert apart == [Instruction(3, command, (), True)]


@pytest.mark.parametrize(
    "step",
    [
        "Please import the attached port.reg on both nodes",
        "On both nodes, double-click port.reg and confirm with Yes.",
        "Merge the registry file port.reg on each node.",
    ],
)
def test_reg_file_import_is_recognized_in_any_wording(step):
    assert read(f"1. {step}", NAMES) == [Instruction(1, 'reg import "port.reg"', NAMES.nodes, True)]


def test_when_a_node_is_back_is_not_a_contingency_plan():
    text = f"1. On SQLN2 run `{PORT}`\n2. Reboot SQLN2.\n3. When SQLN2 is back, fail the Print Group over to it."
    found = [
        each.text for each in read(f"{text}\n4. Repeat steps 1 and 2 on SQLN1.", NAMES) if isinstance(each, Instruction)
    ]
    move = "Move-ClusterGroup -Name 'Print Group' -Node SQLN2"
    assert found == [PORT, "shutdown /r /m \\\\SQLN2", move, PORT, "shutdown /r /m \\\\SQLN1"]


def test_statement_that_something_stays_online_is_commentary():
    text = f"1. Look\n   PS C:\\> Get-ClusterGroup\n2. SQL stays ONLINE. Change the port\n   PS C:\\> {PORT}\n"
    assert not any(isinstance(each, UnparsedInstruction) for each in read(text, NAMES))


@pytest.mark.parametrize(
    ("step", "command"),
    [
        ("Stop the role SQL Server (SALES).", "Stop-ClusterGroup -Name 'SQL Server (SALES)'"),
        ("Stop the SQL Server role (ten minutes).", "Stop-ClusterGroup -Name 'SQL Server (SALES)'"),
        ("1. Stop SQL Server.", "Stop-ClusterResource -Name 'SQL Server'"),
    ],
)
def test_a_name_with_brackets_is_one_name(step, command):
    names = ClusterNames(("A", "B"), ("SQL Server (SALES)",), ("SQL IP", "SQL Server", "SQL Agent"))
    assert [each.text for each in read(step, names) if not isinstance(each, UnparsedInstruction)] == [command]


def test_both_nodes_applies_only_to_the_adjacent_command():
    found = read(f"1. On SQLN1: `{OFF}`\n2. On both nodes run `{PORT}`\n3. `{ON}`", NAMES)
    assert [each.nodes for each in found] == [("SQLN1",), NAMES.nodes, ("SQLN1",)]


def test_a_role_that_comes_online_elsewhere_is_moved_there():
    found = read("1. Bring the Print Group online on SQLN2.", NAMES)
    assert [each.text for each in found] == [
        "Move-ClusterGroup -Name 'Print Group' -Node SQLN2",
        "Start-ClusterGroup -Name 'Print Group'",
    ]


@pytest.mark.parametrize("place", ["SQLN2", "SQLN2.", "SQLN2, please:", "Where: SQLN2.", "SQLN2 it is.", "1. SQLN2."])
def test_node_name_line_sets_the_node_of_the_next_command(place):
    assert read(f"{place}\n{PORT}", NAMES) == [Instruction(2, PORT, ("SQLN2",))]


@pytest.mark.parametrize(("place", "denied"), [("On SQLN2, the active node:", False), ("SQLN2 (passive):", True)])
def test_role_stated_beside_a_node_name_is_checked_against_the_cluster(place, denied):
    claim, typed = read(f"{place}\n{PORT}", NAMES)
    assert (claim.node, claim.denied, typed.nodes) == ("SQLN2", denied, ("SQLN2",))


def test_value_name_may_look_like_an_action():
    tree = KeyTree().with_key(KeyPath.parse("SOFTWARE\\Badge"), KeyTree.built([("Copies", Value.dword(1))]))
    (edit,) = read("1. In regedit, go to HKLM\\SOFTWARE\\Badge.\n2. Change Copies from 1 to 2.", NAMES, tree)
    assert edit.text.endswith("-Name 'Copies' -Value 2")


def test_two_actions_in_a_sentence_become_two_commands():
    text = f"1. Drain SQLN1 and reboot it.\n2. {PORT}"
    assert [each for _, _, each in typed(text)] == [
        "Suspend-ClusterNode -Name SQLN1 -Drain",
        "shutdown /r /m \\\\SQLN1",
        PORT,
    ]


ROLE, SPOOLER = Entity("Group", "Print Group"), Entity("Resource", "Spooler")
NODES = [Entity("Node", "SQLN1"), Entity("Node", "SQLN2")]


@pytest.mark.parametrize(
    ("step", "claims"),
    [
        ("Check that the Spooler is online.", [(SPOOLER, "Online", "")]),
        ("Wait until Spooler is offline", [(SPOOLER, "Offline", "")]),
        ("Make sure that the Print Group is on SQLN2.", [(ROLE, "", "SQLN2")]),
        ("SQLN1 owns the Print Group", [(ROLE, "", "SQLN1")]),
        (
            "Both nodes are up, the role runs on SQLN1",
            [*((each, "Online", "") for each in NODES), (ROLE, "Online", "SQLN1")],
        ),
        ("Once the Spooler is not running any more, go on.", [(SPOOLER, "Offline", "")]),
        ("Log on to SQLN1, which owns the Print Group.", [(ROLE, "", "SQLN1")]),
        ("Connect to SQLN1 (it hosts the role at the moment)", [(ROLE, "", "SQLN1")]),
        ("Verify in Failover Cluster Manager that everything is back online", [(ROLE, "Online", "")]),
    ],
)
def test_claims_about_the_cluster_are_checked(step, claims):
    found = read(f"1. {step}\n2. {PORT}", NAMES)
    assert [(each.thing, each.state, each.node) for each in found if isinstance(each, Precondition)] == claims
    assert [each.text for each in found if not isinstance(each, Precondition)] == [PORT]


@pytest.mark.parametrize("step", ["Port = 80", "Port: 80", "Port should be 80 again."])
def test_later_remark_about_a_set_value_is_reported(step):
    assert [each.text for each in read(f"1. On SQLN1: {PORT}\n2. {step}", NAMES)] == [PORT, step]


def test_state_beside_a_command_becomes_a_precondition():
    for text in (f"| with the Spooler stopped | {PORT} |", f"1. Run `{PORT}` while the Spooler is offline."):
        assert [type(each) for each in read(text, NAMES)] == [Precondition, Instruction]


def test_arbitrary_text_is_read_without_crashing():
    source = random.Random(3)
    pieces = [
        *"`|#>-*1.{}\"'\n\t",
        "```",
        "On both nodes",
        "Rollback",
        "HKLM\\",
        "set ",
        " to ",
        "Repeat step 1 on SQLN2",
    ]
    for _ in range(sized(50)):
        text = list(source.choice(list(TEXTS.values()))[0])
        for _ in range(source.randrange(9)):
            text[source.randrange(len(text) + 1) :][:1] = [source.choice(pieces)]
            text.insert(source.randrange(len(text) + 1), source.choice(pieces))
        found = "".join(text)
        assert all(1 <= each.line <= found.count("\n") + 1 for each in read(found, NAMES) or ())


def test_truncated_sentence_does_not_crash_the_reader():
    assert read("1. Set `Port` to 5 in `HKLM\\SOFTWARE\\Contoso\\Relay`=", NAMES)


HOSPITAL = ClusterNames(("MED1", "MED2", "MED3"), ("PACS Role", "HL7 Role"), ("PACS Gateway", "HL7 Router"))
TIMEOUT = "reg add HKLM\\SOFTWARE\\Halden\\Pacs /v Timeout /t REG_DWORD /d 60 /f"


def read_with_sentence(sentence, text="CHG-77 PACS timeout\n\n1. {}\n2. MED1: {}\n"):
    """What is not run of a ticket with this sentence, or is run besides its command."""
    found = read(text.format(sentence, TIMEOUT), HOSPITAL)
    return [each for each in found if not (isinstance(each, Instruction) and each.text == TIMEOUT)]


@pytest.mark.parametrize(
    ("text", "is_remark"),
    [
        ("PACS timeout\n\n# {}\nMED1: {}\n", True),
        ("PACS timeout\n\n#{}\nMED1: {}\n", True),
        ("PACS timeout\n\nrem {}\nMED1: {}\n", True),
        ("PACS timeout\n\n- // {}\n- MED1: {}\n", True),
        ("# {}\n\nMED1: {}\n", False),  # a title
        ("PACS timeout\n\n## Before\n\n# {}\n\nMED1: {}\n", False),  # Markdown
        ("PACS timeout\n\n# {}\n# Log on to MED1\n\n{}\n", False),  # the steps of a list
    ],
)
def test_hash_starts_a_comment_unless_it_marks_a_heading_or_step(text, is_remark):
    assert bool(read_with_sentence("Kill PACS, then reinstall it", text)) is not is_remark


@pytest.mark.parametrize(
    ("first", "command"),
    [("Drain SQLN1.", "Suspend-ClusterNode"), ("Resume SQLN1.", "Resume-ClusterNode"), ("Reboot SQLN1.", "shutdown")],
)
def test_first_line_is_a_step_unless_a_later_step_repeats_it(first, command):
    ticket = f"{first}\n1. On SQLN1, run:\n   {PORT}\n"
    assert [text.split()[0] for _, _, text in typed(ticket)] == [command, "reg"]
    assert [text.split()[0] for _, _, text in typed(f"{ticket}2. {first}")] == ["reg", command]
    for other in (first.replace("SQLN1", "SQLN2"), "Restart the Spooler resource."):
        assert typed(f"{ticket}2. {other}")[0][2].startswith(command)


@pytest.mark.parametrize(
    ("step", "commands"),
    [
        (
            "Bring the PACS Role back up on MED2.",
            ["Move-ClusterGroup -Name 'PACS Role' -Node MED2", "Start-ClusterGroup"],
        ),
        ("Shut PACS Gateway down.", ["Stop-ClusterResource -Name 'PACS Gateway'"]),
        ("Turn off the PACS Role.", ["Stop-ClusterGroup -Name 'PACS Role'"]),
        ("Get the PACS Role over to MED3.", ["Move-ClusterGroup -Name 'PACS Role' -Node MED3"]),
        ("Do a restart of the PACS Role.", ["Stop-ClusterGroup -Name 'PACS Role'", "Start-ClusterGroup"]),
        ("Give MED3 a reboot.", ["shutdown /r /m \\\\MED3"]),
        ("Move the PACS Role back.", []),
    ],
)
def test_operation_in_plain_words_is_run_if_unambiguous(step, commands):
    found = [each.text for each in read_with_sentence(step) if isinstance(each, Instruction)]
    assert len(found) == len(commands)
    assert all(map(str.startswith, found, commands, strict=False))


@pytest.mark.parametrize(
    ("sentence", "is_remark"),
    [
        ("Saturday 22:00 - 23:00, executed by J. Doe.", True),
        ('Test with sqlcmd -S SQL1VS,14330 -Q "select @@servername"', True),
        ("Add the trace flag to the startup parameters", True),
        ("Add the trace flag to the startup parameters as well", False),
    ],
)
def test_command_caption_is_not_a_step(sentence, is_remark):
    typed = r"reg add HKLM\SOFTWARE\Contoso\Pacs\Parameters /v Args3 /t REG_SZ /d -T3226 /f"
    found = read(f"CHG-77 PACS timeout\n\n1. {sentence}\n   [MED1]: PS C:\\> {typed}\n", HOSPITAL)
    assert ([each.text for each in found] == [typed]) is is_remark
