"""No scenario is skipped silently, and golden verdicts survive editors and upgrades."""

import re

import pytest


def test_the_pattern_of_an_older_suite_overlooks_nothing(project):
    project.write("tox.ini", "[pytest]\nfailsim_scenarios = s/*.yaml\n")
    for name in ("s/one.yaml", "s/one.yml", "s/deep/two.yaml"):
        project.write(name)
    result = project.run("--failsim-update")
    result.assert_outcomes(passed=2)
    result.stdout.fnmatch_lines(["failsim: s/deep/two.yaml: skipped: no pattern*", "2 written*"])


def test_skipped_files_are_named_only_in_a_project_with_scenarios(project):
    project.write("s/test_it.py", "def test_it(): pass")
    project.write("s/search.yml", "cluster:\n  name: logs\n")
    assert "search.yml" not in project.run("s").stdout.str()
    project.write("s/one.yaml")
    project.write("s/build/two.yaml")
    result = project.run("s")
    result.assert_outcomes(passed=2)
    result.stdout.fnmatch_lines(
        ["*s/search.yml: skipped: not a scenario*", "*s/build/two.yaml: skipped*norecursedirs*"]
    )


@pytest.mark.parametrize("setting", ["failsim_scenarios=s", "failsim_strict=maybe"])
def test_a_setting_that_would_test_nothing_is_an_error(project, setting):
    project.write("s/cluster.yaml", "cluster: {nodes: [A, B]}")
    assert project.run("-o", setting).ret == pytest.ExitCode.USAGE_ERROR


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16"])
def test_a_golden_verdict_can_have_another_encoding_and_run_length(project, encoding):
    project.write("one.yaml")
    project.run("one.yaml", "--failsim-update")
    golden = project.folder / "reports/verdicts/one.txt"
    text, count = re.subn("(?<=policy overwrite, ).*", "7275 s", golden.read_text("utf-8"))
    assert count == 1
    golden.write_text(text, encoding, newline="\r\n")
    project.run("one.yaml").assert_outcomes(passed=1)
    golden.write_text(text.replace("overwrite", "merge"), encoding)
    project.run("one.yaml").assert_outcomes(failed=1)
    golden.write_bytes(text.encode(encoding) + b"\xff")
    project.run("one.yaml").stdout.fnmatch_lines(["reports/verdicts/one.txt:*the file is*--failsim-update*"])
