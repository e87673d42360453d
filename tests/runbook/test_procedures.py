"""The procedures in `procedures.py` get their expected verdicts."""

import re
from functools import cache

import pytest

import failsim
from failsim.cli.exit_codes import exit_code_for_runs
from tests.runbook.procedures import PROCEDURES
from tests.support.runs import run_once

FROM_BEST = ("kept", "superseded", "unprotected", "stranded", "lost", "rejected")
LONG = {each.file for number, each in enumerate(e for e in PROCEDURES if e.status == 0) if number % 6}
"""Five in six of the procedures that pass. The others are all in `.ci/run`."""

CASES = [pytest.param(each, marks=[pytest.mark.long] * (each.file in LONG)) for each in PROCEDURES]
load_cluster = cache(failsim.loads)


@pytest.mark.parametrize("procedure", CASES, ids=lambda each: each.file)
def test_procedure_gets_the_expected_verdict(procedure):
    cluster = load_cluster(procedure.cluster)
    verdict = run_once(failsim.runbook(procedure.file, cluster, text=procedure.text, on=procedure.on))
    fates = {}
    for write in verdict.writes:
        line = int(re.match(r"line (\d+)", write.label)[1])
        fates[line] = max(fates.get(line, "kept"), str(write.fate), key=FROM_BEST.index)
    assert fates == {line: fate for line, fate in procedure.lines.items() if fate != "not run"}, procedure.why
    assert exit_code_for_runs([verdict]) == procedure.status, procedure.why
