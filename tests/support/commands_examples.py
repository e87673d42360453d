"""Builders and data that `tests/commands/test_examples.py` shares with other tests."""

from __future__ import annotations


def step(line: str) -> str:
    node, _, rest = line[1:].partition(" ") if line.startswith("@") else ("", "", line)
    quoted = rest.replace("'", "''")
    return f"  - do: '{quoted}'\n" + (f"    on: {node}\n" if node else "")
