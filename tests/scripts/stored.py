"""Runs a procedure as a scenario without `cases:` does, in which a question gets no answer."""

from msgspec.structs import replace

import failsim


def run_without_cases(scenario):
    return failsim.run(replace(scenario, case=None, text=""))
