"""The sentence for a failure of a search has that failure's own cause and timings."""

import failsim
from failsim.judge.shown_failures import state_failure
from tests.support.builder import do, fault, nodes
from tests.support.click_runner import call

SHOP = nodes("A", "B", "C", release=2022).checkpoint("Shop", "Till", r"SOFTWARE\Shop", Port=80)
EDIT = r"Set-ItemProperty HKLM:\SOFTWARE\Shop Port 81"


def show_check(draft, tmp_path):
    (file := tmp_path / "shop.yaml").write_text(draft.to_yaml(), encoding="utf-8")
    return " ".join(call("check", file).output.split())


def test_times_that_are_only_an_example_say_so(tmp_path):
    draft = SHOP.steps(do(EDIT, at="10s", on="A", as_="edit")).having(may=[fault("crash", "A")])
    screen = show_check(draft.expect(writes={"edit": ["kept", "rejected"]}), tmp_path)
    assert screen.endswith("before the cluster saved it. This can happen if A crashes between 10 s and 10.2 s.")


def test_a_failure_is_not_explained_by_a_run_with_another_cause():
    edit = do(EDIT, at={"between": ["10s", "33s"]}, on="A", as_="edit")
    move = do("Move-ClusterGroup Shop -Node B", at={"between": ["30s", "90s"]})
    draft = SHOP.steps(edit, move).expect(writes={"edit": "kept"})
    checked = failsim.check(draft.load())
    run = failsim.replay(checked.counterexample, draft.load())
    assert [state_failure(line, run) for line in checked.failing] == [
        "Port = 81 is stranded and will be lost, because it was set on A while B owned Till",
        "the change by edit is stranded (offline-edit), but should be kept",
    ]
