"""The keywords of `Simulation` and `crashes`, for editors and type checkers.

At run time, the scenario schema validates a step, and also accepts other spellings. A test compares the two.
"""

from collections.abc import Mapping, Sequence
from datetime import timedelta
from os import PathLike
from typing import Literal, TypedDict

from failsim.harness.storage.folders import SharedFolder

FaultName = Literal[
    "crash", "boot", "reboot", "stop-service", "start-service", "freeze", "thaw",
    "partition", "heal", "unplug", "network-loss", "network-delay",
    "fail", "hang", "unavailable", "block-start", "disk-loss", "open-key", "close-key",
    "quorum-offline", "quorum-online", "quorum-write-error", "quorum-slow", "quorum-damage", "ignore-reservations",
    "share-offline", "share-online", "witness-offline", "witness-online",
]  # fmt: skip

NodeOrOwner = str | Mapping[str, str]
"""A node's name, or `{"owner_of": ROLE}`."""

TimeOrRange = str | timedelta | Mapping[str, Sequence[str | timedelta]]
"""A time such as `"5s"`, or `{"between": ["5s", "10s"]}`."""


class FaultKeywords(TypedDict, total=False):
    node: NodeOrOwner | Sequence[str]
    site: str
    resource: str
    storage: str
    key: str
    file: str
    by: TimeOrRange
    for_: TimeOrRange
    between: Sequence[Sequence[str]]
    network: str
    manual_failover: bool
    resource_only: bool
    one_way: bool
    share: str
    traceback: str


class _StepKeywords(TypedDict, total=False):
    app: str
    line: int
    fails: bool


class CommandKeywords(_StepKeywords, total=False):
    view: Literal[32, 64]
    reread: bool


class ScriptKeywords(_StepKeywords, total=False):
    shell: Literal["powershell", "cmd", "prose", "tsql", "process", "commands"]
    pace: TimeOrRange
    arguments: Sequence[object]
    call: str
    env: Mapping[str, object]
    harmless: Sequence[str]
    writes: Sequence[str]
    has_read: Sequence[str]


class SimulationKeywords(TypedDict, total=False):
    seed: int | None
    shared: Sequence[str | PathLike[str] | SharedFolder]
    choices: Mapping[str, int] | None
    policy: str | None
    profile: str | None
