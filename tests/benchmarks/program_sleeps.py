"""The cost of a `Program`'s sleeps: against a generator's, and for ten times the simulated time.

Run `python -m tests.benchmarks.program_sleeps`. Each time is the least CPU time of five, of all threads together.
"""

from pathlib import Path
from tempfile import TemporaryDirectory

import failsim
from tests.benchmarks.harness_steps import measure
from tests.harness.random_simulations import make_cluster

LOOP = """
import time
while True:
    time.sleep(1)
"""


def generator(process):
    while True:
        yield process.sleep("1s")


def simulate(application, seconds):
    sim = failsim.Simulation(make_cluster(3), applications={"Orders": application})
    sim.advance(f"{seconds}s")
    result = sim.result()
    assert result.passed
    assert not result.tracebacks
    sim.close()


def main(sleeps=20_000):
    with TemporaryDirectory() as folder:
        script = Path(folder, "loop.py")
        script.write_text(LOOP, encoding="utf-8")
        program = failsim.Program(script)
        whole = measure(lambda: simulate(program, sleeps))
        tenth = measure(lambda: simulate(program, sleeps // 10), 10)
    baseline = measure(lambda: simulate(generator, sleeps))
    print(f"A sleep: {whole / sleeps * 1e6:.0f} microseconds, {whole / baseline:.1f} times a generator's (at most 5)")
    print(f"Ten times the simulated time: {whole / tenth:.1f} times as much (at most 12)")


if __name__ == "__main__":
    main()
