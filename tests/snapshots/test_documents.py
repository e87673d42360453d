"""The documentation's commands print the output shown, and its scenarios and Python examples run.

Each page is processed in order. "Save this as `NAME`" saves the next block for later commands.
A console block is one command and its complete output, except where a line "..." replaces omitted lines.
A script whose last line is a verdict, such as "# FAIL (offline-edit)" or "# With --check: PASS", runs on basic.yaml.
"""

from __future__ import annotations

import os
import re
import runpy
import shlex
import subprocess
import sys
from collections.abc import Iterator
from contextlib import chdir
from pathlib import Path
from typing import Any

import pytest
from click.testing import CliRunner, Result

import failsim
from failsim.cli import main
from failsim.cli.examples import examples
from failsim.judge.fates.fate import CAUSE_RULES
from failsim.rules import CLUSTERS
from failsim.scenario.loader import loads
from failsim.scenario.model import FaultKind
from tests.library import ROOT
from tests.support.code_blocks import Block, blocks
from tests.support.readme import follow_readme
from tests.support.runs import run_once

DOCS = ROOT / "sim" / "docs"
README = ROOT / "README.md"
PAGES = [README, *sorted(DOCS.rglob("*.md"))]
VERDICT = re.compile(r"(?m)^# (?:With (.+): )?(PASS|FAIL|INCONCLUSIVE)(?: \((.+)\))?\n\Z")

COSTLY_COMMANDS = (
    "$ failsim check patch.yaml",
    "$ failsim survive ",
    "$ failsim sweep uptime.yaml",
    "$ pytest -q test_machine.py",
    "$ pytest -q test_orders.py",
    "$ pytest test_window.py",
)
"""The manual's commands that take several seconds. The README's commands always run."""


def choose_marks(block: Block) -> list[pytest.MarkDecorator]:
    return [pytest.mark.slow, pytest.mark.long] if block.text.startswith(COSTLY_COMMANDS) else []


def of_language(language: str) -> list[Any]:
    return [
        pytest.param(page, number, id=f"{page.stem}-{number}", marks=choose_marks(block))
        for page in PAGES
        for number, block in enumerate(blocks(page))
        if block.language == language and (page, language) != (README, "console")  # those run in order, below
    ]


def typed(page: Path, number: int, folder: Path) -> tuple[str, str]:
    """The block's command and what the page shows of its output, its files laid out in the folder."""
    copied = CliRunner().invoke(examples, ["--copy", str(folder / "scenarios")])
    assert copied.exit_code == 0, copied.output
    found = list(blocks(page))
    for block in found[:number]:
        if block.name:
            (folder / block.name).parent.mkdir(exist_ok=True)
            (folder / block.name).write_text(block.text, encoding="utf-8", newline="\n")
    command, _, shown = found[number].text.partition("\n")
    return command.removeprefix("$ "), shown


def run(command: list[str], folder: Path) -> subprocess.CompletedProcess[str]:
    variables = {**os.environ, "PYTHONPATH": str(ROOT / "sim"), "COLUMNS": "80", "PYTHONIOENCODING": "utf-8"}
    variables["HYPOTHESIS_STORAGE_DIRECTORY"] = str(ROOT / ".hypothesis")  # its index of the source takes seconds
    return subprocess.run(command, cwd=folder, env=variables, capture_output=True, encoding="utf-8", check=False)


def output_of(command: str, folder: Path) -> str:
    """Standard output and then standard error of a documented command, without trailing spaces."""
    program, *arguments = shlex.split(command.replace("\\", "\\\\"))
    done: Result | subprocess.CompletedProcess[str]
    if program == "failsim":
        with chdir(folder):
            done = CliRunner(env={"COLUMNS": "80"}).invoke(main, arguments, catch_exceptions=False, prog_name=program)
    elif program == "python":
        done = run([sys.executable, *arguments], folder)
    else:
        done = run([sys.executable, "-m", program, *arguments], folder)
    text = done.stderr + done.stdout if arguments[:1] == ["report"] else done.stdout + done.stderr  # progress is first
    return "".join(f"{line.rstrip()}\n" for line in text.splitlines())


def matches(shown: str, printed: str) -> bool:
    """Whether the output is as shown. A line "..." matches any number of lines."""
    pattern = "".join(r"(?:.*\n)*?" if line == "..." else re.escape(f"{line}\n") for line in shown.splitlines())
    return re.fullmatch(rf"\n*{pattern}\n*", printed) is not None


@pytest.mark.parametrize(
    ("shown", "expected"),
    [("a\nb\nc\n", True), ("...\nb\n...\n", True), ("a\nb\n", False), ("b\n...\n", False), ("...\nc\n...\na\n", False)],
)
def test_an_example_must_keep_the_order_and_mark_what_it_omits(shown: str, expected: bool) -> None:
    assert matches(shown, "a\nb\nc\n") is expected


@pytest.mark.parametrize(("page", "number"), of_language("console"))
def test_a_command_prints_what_the_page_shows(page: Path, number: int, tmp_path: Path) -> None:
    command, shown = typed(page, number, tmp_path)
    printed = output_of(command, tmp_path)
    if sys.platform == "win32":  # the manual shows paths with forward slashes
        shown, printed = shown.replace("\\", "/"), printed.replace("\\", "/")
    assert matches(shown, printed), printed


def scripts_with_verdicts() -> Iterator[Any]:
    for page in PAGES:
        for number, block in enumerate(blocks(page)):
            # Every example on these two pages needs a verdict, so that a mistyped one cannot go untested.
            if page.stem in {"cases", "runbook"} or VERDICT.search(block.text):
                marks = [pytest.mark.slow] if page.stem == "runbook" else []  # these search many timings
                yield pytest.param(block, id=f"{page.stem}-{number}", marks=marks)


@pytest.mark.parametrize("block", list(scripts_with_verdicts()))
def test_a_script_gets_the_verdict_that_the_page_shows(block: Block, tmp_path: Path) -> None:
    verdict = VERDICT.search(block.text)
    assert verdict, "the example must end with its verdict"
    options, result, rule = verdict.groups(default="")
    name = "change.ps1" if block.language == "powershell" else "change.txt"
    (tmp_path / name).write_text(block.text, encoding="utf-8", newline="\n")
    (tmp_path / "basic.yaml").write_text(CLUSTERS["basic"].yaml, encoding="utf-8", newline="\n")

    printed = output_of(f"failsim runbook {name} --cluster basic.yaml {options}", tmp_path)

    assert re.findall(r"(?m)^(PASS|FAIL|INCONCLUSIVE):", printed) == [result], printed
    assert not rule or f"({rule})" in printed, printed


@pytest.mark.slow
def test_the_readmes_suite_passes_and_then_catches_the_harmful_change(tmp_path: Path) -> None:
    for command, shown in follow_readme(tmp_path):
        printed = output_of(command, tmp_path)
        if sys.platform == "win32":
            printed = printed.replace("\\", "/")
        # Tests run in parallel, and are numbered as they finish.
        assert matches(*(re.sub(r"(?m)^\[\d+/", "[", text) for text in (shown, printed))), printed
    assert (tmp_path / "failsim-reports" / "index.html").is_file()


def test_the_readmes_pytest_test_fails_with_the_picture(tmp_path: Path) -> None:
    next(follow_readme(tmp_path))
    with chdir(tmp_path), pytest.raises(AssertionError, match=r"OrderSvc goes offline +21 s +40 s +offline +LOST"):
        runpy.run_path("test_restart.py")["test_the_edit_survives_at_any_time"]()


@pytest.mark.parametrize(("page", "number"), of_language("yaml"))
def test_documented_scenario_meets_its_expectations(page: Path, number: int, tmp_path: Path) -> None:
    block = list(blocks(page))[number]
    if block.text.startswith("scenario:"):
        typed(page, number, tmp_path)
        folder = (tmp_path / (block.name or "scenario.yaml")).parent
        assert run_once(loads(block.text, folder=folder)).failures == ()


@pytest.mark.parametrize(("page", "number"), of_language("python"))
@pytest.mark.slow
def test_documented_python_runs(page: Path, number: int, tmp_path: Path) -> None:
    typed(page, number, tmp_path)
    block = list(blocks(page))[number]
    if block.name and "failsim" not in block.text:  # a service, which must run only in the page's simulations
        assert f'Program("{block.name}"' in page.read_text(encoding="utf-8")
        return
    done = run([sys.executable, "-c", block.text], tmp_path)
    assert done.returncode == 0, done.stderr


def test_every_page_is_linked_from_the_index() -> None:
    index = DOCS / "index.md"
    linked = {DOCS / link for link in re.findall(r"\]\(([^)#]+)", index.read_text(encoding="utf-8"))}
    assert set(DOCS.rglob("*.md")) - linked == {index}


def test_every_word_of_a_verdict_is_explained() -> None:
    explained = (DOCS / "reference" / "fates.md").read_text(encoding="utf-8")
    for word in (*failsim.Fate, *failsim.Cause):
        assert f"`{word}`" in explained


def test_causes_page_lists_causes_in_the_order_of_the_judge() -> None:
    rows = "\n".join(f"| `{rule.cause}` | {rule.when} |" for rule in CAUSE_RULES)
    assert rows in (DOCS / "reference" / "fates.md").read_text(encoding="utf-8")


def test_every_fault_is_explained() -> None:
    explained = (DOCS / "reference" / "faults.md").read_text(encoding="utf-8")
    assert [kind for kind in FaultKind if f"`{kind}`" not in explained] == []


def fields(document: Any) -> Iterator[str]:
    """The names of a document's own fields; what a scenario named is left out."""
    if isinstance(document, list):
        for each in document:
            yield from fields(each)
    elif isinstance(document, dict):
        given = {"edit", *failsim.Fate, *failsim.Cause}
        yield from {name for name in document if re.fullmatch("[a-z][a-z0-9_]*", name)} - given
        for each in document.values():
            yield from fields(each)


@pytest.mark.slow
def test_every_field_of_the_json_is_explained() -> None:
    explained = set(re.findall(r"[a-z][a-z0-9_]*", (DOCS / "reference" / "json.md").read_text(encoding="utf-8")))
    scenario = failsim.load(ROOT / "scenarios" / "race-with-failover.yaml")
    results = run_once(scenario), failsim.check(scenario), failsim.sweep(scenario, seeds=3)
    for result in (*results, failsim.loss_map(scenario, "edit", "step/2")):
        assert set(fields(result.to_json())) - explained == set()


def test_the_generated_pages_are_current() -> None:
    """`python sim/docs/generated.py` regenerates them."""
    made = runpy.run_path(str(DOCS / "generated.py"))["pages"]()
    assert [page.name for page, text in made.items() if page.read_text(encoding="utf-8") != text] == []
