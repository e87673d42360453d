"""The library of scenarios, as tests use it."""

from __future__ import annotations

import re
from functools import cache
from pathlib import Path

import failsim
from failsim.judge.verdict import Verdict
from failsim.scenario.model import Scenario
from tests.support.runs import run_once

ROOT = Path(__file__).parent.parent
FILES = sorted((ROOT / "scenarios").glob("*.yaml"))
NAMES = [path.stem for path in FILES]
UNSAFE = ROOT / "tests" / "support" / "unsafe"
"""Scenarios of the library that expect an edit to be kept, and so fail in some timings."""
RUNBOOKS = sorted((ROOT / "scenarios").glob("*.txt"))


@cache
def scenario(name: str) -> Scenario:
    """A scenario of the library, by the name of its file. Of a matrix, this is the first variant."""
    return variants(name)[0]


@cache
def variants(name: str) -> list[Scenario]:
    """Every variant of a scenario of the library."""
    return failsim.variants(ROOT / "scenarios" / f"{name}.yaml")


@cache
def unsafe(name: str) -> Scenario:
    return failsim.load(UNSAFE / f"{name}.yaml")


@cache
def verdict_of(name: str) -> Verdict:
    """The default run of a scenario, shared by all tests. A test that plants a bug must make its own run."""
    return run_once(scenario(name))


def golden_name(name: str, found: Scenario) -> str:
    """The file name of a variant's golden verdict."""
    return f"{name}.{found.variant}.txt" if found.variant else f"{name}.txt"


@cache
def build_scenario(path: Path) -> Scenario:
    """A runbook of the library on the cluster that its own first lines name."""
    called = re.search(rf"{path.name} --cluster scenarios/(.*)\.yaml", path.read_text(encoding="utf-8"))
    assert called is not None, f"{path.name} does not say how to try it"
    return failsim.runbook(path, scenario(called[1]))
