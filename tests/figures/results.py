"""The stored result of each part, with the code and the machine that produced it."""

import json
import os
import platform
import re
import subprocess
from dataclasses import asdict, dataclass, field
from pathlib import Path
from typing import Any
from zlib import crc32

ROOT = Path(__file__).parents[2]
RESULTS = "reports/figures.json"
PAGE = "reports/evidence/figures.md"
TRUST_PAGE = "sim/docs/explanation/trust.md"


class SetupError(Exception):
    """Nothing can be measured. The message is one line."""


@dataclass
class Table:
    """A part's measurements. A row maps column headings to values; each failure is one line."""

    rows: list[dict[str, Any]]
    failures: list[str] = field(default_factory=list)


@dataclass
class Result:
    """`arguments` are the part's seeds and counts, and `seconds` is its wall time."""

    arguments: dict[str, Any]
    source: dict[str, Any]
    machine: dict[str, Any]
    seconds: int
    rows: list[dict[str, Any]]
    failures: list[str]


def load_results(root: Path) -> dict[str, Result]:
    try:
        return {name: Result(**stored) for name, stored in json.loads((root / RESULTS).read_bytes()).items()}
    except FileNotFoundError:
        return {}
    except (ValueError, TypeError, AttributeError) as error:
        raise SetupError(f"{RESULTS} is damaged ({error}); restore it with git, or delete it") from None


def save_results(root: Path, results: dict[str, Result]) -> None:
    document = {name: asdict(result) for name, result in results.items()}
    write_atomically(root / RESULTS, json.dumps(document, indent=2) + "\n")


def write_atomically(path: Path, text: str) -> None:
    temporary = path.with_name(f"{path.name}.{os.getpid()}.part")
    try:
        temporary.write_text(text, encoding="utf-8", newline="\n")
        temporary.replace(path)
    finally:
        temporary.unlink(missing_ok=True)


def describe_source(root: Path) -> dict[str, Any]:
    """The results and the pages do not count as modifications, because measuring changes them."""
    package = (ROOT / "sim/failsim/__init__.py").read_text(encoding="utf-8")
    paths = "--", ".", f":!{RESULTS}", f":!{PAGE}", f":!{TRUST_PAGE}"
    status = _git(root, "status", "--porcelain", *paths)
    return {
        "version": re.findall(r'__version__.* = "(.+)"', package)[0],
        "commit": _git(root, "rev-parse", "HEAD"),
        "modified": bool(status),
        **({"changes": f"{crc32((status + _git(root, 'diff', 'HEAD', *paths)).encode()):08x}"} if status else {}),
    }


def _git(root: Path, *arguments: str) -> str:
    try:
        return subprocess.check_output(["git", *arguments], cwd=root, stderr=subprocess.PIPE, encoding="utf-8").strip()
    except OSError, subprocess.CalledProcessError:
        raise SetupError("cannot read the current commit; install git, and run this in a clone") from None


def describe_machine() -> dict[str, Any]:
    from failsim.explore.runs.executors import cpu_count

    info = Path("/proc/cpuinfo")
    model = re.search(r"model name\s*: (.+)", info.read_text(encoding="utf-8")) if info.exists() else None
    return {
        "cpu": model[1] if model else platform.machine(),
        "cores": cpu_count(),
        "system": platform.system(),
        "python": platform.python_version(),
    }
