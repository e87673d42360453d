"""Run a script in a repository that has other files."""

import failsim
from tests.support.runs import run_once
from tests.support.short_scripts_with_unknowns import CLUSTER


def check(folder, text, files, name="change.ps1", git=".git"):
    for path, content in {f"jobs/{name}": text, f"{git}/HEAD": "", **files}.items():
        (folder / path).parent.mkdir(parents=True, exist_ok=True)
        (folder / path).write_text(content)
    return run_once(failsim.runbook(folder / "jobs" / name, CLUSTER))
