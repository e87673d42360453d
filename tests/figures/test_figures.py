"""`.ci/figures` keeps every result, shows every failure, and generates its pages."""

import inspect
import pkgutil
import shutil
import subprocess
import sys
from collections import Counter

import pytest

from tests.bulk.searches import SEARCHES, Search
from tests.figures import command, page, samples, suite
from tests.figures.parts import PARTS
from tests.figures.results import PAGE, RESULTS, ROOT, TRUST_PAGE, Table, describe_source, load_results

SOURCE = {"version": "1.2.3", "commit": "abcdef0123456789", "modified": False}


def read_current_page(root):
    text = (root / PAGE).read_text(encoding="utf-8")
    assert text == page.render_page(load_results(root)), "run .ci/figures --page"
    trust = (root / TRUST_PAGE).read_text(encoding="utf-8")
    assert trust == page.update_tables(trust, load_results(root)), "run .ci/figures --page"
    return text


@pytest.fixture
def root(tmp_path, monkeypatch):
    for file in (PAGE, TRUST_PAGE):
        (tmp_path / file).parent.mkdir(parents=True)
    shutil.copy(ROOT / TRUST_PAGE, tmp_path / TRUST_PAGE)
    monkeypatch.setattr(command, "describe_source", lambda _: SOURCE)
    return tmp_path


@pytest.fixture
def outcomes(root, monkeypatch):
    """The parts `tests` and `reach` return or raise the next item of this list. They require a current page."""
    queue = []

    def next_outcome(**_):
        read_current_page(root)
        if isinstance(outcome := queue.pop(0), BaseException):
            raise outcome
        return outcome

    monkeypatch.setattr(suite, "quick_tests", next_outcome)
    monkeypatch.setattr(suite, "reached_branches", next_outcome)
    return queue


def test_the_page_is_current():
    assert "{{ " not in read_current_page(ROOT)


def test_the_pages_show_each_part_once():
    template, trust = (file.read_text(encoding="utf-8") for file in (page.TEMPLATE, ROOT / TRUST_PAGE))
    placed = " ".join(page.PLACEHOLDER.findall(template) + page.MARKED_TABLE.findall(trust)).split()
    assert sorted(placed) == sorted(PARTS)
    assert (page.render_page({}) + page.update_tables(trust, {})).count("): not measured.") == len(PARTS)


def test_a_measurement_replaces_only_its_table_in_the_manual(root, monkeypatch):
    text = "<!-- figures: survey -->\nNo end marker\n<!-- figures: outages -->\n\n{}\n\n<!-- end -->\nAfter\n"
    (root / TRUST_PAGE).write_text(text.format("| Old |"), encoding="utf-8")
    monkeypatch.setattr("tests.figures.samples.failures", lambda **_: Table([{"New": 7}]))
    assert command.main(["outages"], root) == 0
    table = f"| New | Release |\n| ---: | --- |\n| 7 | {SOURCE['version']} |"
    assert (root / TRUST_PAGE).read_text(encoding="utf-8") == text.format(table)
    assert "| New |" not in read_current_page(root)


def test_each_function_takes_its_arguments():
    for part in PARTS.values():
        function = pkgutil.resolve_name(f"tests.figures.{part.function}")
        assert list(inspect.signature(function).parameters) == list(part.arguments)


def test_a_failing_part_replaces_its_old_result_and_the_others_run(root, outcomes):
    outcomes += [Table([{"Old": 1}]), OSError("/private/path"), Table([{"Name": "a|b", "Count": 1234, "Time": 0.126}])]
    assert command.main(["tests"], root) == 0
    assert command.main(["tests", "reach"], root) == 1
    text = read_current_page(root)
    assert "(`tests`): **FAILED**: stopped with OSError." in text
    assert "| Old |" not in text
    assert "| Name | Count | Time |\n| --- | ---: | ---: |\n| a\\|b | 1,234 | 0.13 |" in text
    assert "| `reach`, `tests` | 1.2.3, commit abcdef01 |" in text


@pytest.mark.parametrize(("second", "code"), [(KeyboardInterrupt(), 130), (Table([], ["seed 3"]), 1)])
def test_resume_measures_only_what_has_not_passed(root, outcomes, second, code):
    outcomes += [Table([{"Run": 1}]), second, Table([{"Run": 2}])]
    assert command.main(["tests", "reach"], root) == code
    assert command.main(["tests", "--resume", "reach"], root) == 0
    assert [each.rows for each in load_results(root).values()] == [[{"Run": 2}], [{"Run": 1}]]  # in the order of PARTS


@pytest.mark.parametrize(
    ("stored", "key", "value"),
    [(SOURCE, "commit", "0"), (SOURCE, "modified", True), (PARTS["reach"].arguments, "first", 1)],
)
def test_resume_repeats_a_part_after_a_change(root, outcomes, monkeypatch, stored, key, value):
    outcomes.append(Table([]))
    assert command.main(["reach"], root) == 0
    monkeypatch.setitem(stored, key, value)
    assert command.select_parts(["reach"], root, resume=True) == ["reach"]


@pytest.mark.parametrize(
    ("arguments", "stored", "message"),
    [
        ("downtime downtim", "{}", "unknown part 'downtim'"),
        ("--fast", "{}", "unknown option '--fast'"),
        ("downtime fixes", "{}", "pwsh not found"),
        ("--page downtime", "{}", "--page measures nothing"),
        ("downtime", "<<<<<<<", "is damaged"),
        ("--page", '{"tests": {}}', "is damaged"),
    ],
)
def test_bad_input_gives_one_line_and_writes_nothing(root, monkeypatch, capsys, arguments, stored, message):
    monkeypatch.setattr(shutil, "which", lambda _: None)
    (root / RESULTS).write_text(stored, encoding="utf-8")
    assert command.main(arguments.split(), root) == 2
    (line,) = capsys.readouterr().err.splitlines()
    assert message in line
    assert not (root / PAGE).exists()


@pytest.mark.skipif(not shutil.which("git"), reason="needs git")
def test_only_other_files_count_as_modifications(root):
    settings = "-c user.name=Test -c user.email=test@example.com -c commit.gpgsign=false"
    for arguments in ("init -q", f"{settings} commit -q --allow-empty -m Start"):
        subprocess.run(["git", *arguments.split()], cwd=root, check=True)
    for file, expected in ((PAGE, False), (TRUST_PAGE, False), (RESULTS, False), ("sim/new.py", True)):
        (root / file).touch()
        assert describe_source(root)["modified"] is expected


@pytest.mark.slow
def test_arguments_are_checked_without_installed_packages():
    arguments = [sys.executable, "-S", "-m", "tests.figures", "--help"]
    assert "reach" in subprocess.check_output(arguments, cwd=ROOT, encoding="utf-8")


def unreliable_search(seed):
    assert seed != 11
    if seed == 13:
        pytest.skip("a program is missing")
    return Counter(["skipped"] if seed == 14 else {"runs": seed})


@pytest.mark.slow
def test_failing_seeds_are_named_and_the_others_are_counted(monkeypatch):
    monkeypatch.setitem(SEARCHES, "odd", Search("Odd", "tests.figures.test_figures:unreliable_search"))
    assert samples.counts("odd", 10, 5) == Table(
        [{"Test": "Odd (`odd`)", "Seeds": 5, "Skipped": 1, "Failed": 2, "Counts": {"runs": 22}}],
        ["seed 11 (AssertionError)", "seed 13 (Skipped)"],
    )


def test_a_count_without_a_cell_is_not_dropped():
    with pytest.raises(ValueError, match="safe refused"):
        samples.cross_tabulate(Counter(["safe refused"]), "Script", {"safe": "Safe"}, {"passed": "Pass"})


def test_only_the_summary_of_pytest_is_counted():
    output = "E  7 errors\n1 failed, 9120 passed, 3 skipped, 40 deselected in 119.20s (0:01:59)\n"
    assert suite.count_outcomes(output) == {"failed": 1, "passed": 9120, "skipped": 3}


def test_a_failing_suite_is_a_failure(monkeypatch):
    monkeypatch.setattr(subprocess, "run", lambda *_, **__: subprocess.CompletedProcess([], 1, b"2 failed in 1s\n"))
    table = suite.quick_tests()
    assert (table.rows[0]["Tests"], table.failures) == ({"failed": 2}, ["pytest ended with exit code 1"])
