"""The replay tokens of every release, which all have the format `fs1`. Sweep folders share their digests."""

import os
from collections.abc import Mapping, Sequence
from contextlib import suppress
from hashlib import sha256
from pathlib import Path

from msgspec.structs import replace

from failsim.history.events import AnyEvent, Begin
from failsim.scenario.model import Scenario
from failsim.syntax.yaml_document import ScenarioError, read_bytes


def rename_choices(choices: Mapping[str, int]) -> dict[str, int]:
    """Up to 0.7.0, `start-fails` was `start-waits`, with its two options in the other order. Scenarios pin it too."""
    return dict(
        (name.replace("waits", "fails", 1), 1 - option) if name.startswith("start-waits/") else (name, option)
        for name, option in choices.items()
    )


def list_file_names(stored: str) -> tuple[str, ...]:
    """The paths at which a token's scenario may be. Early tokens from Windows have backslashes."""
    return stored, stored.replace("\\", "/")


def list_digests(scenario: Scenario) -> list[str]:
    """The scenario's digest, and those that tokens and sweep folders stored when it still depended on line endings."""
    data = scenario.text.encode("utf-8", "surrogatepass")
    if os.path.isfile(scenario.file):
        with suppress(ScenarioError):
            data = read_bytes(Path(scenario.file), scenario.file)
    with_lf = data.replace(b"\r\n", b"\n")
    digests = [sha256(content).hexdigest() for content in (with_lf, data, with_lf.replace(b"\n", b"\r\n"))]
    return digests if digests[0] == scenario.sha256 else [scenario.sha256]


def to_former_history(scenario: Scenario, history: Sequence[AnyEvent]) -> Sequence[AnyEvent]:
    """Up to 0.10.0, every node began with the keys of every SQL Server instance, and tokens hash that registry."""
    begin = history[0]
    assert isinstance(begin, Begin), f"a history begins with {begin!r}"
    former = replace(scenario, registry=scenario.former_registry).machines if scenario.former_registry else {}
    return replace(begin, registry=begin.registry | former), *history[1:]
