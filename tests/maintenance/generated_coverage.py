"""Measure which branches of the simulator the laws and the second model reach with generated scenarios alone.

A hand-written test checks the one case that its author thought of. A law checks every run that reaches a branch, so
a branch that no generator reaches is where bugs remain.

    python -m tests.maintenance.generated_coverage [SEARCH[=COUNT] ...]

It needs the package `coverage`.
"""

from __future__ import annotations

import argparse
import json
import sys
import time
import traceback
from collections import defaultdict
from pathlib import Path
from tempfile import TemporaryDirectory

from tests.bulk.searches import SEARCHES

PACKAGE = Path(__file__).parents[2] / "sim" / "failsim"
FIRST_SEED = 9_300_000

SAMPLES = {
    # The second model
    "reference": 100,
    "outages": 200,
    "placement": 200,
    # The laws
    "fates": 100,
    "recovery": 200,
    "copies": 50,
    "copies-takeover": 50,
    "copies-check": 3,
    "commands": 400,
    "names": 30,
    "settings": 50,
    "reordering": 3,
    "policies": 50,
    "membership-nt4": 50,
    "membership": 50,
    "majority": 50,
    "database": 50,
    "heartbeats": 20,
    "lossy-heartbeats": 5,
    "replay": 20,
    "assumptions": 20,
    "realistic": 600,
    "crowded": 60,
    "failback": 40,
    "later-steps": 40,
    "unrelated-role": 40,
}
"""The number of seeds of each search in `tests/bulk/searches.py`."""

SCRIPT_EXECUTION = {
    "driver/core/scripting/running_script.py": "the state of a running script",
    "driver/core/scripting/tracing.py": "the record of a script, for comparing it with its fix",
    "driver/core/scripting/trail_recording.py": "what each request of a script reads and changes",
    "driver/execution/scripting/scripts.py": "resumes a script's interpreter",
    "driver/execution/scripting/cmdlet_objects.py": "the objects that cmdlets return to a script",
    "driver/execution/scripting/parallel_blocks.py": "races between the copies of an Invoke-Command block",
    "driver/execution/scripting/rejections.py": "the rejected commands that a script handles",
    "driver/execution/scripting/unknown_programs.py": "programs that a script starts",
    "driver/handlers/scripting/start_failures.py": "whether a resource starts after a script has changed its keys",
    "driver/handlers/scripting/state_questions.py": "the other states that a script may find the cluster in",
    "driver/handlers/scripting/unnoticed_stops.py": "whether the cluster notices a service that a script has stopped",
    "driver/handlers/scripting/varied_times.py": "the timings of a script that a check varies",
}
"""The modules that do their work only for a script. Other modules count in full, with their branches for scripts."""

PARTS = ("cluster", "driver outside script execution", "script execution")


def run_samples(samples: dict[str, int], first_seed: int) -> list[str]:
    """Run the searches, and return the seeds that fail."""
    failures = []
    for name, count in samples.items():
        started = time.process_time()
        for seed in range(first_seed, first_seed + count):
            try:
                SEARCHES[name].check(seed)
            except Exception as error:
                failures.append(f"{name} {seed} ({type(error).__name__})")
                print(f"{name} {seed}: {traceback.format_exception_only(error)[0][:200].strip()}", file=sys.stderr)
        print(f"{name}: {count} seeds in {time.process_time() - started:.0f} s", file=sys.stderr, flush=True)
    return failures


def measure(samples: dict[str, int], first_seed: int) -> dict:
    """Return the failed seeds, and for each file its number of branches and the missed ones, as pairs of lines."""
    from coverage import Coverage

    assert "failsim" not in sys.modules, "the branches that run on import would be missed"
    folders = [str(PACKAGE / "cluster"), str(PACKAGE / "driver")]
    coverage = Coverage(data_file=None, source=folders, config_file=str(PACKAGE.parents[1] / "pyproject.toml"))
    with coverage.collect():
        failures = run_samples(samples, first_seed)

    with TemporaryDirectory() as folder:
        report = Path(folder, "coverage.json")
        coverage.json_report(outfile=str(report))
        reported = json.loads(report.read_bytes())["files"]
    files = {
        Path(name).resolve().relative_to(PACKAGE).as_posix(): {
            "branches": file["summary"]["num_branches"],
            "missed": file["missing_branches"],
        }
        for name, file in reported.items()
    }
    if unknown := SCRIPT_EXECUTION.keys() - files.keys():
        raise ValueError(f"SCRIPT_EXECUTION lists files that do not exist: {sorted(unknown)}")
    return {"failures": failures, "files": files}


def find_part(name: str) -> str:
    return PARTS[0] if name.startswith("cluster/") else PARTS[2] if name in SCRIPT_EXECUTION else PARTS[1]


def summarize(files: dict[str, dict]) -> list[dict]:
    rows = []
    for part in PARTS:
        own = [file for name, file in files.items() if find_part(name) == part]
        total = sum(file["branches"] for file in own)
        reached = total - sum(len(file["missed"]) for file in own)
        rows.append({"Code": part, "Branches": total, "Reached": reached, "Share": f"{100 * reached / total:.1f} %"})
    return rows


def describe_missed(files: dict[str, dict]) -> list[str]:
    """Return a line for each file, the worst first. `12>14,exit` means that line 12 never led to 14, nor returned."""
    lines = []
    for name, file in sorted(files.items(), key=lambda each: -len(each[1]["missed"])):
        targets = defaultdict(list)
        for line, target in file["missed"]:
            targets[line].append(str(target) if target > 0 else "exit")
        if targets and name not in SCRIPT_EXECUTION:
            places = " ".join(f"{line}>{','.join(each)}" for line, each in targets.items())
            lines.append(f"{name}: {len(file['missed'])} of {file['branches']} missed: {places}")
    return lines


def parse_sample(text: str) -> tuple[str, int]:
    name, _, count = text.partition("=")
    if name not in SAMPLES or not (count or "0").isdecimal():
        raise argparse.ArgumentTypeError(f"{text!r} must be SEARCH or SEARCH=COUNT, with one of {', '.join(SAMPLES)}")
    return name, int(count or SAMPLES[name])


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.partition("\n")[0])
    parser.add_argument("samples", nargs="*", type=parse_sample, metavar="SEARCH[=COUNT]", help="default: all")
    parser.add_argument("--first", type=int, default=FIRST_SEED, metavar="SEED", help="the first seed of each search")
    parser.add_argument("--json", type=Path, metavar="FILE", help="also write the result to this file")
    options = parser.parse_args()

    result = measure(dict(options.samples) or SAMPLES, options.first)
    if options.json:
        options.json.write_text(json.dumps(result), encoding="utf-8", newline="\n")
    print(*describe_missed(result["files"]), sep="\n")
    print("\nScript execution:", *(f"  {name}: {what}" for name, what in SCRIPT_EXECUTION.items()), "", sep="\n")
    for row in summarize(result["files"]):
        print("{Code}: {Reached} of {Branches} branches ({Share})".format(**row))
    print(f"Failed seeds: {', '.join(result['failures']) or 'none'}")
    return 1 if result["failures"] else 0


if __name__ == "__main__":
    sys.exit(main())
