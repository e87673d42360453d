"""Recognizes a path that was given as a scenario but belongs to another command, and names that command."""

import os
from pathlib import Path

from failsim.syntax import lazy_re as re
from failsim.syntax.quoting import quote_path
from failsim.syntax.yaml_document import SCENARIO_SUFFIXES

SCRIPT_SUFFIXES = (".ps1", ".psm1", ".cmd", ".bat", ".sql")
_REGISTRY_SUFFIXES = (".reg", ".hiv", ".cpt")
# `scenario:` at the start of a line, or `cluster:` before a mapping. Either key may be quoted, as in JSON.
_SCENARIO_KEY = re.compile(rb"""(?m)^\W*scenario["']?:|\bcluster["']?:\s*(?:[{#]|$)""")


def suggest_command(name: str) -> str:
    """Suggest the command that takes this path, judging by its name, as the end of an error message."""
    path = Path(name)
    typed = quote_path(name)
    suffix = path.suffix.lower()
    for pattern in ("*.yaml", "*.yml"):
        if os.path.isdir(path) and any(path.glob(f"[!.]{pattern}")):
            return f"to run the scenarios in it, use 'failsim run {quote_path(str(path / pattern))}'"
    if os.path.isdir(path) or suffix == ".zip" or path.name.lower() == "cluster.json":
        return f"to audit a collected cluster, use 'failsim audit {typed}' ('failsim import' converts it to a scenario)"
    if suffix in SCENARIO_SUFFIXES:
        return f"to run a scenario, use 'failsim run {typed}'"
    if suffix in _REGISTRY_SUFFIXES:
        return f"to view a registry file, use 'failsim hive show {typed}'"
    kind = "a script" if suffix in SCRIPT_SUFFIXES else "a list of commands"
    return f"to check {kind}, use 'failsim runbook {typed} --cluster CLUSTER'"


def is_misplaced(path: Path, data: bytes | None) -> bool:
    """Whether a path that failed to load was never meant as a scenario. `data` is None if it could not be read."""
    suffix = path.suffix.lower()
    if os.path.isdir(path):
        return True
    if suffix in (*SCRIPT_SUFFIXES, *_REGISTRY_SUFFIXES, ".zip") or path.name.lower() == "cluster.json":
        return os.path.isfile(path)
    if suffix in SCENARIO_SUFFIXES or not data:
        return False
    return _SCENARIO_KEY.search(data.replace(b"\0", b"")) is None  # without the nulls, UTF-16 matches too
