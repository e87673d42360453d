"""An audit on a terminal: each finding with its story, and what to type."""

from __future__ import annotations

from failsim.clusters.audit import Audit, Coverage, Finding, Kind
from failsim.registry import Value, as_typed
from failsim.report.terminal import command, say, signs
from rich.console import Console

MEANS = {
    Kind.EDITED: "edited where the resource does not run: undone when it comes online there",
    Kind.MISSING: "a checkpoint without its key: nothing is saved",
    Kind.DIFFERS: "different on a node where the resource does not run",
    Kind.UNPROTECTED: "held by no checkpoint, and not the same on every node",
    Kind.SHARED: "saved by two resources",
    Kind.UNSETTLED: "offline, and its checkpoint was not collected",
}
"""What each kind is about, in the order in which they are shown."""

MANY = 50
"""So many findings of a kind are told on a terminal."""

FEW = 12
"""So many resources are named of which checkpoints hold all that was collected."""

TYPE_IF_MEANT = {Kind.EDITED, Kind.DIFFERS}


def headline(audit: Audit) -> str:
    """The answer in a line."""
    nothing = "nothing that the next failover would undo"
    if audit.inconclusive and not audit.findings:
        return f"{audit.cluster or 'the cluster'}: inconclusive: no finding in what could be compared"
    told = counted(len(audit.findings), "finding") if audit.findings else nothing
    some = " in what was collected" if gaps(audit) else ""
    return f"{audit.cluster or 'the cluster'}: {told}{some}"


def gaps(audit: Audit) -> list[str]:
    """What was not looked at."""
    return [*(f"{each.file}: {each.why}" for each in audit.unread), *audit.missed, *audit.inconclusive]


def show_audit(audit: Audit, out: Console) -> None:
    """The findings kind by kind, then what was not looked at."""
    sign = signs(out)
    say(out, headline(audit), style="bold")
    for kind, meaning in MEANS.items():
        found = [finding for finding in audit.findings if finding.kind is kind]
        if found:
            say(out, "")
            say(out, f"{sign['dot']} {str(kind).upper()}: {meaning}", style="bold yellow")
        for finding in found[:MANY]:
            _show(finding, out)
        if len(found) > MANY:
            say(out, f"And {len(found) - MANY:,} more: '--page FILE' and '--json' have them all.", indent=2)
    _show_coverage(audit, out)
    if gaps(audit):
        say(out, "")
        say(out, "Not looked at, so nothing is claimed of it:", style="bold")
        for gap in gaps(audit):
            say(out, f"{sign['bullet']} {gap}", indent=2, hang=2)


def _show_coverage(audit: Audit, out: Console) -> None:
    """Which keys checkpoints hold and which they do not, resource by resource; of many those that lack something."""
    if not audit.coverage:
        return
    say(out, "")
    say(out, "Held by checkpoints:", style="bold")
    found: dict[str | None, list[Coverage]] = {}
    for each in audit.coverage:
        found.setdefault(each.resource, []).append(each)
    whole = [name for name, keys in found.items() if all(each.held for each in keys)]
    told = [name for name in found if name not in whole or len(whole) <= FEW]
    for name in told:
        bare = [as_typed(each.key) for each in found[name] if not each.held]
        loose = f"; in no checkpoint: {', '.join(bare)}" if bare else ""
        line = f"{signs(out)['bullet']} {name or 'of no resource'}: {_held(found[name])}{loose}"
        say(out, line, indent=2, hang=2)
    if len(told) < len(found):
        others = [each for name in whole for each in found[name]]
        say(
            out,
            f"{signs(out)['bullet']} {len(whole):,} {'others' if told else 'resources'}: {_held(others)}",
            indent=2,
            hang=2,
        )


def _held(keys: list[Coverage]) -> str:
    held = [each for each in keys if each.held]
    return f"{counted(len(held), 'key')} with {counted(sum(each.values for each in held), 'value')}" if held else "none"


def counted(count: int, what: str) -> str:
    return f"{count:,} {what}{'' if count == 1 else 's'}"


def _show(finding: Finding, out: Console) -> None:
    say(out, f"{signs(out)['bullet']} {finding.why}", indent=2, hang=2)
    if finding.value is not None:
        say(out, instead(finding), indent=4)
    if finding.advice:
        say(out, asked(finding), indent=4)
        for line in finding.advice:
            command(out, line)


def asked(finding: Finding) -> str:
    """What stands above the commands."""
    verb = f"To keep what {finding.node} has, type" if finding.kind in TYPE_IF_MEANT else "Type"
    return f"{verb}:" if finding.shell is None else f"{verb} {finding.shell.phrase}:"


def instead(finding: Finding) -> str:
    """What a node has, and what belongs there."""
    return f"{finding.node} has {_data(finding.here)}, instead of {_data(finding.truth)}."


def _data(value: Value | None) -> str:
    return "no such value" if value is None else value.show()
