"""Reads the results file that the lab script writes."""

import json
from pathlib import Path
from typing import Annotated, Literal

import msgspec

from failsim.cluster.profile import GENERATIONS, Profile
from failsim.files.text import read_text
from failsim.inventory.model import ClusterError
from failsim.json_types import Frozen
from failsim.syntax.yaml_document import FileKind, ScenarioError, read_bytes

HINT = "pass the file that lab.ps1 wrote"
Count = Annotated[int, msgspec.Meta(ge=0, lt=1_000_000)]


class Observation(Frozen):
    """The outcome of one experiment: the value that was read, or for a race, how many rounds lost their write."""

    finished: bool = False
    observed: Literal["old", "new", "missing"] | None = None
    rounds: Count = 0
    lost: Count = 0
    error: str | None = None
    skipped: bool = False  # it needs two nodes, and the cluster has one


class SqlResource(Frozen):
    """A resource in a SQL Server role, and its checkpointed keys."""

    resource: str
    type: str
    keys: tuple[str, ...]


class Results(Frozen):
    """The file's content, without the node names."""

    release: str
    build: Count
    experiments: dict[str, Observation]
    sql_server: tuple[SqlResource, ...] | None = None  # None if the script could not read them
    settle: Count | None = None  # seconds allowed for each save; older scripts did not record it


def read_results(name: str) -> Results:
    """Read a results file in any encoding that PowerShell writes. Raises ClusterError."""
    try:
        document = json.loads(read_text(read_bytes(Path(name), name, FileKind(HINT, (".json",)))).text)
        version = document.get("failsim_lab") if isinstance(document, dict) else None
        results = msgspec.convert(document, Results) if version == 1 else None
    except ScenarioError as error:
        raise ClusterError(str(error)) from None
    except (ValueError, RecursionError, msgspec.ValidationError) as error:
        raise ClusterError(f"{name}: not a complete results file: {error!s:.200}; {HINT}") from None

    if isinstance(version, int) and version > 1:
        raise ClusterError(f"{name}: written by a newer lab script; upgrade failsim")
    if results is None or any(observation.lost > observation.rounds for observation in results.experiments.values()):
        raise ClusterError(f"{name}: not a valid results file; {HINT}")
    if results.release not in (known := GENERATIONS[Profile.WSFC].releases):
        raise ClusterError(f"{name}: unknown release {results.release[:30]!r}; failsim models {', '.join(known)}")
    return results
