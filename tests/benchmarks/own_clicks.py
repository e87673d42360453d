"""The CPU time of a click in `failsim play CLUSTER`, relative to a plain run of the scenario that results from it.

Usage: python -m tests.benchmarks.own_clicks CLUSTER
"""

import json
import sys
from itertools import cycle, islice
from pathlib import Path
from tempfile import TemporaryDirectory

import failsim
from failsim.playground.worker import reply
from tests.benchmarks.cpu_time import time_call
from tests.playground.own_player import Player, copy_cluster
from tests.support.runs import run_once

MEASURED = (1, 5, 15)
REPEATS = 3


def list_actions(picture, count):
    """Crash, boot, drain and resume each node in turn, and then move a role to it."""
    role = picture["roles"][-1]["name"]
    rounds = (
        [
            *({"do": verb, "node": node["name"]} for verb in ("crash", "boot", "drain", "resume")),
            {"do": "move", "role": role, "node": node["name"]},
        ]
        for node in cycle(picture["nodes"])
    )
    return list(islice((action for actions in rounds for action in actions), count))


def measure(cluster, clicks=MEASURED):
    """Yield for each click its number and its seconds, and the seconds of a run with and without loading the file."""
    player = Player(cluster)
    actions = list_actions(player.picture, max(clicks))
    for number in clicks:
        player.actions = actions[:number]
        path, request = player.download(), json.dumps({"kind": "own", "actions": player.actions})
        loaded, lines, times = failsim.load(path), [], []
        for _ in range(REPEATS):
            player.ask("own", actions[: number - 1])
            click = time_call(reply, request, lines.append, None, player.game)
            times.append((click, time_call(run_plainly, path), time_call(run_plainly, loaded)))
        assert all("frames" in json.loads(line)["response"] for line in lines)
        yield number, *map(min, zip(*times, strict=True))


def run_plainly(scenario):
    assert run_once(scenario).passed


if __name__ == "__main__":
    with TemporaryDirectory() as folder:
        for number, click, run, loaded in measure(copy_cluster(Path(sys.argv[1]), Path(folder))):
            print(f"action {number}: click {click:.3f} s, run {run:.3f} s, ratio {click / run:.2f}", end=" ")
            print(f"({click / loaded:.2f} if the scenario is already loaded)")
