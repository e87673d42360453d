"""Every printed fix for a lost edit keeps that edit, and meets the file's other expectations.

A scenario has three to eight steps, each with its own time. `follow` reads the fix as a user would.
It shares no code with the adviser. `python -m tests.laws.claims.test_fixes FIRST COUNT` checks other seeds.
"""

import re
import sys
from collections import Counter
from random import Random

import pytest

from failsim.explore.maps.picture import draw_phases
from failsim.explore.runs.job import Job
from failsim.history.timeline import ONLINE
from tests.support.builder import do, fault, nodes
from tests.support.runs import run_once

KEY, LOGS = r"SOFTWARE\Acme\Shop", r"SOFTWARE\Acme\Logs"  # no checkpoint covers LOGS
BACKUP = rf"reg export HKLM\{KEY} C:\backup.reg /y"
SURVIVES = ["kept", "superseded"]

BEFORE = re.compile(
    r"make (the change|this change and the earlier ones, in the same order,) "
    r"before (.+?)(?: \(step (\d+)\))?, (?:while|and on (\w+),)"
)
ON_OWNER = re.compile(r"make the change on (\w+), which owns")
WAIT = re.compile(r"wait until (\w+) is online on (?:(\w+)|the owner node|a node other than \w+),")
AWAIT_SAVE = re.compile(r"wait until the cluster has saved the change, which takes ([\d.]+) s")


def generate(random):
    """Return a cluster and its steps. The times are in seconds, and each edit has its own label and data."""
    names = "ABC"[: random.choice([2, 2, 3])]
    cluster = nodes(*names, release=random.choice([2012, 2016, 2022])).checkpoint("Shop", "Till", KEY, Port=0, Size=0)
    cluster = cluster.key(LOGS, Port=0, Size=0)
    if random.random() < 0.5:
        cluster = cluster.resource("Shop", "Web", depends_on=["Till"])

    steps = []
    at = 0
    count = random.randint(3, 8)
    edits = {random.randrange(1, count), *(number for number in range(count) if random.random() < 0.25)}
    for number in range(count):
        node = random.choice(names)
        if number in edits:
            key = LOGS if random.random() < 0.1 else KEY
            command = rf"Set-ItemProperty HKLM:\{key} {random.choice(['Port', 'Port', 'Size'])} {number + 1}"
            step = do(command, on=node, as_=f"edit{number}")
        else:
            step = random.choice(
                [
                    do("Stop-ClusterGroup Shop"),
                    do("Stop-ClusterResource Till"),
                    do("Start-ClusterGroup Shop"),
                    do("Start-ClusterGroup Shop"),
                    do("Move-ClusterGroup Shop"),
                    do(BACKUP, on=node),
                    fault("crash", node, for_="40s"),
                    fault("fail", resource="Till"),
                ]
            )
        follows_closely = number and ("fault" in step or number in edits) and random.random() < 0.25
        at += random.choice([0.1, 3]) if follows_closely else 150
        steps.append(step | {"at": at})
    return cluster, steps


def load(cluster, steps, expect):
    def format_time(at):
        return {"between": list(map(format_time, at))} if isinstance(at, tuple) else f"{at:.3f}s"

    timed = (step | {"at": format_time(step["at"])} for step in steps)
    return cluster.steps(*timed).having(expect=expect).load()


def describe(run, label):
    """Return expectations that the edit with this label survives, and that everything else is as good as in the run."""
    kept = {write.label: SURVIVES for write in run.writes if write.survives}
    downtime = sum(outage.length for outage in run.outages.get("Shop", ()))
    is_online = all(resource["state"] == ONLINE for resource in run.resources.values())
    role = {"online": True, "max_downtime": f"{downtime // 1_000_000 + 2}s"}
    return {"writes": kept | {label: SURVIVES}} | ({"roles": {"Shop": role}} if is_online else {})


def follow(fix, steps, index, run):
    """Return the kind of the fix, and the steps after a user has followed it for the edit at this index."""
    steps = [dict(step) for step in steps]
    edit = steps[index]
    if found := BEFORE.search(fix):
        number = int(found[3] or [step.get("do") for step in steps].index(found[2]) + 1)
        start = steps[number - 1]["at"]
        crossed = sorted((step for step in steps if start <= step["at"] < edit["at"]), key=lambda step: step["at"])
        assert not any("fault" in step or step["do"] == BACKUP for step in crossed)
        not_kept = {write.label for write in run.writes if write.fate not in ("kept", "unprotected")}
        earlier = [] if found[1] == "the change" else [step for step in crossed if step.get("as") in not_kept]
        for position, step in enumerate(reversed([*earlier, edit]), 1):
            step.update(at=start - position, on=found[4] or step["on"])
        return "another order", steps
    if found := ON_OWNER.search(fix):
        edit["on"] = found[1]
        return "on the owner", steps
    if found := WAIT.search(fix):
        later = (each for each in run.reading.list_changes({found[1]}) if each.at / 1e6 >= edit["at"])
        start = next(each for each in later if each.state == ONLINE and found[2] in (None, each.node))
        edit.update(at=start.at / 1e6 + 0.001, on=start.node)
        return "a wait", steps
    if found := AWAIT_SAVE.search(fix):
        for step in steps[index + 1 :]:
            step["at"] += float(found[1])
        return "a wait for the save", steps
    return "an instruction", None


def type_commands(write, steps, index):
    """Return the steps with the suggested commands, which follow an unprotected edit and replace any other."""
    edit = steps[index]
    own = [edit["do"]] if write.fate == "unprotected" else []
    typed = edit | {"do": [*own, *write.advice], "on": write.advised.node or edit["on"]}
    if not (own or write.advised.node):  # they name their nodes, so they need not run on one that crashes meanwhile
        del typed["on"]
    return [*steps[:index], typed, *steps[index + 1 :]]


def list_last_data(run):
    return {(write.key, write.value): write.event.data for write in run.writes}


def assert_fixed(cluster, steps, expect, run, label):
    """`run`: the one without the fix."""
    fixed = run_once(load(cluster, steps, expect))
    own = [write for write in fixed.writes if write.label == label]
    assert {write.survives for write in own} == {True}, f"{label} is not kept in {steps}"
    assert not {each.key for each in fixed.failed} - {each.key for each in run.failed}, f"a new failure in {steps}"
    assert list_last_data(fixed) == list_last_data(run), f"two edits are swapped in {steps}"


def check_edit(cluster, steps, index, expect):
    label = steps[index]["as"]
    run = run_once(load(cluster, steps, expect))
    (write,) = run.writes[label]
    kind, changed = follow(write.advised.fix, steps, index, run)
    if changed:
        assert_fixed(cluster, changed, expect, run, label)
    if write.advised.fix:
        yield kind
    if write.advice:
        assert write.advised.tried
        assert_fixed(cluster, type_commands(write, steps, index), expect, run, label)
        yield "commands"
    elif not write.advised.fix:
        yield "no fix"


def check_range(cluster, steps, index, expect):
    """The edit gets a range around its time. The user follows the picture's fix for the example of the loss."""
    edit = steps[index]
    ranged = [*steps[:index], edit | {"at": (edit["at"] - 100, edit["at"] + 200)}, *steps[index + 1 :]]
    drawn = draw_phases(Job(load(cluster, ranged, expect)))
    if drawn and drawn.picture.fix:
        run = drawn.example.verdict()
        (write,) = run.writes[edit["as"]]
        ranged[index] = edit | {"at": write.at / 1e6}
        kind, changed = follow(drawn.picture.fix, ranged, index, run)
        if changed:
            assert_fixed(cluster, changed, expect, run, edit["as"])
        yield f"{kind}, for a range"


def check_seed(seed):
    random = Random(seed)
    cluster, steps = generate(random)
    run = run_once(load(cluster, steps, {}))
    counts = Counter()
    losses = [write for write in run.writes if write.fate in ("lost", "stranded", "unprotected")]
    for write in losses:
        counts.update(check_edit(cluster, steps, write.step - 1, describe(run, write.label)))
    if losses and random.random() < 0.3:
        counts.update(check_range(cluster, steps, losses[-1].step - 1, describe(run, losses[-1].label)))
    return counts


@pytest.mark.slow
def test_a_fix_keeps_the_edit_and_meets_the_other_expectations():
    counts = sum(map(check_seed, range(50)), Counter())
    assert counts.keys() >= {"another order", "on the owner", "a wait", "commands", "another order, for a range"}


@pytest.mark.parametrize("seed", [31, 45])
def test_commands_that_delay_an_edit_do_not_let_the_next_one_overtake_it(seed):
    assert check_seed(seed)


def test_a_planted_fix_that_does_not_help_is_caught():
    cluster = nodes("A", "B", release=2022).checkpoint("Shop", "Till", KEY, Port=0)
    edit = do(rf"Set-ItemProperty HKLM:\{KEY} Port 1", at=150, on="A", as_="edit")
    steps = [do("Stop-ClusterGroup Shop", at=50), edit, do("Start-ClusterGroup Shop", at=300)]
    expect = {"writes": {"edit": SURVIVES}}
    run = run_once(load(cluster, steps, expect))
    _, changed = follow("make the change on B, which owns Shop at that time", steps, 1, run)
    with pytest.raises(AssertionError, match="edit is not kept"):
        assert_fixed(cluster, changed, expect, run, "edit")


if __name__ == "__main__":
    first, count = map(int, sys.argv[1:])
    total = Counter()
    for seed in range(first, first + count):
        try:
            total += check_seed(seed) + Counter(seeds=1)
        except AssertionError as error:
            print(f"seed {seed}: {error}", flush=True)
            total["failed seeds"] += 1
    print(dict(total))
