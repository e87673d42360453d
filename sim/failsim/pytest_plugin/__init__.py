"""pytest plugin: runs each scenario file and change script as a test. A failure shows the cause and the fix.

Collects: YAML files matched by the ini option `failsim_scenarios` (globs and folders, relative to the rootdir), even
          outside `testpaths`; and files or folders on the command line, if the file is clearly a scenario. Folders are
          searched as by `failsim run`. An entry that matches nothing is an error, because nothing would be tested.
Scripts:  those matched by `failsim_runbooks` or named on the command line, checked as `failsim runbook` checks them.
Timings:  each scenario is checked in every timing, as by `failsim report`. With `failsim_check = false`, it runs once.
          The summary counts the tests that were proved, sampled or run once.
Goldens:  a verdict saved under `failsim_verdicts` (`reports/verdicts`) must be reproduced, line by line.
          `--failsim-update` saves the verdicts of passing scenarios, to be reviewed as a diff.
Off:      with a pytest or pluggy that is too old. That is an error only in a project that configures the plugin.
Never:    imports more than pytest before there is a scenario or script to run; collects an unrelated YAML file.

PYTEST_DONT_REWRITE: this module has no assertions that are useful to a test's author.
"""

from __future__ import annotations

from inspect import signature
from typing import TYPE_CHECKING

import pytest

from failsim.gate.shared_options import FLAGS, VALUES

__all__ = ["NOTED", "UPDATED", "Failsim", "OutcomeError", "ScenarioFile", "ScenarioItem", "failsim"]


def pytest_addoption(parser: pytest.Parser) -> None:
    group = parser.getgroup("failsim", "failsim: scenarios and scripts as tests")
    saves = "Save the results of passing scenarios as their expected output, instead of comparing with it."
    group.addoption("--failsim-update", action="store_true", help=saves)
    for name, description in FLAGS.items():
        group.addoption(f"--failsim-{name}", action="store_true", help=description)
        parser.addini(f"failsim_{name}", description, type="bool", default=None)
    for name, description in VALUES.items():
        group.addoption(f"--failsim-{name.replace('_', '-')}", metavar="VALUE", help=description)
        parser.addini(f"failsim_{name}", description)
    for name, files in (("failsim_scenarios", "Scenario files"), ("failsim_runbooks", "Scripts and command lists")):
        parser.addini(name, f"{files}, as globs or folders relative to the rootdir.", type="args", default=[])
    parser.addini("failsim_verdicts", "Folder for the results that --failsim-update saves.", default="reports/verdicts")


_IS_SUPPORTED = getattr(pytest, "version_tuple", ()) >= (7, 2) and "wrapper" in signature(pytest.hookimpl).parameters

if TYPE_CHECKING or _IS_SUPPORTED:
    from failsim.pytest_plugin.hooks import *  # noqa: F403 - pytest looks for the hooks in this module
    from failsim.pytest_plugin.hooks import Failsim, failsim
    from failsim.pytest_plugin.items import NOTED, OutcomeError
    from failsim.pytest_plugin.scenarios import UPDATED, ScenarioFile, ScenarioItem
else:

    def pytest_configure(config: pytest.Config) -> None:
        """Stop a run that would otherwise pass without its scenarios and scripts."""
        has_files = config.getini("failsim_scenarios") or config.getini("failsim_runbooks")
        if has_files or config.option.failsim_check or config.option.failsim_strict or config.option.failsim_update:
            raise pytest.UsageError(
                "failsim needs pytest 7.2 and pluggy 1.2, or later; run 'python -m pip install --upgrade pytest pluggy'"
            )
