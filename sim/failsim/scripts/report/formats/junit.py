"""Reports as JUnit XML, with a test case for each script and set of arguments.

Invariant: only a pass is green. An inconclusive result is an error, because CI services treat a skipped test as passed.
"""

from collections.abc import Iterable, Sequence
from xml.etree.ElementTree import Element, SubElement

from failsim.log_text import make_log_safe
from failsim.report.junit import serialize_suites
from failsim.scripts.report.file_report import FileReport
from failsim.scripts.report.formats.items import list_problems
from failsim.scripts.report.formats.lines import format_item, format_notes
from failsim.syntax.sequences import distinct


def render(reports: Sequence[FileReport]) -> str:
    """The document in ASCII, so that it stays valid in a console or pipe with any code page."""
    suite = Element("testsuite", name="failsim runbook", tests=str(len(reports)))
    suite.extend([_build_test_case(report) for report in reports])
    for total, tag in (("failures", "failure"), ("errors", "error"), ("skipped", "skipped")):
        suite.set(total, str(len(suite.findall(f"testcase/{tag}"))))
    return serialize_suites([suite]).encode("ascii", "xmlcharrefreplace").decode("ascii")


def _build_test_case(report: FileReport) -> Element:
    case = Element("testcase", classname="failsim.runbook", name=make_log_safe(report.name))
    problems = list_problems(report)
    output = [format_item(item) for item in problems]
    if report.error or not report.passed:
        if report.error:
            tag = "error"
            kind = "internal-error" if report.is_internal_error else "invalid-input"
        elif report.passed is False:
            tag = "failure"
            kind = "fail"
        else:
            tag = "error"
            kind = "inconclusive"

        first = next((item for item in problems if item.level == "error"), problems[0])
        more = f" (and {len(problems) - 1:,} more)" if len(problems) > 1 else ""
        details = report.text.splitlines() or [*output, *distinct(item.fix for item in problems if item.fix)]
        SubElement(case, tag, type=kind, message=format_item(first) + more).text = _join(details)
        output = []  # the failure has the findings

    if output := [*output, *format_notes(report), *report.remarks]:
        SubElement(case, "system-out").text = _join(output)
    return case


def _join(lines: Iterable[str]) -> str:
    return "\n".join(map(make_log_safe, lines))
