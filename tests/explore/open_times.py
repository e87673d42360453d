"""Small scenarios with variable times that interact through queues, ties, timeouts, ticks or faults."""

from __future__ import annotations

import failsim
from failsim.scenario.model import Scenario

TEXT = r"""
scenario: Times that are open
cluster:
  nodes: [A, B]
  groups:
    G: {preferred_owners: [A], resources: {R: {checkpoints: ['SOFTWARE\X', 'SOFTWARE\Y']}}}
    H: {preferred_owners: [B], resources: {Q: {checkpoints: ['SOFTWARE\Z']}}}
  timing: {TIMING}
registry: {all: {HKLM\SOFTWARE\X: {V: 1}, HKLM\SOFTWARE\Y: {V: 1}, HKLM\SOFTWARE\Z: {V: 1}}}
steps:
STEPS
until: 1min
"""


def made(timing: str, steps: str, more: str = "") -> Scenario:
    """The scenario with these timers and steps."""
    return failsim.loads(TEXT.replace("TIMING", timing).replace("STEPS", steps) + more)


def write(at: str, key: str, value: int, label: str) -> str:
    """A step that changes a value on A at that time."""
    return (
        rf"  - {{at: {at}, on: A, do: 'reg add HKLM\SOFTWARE\{key} /v V /t REG_DWORD /d {value} /f', as: {label}}}"
        + "\n"
    )


FAILS = "may:\n  - {fault: fail, resource: R, at_most: 2}\n"

CASES = {
    "saves queue for the disk": made(
        "checkpoint_save: {between: [100ms, 3s]}",
        write("{between: [10s, 12s]}", "X", 2, "x") + write("{between: [11s, 13s]}", "Y", 2, "y"),
    ),
    "the disk goes and comes back in a queue": made(
        "checkpoint_save: {between: [100ms, 3s]}",
        write("{between: [10s, 12s]}", "X", 2, "x")
        + write("11s", "Y", 2, "y")
        + "  - {at: {between: [11s, 14s]}, fault: quorum-offline, for: 500ms}\n",
    ),
    "a crash near a save": made(
        "checkpoint_save: 300ms",
        write("{between: [10s, 14s]}", "X", 2, "x") + "  - {at: {between: [12s, 20s]}, fault: crash, node: A}\n",
    ),
    "a resource that may be too slow": made(
        "resource_online: {between: [1s, 200s]}, pending_timeout: {between: [3s, 4s]}",
        "  - {at: 1s, do: cluster resource R /offline}\n  - {at: 5s, do: cluster resource R /online}\n",
    ),
    "an edit while a resource may be too slow": made(
        "resource_online: {between: [1s, 8s]}, pending_timeout: 5s",
        "  - {at: 1s, do: cluster resource R /offline}\n"
        "  - {at: {between: [5s, 6s]}, do: cluster resource R /online}\n" + write("{between: [5s, 8s]}", "X", 2, "x"),
    ),
    "a step after another": made(
        "checkpoint_save: {between: [100ms, 300ms]}",
        "  - {at: {between: [5s, 6s]}, do: cluster resource R /offline}\n"
        "  - {at: '+0s', do: cluster resource R /online}\n" + write("{between: [5s, 9s]}", "X", 2, "x"),
    ),
    "three edits of one value in any order": made(
        "checkpoint_save: 1s", "".join(write("{between: [5s, 7s]}", "X", value, f"w{value}") for value in (2, 3, 4))
    ),
    "a node that stands still": made(
        "checkpoint_save: 1s",
        write("5s", "X", 2, "x")
        + "  - {at: {between: [5s, 7s]}, fault: freeze, node: A}\n"
        + "  - {at: {between: [7s, 30s]}, fault: thaw, node: A}\n",
    ),
    "a crash at any time": made(
        "checkpoint_save: 1s",
        write("{between: [10s, 20s]}", "X", 2, "x"),
        "may:\n  - {fault: crash, node: A, at_most: 1}\n",
    ),
    "two faults that are alike": made("checkpoint_save: 1s", "  - {at: 10s, fault: fail, resource: R}\n", FAILS),
}
"""By what is open in them."""

NARROW = {
    "a save and a crash": made(
        "checkpoint_save: {between: [2us, 6us]}",
        write("{between: [10s, 10000004us]}", "X", 2, "x")
        + "  - {at: {between: [10s, 10000012us]}, fault: crash, node: A}\n",
    ),
    "two saves and the disk": made(
        "checkpoint_save: {between: [2us, 4us]}",
        write("{between: [10s, 10000004us]}", "X", 2, "x")
        + write("{between: [10s, 10000004us]}", "Y", 2, "y")
        + "  - {at: {between: [10s, 10000009us]}, fault: quorum-offline}\n",
    ),
    "a flush and a power loss": made(
        "registry_flush: {between: [1us, 5us]}, checkpoint_save: 3us",
        write("{between: [10s, 10000003us]}", "X", 2, "x")
        + "  - {at: {between: [10s, 10000008us]}, fault: crash, node: A}\n"
        + "  - {at: 30s, fault: boot, node: A}\n",
    ),
    "offline and an edit": made(
        "resource_offline: {between: [1us, 3us]}, checkpoint_save: {between: [1us, 3us]}",
        "  - {at: 10s, do: cluster resource R /offline}\n"
        + write("{between: [10s, 10000009us]}", "X", 2, "x")
        + "  - {at: 20s, do: cluster resource R /online}\n",
    ),
}
"""With windows of so few microseconds that every run can be made."""
