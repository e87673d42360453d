"""Short cluster database scenarios with their expected events, one per line, with times in seconds.

Two or three nodes N1, N2, N3 host group G, which prefers N1 and contains R with one checkpoint. Setting R's private
property Port is a global update. Detecting a lost node takes 7 s, plus 10 s if it owned the quorum disk.
"""

from __future__ import annotations

import msgspec

import failsim
from failsim.history import events
from failsim.history.events import AnyEvent
from failsim.history.fates import Fate
from failsim.scenario.model import Scenario
from tests.support.runs import run_once


class Story(msgspec.Struct, frozen=True):
    """`steps`: TIME COMMAND or TIME FAULT SUBJECT; `tells`: what happens; `fates`: of the writes, in order."""

    about: str
    steps: tuple[str, ...]
    fates: tuple[str, ...]
    tells: tuple[str, ...] = ()
    timing: str = ""
    nodes: str = "N1, N2"
    until: str = "10min"

    def scenario(self) -> Scenario:
        return failsim.loads(
            f"scenario: {self.about!r}\n"
            f"cluster:\n  nodes: [{self.nodes}]\n  timing: {{{self.timing}}}\n"
            "  groups: {G: {preferred_owners: [N1], resources: {R: {checkpoints: ['SOFTWARE\\R']}}}}\n"
            "registry: {all: {HKLM\\SOFTWARE\\R: {Port: 80}, HKLM\\SOFTWARE\\Q: {Port: 80}}}\n"
            f"steps:\n{''.join(map(_step, self.steps))}"
            f"until: {self.until}\n"
        )


def _step(line: str) -> str:
    at, what = line.split(" ", 1)
    word, _, subject = what.partition(" ")
    match word:
        case "crash" | "boot" | "freeze" | "thaw" | "disk-loss" | "stop-service" | "start-service":
            return f"  - {{at: {at}, fault: {word}, node: {subject}}}\n"
        case "damage":
            return f"  - {{at: {at}, fault: quorum-damage, file: {subject}}}\n"
        case "write-error":
            return f"  - {{at: {at}, fault: quorum-write-error, for: {subject}}}\n"
        case "cut":
            return f"  - {{at: {at}, fault: partition, between: [[N1, N2], [N3]], for: {subject}}}\n"
        case "on":
            node, _, command = subject.partition(" ")
            return f"  - {{at: {at}, on: {node}, do: '{command}'}}\n"
    return f"  - {{at: {at}, do: '{what}'}}\n"


def describe_history(history: tuple[AnyEvent, ...]) -> tuple[str, ...]:
    """The database's events, one per line."""
    return tuple(f"{event.at / 1e6:g} {line}" for event in history if (line := _line(event)) is not None)


def _line(event: AnyEvent) -> str | None:
    match event:
        case events.Write(rejected=True):
            return f"{event.value} refused"
        case events.Write(nodes=tuple(nodes), logged=logged):
            return f"{event.value} in {' '.join(nodes)}{' log' if logged else ''}"
        case events.DatabaseLoaded(sponsor=None):
            return f"{event.node} takes the disk's"
        case events.DatabaseLoaded(sponsor=sponsor):
            return f"{event.node} takes that of {sponsor}"
        case events.DatabaseSaved(trigger=trigger):
            return f"{event.node} checkpoints: {trigger}"
        case events.DatabaseDamaged(file=file):
            return f"{file} damaged"
        case events.CheckpointAdded() | events.CheckpointRemoved():
            verb = "listed" if isinstance(event, events.CheckpointAdded) else "unlisted"
            return f"{event.key} {verb}{' again' if event.loaded else ''}"
        case events.EventLog(event_id=1016 | 1019 | 1080 | 1147 as number):
            return f"event {number}"
        case events.NodeState(state="Down"):
            return f"{event.node} down"
    return None


def fates(scenario: Scenario) -> tuple[str, ...]:
    """The fate of every write of the run, with its cause."""
    return tuple(
        f"{each.fate}{f' by {each.cause}' if each.fate in (Fate.LOST, Fate.STRANDED) else ''}"
        for each in run_once(scenario).writes
    )


PORT = "cluster res R /priv Port=1"
BOTH_LOST = ("20s crash N1", "20s crash N2")

STORIES: dict[str, Story] = {
    "everybody": Story(
        "An update is in the copy of every member (fact 87), and with all of them up no log has it (86)",
        (f"10s {PORT}",),
        ("kept",),
        ("10 Port in N1 N2",),
    ),
    "log saves": Story(
        "A node is down, so the log has the update; the one that missed it forms alone and gets it (84, 86)",
        ("10s crash N2", f"30s {PORT}", "40s crash N1", "70s boot N2"),
        ("kept",),
        ("10 N2 down", "30 Port in N1 log", "40 N1 down", "145 N2 takes the disk's"),
    ),
    "logged in order": Story(
        "Two updates of one value are replayed in their order",
        ("10s crash N2", f"30s {PORT}", "31s cluster res R /priv Port=2", "40s crash N1", "70s boot N2"),
        ("superseded", "kept"),
        (
            "10 N2 down",
            "30 Port in N1 log",
            "31 Port in N1 log",
            "40 N1 down",
            "145 N2 takes the disk's",
        ),
    ),
    "outdated start": Story(
        "No checkpoint since the update, both nodes lose power, and the cluster comes back in the old state (88)",
        (f"10s {PORT}", *BOTH_LOST, "30s boot N1"),
        ("lost by unsaved",),
        ("10 Port in N1 N2", "20 N1 down", "20 N2 down", "105 N1 takes the disk's"),
    ),
    "checkpoint when a node goes": Story(
        "One node goes first, so a checkpoint is taken (85) before the other loses power",
        (f"10s {PORT}", "20s crash N2", "40s crash N1", "60s boot N2"),
        ("kept",),
        ("10 Port in N1 N2", "20 N2 down", "26.4 N1 checkpoints: node-down", "40 N1 down"),
    ),
    "too soon": Story(
        "The owner dies before anybody has missed the first: nothing took a checkpoint (85)",
        ("10s crash N2", f"12s {PORT}", "14s crash N1", "30s boot N2"),
        ("stranded by unsaved",),
        ("10 N2 down", "12 Port in N1", "14 N1 down"),
    ),
    "interval": Story(
        "A checkpoint is taken every CheckpointInterval (85)",
        (f"10s {PORT}", "20s cluster res R /priv Size=1", "150s crash N1", "150s crash N2", "160s boot N2"),
        ("kept", "kept"),
        (
            "10 Port in N1 N2",
            "20 Size in N1 N2",
            "120 N1 checkpoints: interval",
            "150 N1 down",
            "150 N2 down",
        ),
        timing="database_checkpoint: 2min",
    ),
    "log full": Story(
        "A log that has reached its size is begun anew with a checkpoint (85, 91)",
        ("10s crash N2", f"30s {PORT}", "31s cluster res R /priv Size=1", "40s crash N1", "70s boot N2"),
        ("kept", "kept"),
        (
            "10 N2 down",
            "30 Port in N1 log",
            "31 Size in N1 log",
            "40 N1 down",
            "145 N2 takes the disk's",
        ),
        timing="quorum_log_size: 300",
    ),
    "joiner": Story(
        "Who joins takes its sponsor's database (83)",
        ("10s crash N2", f"30s {PORT}", "40s boot N2"),
        ("kept",),
        ("10 N2 down", "30 Port in N1 log", "105 N2 takes that of N1"),
    ),
    "log damaged": Story(
        "A log that does not read: the cluster is formed from CLUSDB, even if that is older (84)",
        ("10s crash N2", f"30s {PORT}", "40s crash N1", "50s damage quolog.log", "60s boot N2", "200s boot N1"),
        ("lost by checkpoint-damaged",),
        (
            "10 N2 down",
            "30 Port in N1 log",
            "40 N1 down",
            "50 quolog.log damaged",
            "135 event 1019",
            "135 N2 checkpoints: formed",
            "265 N1 takes that of N2",
        ),
    ),
    "checkpoint damaged": Story(
        "A checkpoint that is not what the log says of it: CLUSDB (84)",
        (f"10s {PORT}", "20s crash N2", "40s crash N1", "50s damage Chk.tmp", "60s boot N2"),
        ("kept",),
        (
            "10 Port in N1 N2",
            "20 N2 down",
            "26.4 N1 checkpoints: node-down",
            "40 N1 down",
            "50 Chk002.tmp damaged",
            "135 event 1016",
            "135 N2 checkpoints: formed",
        ),
    ),
    "not logged, not made": Story(
        "What cannot be logged is refused (42: changes may be prevented; that an error of any kind does is assumed)",
        ("10s crash N2", "30s write-error 10s", f"35s {PORT}", "45s cluster res R /priv Port=2"),
        ("rejected", "kept"),
        ("10 N2 down", "35 Port refused", "45 Port in N1 log"),
    ),
    "missed checkpoint": Story(
        "The disk refused the checkpoint when the node went down; the next update is logged after one",
        (
            f"10s {PORT}",
            "20s crash N2",
            "25s write-error 10s",
            "40s cluster res R /priv Size=1",
            "50s crash N1",
            "70s boot N2",
        ),
        ("kept", "kept"),
        (
            "10 Port in N1 N2",
            "20 N2 down",
            "26.4 event 1080",
            "40 N1 checkpoints: node-down",
            "40 Size in N1 log",
            "50 N1 down",
            "145 N2 takes the disk's",
        ),
    ),
    "list goes back": Story(
        "The list of checkpoints is in the database, and comes back with it (28, 88)",
        ("10s cluster res R /addcheck:SOFTWARE\\Q", *BOTH_LOST, "30s boot N1"),
        (),
        (
            "10.2 SOFTWARE\\Q listed",
            "20 N1 down",
            "20 N2 down",
            "105 N1 takes the disk's",
            "105 SOFTWARE\\Q unlisted again",
        ),
    ),
    "list comes back": Story(
        "A removal that the quorum disk never heard of: the checkpoint is listed again, and its image is gone",
        ("10s cluster res R /removecheck:SOFTWARE\\R", *BOTH_LOST, "30s boot N1"),
        (),
        (
            "10 SOFTWARE\\R unlisted",
            "20 N1 down",
            "20 N2 down",
            "105 N1 takes the disk's",
            "105 SOFTWARE\\R listed again",
        ),
    ),
    "resource comes back": Story(
        "A resource that was deleted is there again",
        ("5s cluster res R /off /wait", "10s cluster res R /delete", *BOTH_LOST, "30s boot N1", f"150s {PORT}"),
        ("lost by unsaved",) * 7 + ("kept",),
    ),
    "frozen member": Story(
        "An update waits for a member that is frozen too briefly to be removed (assumed)",
        ("10s freeze N2", f"12s {PORT}", "14s thaw N2"),
        ("kept",),
        ("14 Port in N1 N2",),
    ),
    "frozen locker": Story(
        "The locker fails: the sender gets the error, and the next becomes locker (87)",
        ("10s freeze N1", f"12s on N2 {PORT}", "13s on N2 cluster res R /priv Port=2", "14s thaw N1"),
        ("rejected", "kept"),
        ("12 Port refused", "14 Port in N1 N2"),
    ),
    "minority": Story(
        "A side that does not hear the owner of the quorum disk cannot update, and the others wait for it",
        ("10s cut 5s", "12s on N3 cluster res R /priv Port=3", f"13s {PORT}"),
        ("rejected", "kept"),
        ("12 Port refused", "15 Port in N1 N2 N3"),
        nodes="N1, N2, N3",
    ),
    "by reg.exe": Story(
        "reg.exe changes the hive of one node; the next start of its service takes the sponsor's (assumed)",
        (
            "10s on N2 reg add HKLM\\Cluster\\Contoso /v Port /t REG_DWORD /d 1 /f",
            "20s on N2 net stop clussvc",
            "30s on N2 net start clussvc",
        ),
        ("lost by wrong-node",),
        ("10 Port in N2", "20 N2 down", "35 N2 takes that of N1"),
    ),
    "disk lost": Story(
        "A node whose own disk is replaced has the database of its setup, and takes the quorum disk's when it forms",
        ("10s crash N2", f"30s {PORT}", "40s disk-loss N1", "60s boot N1"),
        ("kept",),
        ("10 N2 down", "30 Port in N1 log", "40 N1 down", "135 N1 takes the disk's"),
    ),
}
