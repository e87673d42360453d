"""What failsim has found decides: each kind of finding has its weight, on every route."""

import pytest

import failsim
from failsim.history.jsonl import from_lines, to_lines
from tests.routes.rule_cases import CRASH, MOVE, SHOP, START, STOP, edit, shop
from tests.support.builder import do, fault, wait
from tests.support.input_errors import list_errors

MAJORITY = shop(quorum="NodeMajority")
REFUSED = do("Remove-ClusterCheckpoint -ResourceName Till -CheckpointName SOFTWARE\\Absent -Force")
BOTH_DOWN = CRASH, fault("crash", "B")
BRIEFLY_DOWN = fault("crash", "A", at="1min", for_="1min"), fault("crash", "B", at="1min", for_="1min")
IS_DOWN = {"expect": {"roles": {"Shop": {"online": False}}}}
WITH_DISK = SHOP.role("Shop", service="Till", disks=["Data"])
STOP_DISK = "Stop-ClusterResource Data"
START_DISK = "Start-ClusterResource Data"
UNKNOWN = {"script": "Repair-Everything -Force"}
GROUP = SHOP.resource("Pay", "Pay", type="SQL Server Availability Group")
HANG = fault("hang", "B", resource="Till")
SLOW = shop(timing=None)
LATE_EDIT = do(MOVE, at="10s"), edit(at="14s", on="B")
PORT = {"registry": {"B": {r"HKLM\SOFTWARE\Shop": {"Port": 81}}}}
TICKET = {"shell": "prose", "script": f"{STOP}\nThen ask the vendor to start the service again.\n{edit()['do']}"}

ROWS = {
    "safe edit": (SHOP.steps(edit(), wait("5s"), MOVE), True, ""),
    "loss": (SHOP.steps(STOP, edit(), START), False, "unchecked-loss"),
    "expected loss": (SHOP.steps(STOP, edit(as_="edit"), START).expect(writes={"edit": "lost"}), True, ""),
    "loss beside": (SHOP.steps(STOP, edit(), START).expect(quorum="kept"), False, "unchecked-loss"),
    "left down": (SHOP.steps(*BOTH_DOWN), False, "unchecked-outage"),
    "expected down": (SHOP.steps(*BOTH_DOWN).expect(roles={"Shop": {"online": False}}), True, ""),
    "stopped": (SHOP.steps(STOP), True, ""),
    "dependent left offline": (WITH_DISK.steps(STOP_DISK, START_DISK), False, "unchecked-outage"),
    "only the disk started": (WITH_DISK.steps("Stop-ClusterResource Till", STOP_DISK, START_DISK), True, ""),
    "down after its start": (SHOP.steps(STOP, f"{START} -Wait 0", *BOTH_DOWN), False, "unchecked-outage"),
    "expected down in a last step": (SHOP.steps(*BOTH_DOWN, IS_DOWN), True, ""),
    "down after its expectation": (SHOP.steps(CRASH, IS_DOWN, fault("crash", "B")), False, "unchecked-outage"),
    "down without quorum": (SHOP.steps(*BOTH_DOWN).expect(quorum="lost"), True, ""),
    "down after quorum returns": (
        WITH_DISK.steps(fault("unavailable", resource="Data"), *BRIEFLY_DOWN).expect(quorum="lost"),
        False,
        "unchecked-outage",
    ),
    "down at until": (SHOP.steps(*BOTH_DOWN).having(until="10min"), False, "unchecked-outage"),
    "until in a failover": (SHOP.steps(CRASH).having(until="5s"), None, "unchecked-outage"),
    "refused": (SHOP.steps(REFUSED), False, "rejected"),
    "must fail": (SHOP.steps(REFUSED | {"fails": True}), True, ""),
    "accepted": (SHOP.steps(REFUSED).having(accept_warnings=["rejected"]), True, ""),
    "refused after an unknown command": (SHOP.steps(UNKNOWN, REFUSED), None, "rejected"),
    "down after an unknown command": (SHOP.steps(UNKNOWN, *BOTH_DOWN), None, ""),
    "loss after a sentence": (SHOP.steps(TICKET, START), None, "unchecked-loss"),
    "idle fault": (SHOP.steps(fault("boot", "A")), None, "ineffective-fault"),
    "sometimes idle": (
        SHOP.steps(fault("crash", "B", at="1min"), fault("boot", "B", at={"between": ["1s", "3min"]})),
        True,
        "ineffective-fault",
    ),
    "hang without a start": (SHOP.steps(HANG), None, "ineffective-fault"),
    "hang of a start": (SHOP.steps(HANG | {"for": "1min"}, CRASH | {"at": "1s"}), True, ""),
    "ignored setting": (MAJORITY.cluster(timing={"witness_check": "1s"}).steps(MOVE), True, "ignored-setting"),
    "unsimulated, role stays": (GROUP.steps(MOVE), True, "ignored-setting"),
    "unsimulated, role moves": (GROUP.steps("Move-ClusterGroup Pay -Node B"), None, "ignored-setting"),
    "advice": (SHOP.cluster(properties={"SameSubnetThreshold": 200}).steps(MOVE), True, "risky-setting"),
    "slow start, no expectation": (SLOW.steps(*LATE_EDIT), None, "unmeasured-duration"),
    "slow start, check in a step": (
        SLOW.steps(*LATE_EDIT, {"at": "5min", "expect": PORT}),
        None,
        "unmeasured-duration",
    ),
}


@pytest.mark.parametrize(("draft", "passed", "code"), ROWS.values(), ids=ROWS)
def test_a_finding_has_its_weight(draft, passed, code):
    scenario = draft.load()
    run = failsim.run(scenario)
    checked = failsim.check(scenario)
    assert (run.passed, checked.passed, bool(run), bool(checked)) == (passed, passed, *[passed is True] * 2)
    assert {note.code for note in run.all_warnings} == ({code} if code else set())
    assert failsim.Verdict(from_lines(to_lines(run.history))).passed is passed


@pytest.mark.parametrize("expect", [{}, {"expect": {"changes": "survive"}}])
@pytest.mark.parametrize("second", ["steps", "may"])
def test_a_test_for_each_role_must_not_leave_its_role_down(second, expect):
    sections = {"steps": list(BOTH_DOWN)} if second == "steps" else {"steps": [CRASH], "may": [BOTH_DOWN[1]]}
    (scenario,) = failsim.variants(text=SHOP.having(for_each="role", **sections, **expect).to_yaml())
    run = failsim.run(scenario)
    assert (run.passed, [note.code for note in run.failing_warnings]) == (False, ["unchecked-outage"])


def test_a_note_fails_only_a_strict_result():
    scenario = ROWS["advice"][0].load()
    assert (failsim.run(scenario, strict=True).passed, failsim.check(scenario, strict=True).passed) == (False, False)


def test_a_saved_history_keeps_the_doubt_about_an_assumption():
    run = failsim.run(shop(quorum=None).steps(fault("crash", "B", at="1s"), fault("crash", "A", for_="1min")).load())
    saved = failsim.Verdict(from_lines(to_lines(run.history)))
    assert (saved.passed, saved.reasons) == (run.passed, run.reasons)


@pytest.mark.parametrize(
    ("sections", "count"),
    [
        ({}, 1),
        ({"accept_warnings": ["ignored-setting"]}, 0),
        ({"recorded": True}, 0),
        ({"matrix": {"release": [2022]}}, 0),
    ],
)
def test_a_fault_without_a_target_is_an_error(sections, count):
    errors = list_errors(failsim.variants, text=MAJORITY.steps(fault("witness-offline")).having(**sections).to_yaml())
    assert ["cannot occur while the quorum model is NodeMajority" in error for error in errors] == [True] * count


def test_a_pinned_choice_that_no_run_applies_is_inconclusive():
    scenario = SHOP.steps(edit()).having(choices={"checkpoint_save/Til/00000001/1": "1s"}).load()
    assert (failsim.run(scenario).passed, failsim.check(scenario).passed) == (None, None)


def test_a_review_is_true_only_if_it_meets_a_requirement():
    (review,) = failsim.survive(SHOP.load())
    assert (review.passed, bool(review)) == (None, False)
