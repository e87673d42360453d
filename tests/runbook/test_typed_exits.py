"""The commands after `exit` in pasted text."""

import pytest

import failsim
from tests.differential.idle_lines import EDIT, OFFLINE_EDIT, answer, cluster

BATCH_LOSS = f'cluster res "Billing Service" /off\n{EDIT.replace("live", "x")}\ncluster res "Billing Service" /on'


@pytest.mark.parametrize("start", ["", "net stop W32Time\n"])
def test_a_suppressed_program_hides_no_loss_after_exit(start: str) -> None:
    program = "# failsim: ignore[unsupported-command] reviewed\nwidget.exe"
    found = answer("change.txt", f"{start}{EDIT}\n{program}\nexit\n{OFFLINE_EDIT}")
    assert found.passed is False


@pytest.mark.parametrize(("rest", "passed"), [(OFFLINE_EDIT, False), (EDIT.replace("Mode", "Other"), True)])
@pytest.mark.parametrize("closing", ["exit", "Exit 0", "exit # done", "$null = 1; exit"])
def test_a_transcript_with_variables_continues_after_exit(closing, rest, passed):
    lines = [EDIT, closing, "$idle = 1", *rest.splitlines()]
    result = failsim.check_procedure("change.txt", cluster(), text="\n".join(f"PS C:\\> {line}" for line in lines))
    assert result.passed is passed


@pytest.mark.parametrize(
    ("prompt", "start"),
    [
        ("", "$idle = 1"),
        ("", "set IDLE=1\n:start\nrem step (a"),
        ("PS C:\\> ", "$null = New-Variable v 1"),
        ("PS C:\\> ", "$idle = 1"),
    ],
)
def test_commands_after_an_exit_are_judged_in_a_text_with_variables(prompt, start):
    text = "\n".join(prompt + line for line in (start, EDIT, "exit", *BATCH_LOSS.split("\n")))
    assert answer("change.txt", text).passed is False


def test_exit_discards_the_variables_of_pasted_commands():
    result = failsim.check_procedure("x.txt", cluster(), text=f"$mode = 1\nexit 0\n{EDIT.replace('live', '$mode')}")
    assert result.passed is None
    assert "'$mode' is not set" in " ".join(finding.message for finding in result.findings())


@pytest.mark.sampled(one_in=2)
@pytest.mark.parametrize(
    "text",
    [
        f"$idle = 1\n{EDIT}\nexit\n# done\nexit\n<# old\nnotes #>",
        f"$idle = 1\n{EDIT}\nif ($idle) {{\nexit\n}}\n{OFFLINE_EDIT}",
        f"$idle = 1\n{EDIT}\nexit\ntrap {{ exit 1 }}",
        f"$idle = 1 # once; exit\n{EDIT}",
        f"{EDIT}\nif errorlevel 1 echo failed & exit\necho done",
        f"{EDIT}\nif errorlevel 1 goto failed\nexit\n:failed\nexit /b 1",
        f"{EDIT}\nif errorlevel 1 (\nexit\n)\necho done",
    ],
)
def test_a_pasted_script_keeps_its_exit(text):
    assert failsim.check_procedure("change.txt", cluster(), text=text).passed


TWO_PARTS = [
    (f"$idle = 1\n{EDIT}\nexit 0", OFFLINE_EDIT),
    (f"$idle = 1\n{EDIT}\nreturn", OFFLINE_EDIT),
    (f"try {{\n{EDIT}\nexit 0\n}}\ncatch {{ throw }}", OFFLINE_EDIT),
    (f"{EDIT}\nif ($?) {{ exit 0 }} else {{ exit 1 }}", OFFLINE_EDIT),
    (f"set IDLE=1\n{EDIT}\nexit /b 0", BATCH_LOSS),
    (f"set IDLE=1\n{EDIT}\ngoto :eof", f"{BATCH_LOSS}\n:end"),
    (f"call :edit\nexit /b 0\n:edit\n{EDIT}\nexit /b 0", BATCH_LOSS),
]


@pytest.mark.parametrize(("first", "loss"), TWO_PARTS)
def test_the_second_part_of_a_pasted_script_is_judged(first, loss):
    assert answer("change.txt", f"{first}\n\n{loss}").passed is False


@pytest.mark.sampled(one_in=4)
@pytest.mark.parametrize("first", [first for first, _ in TWO_PARTS])
def test_a_safe_second_part_passes(first):
    assert answer("change.txt", f"{first}\n\n{EDIT.replace('Mode', 'Other')}").passed


def check_blocks(language, first, second):
    text = f"```{language}\n{first}\n```\n```{language}\n{second}\n```"
    return failsim.check_procedure("change.txt", cluster(), text=text)


ENDINGS = [
    ("powershell", "\nexit"),
    ("powershell", "; exit 0"),
    ("powershell", "\nexit $LASTEXITCODE"),
    ("powershell", "\ntry { exit 0 } catch { exit 1 }"),
    ("cmd", "\ngoto :eof"),
    ("cmd", "\n@exit"),
    ("cmd", " & exit /b 0"),
    ("cmd", "\nif errorlevel 1 goto failed\nexit /b 0\n:failed\nexit /b 1"),
]


@pytest.mark.parametrize(("language", "ending"), ENDINGS)
def test_the_operator_continues_after_a_block_that_exits(language, ending):
    assert check_blocks(language, EDIT + ending, BATCH_LOSS + ending).passed is False


@pytest.mark.sampled(one_in=4)
@pytest.mark.parametrize(("language", "ending"), ENDINGS)
def test_a_safe_block_after_an_exit_passes(language, ending):
    assert check_blocks(language, EDIT + ending, EDIT.replace("Mode", "Other")).passed


def test_exit_discards_the_variables_of_a_code_block():
    use = EDIT.replace("live", "$mode")
    assert check_blocks("powershell", "$mode = 'live'", use).passed
    assert check_blocks("powershell", "$mode = 'live'\nexit", use).passed is None


@pytest.mark.parametrize(
    ("language", "ending", "passed"),
    [("cmd", "exit /b 0", False), ("powershell", "exit 0", False), ("cmd", "exit\n:unused", True)],
)
def test_a_code_block_continues_after_exit_except_with_a_subroutine(language, ending, passed):
    assert check_blocks(language, f"{EDIT}\n{ending}\n{BATCH_LOSS}", "echo done").passed is passed


@pytest.mark.sampled(one_in=5)
@pytest.mark.parametrize("layout", ["$idle = 1\n{}", "On NODE1:\n```powershell\n{}\n```"])
@pytest.mark.parametrize("ending", ["\nexit 0", "\nexit # back", "; exit"])
def test_each_form_of_exit_leaves_a_remote_session(layout, ending):
    found = answer("change.txt", layout.format(f"Enter-PSSession NODE2\nhostname{ending}\n{EDIT}"))
    assert (found.passed, found.findings) == (True, [])


@pytest.mark.parametrize("ending", ["\nexit", "\nexit 0", "\nexit # back", "; exit"])
def test_an_edit_in_a_remote_session_is_corrected_after_each_form_of_exit(ending):
    text = f"$idle = 1\nEnter-PSSession NODE2\n{EDIT}{ending}\n{EDIT.replace('Mode', 'Other')}"
    result = failsim.check_procedure("change.txt", cluster(), text=text, fix=True)
    assert result.passed is False
    assert failsim.check_procedure("change.txt", cluster(), text=result.fix.text).passed
