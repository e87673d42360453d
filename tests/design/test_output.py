"""The whole output of `failsim survive`. To update `output/`, run `python -m tests.design.test_output`."""

from pathlib import Path

import pytest

from tests.design.command import run_survive
from tests.design.small_designs import (
    LAN,
    MAJORITY,
    SITES,
    WITNESS_IN_EAST,
    document,
    on_san,
)

FOLDER = Path(__file__).parent / "output"
CASES = {
    "one-node": (document(nodes="A", quorum=MAJORITY), "", 0),
    "no-witness": (document(quorum=MAJORITY | {"without_vote": ["B"]}), "--require one-node", 1),
    "witness-in-a-site": (document(sites=WITNESS_IN_EAST), "--require site", 1),
    "storage": (document(networks=LAN, **on_san()), "--require storage", 1),
    "unknown-site": (document(sites=SITES, **on_san()), "--require site", 3),
}


@pytest.mark.parametrize("name", CASES)
def test_output(name):
    content, arguments, exit_code = CASES[name]
    result = run_survive(content, arguments)
    assert result.stdout == (FOLDER / f"{name}.txt").read_text(encoding="utf-8")
    assert result.exit_code == exit_code


if __name__ == "__main__":
    for name, (content, arguments, _) in CASES.items():
        (FOLDER / f"{name}.txt").write_text(run_survive(content, arguments).stdout, encoding="utf-8", newline="\n")
