"""Runs a procedure as a scenario without `cases:` does, in which a question gets no answer."""

from msgspec.structs import replace

from tests.support.runs import run_once


def run_without_cases(scenario):
    return run_once(replace(scenario, case=None, text=""))
