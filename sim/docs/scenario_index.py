"""Generate scenarios/README.md: every example by subject, with its title."""

from collections.abc import Iterable
from pathlib import Path

import failsim
from failsim.cli.examples import read_bundled, read_title
from markdown_text import escape, join_page, table

FOLDER = Path(__file__).parent.parent.parent / "scenarios"

INTRODUCTION = """\
# Example scenarios and scripts

**Read the numbered lessons first, in order.** Lessons 01 to 05 and 16 show when a registry change is kept or lost. The
others cover failover, quorum, sites and maintenance. Each scenario explains itself under `about:`.

```text
failsim run scenarios/01-edit-while-offline.yaml
failsim run scenarios
```

All of them pass, because each expects the loss or the outage that it shows.
Without a clone, `failsim examples --copy scenarios` copies these files. To write your own, follow the
[tutorial](../sim/docs/tutorial/first-scenario.md)."""

REPEATS = {
    "01-edit-while-offline": "offline-edit sql-port-change",
    "02-edit-while-online": "online-edit",
    "03-edit-on-passive-node": "wrong-node sql-trace-flag",
    "04-remove-and-add-checkpoint": "remove-edit-add",
    "05-crash-before-save": "fast-crash",
    "08-witness-vote": "share-gone",
    "09-dynamic-quorum": "node-by-node",
    "14-failed-rollback": "ping-pong-cured stuck-bad-value",
}
"""The unnumbered scenarios that make the same point as a lesson."""

SUBJECTS = {
    "SQL Server": "",  # every name that starts with `sql-`
    "Changes that are kept": """online-edit change-while-online safe-procedure application-updates-itself cluster-aware
        restore-at-online""",
    "Changes while the resource is not online": """offline-edit resurrected-value vanished-subkey helpful-tool
        edit-while-coming-online restart-after-failure started-by-hand stranded stranded-then-lost unread-checkpoint""",
    "Changes on a passive node": "wrong-node drained-node failback-in-change two-event-logs disk-loss",
    "When a checkpoint is saved": """saves-on-change changes-come-twice not-yet-saved saved-at-offline dependent-service
        graceful-stop new-item-force reg-restore-online""",
    "Crashes before a save": "fast-crash race-with-failover torn-transaction killed-service lazy-flush node-that-wakes",
    "What a checkpoint covers": "key-next-door other-view volatile-subkey shared-key too-much-registered",
    "Adding and removing checkpoints": "checkpoint-added remove-edit-add laggard outdated-copy outdated-copy-avoided",
    "Failed restores and saved bad values": """damaged-checkpoint open-regedit restore-refused stuck-bad-value ping-pong
        ping-pong-cured""",
    "Service failures": "hung-service pending-timeout service-will-not-start",
    "Quorum and witnesses": """the-one-vote node-by-node share-gone behind-the-share outdated-start stale-node-forms
        quorum-log-saves""",
    "Quorum disk failures": "quorum-disk-gone quorum-disk-recovers full-quorum-disk array-with-quorum-disk",
    "Network failures": """one-network-of-two minority-gives-way wrong-side heard-by-nobody split-brain-avoided
        disk-ignores-reservations""",
    "Maintenance and patching": """maintenance-window superseded-by-colleague rejected patch-night-waits
        patch-night-too-fast patch-night-with-edit""",
    "Hypothetical policies and engines": """merged-edit merge-conflict quarantined-edit merely-conforming
        saves-on-failure saves-only-at-offline""",
}
"""The unnumbered scenarios of each subject, in reading order."""

SUPPORTING_FILES = {"optimized.reg": "The settings that `helpful-tool.yaml` imports."}
"""Descriptions of the files that have no title."""


def group_by_subject(names: Iterable[str]) -> dict[str, list[str]]:
    """Group the file names of the unnumbered scenarios. Raise ValueError unless each has exactly one subject."""
    present = sorted(names)
    groups = {subject: [f"{stem}.yaml" for stem in stems.split()] for subject, stems in SUBJECTS.items()}
    groups["SQL Server"] += [name for name in present if name.startswith("sql-")]
    listed = [name for group in groups.values() for name in group]
    if wrong := sorted({name for name in (*present, *listed) if listed.count(name) != present.count(name)}):
        raise ValueError(f"{', '.join(wrong)}: SUBJECTS in sim/docs/scenario_index.py must list each scenario once")
    return groups


def _link(name: str) -> str:
    return f"[{name}]({name})"


def _list_versions(name: str) -> str:
    return ", ".join(dict.fromkeys(variant.cluster.release for variant in failsim.variants(FOLDER / name)))


def page() -> str:
    """Return the lessons, the other scenarios by subject, and then the remaining files."""
    files = read_bundled()
    # A collected cluster is a folder, which its cluster.json describes.
    names = sorted(name for name in files if "/" not in name or name.endswith("/cluster.json"))
    titles = {name: SUPPORTING_FILES.get(name) or escape(read_title(name, files[name])) for name in names}
    scenarios = [name for name in names if name.endswith(".yaml")]
    lessons = [name for name in scenarios if name[0].isdigit()]
    repeats = {f"{lesson}.yaml": [f"{stem}.yaml" for stem in stems.split()] for lesson, stems in REPEATS.items()}

    rows = [(_link(name), titles[name], ", ".join(map(_link, repeats.get(name, ())))) for name in lessons]
    blocks = [
        INTRODUCTION,
        "## Lessons",
        "The lessons use current Windows Server versions. The scenarios in the last column make the same point with "
        "another cluster or older commands, so you can skip them at first.",
        table(("Lesson", "What it shows", "Repeated by"), rows),
    ]
    for subject, group in group_by_subject(name for name in scenarios if name not in lessons).items():
        rows = [(_link(name), titles[name], _list_versions(name)) for name in group]
        blocks += [f"## {subject}", table(("Scenario", "What it shows", "Windows version"), rows)]
    blocks += [
        "## Scripts and other files",
        "Check a `.ps1` or `.txt` file with [`failsim runbook`](../sim/docs/how-to/change-procedure.md).",
        table(("File", "Description"), ((_link(name), titles[name]) for name in names if name not in scenarios)),
    ]
    return join_page("the examples' titles and sim/docs/scenario_index.py", blocks)
