"""Which losses get a fix, what its caveat says, and whether the prediction for a fix matches a run."""

import pytest

from failsim.history.fates import Cause
from failsim.judge.fixes.advice import Advice, fixable_causes
from failsim.judge.fixes.what_if import WhatIfEdit, would_survive
from failsim.judge.tracking.history_index import HistoryIndex
from tests.support.runs import run_once

KEY = r"SOFTWARE\App"
EDIT = {"on": "A", "do": rf"reg add HKLM\{KEY} /v Port /t REG_DWORD /d 8080 /f", "as": "edit"}


def run(*steps, **settings):
    cluster = {"release": 2022, "nodes": ["A", "B"], "groups": {"G": {"resources": {"App": {"checkpoints": [KEY]}}}}}
    registry = {"all": {rf"HKLM\{KEY}": {"Port": 80}}}
    return run_once({"cluster": cluster | settings, "registry": registry, "steps": list(steps)})


def test_an_untested_fix_still_says_how_to_continue():
    assert Advice().caveat == "not tested"
    assert Advice(then="continue with line 4").caveat == "not tested; continue with line 4"


@pytest.mark.parametrize("engine", [{}, {"saves_on_change": False}, {"offline_waits_for_saves": False}], ids=str)
def test_an_unsaved_change_is_fixable_only_if_a_setting_causes_it(engine):
    result = run(EDIT, engine=engine)
    assert (Cause.UNSAVED in fixable_causes(HistoryIndex(result.history, result.monitor))) == bool(engine)


def test_a_checkpoint_that_is_added_again_has_no_older_image_to_restore():
    stop = {"do": "Stop-ClusterResource App"}
    remove, add = ({"do": f"cluster resource App /{verb}checkpoints:{KEY}"} for verb in ("remove", "add"))
    later = (
        {"at": "1min", "fault": "quorum-damage", "file": r"App\00000001.CPT"},
        {"at": "2min", "do": "Start-ClusterResource App"},
        {"at": "3min", "on": "A", "do": rf"reg add HKLM\{KEY} /v Mode /d fast /f"},
    )
    original = run(stop, EDIT, *later)
    reading = HistoryIndex(original.history, original.monitor)
    index, write = reading.writes[1]
    assert run(stop, remove, EDIT, add, *later).writes["edit"].fate == "kept"
    assert would_survive(
        reading, WhatIfEdit(writes=(1,), node="A", index=index, made=write.at, saved=write.at, added=("App",))
    )
