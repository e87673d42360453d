"""The README's picture, links and test command. test_documents.py runs its examples."""

from __future__ import annotations

import os
import re
import subprocess
import sys
from pathlib import Path

from failsim.history.fates import Cause, Fate
from failsim.registry import KeyPath, KeyTree, Value, write_hive, write_reg
from failsim.report.outage_bars import list_outage_bars
from failsim.report.picture import find_opening, picture_at
from failsim.scenario.loader import loads
from tests.library import ROOT
from tests.maintenance.manual_pictures import CRASH, DOCS, LOST_EDIT
from tests.support.runs import run_once

README = (ROOT / "README.md").read_text(encoding="utf-8")


def blocks(language: str, page: str = README) -> list[str]:
    return re.findall(rf"```{language}\n(.*?)```", page, re.DOTALL)


def test_a_hive_differs_from_a_reg_file_as_the_page_on_hives_shows(tmp_path: Path) -> None:
    """The output is the same if a hive replaces one of the two .reg files."""
    page = (ROOT / "sim" / "docs" / "reference" / "files.md").read_text(encoding="utf-8")
    key = KeyPath.parse(r"SOFTWARE\Contoso")
    before = KeyTree.built([("Port", Value.dword(80))])
    after = before.with_value((), "Port", Value.dword(8080)).with_value(("Queues",), "", Value.sz("fast"))
    (tmp_path / "before.reg").write_bytes(write_reg(before, key))
    (tmp_path / "after.hiv").write_bytes(write_hive(after))
    typed, _, shown = blocks("console", page)[0].partition("\n")
    call = [sys.executable, "-m", "failsim", *typed.replace("after.reg", "after.hiv").split()[2:]]
    variables = {**os.environ, "PYTHONPATH": str(ROOT / "sim")}
    done = subprocess.run(call, cwd=tmp_path, env=variables, capture_output=True, text=True, check=False)
    assert (done.stdout, done.returncode) == (shown, 1)


def test_every_word_of_a_verdict_is_explained() -> None:
    page = (ROOT / "sim" / "docs" / "reference" / "fates.md").read_text(encoding="utf-8")
    for word in (*Fate, *Cause):
        assert f"`{word}`" in page


def test_ci_calls_the_readmes_own_test_command() -> None:
    ci = (ROOT / ".ci" / "run").read_text(encoding="utf-8")
    assert "python3 -m pip install -e '.[quick]' && python3 -m pytest" in README
    assert "-e '.[quick]'" in ci
    assert "python3 -m pytest" in ci


def test_readme_link_targets_exist() -> None:
    links = re.findall(r"\]\(([^)#]+)", README)
    assert links
    assert [link for link in links if "://" not in link and not (ROOT / link).exists()] == []


def test_the_pictures_run_shows_the_old_and_the_lost_value(tmp_path: Path) -> None:
    (tmp_path / "cluster.yaml").write_text(blocks("yaml")[0], encoding="utf-8")
    verdict = run_once(loads(LOST_EDIT, folder=tmp_path))
    node = picture_at(verdict, find_opening(verdict).position).nodes[0]
    value, lost = node.registry.value, node.registry.lost
    index = (DOCS / "index.md").read_text(encoding="utf-8")
    assert f"On {node.name}, the edit Port = {lost} is lost: the cluster has restored Port = {value} " in index


def test_the_outage_bars_text_matches_its_run(tmp_path: Path) -> None:
    (tmp_path / "cluster.yaml").write_text(blocks("yaml")[0], encoding="utf-8")
    verdict = run_once(loads(CRASH, folder=tmp_path))
    (bar,) = list_outage_bars(verdict, verdict.estimate)
    phases = ", ".join(f"{phase} {length}" for phase, length in bar.totals)
    assert f"![{bar.label}: {bar.text} ({phases}); {bar.estimate} with unmeasured times.]" in README
