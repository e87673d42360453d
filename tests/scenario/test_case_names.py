"""An entry under `cases:` that answers no question loads, with a warning."""

import pytest

import failsim
from tests.support.input_errors import list_errors
from tests.support.runs import run_once

CLUSTER = "cluster: {release: 2022, nodes: [A, B], groups: {App: {resources: {Svc: {type: Generic Service}}}}}"


@pytest.mark.parametrize(
    ("entry", "hint"),
    [
        ("ownr/App: B", "did you mean 'owner/'?"),
        ("failovr: B", "did you mean 'failover'?"),
        ("zzz: B", "remove it"),
        ("condition/$x/1: 'ture'", "write 'true' or 'false'"),
        ("list/$x/1: three", "write 'none', 'one' or 'two'"),
        ("initial/App is Offline/1: 'true'", "write 'succeeds' or 'fails'"),
        ("others: al", "write 'all'"),
        ("owner/App: B", None),
        ("condition/$x/1: 'false'", None),
        ("others: all", None),
    ],
)
def test_an_unknown_name_is_an_error(tmp_path, entry, hint):
    path = tmp_path / "case.yaml"
    path.write_text(f"{CLUSTER}\ncases:\n  {entry}\n", encoding="utf-8")
    hints = [error.rpartition("; ")[2] for error in list_errors(failsim.load, path)]
    assert hints == ([hint] if hint else [])


SCRIPT = """
steps:
  - script: |
      if (Test-Path D:/stop.txt) { Stop-ClusterResource Svc }
"""


@pytest.mark.parametrize("function", [run_once, failsim.check])
@pytest.mark.parametrize(
    ("entries", "hint"),
    [
        ("condition/Test-Path D:/stop.txt/1: 'true'", None),
        ("condition/Test-Path D:/stpo.txt/1: 'true'", "did you mean 'condition/Test-Path D:/stop.txt/1'?"),
        ("condition/Test-Path D:/stop.txt/2: 'true'", "did you mean 'condition/Test-Path D:/stop.txt/1'?"),
        ("outcome/iisreset/1: fails", "remove it, or write 'cases: all' to check every case."),
        ("outcome/iisreset/1: fails, others: all", None),
    ],
)
def test_an_answer_that_the_run_never_asks_for_fails_strict(function, entries, hint):
    result = function(failsim.loads(f"{CLUSTER}{SCRIPT}cases: {{{entries}}}"), strict=True)
    assert [note.text.rpartition("; ")[2] for note in result.all_warnings if note.key == "cases"] == (
        [hint] if hint else []
    )
    assert result.passed is (hint is None)
