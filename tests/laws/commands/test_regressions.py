"""Cells in which the search has found a bug."""

import pytest

from tests.laws.commands.cells import Cell
from tests.laws.commands.search import assert_laws

CELLS = [
    Cell("quorum disk", "remove owner", {"network of ISS": -0.747}),
    Cell("asynchronous storage", "query", {"freeze of East": -0.607, "storage of East": 6.996}),
    Cell("asynchronous storage", "resume", {"stop-service of East": -0.227, "resource of East": 35.746}),
    Cell("share witness", "move", {"network of OWN": 5.533}),
    Cell("share witness", "stop computer", {"partition of ISS": 4.843}),
    Cell("automatic replicas", "stop instance", {"network of TGT": 1.733}),
    Cell("pool", "force quorum", {"partition of TGT": 3.693}),
    Cell("pool", "force quorum", {"partition of OWN": 3.583}, nodes=("TGT", "OWN", "ISS")),
    Cell("automatic replicas", "force quorum on a replica", {"partition of OWN": -0.657}, nodes=("TGT", "OWN", "ISS")),
    Cell(
        "manual replicas",
        "force quorum on a replica",
        {"partition of TGT": 3.883, "disk-loss of TGT": 39.246},
        nodes=("TGT", "ISS", "OWN"),
    ),
    Cell("automatic replicas", "force quorum on a replica", {"partition of OWN": 2.873, "shutdown of OWN": 11.676}),
]


@pytest.mark.parametrize("cell", CELLS, ids=lambda cell: cell.command)
def test_the_laws_hold(cell):
    assert_laws(cell)
