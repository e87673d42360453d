"""Count the tokens of each subsystem: `python -m tests.quality.source_size` prints them and their total.

Imports, comments and line breaks cost nothing, and a docstring costs one token, so squeezing the layout gains nothing.
"""

import ast
import io
import re
import tokenize
from pathlib import Path

ROOT = Path(__file__).parents[2]
SOURCE = ROOT / "sim" / "failsim"
COUNTED = {tokenize.NAME, tokenize.OP, tokenize.NUMBER, tokenize.STRING}


def read_subsystems() -> dict[str, list[str]]:
    """Return the packages of each subsystem, from the import contract in `pyproject.toml`."""
    contract = (ROOT / "pyproject.toml").read_text("utf-8").partition('"Package layers"')[2].partition("\n]\n")[0]
    sections = re.findall(r'  # (.+)\n((?: +".+\n?)+)', contract)
    return {name: sorted(re.findall(r"\w+", layers)) for name, layers in sections}


def count_tokens(code: str) -> int:
    imports = (node for node in ast.walk(ast.parse(code)) if isinstance(node, ast.Import | ast.ImportFrom))
    free = {line for node in imports for line in range(node.lineno, (node.end_lineno or 0) + 1)}
    tokens = tokenize.generate_tokens(io.StringIO(code).readline)
    return sum(token.type in COUNTED and token.start[0] not in free for token in tokens)


def measure_subsystems() -> dict[str, int]:
    subsystems = read_subsystems()
    subsystem_of = {package: name for name, packages in subsystems.items() for package in packages}
    subsystem_of |= {"__init__": "Interfaces", "__main__": "Interfaces", "stored": "Input"}
    sizes = dict.fromkeys(subsystems, 0)
    for path in SOURCE.rglob("*.py"):
        package = path.relative_to(SOURCE).parts[0].removesuffix(".py")
        sizes[subsystem_of[package]] += count_tokens(path.read_text("utf-8"))
    return sizes


if __name__ == "__main__":
    measured = measure_subsystems()
    for subsystem, size in (*measured.items(), ("Total", sum(measured.values()))):
        print(f"{subsystem:<16}{size:>10,}")
