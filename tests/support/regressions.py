"""Read the scenarios in `tests/regressions/`. Each once exposed a bug, and its name says what it guards."""

from functools import cache
from pathlib import Path
from typing import Any

import pytest
import yaml

FOLDER = Path(__file__).parents[1] / "regressions"


@cache
def read_regressions(file: str) -> dict[str, Any]:
    return yaml.safe_load((FOLDER / f"{file}.yaml").read_text("utf-8"))


def each_regression(file: str) -> pytest.MarkDecorator:
    """Run a test with each entry of the file as its argument `stored`."""
    entries = read_regressions(file)
    return pytest.mark.parametrize("stored", entries.values(), ids=list(entries))


def regression(name: str) -> dict[str, Any]:
    """Return an entry of `single.yaml`, each of which has a test of its own."""
    return read_regressions("single")[name]
