"""`.ci/quick --since` selects the right folders, and `.ci/run` adds up the times of its tests."""

import pytest

from tests.maintenance.changed import select_folders
from tests.maintenance.timing import format_times


@pytest.mark.parametrize(
    ("path", "folders"),
    [
        ("sim/failsim/gate/audit.py", ["tests/gate"]),
        ("sim/failsim/explore/checker/search.py", ["tests/design", "tests/explore"]),
        ("tests/laws/commands/search.py", ["tests/laws"]),
        ("README.md", ["tests/snapshots"]),
        ("tests/support/builder.py", []),
        ("LICENSE", []),
    ],
)
def test_a_changed_file_selects_the_folders_that_test_it(path, folders):
    assert select_folders([path]) == folders


def test_the_cases_of_a_function_are_added_up(tmp_path):
    cases = [("tests.cli.test_a", "test_x[1]", 1), ("tests.cli.test_a", "test_x[2]", 2), ("tests.lab.test_b", "t", 2.5)]
    text = "".join(f'<testcase classname="{module}" name="{name}" time="{time}"/>' for module, name, time in cases)
    (file := tmp_path / "results.xml").write_text(f"<testsuite>{text}</testsuite>", encoding="utf-8")
    rows = [line.split() for line in format_times([str(file)])]
    assert rows[1:3] == [["3.0", "2", "tests/cli"], ["2.5", "1", "tests/lab"]]
    assert rows[5] == ["3.0", "2", "tests/cli/test_a.py::test_x"]
