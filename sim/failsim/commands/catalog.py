"""The command catalog: what each documented cmdlet can do. `catalog.txt` has the data, its format and its sources."""

from functools import cache
from pathlib import Path
from typing import NamedTuple

HARMLESS = "harmless"
CHANGES = "changes"
RUNS_CODE = "runs-code"
UNREVIEWED = "unreviewed"

MEANINGS = {
    HARMLESS: "does not change a checkpointed registry key, a service or the cluster",
    CHANGES: "can change the registry, a service or the cluster",
    RUNS_CODE: "runs or schedules other code, which can change anything",
    UNREVIEWED: "has not been reviewed, so failsim treats it like an unknown command",
}


class CatalogEntry(NamedTuple):
    """A cmdlet's class. If there are `parameters`, the cmdlet is harmless unless one of them is given."""

    name: str
    effect: str
    parameters: str

    def describe(self) -> str:
        """Return the class and its meaning, for `failsim explain`."""
        names = " or ".join(f"-{name}" for name in self.parameters.split())
        meaning = MEANINGS[self.effect]
        if names:
            return f"{self.name}: {self.effect}. With {names}, it {meaning}. Otherwise, it is harmless."
        return f"{self.name}: {self.effect}. It {meaning}."


@cache
def load_catalog() -> dict[str, CatalogEntry]:
    """Return the entries by the cmdlet's name in lower case. The file is read on first use."""
    entries: dict[str, CatalogEntry] = {}
    for line in Path(__file__).with_name("catalog.txt").read_text(encoding="utf-8").splitlines():
        if line[:1].isalpha():
            names, *parameters = line.split(" -")
            effect, *cmdlets = names.split()
            entries |= {name.lower(): CatalogEntry(name, effect, " ".join(parameters)) for name in cmdlets}
    return entries
