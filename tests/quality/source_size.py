"""Count the tokens of each subsystem: `python -m tests.quality.source_size` prints them and their total.

Imports, comments and line breaks cost nothing, and a docstring costs one token, so squeezing the layout gains nothing.
"""

import io
import re
import tokenize
from pathlib import Path

ROOT = Path(__file__).parents[2]
SOURCE = ROOT / "sim" / "failsim"
COUNTED = {"NAME", "OP", "NUMBER", "STRING", "FSTRING_START"}


def read_subsystems() -> dict[str, list[str]]:
    """Return the packages of each subsystem, from the import contract in `pyproject.toml`."""
    contract = (ROOT / "pyproject.toml").read_text("utf-8").partition('"Package layers"')[2].partition("\n]\n")[0]
    sections = re.findall(r'  # (.+)\n((?: +".+\n?)+)', contract)
    return {name: sorted(re.findall(r"\w+", layers)) for name, layers in sections}


def count_tokens(code: str) -> int:
    """Count as Python 3.11 does, for which an f-string is one token. Later versions split it into its parts."""
    count = open_f_strings = 0
    first_word = None  # of the statement
    for token in tokenize.generate_tokens(io.StringIO(code).readline):
        kind = tokenize.tok_name[token.type]
        if kind in COUNTED and not open_f_strings:
            first_word = first_word or token.string
            count += first_word not in ("import", "from")
        elif kind == "NEWLINE":
            first_word = None
        if kind == "FSTRING_START":
            open_f_strings += 1
        elif kind == "FSTRING_END":
            open_f_strings -= 1
    return count


def measure_subsystems() -> dict[str, int]:
    subsystems = read_subsystems()
    subsystem_of = {package: name for name, packages in subsystems.items() for package in packages}
    subsystem_of |= {"__init__": "Interfaces", "__main__": "Interfaces"}
    sizes = dict.fromkeys(subsystems, 0)
    for path in SOURCE.rglob("*.py"):
        package = path.relative_to(SOURCE).parts[0].removesuffix(".py")
        sizes[subsystem_of[package]] += count_tokens(path.read_text("utf-8"))
    return sizes


if __name__ == "__main__":
    measured = measure_subsystems()
    for subsystem, size in (*measured.items(), ("Total", sum(measured.values()))):
        print(f"{subsystem:<16}{size:>10,}")
