"""Citations resolve: each `fact N` is on the facts page with its strength."""

from __future__ import annotations

import os
import re
import subprocess
import sys
from pathlib import Path

import pytest

from tests.library import ROOT
from tests.quality.citations import facts, resolves

PAGE = ROOT / "reports" / "evidence" / "facts.md"
FACT = re.compile(r'^<a id="fact-(\d+)"></a>\*\*(\d+)\.\*\* (.*?)(?=^<a id=|^#)', re.DOTALL | re.MULTILINE)
STRENGTH = re.compile(r"\((documented|reported|inferred|no source|our default)\b")
WRITTEN = (".py", ".md", ".yaml", ".pml", ".ipynb", ".toml", ".js", ".c")
THERE = {int(number): text for number, _, text in FACT.findall(PAGE.read_text(encoding="utf-8"))}


def kept() -> list[Path]:
    """Every file that a clone has, or will have."""
    listed = ["git", "ls-files", "--cached", "--others", "--exclude-standard"]
    try:
        names = subprocess.run(listed, cwd=ROOT, capture_output=True, encoding="utf-8", check=True).stdout.splitlines()
    except OSError, subprocess.CalledProcessError:
        pytest.skip("no clone: git does not list its files")
    return [ROOT / name for name in names if (ROOT / name).is_file()]


def test_each_fact_has_a_unique_number_and_a_strength() -> None:
    found = FACT.findall(PAGE.read_text(encoding="utf-8"))
    assert [int(number) for number, _, _ in found] == list(range(1, len(found) + 1))
    assert [number for number, shown, _ in found if number != shown] == []
    assert [number for number, _, text in found if not STRENGTH.search(text)] == []


def test_every_fact_that_is_cited_is_on_the_page() -> None:
    missing = {
        path.relative_to(ROOT).as_posix(): sorted(unknown)
        for path in kept()
        if path.suffix in WRITTEN and (unknown := facts(path.read_text(encoding="utf-8")) - THERE.keys())
    }
    assert missing == {}


def anchors(page: Path) -> set[str]:
    """The page's link targets: its headings, as GitHub and MyST write them, and its own anchors."""
    text = re.sub(r"```.*?```", "", page.read_text(encoding="utf-8"), flags=re.DOTALL)
    headings = re.findall(r"(?m)^#+ (.*)$", text)
    slugs = {re.sub(r"[^\w\- ]", "", each.lower()).strip().replace(" ", "-") for each in headings}
    return slugs | set(re.findall(r'<a id="([^"]+)"', text))


@pytest.mark.slow
def test_every_link_resolves_in_a_clone() -> None:
    """A page that is made elsewhere, or left out of the repository, is nowhere for who reads these files."""
    files = kept()
    lost = []
    # The links of the templates in tests/figures are checked on the page that they make.
    for page in (each for each in files if each.suffix == ".md" and each.parent.name != "figures"):
        text = re.sub(r"```.*?```", "", page.read_text(encoding="utf-8"), flags=re.DOTALL)
        for link in re.findall(r"\]\(([^)\s]+)\)", text):
            name, _, anchor = link.partition("#")
            if "://" in link:
                continue
            target = Path(os.path.normpath(page.parent / name)) if name else page
            there = target in files or any(target in each.parents for each in files)
            if not there or (anchor and anchor not in anchors(target)):
                lost.append(f"{page.relative_to(ROOT).as_posix()}: {link}")
    assert lost == []


def test_every_page_that_the_code_names_is_there() -> None:
    files = kept()
    named = {
        (path.relative_to(ROOT).as_posix(), name)
        for path in files
        if path.suffix in (".py", ".yaml") and path.is_relative_to(ROOT / "sim")
        for name in re.findall(
            r"\b(?:sim/docs|reports|tests|notebooks)/[\w/.-]+\.(?:md|py|yaml|ipynb)\b", path.read_text("utf-8")
        )
    }
    assert {(path, name) for path, name in named if ROOT / name not in files} == set()


@pytest.mark.parametrize("name", ["sim/docs/explanation/architecture.md", ".github/CONTRIBUTING.md"])
def test_a_page_for_contributors_names_only_code_that_exists(name: str) -> None:
    """A function that has gone, or a file, has gone from the page as well."""
    page = (ROOT / name).read_text(encoding="utf-8")
    code = re.findall(r"(?<!`)`([^`\n]+)`", re.sub(r"```.*?```", "", page, flags=re.DOTALL))
    paths = [each for each in code if "/" in each and " " not in each]
    rooms = {each.stem for each in (ROOT / "sim" / "failsim").iterdir() if each.suffix in ("", ".py")}
    names = [each for each in code if each.partition(".")[0] in rooms and "." in each and each not in paths]
    assert len(names) > 20
    if sys.platform == "win32":  # the live backend needs Linux
        names = [each for each in names if not each.startswith("live.")]
    assert [each for each in names if not resolves(f"failsim.{each}")] == []
    below = (ROOT / "sim" / "failsim", ROOT)
    assert [each for each in paths if not any((folder / each).exists() for folder in below)] == []


def test_citation_formats_are_parsed() -> None:
    assert facts("facts 13, 142-144 and 7; facts 5, 9; fact 20, assumed") == {13, 142, 143, 144, 7, 5, 9, 20}
    assert facts("(fact\n# 3; facts 4,\n    5)") == {3, 4, 5}
    assert facts("artefact 12, a fact") == set()
