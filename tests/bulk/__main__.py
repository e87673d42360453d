"""Try one seed of one search in this process, and print its tally. A failing seed can be shrunk and stored."""

import argparse

from tests.bulk import known_failures
from tests.bulk.searches import SEARCHES

parser = argparse.ArgumentParser(prog="python -m tests.bulk", description=__doc__)
parser.add_argument("search", choices=SEARCHES, metavar="SEARCH", help="see .ci/run search --help")
parser.add_argument("seed", type=int, metavar="SEED")
parser.add_argument("--shrink", action="store_true", help="print a small input that fails in the same way")
parser.add_argument("--store", metavar="PAGE#HEADING", help="also store it as an xfail; give the documented limit")
given = parser.parse_args()
search = SEARCHES[given.search]

if given.store is not None and not known_failures.is_documented(given.store):
    parser.error(f"{given.store!r} is no heading; document the limit, as in reports/evidence/limits.md#storage")
if not (given.shrink or given.store):
    tally = search.check(given.seed)
    print("No bug found.", *(f"{count:8,} {name}" for name, count in tally.items()), sep="\n")
elif failure := known_failures.find_failure(search, known_failures.Case(given.seed)):
    case = known_failures.shrink(search, given.seed, failure)
    print(f"# {failure}")
    print(known_failures.to_yaml(case.input) if case.generator else "# This input cannot be shrunk or stored as data.")
    if given.store:
        known_failures.store(given.search, case, failure, given.store)
        print(f"Stored {'the input' if case.generator else 'only the seed'} in {known_failures.FILE}")
else:
    parser.exit(1, "This seed does not fail, so there is nothing to shrink.\n")
