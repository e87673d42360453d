"""Plays with a cluster file through the playground's protocol, as the page does."""

import json
import os
import random
import shutil
from pathlib import Path

import msgspec

import failsim
from failsim.playground.own_game import OwnGame
from failsim.playground.protocol import answer
from tests.library import ROOT
from tests.support.runs import run_once

EXAMPLES = Path(__file__).with_name("clusters")
TWO_SITES, SQL_INSTANCE = EXAMPLES / "two-sites.yaml", EXAMPLES / "sql-instance.yaml"
COLLECTED = ROOT / "scenarios" / "made-up-cluster"


def list_clusters():
    """Return the examples, and the files in the folder that `FAILSIM_CLUSTERS` names."""
    folders = filter(None, (EXAMPLES, os.environ.get("FAILSIM_CLUSTERS")))
    return [path for folder in folders for path in sorted(Path(folder).glob("*.yaml"))]


def copy_cluster(path, folder):
    return Path((shutil.copytree if path.is_dir() else shutil.copy)(path, folder / path.name))


def run_as_played(path):
    """Run a download with the shortest times, as the game does."""
    return run_once(msgspec.structs.replace(failsim.load(path), has_longest_times=False))


class Player:
    def __init__(self, cluster):
        self.game = OwnGame(str(cluster))
        level = json.loads(msgspec.json.encode(self.game.describe()))
        self.menu, self.actions, self.responses = level["own"], [], [level["first"]]

    def ask(self, kind, actions=()):
        return json.loads(answer(json.dumps({"kind": kind, "actions": actions}), print, game=self.game))

    def do(self, verb, **fields):
        """Return the response. As on the page, an action that gets an error is dropped."""
        action = {"do": verb, **fields}
        response = self.ask("own", [*self.actions, action])
        if "error" not in response:
            self.actions.append(action)
            self.responses.append(response)
        return response

    def undo(self):
        del self.actions[-1], self.responses[-1]

    @property
    def picture(self):
        return self.responses[-1]["frames"][-1]["picture"]

    def list_shown(self, field, event=None):
        frames = (frame for response in self.responses for frame in response["frames"])
        return [frame.get(field, "") for frame in frames if event in (None, frame["event"])]

    def download(self):
        """Save the scenario beside the cluster file, and return its path."""
        response = self.ask("download", self.actions)
        assert response.get("problem") == "", response
        path = self.game.path.with_name(response["file"])
        path.write_text(response["scenario"], encoding="utf-8")
        return path

    def choose(self, rng: random.Random):
        """Return one of the actions that the page offers now. Repairs are likely, so that the cluster stays alive."""
        menu, nodes = self.menu, self.picture["nodes"]
        node, role = rng.choice(nodes)["name"], rng.choice(self.picture["roles"])
        running = [each["name"] for each in nodes if each["state"] != "off"]

        def last(verbs, target):
            same = (each["do"] for each in reversed(self.actions) if {**each, "do": ""} == {**target, "do": ""})
            return next((verb for verb in same if verb in verbs), verbs[1])

        offers = [
            {"do": "move", "role": role["name"], "node": node},
            {"do": "drain" if menu["drains"] else "pause", "node": node},
        ]
        offers += [{"do": "stop" if role["state"] == "online" else "start", "role": role["name"]}]
        offers += 3 * [{"do": "boot", "node": each["name"]} for each in nodes if each["state"] == "off"]
        offers += 2 * [{"do": "resume", "node": each["name"]} for each in nodes if each["state"] == "paused"]
        if running:
            on = rng.choice(running)
            text = rng.choice(
                [
                    "Get-ClusterGroup",
                    "Restart-Computer -Force",
                    "net stop clussvc",
                    r"reg add HKLM\SOFTWARE\Notes /v A /d 1 /f",
                ]
            )
            offers += [{"do": "crash", "node": on}, {"do": "command", "node": on, "text": text}]
            for setting in rng.choices(menu["settings"], k=3) if menu["settings"] else ():
                offers.append({"do": "set", "node": on, "setting": setting | {"data": str(rng.randrange(1, 9999))}})

        cables = [{"node": each["name"]} for each in nodes] + [{"network": name} for name in menu["networks"]]
        cables += [{"site": name} for name in menu["sites"] if len(menu["sites"]) > 1]
        pulled = [cable for cable in cables if last(("unplug", "reconnect"), cable) == "unplug"]
        offers += 2 * [{"do": "reconnect", **cable} for cable in pulled]
        offers += [{"do": "unplug", **cable} for cable in rng.sample(cables, 2) if cable not in pulled]
        if menu["sites"]:
            offers.append({"do": rng.choice(["crash", "boot"]), "site": rng.choice(menu["sites"])})
        if menu["has_witness"]:
            verbs = "witness-offline", "witness-online"
            offers.append({"do": verbs[last(verbs, {}) == verbs[0]]})
        return rng.choice(offers)

    def play(self, seed, count):
        rng = random.Random(seed)
        while len(self.actions) < count:
            action = self.choose(rng)
            response = self.do(action.pop("do"), **action)
            assert "error" not in response, (self.actions, action, response)
            if rng.random() < 0.1:
                self.undo()
