"""Lint the pages' scripts together, because they share one namespace.

oxlint comes from npm, and `FAILSIM_OXLINT` names its executable. Without it, the tests skip, or fail in CI.
"""

from __future__ import annotations

import json
import os
import subprocess
from pathlib import Path

import pytest

import failsim
from failsim.report.page import index, page
from tests.library import scenario

SETTINGS = {
    "env": {"browser": True, "es2024": True},
    "categories": {"correctness": "error"},
    "rules": dict.fromkeys(("eqeqeq", "no-undef", "no-unused-vars", "no-var", "prefer-const"), "error"),
}


@pytest.fixture
def linter(tmp_path: Path) -> list[str]:
    """The call of the linter, without the file."""
    program = os.environ.get("FAILSIM_OXLINT")
    if program is None:
        assert not os.environ.get("FAILSIM_CI"), "CI brings oxlint"
        pytest.skip("needs FAILSIM_OXLINT to name the program of npm's package oxlint")
    (tmp_path / "settings.json").write_text(json.dumps(SETTINGS), encoding="utf-8")
    return [program, "--config", str(tmp_path / "settings.json")]


def linted(linter: list[str], script: str, folder: Path) -> tuple[int, str]:
    """Its status, and what it says of a script."""
    (folder / "script.js").write_text(script, encoding="utf-8")
    done = subprocess.run([*linter, str(folder / "script.js")], capture_output=True, encoding="utf-8", check=False)
    return done.returncode, done.stdout + done.stderr


def script_of(text: str) -> str:
    """What runs on a page."""
    return text.rpartition("<script>")[2].partition("</script>")[0]


@pytest.mark.parametrize("kind", ["run", "index"])
def test_scripts_have_no_undefined_or_unused_names(kind: str, linter: list[str], tmp_path: Path) -> None:
    run = failsim.run(scenario("offline-edit"))
    text = page(run) if kind == "run" else index({"a.html": run, "b.html": run}, {})
    status, said = linted(linter, script_of(text), tmp_path)
    assert status == 0, said


@pytest.mark.parametrize("mistake", ["const unused = 1;", "clok(1);", "if (dark == 1) dark.x = dark.x;"])
def test_linter_detects_planted_errors(mistake: str, linter: list[str], tmp_path: Path) -> None:
    run = failsim.run(scenario("offline-edit"))
    status, said = linted(linter, script_of(page(run)).replace("begin();\n", f"begin();\n{mistake}\n"), tmp_path)
    assert status == 1, said
