"""Run a random search on fixed seeds, on all cores, and tabulate its tally."""

import sys
import traceback
from collections import Counter
from concurrent.futures import ProcessPoolExecutor
from functools import partial
from multiprocessing import get_context

import pytest

from failsim.explore.runs.executors import cpu_count
from tests.bulk.searches import SEARCHES, Search
from tests.figures.results import Table


def try_seed(search: Search, seed: int) -> tuple[Counter[str], str | None]:
    """Return the tally and the failure, if any. Its details may contain local paths, so they are only printed."""
    try:
        return search.check(seed), None
    except (Exception, pytest.fail.Exception, pytest.skip.Exception) as error:
        print(f"seed {seed}: {traceback.format_exc()}", file=sys.stderr, flush=True)
        return Counter(), f"seed {seed} ({type(error).__name__})"


def run_seeds(search: str, first: int, count: int) -> tuple[Counter[str], list[str]]:
    # A forked worker skips the exit handlers, which end its pwsh process.
    with ProcessPoolExecutor(min(cpu_count(), count), get_context("spawn")) as pool:
        outcomes = list(pool.map(partial(try_seed, SEARCHES[search]), range(first, first + count)))
    return sum((tally for tally, _ in outcomes), Counter()), [failure for _, failure in outcomes if failure]


def counts(search: str, first: int, count: int) -> Table:
    tally, failed = run_seeds(search, first, count)
    row = {
        "Test": f"{SEARCHES[search].title} (`{search}`)",
        "Seeds": count,
        "Skipped": tally.pop("skipped", 0),
        "Failed": len(failed),
        "Counts": dict(tally.most_common()),
    }
    return Table([row], failed)


def failures(search: str, first: int, count: int) -> Table:
    """For a search whose tally only describes its inputs."""
    table = counts(search, first, count)
    del table.rows[0]["Counts"]
    return table


def verdicts(search: str, first: int, count: int) -> Table:
    tally, failed = run_seeds(search, first, count)
    rows = {"losing": "Loses an edit", "safe": "Its safe version"}
    columns = {"passed": "Pass", "failed": "Fail", "inconclusive": "Inconclusive"}
    table = cross_tabulate(tally, "Script", rows, columns)
    if failed:  # these seeds have no tally, and each may be a wrong pass
        table = [row | {"Pairs with a wrong answer or an error": len(failed)} for row in table]
    return Table(table, failed)


def fixes(search: str, first: int, count: int) -> Table:
    tally, failed = run_seeds(search, first, count)
    del tally["runs compared"]
    rows = {
        "offline": "The resource is offline",
        "passive": "It is made on a passive node",
        "moved": "The role has moved away",
    }
    columns = {"corrected": "Corrected", "inconclusive": "Inconclusive", "refused": "No automatic fix"}
    return Table(cross_tabulate(tally, "How the edit is lost", rows, columns), failed)


def cross_tabulate(tally: Counter[str], heading: str, rows: dict[str, str], columns: dict[str, str]) -> list[dict]:
    """Arrange a tally whose keys are "ROW COLUMN". `rows` and `columns` give the label of each word."""
    if unknown := tally.keys() - {f"{row} {column}" for row in rows for column in columns}:
        raise ValueError(f"the table has no cell for {sorted(unknown)}")
    return [
        {heading: label} | {title: tally[f"{row} {column}"] for column, title in columns.items()}
        for row, label in rows.items()
    ]
