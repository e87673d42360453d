"""The interpreter of effects: every subject's table of what it performs, in one.

Each table says, by type, what an effect does and is answered at once, what it is answered when it comes due after it
took time, and what follows from what the loop of operations meets. No type stands in two tables.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from failsim.driver import (
    cluster_effects,
    commands,
    database_disk,
    engine_effects,
    images,
    joining,
    membership_effects,
    node_registries,
    nodes,
    processes,
    scripts,
    steps,
    updates,
    world,
)
from failsim.driver.world import Interpreter, Landings, Notices, Performers


def _joined(*tables: Mapping[type, Any]) -> dict[type, Any]:
    joined = {kind: what for table in tables for kind, what in table.items()}
    assert len(joined) == sum(map(len, tables)), "an effect type has two handlers"
    return joined


PERFORMERS: Performers = _joined(
    world.PERFORMERS,
    cluster_effects.PERFORMERS,
    commands.PERFORMERS,
    database_disk.PERFORMERS,
    engine_effects.PERFORMERS,
    images.PERFORMERS,
    joining.PERFORMERS,
    membership_effects.PERFORMERS,
    processes.PERFORMERS,
    node_registries.PERFORMERS,
    scripts.PERFORMERS,
    steps.PERFORMERS,
    updates.PERFORMERS,
)
LANDINGS: Landings = _joined(
    cluster_effects.LANDINGS,
    commands.LANDINGS,
    engine_effects.LANDINGS,
    images.LANDINGS,
    joining.LANDINGS,
    processes.LANDINGS,
    steps.LANDINGS,
    updates.LANDINGS,
)
NOTICES: Notices = _joined(images.NOTICES, nodes.NOTICES)

INTERPRETER = Interpreter(PERFORMERS, LANDINGS, NOTICES)
