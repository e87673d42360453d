"""A condition before a write is evaluated if its result is certain, and otherwise reported as unknown."""

import pytest

import failsim
from tests.scripts.guards import BATCH, CLUSTER, POWERSHELL
from tests.scripts.stored import run_without_cases

EDIT = r"reg add HKLM\SOFTWARE\Contoso\S /v Port /t REG_DWORD /d 1 /f"


def answers(file: str, text: str) -> dict[int, str]:
    """Whether each line has written; `?` if that is reported as unknown."""
    verdict = run_without_cases(failsim.runbook(file, CLUSTER.load(), text=text))
    written = {int(write.label.split()[1]) for write in verdict.writes}
    # A later guard may read the value back, so the edit itself may be asked about.
    # A write whose guard is false is doubted for the same reason, because no failure is tried here.
    about_failures = ("whether this command fails", "this line may run if an earlier change fails")
    passed = {each.line for each in verdict.passed_over if not each.why.startswith(about_failures)}
    return {line: "?" if line in passed else "yes" for line in written | passed}


@pytest.mark.slow
@pytest.mark.parametrize(
    ("file", "guards", "form"),
    [("a.ps1", POWERSHELL, f"if ({{}}) {{{{ {EDIT} }}}}"), ("a.cmd", BATCH, f"{{}} {EDIT} >nul")],
    ids=["powershell", "cmd"],
)
def test_guard_is_evaluated_or_reported_as_unknown(file, guards, form):
    found = answers(file, "\n".join(form.format(question) for _, question in guards))
    wrong = {question: found.get(line, "no") for line, (_, question) in enumerate(guards, 1)}
    assert {each: (answer, wrong[each]) for answer, each in guards if wrong[each] != answer} == {}
