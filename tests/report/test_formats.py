"""Each report format matches the history when a third-party parser reads it back."""

from __future__ import annotations

import copy
import json
import os
import re
import shutil
import subprocess
from pathlib import Path
from typing import Any

import jsonschema
import pytest
from lxml import etree
from markdown_it import MarkdownIt

import failsim
from failsim.history import events
from failsim.history.jsonl import to_lines
from failsim.history.schema import schema
from failsim.judge.shown_failures import describe_failure
from failsim.judge.verdict import Verdict
from failsim.judge.wording import convert_long_times
from failsim.report.markdown import markdown
from failsim.report.timeline import timeline
from failsim.report.trace import trace
from tests.library import NAMES, ROOT, scenario, verdict_of
from tests.report import hostile
from tests.support.junit_schema import HERE, junit_schema
from tests.support.junit_text import junit
from tests.support.runs import run_once


def failing() -> Verdict:
    text = (ROOT / "scenarios" / "offline-edit.yaml").read_text(encoding="utf-8")
    return run_once(failsim.loads(text.replace("{fate: lost, cause: offline-edit}", "kept")))


# --- Markdown -----------------------------------------------------------------------------------------------------


def read_markdown(text: str) -> list[tuple[str, str]]:
    """The blocks that a CommonMark reader shows, as (kind, text)."""
    found, kind = [], ""
    for token in MarkdownIt("commonmark", {"html": True}).enable("table").parse(text):
        kind = token.tag if token.nesting == 1 and token.tag != "p" else kind
        if token.type == "inline":
            assert token.children is not None
            assert all(child.type in ("text", "code_inline", "strong_open", "strong_close") for child in token.children)
            found.append((kind, "".join(child.content for child in token.children)))
        elif token.type == "fence":
            found.append(("code", token.content))
        else:
            assert token.type != "html_block"
    return found


@pytest.mark.sampled(first=20)
@pytest.mark.parametrize("name", NAMES)
def test_ticket_format_shows_the_timeline_verbatim(name: str) -> None:
    verdict = verdict_of(name)
    shown = read_markdown(markdown(verdict))
    assert shown[0] == ("h1", verdict.begin.scenario)
    for write in verdict.writes:
        for sentence in write.why:
            assert ("li", convert_long_times(sentence)) in shown
        if write.advice:
            assert ("code", "\n".join(write.advice) + "\n") in shown
    assert ("code", f"failsim replay {verdict.replay}\n") in shown


def test_hostile_name_is_escaped() -> None:
    verdict = hostile.run()
    shown = read_markdown(markdown(verdict))
    printable = "".join(char if char.isprintable() else " " for char in verdict.begin.scenario)
    assert shown[0] == ("h1", " ".join(printable.split()))
    (write,) = verdict.writes
    assert ("h2", f"{write.label}: {write.name} is lost (offline-edit)") in shown
    assert ("li", write.why[0]) in shown
    assert ("code", "\n".join(write.advice) + "\n") in shown
    assert ("th", "S<b>*x*</b> | `q` $") in [("th", text) for _, text in shown]


# --- JUnit --------------------------------------------------------------------------------------------------------


@pytest.mark.slow
def test_junit_output_is_valid_for_jenkins() -> None:
    verdicts = [*(verdict_of(name) for name in NAMES[::10]), failing(), hostile.run()]
    junit_schema().assertValid(etree.fromstring(junit(verdicts)))


def test_junit_tells_a_reader_what_failed_and_why() -> None:
    import junitparser

    verdict = failing()
    suites = junitparser.JUnitXml.fromstring(junit([verdict, run_once(scenario("offline-edit"))]))
    failed, passed = list(suites)
    assert (failed.name, failed.tests, failed.failures) == (verdict.begin.scenario, 5, 1)
    assert (passed.tests, passed.failures, suites.tests, suites.failures) == (5, 0, 10, 1)
    (case,) = [case for case in failed if case.result]
    assert case.name == "writes: edit"
    (result,) = case.result
    assert result.message == "Port = 8080 is lost, because it was set while Spooler was offline"
    (edit,) = verdict.writes["edit"]
    for line in (*edit.story, f"Fix: {edit.advised.fix}."):
        assert line in result.text
    assert {each.name: each.value for each in failed.properties()}["replay"] == verdict.replay
    assert next(case.classname for case in passed) == "offline-edit"


def test_every_failure_belongs_to_a_case() -> None:
    text = (ROOT / "scenarios" / "offline-edit.yaml").read_text(encoding="utf-8").split("expect:")[0]
    wrong = r"""
expect:
  writes: {edit: kept}
  resources: {Spooler: {state: Offline, node: NODE2}}
  registry: {NODE1: {HKLM\SOFTWARE\Contoso\Spooler: {Port: 1}}, NODE2: {HKLM\SOFTWARE\Contoso\Spooler: {Port: 2}}}
  events: [1024]
  anomalies: []
"""
    verdict = run_once(failsim.loads(text + wrong))
    found = etree.fromstring(junit([verdict]))
    messages = [line for case in found.iter("failure") for line in str(case.get("message")).split("; ")]
    assert sorted(messages) == sorted(describe_failure(verdict, line) for line in verdict.failure_records)
    assert len(found.findall(".//failure")) == 6


# --- Chrome trace -------------------------------------------------------------------------------------------------


def speedscope() -> str:
    """The folder of speedscope's package, if node is there to run it."""
    folder = os.environ.get("FAILSIM_SPEEDSCOPE", "")
    if not (folder and shutil.which("node")):
        assert not os.environ.get("FAILSIM_CI"), "CI brings speedscope"
        pytest.skip("needs node, and FAILSIM_SPEEDSCOPE to name the folder of npm's package speedscope")
    return folder


def imported(data: bytes, folder: Path) -> dict[str, Any]:
    (folder / "run.trace.json").write_bytes(data)
    call = ["node", str(HERE / "speedscope.mjs"), speedscope(), str(folder / "run.trace.json")]
    done = subprocess.run(call, capture_output=True, encoding="utf-8", check=False)
    assert done.returncode == 0, done.stderr[-2000:]
    found: dict[str, Any] = json.loads(done.stdout)
    assert "Importing as Trace Event Format profile" in found["log"]
    return found


@pytest.mark.sampled(one_in=3)
@pytest.mark.slow
@pytest.mark.parametrize("name", ["offline-edit", "merge-conflict", "wrong-side"])
def test_speedscope_finds_the_spans_of_the_history(name: str, tmp_path: Path) -> None:
    """Its times count from the first event of a thread; ours begin with the run."""
    verdict = verdict_of(name)
    data = timeline(verdict)
    found = imported(trace(verdict), tmp_path)
    lengths = sorted(
        (span[0].split(" {")[0], span[2] - span[1]) for profile in found["profiles"] for span in profile["spans"]
    )
    states = [(span.what, span.end - span.start) for span in (*data.states, *data.node_states)]
    images = [(f"version {span.what}", span.end - span.start) for span in data.images]
    fates = {write.id: write for write in data.writes}
    writes = [
        (
            f"{fates[each.write].label} {each.write}: {_named(fates[each.write])} ({fates[each.write].fate})",
            each.end - each.start,
        )
        for each in data.stands
    ]
    assert lengths == sorted(each for each in (*states, *images, *writes) if each[1] > 0)
    threads = {re.sub(r" \([pt]id \d+\)", "", profile["name"]) for profile in found["profiles"]}
    assert {f"{node}, cluster service" for node in verdict.begin.nodes} <= threads


def _named(write: Any) -> str:
    return str(write.key if write.value is None else write.value)


@pytest.mark.sampled(first=30)
@pytest.mark.parametrize("name", NAMES)
def test_a_trace_holds_every_command_fault_and_arrow(name: str) -> None:
    verdict = verdict_of(name)
    found = json.loads(trace(verdict))["traceEvents"]
    kinds = {kind: [each for each in found if each["ph"] == kind] for kind in "MXisf"}
    assert sum(map(len, kinds.values())) == len(found)
    commands = [each for each in verdict.history if isinstance(each, events.Command)]
    assert [(each["ts"]) for each in kinds["i"] if each["cat"] == "command"] == [each.at for each in commands]
    restores = [each for each in verdict.history if isinstance(each, events.Restored)]
    ends = [each for each in kinds["f"] if each["cat"] != "saved"]
    assert [each["ts"] for each in ends] == [each.at for each in restores]
    assert [each["id"] for each in kinds["s"]] == [each["id"] for each in kinds["f"]]
    named = {(each["pid"], each["tid"]) for each in kinds["M"] if each["name"] == "thread_name"}
    assert {(each["pid"], each["tid"]) for each in found if each["ph"] != "M"} == named


# --- JSON lines ---------------------------------------------------------------------------------------------------


def strict() -> dict[str, Any]:
    """The schema of a line, with no field allowed that it does not name."""
    found = copy.deepcopy(schema())
    for each in found["$defs"].values():
        if "properties" in each:
            each["additionalProperties"] = False
    return found


@pytest.mark.long
@pytest.mark.slow
def test_every_library_history_matches_the_schema() -> None:
    jsonschema.Draft202012Validator.check_schema(schema())
    found = strict()
    by_kind = {
        each["properties"]["kind"]["enum"][0]: jsonschema.Draft202012Validator({**found, "oneOf": [line]})
        for line in found["oneOf"]
        for each in [found["$defs"][line["$ref"].rpartition("/")[2]]]
    }
    seen = set()
    for name in NAMES:
        for line in to_lines(verdict_of(name).history).splitlines():
            event = json.loads(line)
            seen.add(event["kind"])
            by_kind[event["kind"]].validate(event)
    assert len(seen) > 20


@pytest.mark.parametrize(
    "change",
    [{"kind": "wrote"}, {"at": "10s"}, {"key": "SOFTWARE"}, {"data": {"type": "REG_NONE"}}, {"because": None}],
    ids=str,
)
def test_schema_rejects_invalid_events(change: dict[str, Any]) -> None:
    history = run_once(scenario("offline-edit")).history
    written = json.loads(to_lines([each for each in history if isinstance(each, events.Write)]))
    validator = jsonschema.Draft202012Validator(schema())
    validator.validate(written)
    with pytest.raises(jsonschema.ValidationError):
        validator.validate({**written, **change})
