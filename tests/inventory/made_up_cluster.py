"""Write the example `made-up-cluster` by running the collector against a simulated cluster.

Run `python -m tests.inventory.made_up_cluster` after a change to the collector's format.
"""

import json
import shutil
from pathlib import Path
from tempfile import TemporaryDirectory

import failsim
from failsim.simulated.run import start_run
from tests.inventory.standins import START, Collector
from tests.library import ROOT

FOLDER = ROOT / "scenarios" / "made-up-cluster"
NOTE = "A made-up cluster in the collector's format, for audit, import and survive"
STORY = r"""
scenario: After two moves, an administrator changes the port on the passive node
cluster:
  name: MADE-UP
  release: 2022
  timing: {heartbeats_missed: 10}
  nodes: [NODE1, NODE2]
  quorum: {model: CloudWitness, witness: madeupwitness}
  groups:
    Billing:
      owner: NODE1
      resources:
        Billing Address: {type: IP Address}
        Invoicer:
          type: Generic Service
          depends_on: [Billing Address]
          checkpoints: ['SOFTWARE\Contoso\Invoicer']
registry:
  all:
    HKLM\SOFTWARE\Contoso\Invoicer: {Port: 8080, LogLevel: Warning}
steps:
  - {at: 10min, do: Move-ClusterGroup Billing -Node NODE2}
  - {at: 30min, do: Move-ClusterGroup Billing -Node NODE1}
  - {at: 50min, on: NODE2, do: 'Set-ItemProperty HKLM:\SOFTWARE\Contoso\Invoicer -Name Port -Value 8443'}
"""

MOVES = [(600, "NODE1", "NODE2", 4.2, 21.4), (1800, "NODE2", "NODE1", 6.8, 38.9)]
"""The second, source and target of each move, and the seconds that Invoicer takes to stop and to start."""


class LoggedCollector(Collector):
    """Logs the moves with the states of a real cluster, which are finer than those of the simulation."""

    def _replay(self, history, *, renews):
        super()._replay(history, renews=renews)
        self.log = {node: [] for node in self.log}
        for second, source, target, stop, start in MOVES:
            now = START + second * 10**7
            for delay, node, resource, state in [
                (0, source, "Billing Address", "WaitingToGoOffline"),
                (0, source, "Invoicer", "OfflineCallIssued"),
                (0, source, "Invoicer", "OfflinePending"),
                (stop, source, "Invoicer", "Offline"),
                (0, source, "Billing Address", "OfflineCallIssued"),
                (0.1, source, "Billing Address", "Offline"),
                (0.2, target, "Invoicer", "WaitingToComeOnline"),
                (0, target, "Billing Address", "OnlineCallIssued"),
                (0, target, "Billing Address", "OnlinePending"),
                (3, target, "Billing Address", "Online"),
                (0, target, "Invoicer", "OnlineCallIssued"),
                (0, target, "Invoicer", "OnlinePending"),
                (start, target, "Invoicer", "Online"),
            ]:
                now += round(delay * 10**7)
                self.log[node].append((now, resource, state))


def write(folder: Path) -> None:
    run = start_run(failsim.loads(STORY))
    with TemporaryDirectory() as keys:
        Path(keys, "mask.key").write_text("The made-up key of a made-up cluster")
        LoggedCollector(run, run.finish(), folder, KeyFile=str(Path(keys, "mask.key")))
    manifest = folder / "cluster.json"
    about = {"note": NOTE, **json.loads(manifest.read_bytes()), "collected": "2026-01-01T01:00:00Z"}
    manifest.write_text(json.dumps(about, indent=2) + "\n", encoding="utf-8", newline="\n")


if __name__ == "__main__":
    shutil.rmtree(FOLDER, ignore_errors=True)
    write(FOLDER)
