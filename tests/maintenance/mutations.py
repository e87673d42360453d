"""Count the random mutations that the quick tests catch: `python -m tests.maintenance.mutations FOLDER --seed 1`.

The first run copies the project to FOLDER, and records which tests run each line. Later runs reuse that copy.
Each mutation meets the tests that run its statement, fastest first. Read every survivor: it may change no behavior,
or be caught by a test that did not run, such as one that shares a cached result.
"""

from __future__ import annotations

import argparse
import ast
import os
import random
import re
import shutil
import subprocess
import sys
from collections.abc import Iterator
from dataclasses import dataclass
from importlib.util import cache_from_source
from itertools import accumulate
from pathlib import Path

from coverage import CoverageData

ROOT = Path(__file__).parents[2]
PACKAGES = ("cluster", "judge", "design", "harness")
DURATIONS = "durations.txt"
PAIRS = (
    *((ast.Eq, ast.NotEq), (ast.Is, ast.IsNot), (ast.In, ast.NotIn), (ast.Lt, ast.LtE), (ast.Gt, ast.GtE)),
    *((ast.And, ast.Or), (ast.Add, ast.Sub)),
)
SWAPS = {old: new for pair in PAIRS for old, new in (pair, pair[::-1])}


@dataclass(frozen=True)
class Mutation:
    """A replacement for one expression or statement."""

    path: Path
    node: ast.expr | ast.stmt
    replacement: str

    def apply(self, source: bytes) -> bytes:
        starts = [0, 0, *accumulate(map(len, source.splitlines(keepends=True)))]
        start = starts[self.node.lineno] + self.node.col_offset
        end = starts[self.node.end_lineno] + self.node.end_col_offset
        return source[:start] + f"({self.replacement})".encode() + source[end:]


def _list_replacements(node: ast.AST) -> Iterator[tuple[ast.expr | ast.stmt, ast.expr]]:
    match node:
        case ast.Compare(left, [operator], right) if type(operator) in SWAPS:
            yield node, ast.Compare(left, [SWAPS[type(operator)]()], right)
        case ast.BoolOp(operator, values):
            yield node, ast.BoolOp(SWAPS[type(operator)](), values)
        case ast.BinOp(left, operator, right) if type(operator) in SWAPS:
            yield node, ast.BinOp(left, SWAPS[type(operator)](), right)
        case ast.UnaryOp(ast.Not(), operand):
            yield node, operand
        case ast.Constant(int(value)):
            yield node, ast.Constant(not value if isinstance(value, bool) else value + 1)
        case ast.If(test) | ast.IfExp(test):
            yield test, ast.UnaryOp(ast.Not(), test)
        case ast.Expr(ast.Call()):
            yield node, ast.Constant(None)


def _walk_function_bodies(node: ast.AST, is_inside: bool = False) -> Iterator[ast.AST]:
    if is_inside:
        yield node
    if isinstance(node, ast.FunctionDef):
        for child in node.body:
            yield from _walk_function_bodies(child, True)
    elif not isinstance(node, ast.JoinedStr):  # Python 3.11 has no exact positions inside f-strings
        for child in ast.iter_child_nodes(node):
            yield from _walk_function_bodies(child, is_inside)


def draw(folder: Path, package: str, seed: int) -> list[Mutation]:
    """Return all mutations of a package's functions, covered or not, in random order."""
    mutations = [
        Mutation(path, old, ast.unparse(new))
        for path in sorted((folder / "sim/failsim" / package).rglob("*.py"))
        for node in _walk_function_bodies(ast.parse(path.read_bytes()))
        for old, new in _list_replacements(node)
    ]
    random.Random(f"{package} {seed}").shuffle(mutations)
    return mutations


def _run_pytest(folder: Path, options: list[str], timeout: float | None = None) -> subprocess.CompletedProcess[str]:
    command = [sys.executable, "-m", "pytest", "-n", "0", *options]
    env = {**os.environ, "PYTHONPATH": str(folder / "sim"), "FAILSIM_TESTS": "quick", "PYTHONUTF8": "1"}
    return subprocess.run(
        command, cwd=folder, env=env, capture_output=True, encoding="utf-8", timeout=timeout, check=False
    )


def measure(folder: Path, tests: list[str]) -> None:
    """Copy the project, and record each test's lines and duration."""
    shutil.copytree(ROOT, folder, ignore=shutil.ignore_patterns(".venv", "__pycache__"))  # a test needs .git
    options = [f"--cov=sim/failsim/{package}" for package in PACKAGES]
    options += ["--cov-context=test", "--cov-report=", "--durations=0", "--durations-min=0"]
    result = _run_pytest(folder, options + tests)
    if result.returncode:
        sys.exit(f"{result.stdout}{result.stderr}The tests fail without a mutation. Fix them, and delete {folder}.")
    (folder / DURATIONS).write_text(result.stdout, encoding="utf-8")


def find_tests(folder: Path, mutation: Mutation) -> list[tuple[float, str]]:
    """Return the duration and name of each test that runs the mutated lines, fastest first."""
    data = CoverageData(str(folder / ".coverage"))
    data.read()
    contexts = data.contexts_by_lineno(str(mutation.path))
    lines = range(mutation.node.lineno, mutation.node.end_lineno + 1)
    names = {context.rpartition("|")[0] for line in lines for context in contexts.get(line, ())}
    durations = re.findall(r"^([\d.]+)s call +(.+)$", (folder / DURATIONS).read_text(encoding="utf-8"), re.MULTILINE)
    runs_only_at_import = names == {""}
    return sorted((float(seconds), name) for seconds, name in durations if name in names or runs_only_at_import)


def run_mutated(folder: Path, mutation: Mutation, tests: list[str], timeout: float) -> str:
    """Run tests with the mutation in place, and return the outcome."""
    source, compiled = mutation.path.read_bytes(), Path(cache_from_source(str(mutation.path)))
    (folder / "selected.txt").write_text("\n".join(tests), encoding="utf-8")
    try:
        mutation.path.write_bytes(mutation.apply(source))
        compiled.unlink(missing_ok=True)
        result = _run_pytest(folder, ["-x", "--tb=no", "@selected.txt"], timeout)
    except subprocess.TimeoutExpired:
        return "timed out"
    finally:
        mutation.path.write_bytes(source)
        compiled.unlink(missing_ok=True)
    if failure := re.search(r"^(?:FAILED|ERROR) (\S+)", result.stdout, re.MULTILINE):
        return f"caught by {failure[1]}"
    return f"pytest exited with {result.returncode}: {result.stderr.strip()}" if result.returncode else "survived"


def main() -> None:
    """Print each mutation's outcome, and the number caught."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("folder", type=lambda text: Path(text).resolve(), help="a new folder outside the project")
    parser.add_argument("--seed", type=int, required=True)
    parser.add_argument("--count", type=int, default=10, help="mutations per package")
    parser.add_argument("--seconds", type=float, default=60, help="total recorded test duration per mutation")
    parser.add_argument("--tests", nargs="+", default=[], help="the tests to record (default: all quick tests)")
    options = parser.parse_args()
    folder, caught = options.folder, 0
    if not (folder / DURATIONS).exists():
        if folder.exists() or folder.is_relative_to(ROOT):
            parser.error(f"cannot copy the project to {folder}; name a new folder outside the project")
        measure(folder, options.tests)
    mutations = [each for package in PACKAGES for each in draw(folder, package, options.seed)[: options.count]]
    for mutation in mutations:
        covering = find_tests(folder, mutation)
        totals = accumulate((seconds for seconds, _ in covering), initial=0)
        tests = [name for (_, name), spent in zip(covering, totals, strict=False) if spent < options.seconds]
        outcome = run_mutated(folder, mutation, tests, options.seconds + 60) if tests else "survived"
        caught += outcome.startswith("caught")
        print(f"{mutation.path.relative_to(folder)}:{mutation.node.lineno}")
        print(f"  {ast.unparse(mutation.node)} -> {mutation.replacement}")
        print(f"  {outcome} ({len(tests)} of {len(covering)} covering tests selected)", flush=True)
    print(f"{caught} of {len(mutations)} mutations were caught.")


if __name__ == "__main__":
    main()
