"""The CI configuration files on the how-to page: their names and the commands that they run."""

from __future__ import annotations

import re
from collections.abc import Callable
from typing import Any, NamedTuple

import yaml

from tests.library import ROOT

PAGE = (ROOT / "sim" / "docs" / "how-to" / "ci.md").read_text(encoding="utf-8")


class Service(NamedTuple):
    """A CI service: the name of its file, its own schema as check-jsonschema has it, where its commands stand."""

    file: str
    schema: tuple[str, ...]
    commands: Callable[[Any], list[str]]

    @property
    def text(self) -> str:
        """The file as the page shows it."""
        found = re.search(rf"Save this file as `{re.escape(self.file)}`:\n\n```yaml\n(.*?)```", PAGE, re.DOTALL)
        assert found is not None, f"the page shows no {self.file}"
        return found[1]

    def typed(self) -> list[str]:
        """The commands that the service runs, in order."""
        return self.commands(yaml.safe_load(self.text))


SERVICES = [
    Service(
        ".github/workflows/scenarios.yml",
        ("vendor.github-workflows",),
        lambda file: [step["run"] for step in file["jobs"]["scenarios"]["steps"] if "run" in step],
    ),
    Service(
        ".gitlab-ci.yml",
        ("vendor.gitlab-ci", "--data-transform", "gitlab-ci"),
        lambda file: list(file["scenarios"]["script"]),
    ),
    Service(
        "azure-pipelines.yml",
        ("vendor.azure-pipelines", "--data-transform", "azure-pipelines"),
        lambda file: [step["bash"] for step in file["steps"] if "bash" in step],
    ),
]
