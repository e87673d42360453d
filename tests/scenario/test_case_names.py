"""An unknown name under `cases:` loads, with a warning."""

import pytest

import failsim

CLUSTER = "cluster: {release: 2022, nodes: [A, B], groups: {App: {resources: {Svc: {type: Generic Service}}}}}"


@pytest.mark.parametrize(
    ("entry", "hint"),
    [
        ("ownr/App: B", "did you mean 'owner/'?"),
        ("failovr: B", "did you mean 'failover'?"),
        ("zzz: B", "remove it."),
        ("owner/App: B", None),
        ("condition/$x/1: 'false'", None),
        ("others: all", None),
    ],
)
def test_an_unknown_name_is_a_warning(tmp_path, entry, hint):
    path = tmp_path / "case.yaml"
    path.write_text(f"{CLUSTER}\ncases:\n  {entry}\n", encoding="utf-8")
    hints = [note.text.rpartition("; ")[2] for note in failsim.load(path).notes if note.key == "cases"]
    assert hints == ([hint] if hint else [])
