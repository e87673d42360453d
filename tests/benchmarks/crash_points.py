"""`failsim.crashes`, and hand-written simulations of the same crashes."""

import gc
import sys

import failsim
from tests.harness.random_simulations import KEY, SUBKEY, make_cluster

# With a number as its argument, the program stops working after that many writes.
SCRIPT = rf"""
import sys, time, winreg
key = winreg.CreateKey(winreg.HKEY_LOCAL_MACHINE, r"{SUBKEY}")
for jobs in range(1, 1000):
    time.sleep(60)
    winreg.SetValueEx(key, "Jobs", 0, winreg.REG_DWORD, jobs)
    if sys.argv[1:] == [str(jobs)]:
        time.sleep(1e6)
"""


def _get_outcome(sim):
    owner = sim.role("Orders").owner
    return sim.now, owner, sim.registry(owner)[KEY]["Jobs"]


def _crashes(script, writes):
    applications = {"Orders": failsim.Program(script)}
    options = {"during": f"{writes}min", "sample": 3 * writes, "recovery": None}  # one crash each, as by hand
    return failsim.crashes(make_cluster(), applications=applications, **options)


def with_crashes(script, writes):
    return [_get_outcome(sim) for sim in _crashes(script, writes)]


def by_hand(script, writes):
    return [_crash(script, jobs, fault) for jobs in range(1, writes + 1) for fault in ("kill", "unsaved", "saved")]


def _crash(script, jobs, fault):
    sim = failsim.Simulation(make_cluster(), applications={"Orders": failsim.Program(script, arguments=[str(jobs)])})
    sim.advance(f"{jobs}min")
    if fault == "saved":
        sim.advance_until(lambda: sim.checkpoints("Orders")[KEY]["Jobs"] == jobs)
    if fault == "kill":
        sim.fault("fail", resource="Orders")
    else:
        sim.fault("crash", node="NODE1")
    sim.advance_until(lambda: sim.role("Orders").online)
    sim.close()
    return _get_outcome(sim)


def count_blocks(script, writes, calls):
    """Return Python's allocated memory blocks at the last point of each call, while its loop still runs.

    A later write has a longer history, so only equal points can be compared.
    """
    blocks = []
    for _ in range(calls):
        for number, _sim in enumerate(_crashes(script, writes), 1):
            if number == 3 * writes:
                gc.collect()
                blocks.append(sys.getallocatedblocks())
    return blocks
