"""The cost of a `Program`'s sleeps: against a generator's, and for ten times the simulated time.

Run `python -m tests.benchmarks.program_sleeps`. Each time is the median CPU time of nine, of all threads.
"""

import time
from pathlib import Path
from statistics import median
from tempfile import TemporaryDirectory

import failsim
from tests.harness.random_simulations import make_cluster

LOOP = """
import time
while True:
    time.sleep(1)
"""


def generator(process):
    while True:
        yield process.sleep("1s")


def measure(application, seconds):
    started = time.process_time()
    sim = failsim.Simulation(make_cluster(3), applications={"Orders": application})
    sim.advance(f"{seconds}s")
    result = sim.result()
    assert result.passed
    assert not result.tracebacks
    sim.close()
    return time.process_time() - started


def main(sleeps=5000):
    with TemporaryDirectory() as folder:
        script = Path(folder, "loop.py")
        script.write_text(LOOP, encoding="utf-8")
        program = failsim.Program(script)
        # The cases take turns, so that a change in the computer's load affects them alike.
        cases = (program, sleeps), (program, sleeps // 10), (generator, sleeps)
        rounds = [[measure(*case) for case in cases] for _ in range(9)]
    whole, tenth, baseline = map(median, zip(*rounds, strict=True))
    print(f"A sleep: {whole / sleeps * 1e6:.0f} microseconds, {whole / baseline:.1f} times a generator's (at most 5)")
    print(f"Ten times the simulated time: {whole / tenth:.1f} times as much (at most 12)")


if __name__ == "__main__":
    main()
