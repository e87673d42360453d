"""The reports of a large suite share files, but each test keeps its own result under every file name."""

import json
import re
from pathlib import Path

import pytest

from failsim.gate import suite
from tests.support.suite_project import OWNERS, call, create_large_suite, read_junit, save


@pytest.fixture(autouse=True)
def _suite(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    create_large_suite(monkeypatch)


def report(words, out="failsim-reports"):
    call(f"report {words} --out {out}")
    return {path.name: path.read_text("utf-8") for path in Path(out).iterdir()}


def list_timelines(files):
    return sorted(name for name, text in files.items() if 'data-part="main"' in text and name.endswith(".html"))


def test_similar_passes_share_a_timeline_and_keep_their_own_results():
    files = report("suite --jobs 1")
    assert list_timelines(files) == ["crash-vm1.html", "crash-vm4.html", "crash-vm5.html"]
    assert [name for name, problems in read_junit().items() if problems] == ["crash-vm4"]
    for vm in "VM2", "VM3":
        page, text, trace = (files[f"crash-{vm.lower()}.{end}"] for end in ("html", "md", "trace.json"))
        for each in page, text, trace:
            assert (set(re.findall(r"VM\d", each)), f"{OWNERS[vm]} crashed" in each) == ({vm}, True)
        assert 'href="./crash-vm1.html"' in page
        assert any("crash-vm1.trace.json" in event["name"] for event in json.loads(trace)["traceEvents"])


def test_a_pass_has_a_timeline_to_link_to_even_if_that_test_fails():
    text = Path("suite/crash.yaml").read_text("utf-8")
    save(crash=text.replace("online: true", "node: N3"))
    files = report("suite --jobs 1 --no-check")
    assert [name for name, problems in read_junit().items() if not problems] == ["crash-vm3"]
    assert list_timelines(files) == [f"crash-vm{number}.html" for number in (1, 2, 4, 5)]
    assert 'href="./crash-vm1.html"' in files["crash-vm3.html"]


def test_only_the_pages_of_a_large_suite_need_other_files():
    large, alone = report("suite --jobs 1"), report("suite/crash.yaml::vm2 --format page", "alone")
    assert f"<script>{large['failsim.js']}</script>" in alone.pop("crash-vm2.html")
    assert not alone
    assert max(len(text) for name, text in large.items() if name.startswith("crash")) < 30_000
    assert list(report("suite --jobs 1 --format junit", "junit")) == ["junit.xml"]


@pytest.mark.slow
def test_workers_and_batches_change_no_file(monkeypatch):
    one = report("suite --jobs 1", "one")
    monkeypatch.setattr(suite, "_MAX_BRIEF_TASKS", 3)
    assert report("suite --jobs 2", "two") == one


def test_no_link_is_dead_if_the_shared_timeline_has_no_result(monkeypatch):
    run_test = suite._run_test

    def break_first(test, *arguments):
        return run_test(test, *arguments) if test.number else suite.report_error(test.scenario.file, "no memory", 2)

    monkeypatch.setattr(suite, "_run_test", break_first)
    files = report("suite --jobs 1")
    links = {link for name in files if name.endswith(".html") for link in re.findall(r'href="\./(.+?)"', files[name])}
    assert "crash-vm1.html" in links <= files.keys()
    assert "has no result" in files["crash-vm1.html"]
