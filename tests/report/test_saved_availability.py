"""Markdown and JUnit reports show outages, failovers and quorum."""

from pathlib import Path
from xml.etree import ElementTree

from failsim.report.junit import EVERY_STEP
from failsim.report.markdown import markdown
from tests.library import ROOT, verdict_of
from tests.support.junit_text import junit
from tests.support.runs import run_once


def test_reports_of_a_passing_run_show_its_outage() -> None:
    verdict = verdict_of("10-site-outage")
    for text in (markdown(verdict), junit([verdict]).decode()):
        assert "Billing was down for" in text
        assert "crash" in text
        assert "1 failover; quorum kept" in text


def test_junit_names_the_failed_expectation(tmp_path: Path) -> None:
    text = (ROOT / "scenarios" / "10-site-outage.yaml").read_text(encoding="utf-8")
    file = tmp_path / "site.yaml"
    file.write_text(text.replace("East: [E1, E2]", "East: [E1, E2, witness]"), encoding="utf-8")
    root = ElementTree.fromstring(junit([run_once(file)]))
    failed = {case.get("name") for case in root.iterfind(".//testcase[failure]")}
    assert {"roles: Billing", "quorum"} <= failed
    assert EVERY_STEP not in failed
    assert "0 failovers; quorum lost" in root.findtext(".//system-out", "")
