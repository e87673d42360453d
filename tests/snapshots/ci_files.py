"""The CI configuration files on the how-to page: their names and the commands that they run."""

from __future__ import annotations

import re
from collections.abc import Callable
from typing import Any, NamedTuple

import yaml

from tests.library import ROOT

PAGE = (ROOT / "sim" / "docs" / "how-to" / "ci.md").read_text(encoding="utf-8")


def shown_file(page: str, name: str) -> str:
    """The contents of a file that a page tells its reader to save."""
    found = re.search(rf"Save this (?:file )?as `{re.escape(name)}`:\n\n```\w+\n(.*?)```", page, re.DOTALL)
    assert found is not None, f"the page shows no {name}"
    return found[1]


class Service(NamedTuple):
    """A CI service: the name of its file, its own schema as check-jsonschema has it, where its commands stand."""

    file: str
    schema: tuple[str, ...]
    commands: Callable[[Any], list[str]]

    @property
    def text(self) -> str:
        """The file as the page shows it."""
        return shown_file(PAGE, self.file)

    def typed(self) -> list[str]:
        """The commands that the service runs, in order."""
        return self.commands(yaml.safe_load(self.text))


SCRIPT_SERVICES = [
    Service(
        ".github/workflows/failsim.yml",
        ("vendor.github-workflows",),
        lambda file: [step["run"] for job in file["jobs"].values() for step in job["steps"] if "run" in step],
    ),
    Service(
        ".gitlab-ci.yml",
        ("vendor.gitlab-ci", "--data-transform", "gitlab-ci"),
        lambda file: [command for job in file.values() for command in job["script"] + job.get("after_script", [])],
    ),
    Service(
        "azure-pipelines.yml",
        ("vendor.azure-pipelines", "--data-transform", "azure-pipelines"),
        lambda file: [step["bash"] for step in file["steps"] if "bash" in step],
    ),
]

SCENARIO_JOB = SCRIPT_SERVICES[0]._replace(file=".github/workflows/scenarios.yml")
