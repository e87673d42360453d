"""Print where the tests spent their time: `python -m tests.maintenance.timing RESULTS.xml ...`.

The files are those of pytest's `--junitxml`. Tests run in parallel, so the times add up to more than the wall time.
"""

import sys
from collections import Counter
from collections.abc import Iterable
from xml.etree import ElementTree

SLOWEST = 25


def format_times(files: Iterable[str]) -> list[str]:
    """Return the time of each folder, and of the slowest test functions with all of their cases."""
    folders: Counter[str] = Counter()
    functions: Counter[str] = Counter()
    cases: Counter[str] = Counter()
    for case in (case for file in files for case in ElementTree.parse(file).iter("testcase")):
        path, seconds = case.attrib["classname"].split("."), float(case.attrib["time"])
        folder = "/".join(path[:2]) if path[0] == "tests" else path[0]
        function = f"{'/'.join(path)}.py::{case.attrib['name'].partition('[')[0]}"
        for totals, name in ((folders, folder), (functions, function)):
            totals[name] += seconds
            cases[name] += 1

    def format_table(title: str, rows: Iterable[tuple[str, float]]) -> list[str]:
        return [f"seconds  cases  {title}", *(f"{seconds:7.1f}{cases[name]:7}  {name}" for name, seconds in rows), ""]

    return format_table("folder", folders.most_common()) + format_table("test", functions.most_common(SLOWEST))


if __name__ == "__main__":
    print("\n".join(format_times(sys.argv[1:])))
