"""Random simulations, to compare each with its export."""

import random
from contextlib import suppress

from msgspec.structs import replace

import failsim
from failsim import winreg
from failsim.commands.requests import CreateKey, DeleteKey, DeleteValue, SetValue, Target
from failsim.harness.findings import select_deciding
from failsim.registry import KeyPath, Value
from tests.support.runs import run_once

SUBKEY = r"SOFTWARE\Contoso\Orders"
KEY = rf"HKLM\{SUBKEY}"
NAMES = ("Port", "Jobs", "", 'a "b" %c% $d', "line\nbreak", "(default)", "\u00e9\u4e2d\ud800", "back\\slash\\")
VALUES = (
    Value.dword(7),
    Value.qword(7),
    Value.sz(""),
    Value.sz("1"),
    Value.expand_sz("%X%"),
    Value.multi_sz(["a", "b"]),
)
VALUES += (Value.none(), Value(1, b"odd"), Value(4, b"x"), Value(7, b"\0\0\0\0a\0"), Value(0x1234, b"\xff"))


def make_cluster(nodes=2, release=2022):
    cluster = {
        "release": release,
        "nodes": [f"NODE{number}" for number in range(1, nodes + 1)],
        "quorum": {"model": "NodeAndFileShareMajority", "witness": r"\\FILES\Witness"},
        "groups": {"Orders": {"resources": {"Orders": {"checkpoints": [SUBKEY]}}}},
    }
    if release is None:
        del cluster["release"], cluster["quorum"]
        cluster["profile"] = "nt4"
    return {"cluster": cluster, "registry": {"all": {KEY: {"Port": 80, "Jobs": 0}}}}


def make_request(rng, nodes):
    target = Target(KeyPath.parse(SUBKEY + rng.choice(("", "", r"\Sub"))), rng.choice((None, None, None, *nodes)))
    name = rng.choice(NAMES)
    sets = [SetValue(target, name, rng.choice(VALUES))] * 4
    return rng.choice([*sets, DeleteValue(target, name), CreateKey(target), DeleteKey(Target(target.key / "Sub"))])


def write(name, number):
    with winreg.CreateKey(winreg.HKEY_LOCAL_MACHINE, SUBKEY) as key:
        winreg.SetValueEx(key, name, 0, winreg.REG_DWORD, number)


def make_application(rng):
    """A service that counts jobs, may raise, and takes a while to save its settings when it stops."""
    period, stop_time = rng.choice(("1s", "10s", "1min")), rng.choice(("1ms", "1s", "20s", "5min"))
    last_job = rng.choice((3, 20))

    def application(process):
        write("Jobs", 0)
        try:
            for job in range(last_job):
                yield process.sleep(period)
                write("Jobs", job)
            if last_job == 3:
                raise RuntimeError("out of jobs")
            yield process.sleep("30d")
        except failsim.Stopping:
            yield process.sleep(stop_time)
            write("Port", 80)

    return application


def act(sim, rng):
    """Take one random step."""
    node, other = rng.sample(sim.nodes, 2)
    wait = rng.random() < 0.7
    commands = (
        *("Stop-ClusterResource Orders", "Start-ClusterResource Orders", f"Move-ClusterGroup Orders -Node {other}"),
        *(f"Suspend-ClusterNode {other} -Drain", f"Resume-ClusterNode {other}", "cluster res Orders /online"),
        *(f"Stop-ClusterNode {other}", f"Start-ClusterNode {other}"),
    )
    match rng.randrange(12):
        case 0 | 1:
            sim.do(rng.choice(commands), on=rng.choice((node, None)), wait=wait)
        case 2:
            sim.do(rf"reg add {KEY} /v Port /t REG_DWORD /d {rng.randrange(99)} /f", on={"owner_of": "Orders"})
        case 3:
            sim.script(f"Stop-ClusterResource Orders\nSet-ItemProperty HKLM:\\{SUBKEY} Port 1", on=node, wait=wait)
        case 4:
            with suppress(OSError, failsim.SimulationError), sim.on(node):  # the node may be down
                write("Port", rng.randrange(99))
        case 5:
            sim._session.request(node, make_request(rng, sim.nodes), label=rng.choice(("edit", None)))
        case 6:
            kind = rng.choice(("crash", "freeze", "stop-service"))
            sim.fault(kind, node=node, for_=rng.choice((None, "1s", "20s", {"between": ["5s", "2min"]})))
        case 7:
            sim.fault(rng.choice(("boot", "thaw", "start-service")), node=node)
        case 8:
            faults = (("partition", {"between": [[node], [other]]}), ("heal", {}), ("fail", {"resource": "Orders"}))
            kind, parameters = rng.choice(faults)
            sim.fault(kind, **parameters)
        case 9:
            sim.advance_until(lambda end=sim.now + 30_000_000: sim.role("Orders").online or sim.now >= end)
        case _:
            sim.advance(rng.choice(("1ms", "100ms", "1s", "5s", "10s", "1min", "10min")))


def simulate(number):
    rng = random.Random(number)
    cluster = make_cluster(rng.choice((2, 2, 3, 4)), rng.choice((2022, 2022, 2012, None)))
    applications = rng.choice(({}, {"Orders": make_application(rng)}))
    sim = failsim.Simulation(cluster, rng.choice((None, number)), applications=applications)
    for _ in range(rng.randrange(1, 20)):
        try:
            act(sim, rng)
        except failsim.SimulationError as error:
            if "Start-ClusterNode" not in str(error):  # it waits forever for a node that reaches only some members
                raise
    return sim


def assert_export_is_equal(sim):
    live, exported = sim.result(), run_once(failsim.loads(sim.to_yaml()))
    assert exported.fates == live.fates
    assert exported.outages == live.outages
    assert_same_history(exported, live)
    assert exported.diverged is None


def assert_same_history(exported, live):
    """An export has the applications' findings among its problems, and so words their failures differently."""
    findings = tuple(note.message for note in select_deciding(live.application_warnings))
    end = live.history[-1]
    assert exported.history[1:] == (*live.history[1:-1], replace(end, problems=end.problems + findings))
    failures = live.failures, exported.held_to(live.standard).failures
    own, repeated = ([line for line in each if not line.endswith(findings)] for each in failures)
    assert own == repeated
    assert not findings or (exported.passed, bool(live)) == (False, False)


def check_seed(seed):
    assert_export_is_equal(simulate(seed))
