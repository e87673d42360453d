"""The process that tries the seeds of one search, until its turn ends or a seed fails."""

import json
import sys
import time
import traceback
from pathlib import Path

import pytest

from tests.bulk.journal import Journal
from tests.bulk.searches import Search


def try_seeds(search: Search, seeds: range, seconds: float, journal: Journal) -> None:
    end = time.monotonic() + seconds
    for seed in seeds:
        journal.write("started", str(seed))
        try:
            tally = search.check(seed)
        except pytest.skip.Exception as reason:
            journal.write("unavailable", detail=str(reason))
            return
        except Exception:
            journal.write("failed", str(seed), traceback.format_exc())
            return
        journal.write("skipped" if tally["skipped"] else "passed", str(seed))
        if time.monotonic() >= end:
            return


if __name__ == "__main__":
    target, options, first, stop, seconds, path = json.loads(sys.argv[1])
    try_seeds(Search("", target, **options), range(first, stop), seconds, Journal(Path(path)))
