"""Fixtures that make `failsim init` faster."""

from collections.abc import Callable
from functools import cache

import pytest

from failsim.cli import init
from failsim.gate import starter_suite, suite_update
from failsim.scenario.editor_schema import schema

cached_schema = cache(schema)


@pytest.fixture(autouse=True)
def _share_schema(monkeypatch: pytest.MonkeyPatch) -> None:
    """Building the schema takes a third of the time of a small suite."""
    monkeypatch.setattr(init, "schema", cached_schema)


@pytest.fixture
def choose_tests(monkeypatch: pytest.MonkeyPatch) -> Callable[..., None]:
    """Return a function that limits a new suite to the test `configuration` and the named ones."""

    def choose(*names: str) -> None:
        templates = starter_suite.read_templates("../cluster.yaml")
        chosen = {f"{name}.yaml": templates[f"{name}.yaml"] for name in ("configuration", *names)}
        monkeypatch.setattr(suite_update, "read_templates", lambda _: chosen)

    return choose
