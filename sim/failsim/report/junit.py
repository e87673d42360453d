"""Verdicts as JUnit XML, which every CI service shows: a suite for each scenario, a case for each thing expected.

Form:   Jenkins' schema (junit-10.xsd), which the other services read as well.
Holds:  a case that fails says what was expected and found, and tells the story of the writes concerned.
Never:  a duration. Simulated time is no duration of a test, and the clock on the wall is none of a run's.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from pathlib import PurePath
from xml.etree import ElementTree

from failsim.judge.verdict import Verdict
from failsim.report.story import story

HEADER = '<?xml version="1.0" encoding="UTF-8"?>'


def junit(verdicts: Iterable[Verdict]) -> bytes:
    """The file, as UTF-8."""
    root = ElementTree.Element("testsuites", name="failsim")
    cases = failures = 0
    for verdict in verdicts:
        suite = _suite(verdict)
        root.append(suite)
        cases += int(suite.get("tests", "0"))
        failures += int(suite.get("failures", "0"))
    root.set("tests", str(cases))
    root.set("failures", str(failures))
    root.set("errors", "0")
    ElementTree.indent(root)
    written = ElementTree.tostring(root, encoding="unicode")
    return f"{HEADER}\n{written}\n".encode()


def _suite(verdict: Verdict) -> ElementTree.Element:
    cases = dict(_cases(verdict))
    failed = sum(bool(failures) for failures in cases.values())
    suite = ElementTree.Element(
        "testsuite",
        name=xml(verdict.begin.scenario),
        file=xml(verdict.file),
        tests=str(len(cases)),
        failures=str(failed),
        errors="0",
        skipped="0",
    )
    begin = verdict.begin
    properties = ElementTree.SubElement(suite, "properties")
    seed = "" if begin.seed is None else str(begin.seed)
    settings = {"profile": begin.profile, "policy": begin.policy, "seed": seed, "replay": verdict.replay}
    for name, value in settings.items():
        if value:
            ElementTree.SubElement(properties, "property", name=name, value=xml(value))
    for name, failures in cases.items():
        case = ElementTree.SubElement(suite, "testcase", classname=xml(_class(verdict)), name=xml(name))
        if failures:
            failure = ElementTree.SubElement(case, "failure", type="expectation", message=xml("; ".join(failures)))
            failure.text = xml("\n".join(story(verdict, failures)))
    return suite


def _class(verdict: Verdict) -> str:
    """What the services group by: the name of the scenario's file."""
    return PurePath(verdict.file.replace("\\", "/")).stem or "scenario"


def _cases(verdict: Verdict) -> Iterator[tuple[str, list[str]]]:
    """Each thing that is expected, and how it fails; first that every step is run."""
    expect = verdict.begin.expect
    names = [f"writes: {label}" for label in expect.writes]
    names += [f"resources: {name}" for name in expect.resources]
    names += [f"registry: {node}" for node in dict.fromkeys(each.node for each in expect.registry)]
    names += ["events"] if expect.events is not None else []
    names += ["anomalies"] if expect.anomalies is not None else []
    left = list(verdict.failures)
    for name in sorted(names, key=len, reverse=True):
        left = [failure for failure in left if not failure.startswith(f"{name}: ")]
    yield "every step is run", [*left, *verdict.undecided]
    for name in names:
        yield name, [failure for failure in verdict.failures if failure.startswith(f"{name}: ")]


def xml(text: str) -> str:
    """The text without the characters that XML 1.0 cannot hold at all; each is replaced by U+FFFD."""
    return "".join(char if _legal(ord(char)) else "\N{REPLACEMENT CHARACTER}" for char in text)


def _legal(number: int) -> bool:
    return number in (0x9, 0xA, 0xD) or 0x20 <= number <= 0xD7FF or 0xE000 <= number <= 0xFFFD or number >= 0x10000
