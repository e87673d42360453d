"""What an expectation that fails has to say for itself, in plain lines: what was found, who did it, what to type.

Used where a traceback would otherwise stand: in JUnit files and in pytest. And the whole verdict in the same words,
one sentence a line, so that two verdicts can be compared line by line: the golden verdicts.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Iterator

from failsim.history.fates import AnomalyKind
from failsim.judge.expectations import Subject, without_detail
from failsim.judge.verdict import Verdict, WriteVerdict
from failsim.judge.wording import clock

SHOWN = 12
"""More kinds of writes than this are too many for a line."""


def story(verdict: Verdict, failures: Collection[str]) -> Iterator[str]:
    """The failures, and the stories of the writes that they are about (of none in particular: of all not kept)."""
    yield from failures
    labels = {each.name for each in verdict.failed if each.subject is Subject.WRITES and str(each) in failures}
    named = [write for write in verdict.told if write.label in labels]
    told = named or [write for write in verdict.told if not write.survives]
    for write in told:
        yield ""
        yield from _told(write, _name(write, told))


def in_a_line(verdict: Verdict) -> str:
    """What became of the writes, each kind of them once."""
    told = list(dict.fromkeys(f"{each.label or f'write {each.id}'} {each.fate}" for each in verdict.writes))
    more = [f"and {len(told) - SHOWN} more"] if len(told) > SHOWN else []
    return ", ".join([*told[:SHOWN], *more]) or "no registry changes"


def golden(verdict: Verdict) -> str:
    """The verdict as text to be committed and reviewed: it says what people would notice, and no more."""
    return "\n".join(_golden(verdict)) + "\n"


def facts(text: str) -> list[str]:
    """What a golden verdict holds its scenario to: not the sentences of a story, nor the advice, which may get better.

    An anomaly counts by its kind, time and node, and a backslash once, however it was written.
    """
    found: list[str] = []
    chapter = "writes"
    for line in text.replace("\\\\", "\\").splitlines():
        if line in ("anomalies", "at the end"):
            chapter = line
        if line.startswith("  ") and chapter == "writes" and found[-1:] != ["NOT AS EXPECTED"]:
            continue
        if line.startswith("  ") and chapter == "writes":
            found.append(f"  {without_detail(line[2:], AnomalyKind)}")
        else:
            found.append(line.partition(": ")[0] if chapter == "anomalies" else line)
    return found


def _golden(verdict: Verdict) -> Iterator[str]:
    begin = verdict.begin
    yield _line(begin.scenario)
    seed = "" if begin.seed is None else f", seed {begin.seed}"
    yield f"profile {begin.profile}, policy {begin.policy}{seed}, {clock(verdict.ended_at)}"
    yield "NOT AS EXPECTED" if verdict.failures else "as expected"
    yield from (f"  {_line(failure)}" for failure in verdict.failures)
    writes = verdict.told
    for write in writes:
        yield ""
        yield from _told(write, _name(write, writes))
    if verdict.anomalies:
        yield ""
        yield "anomalies"
        for each in verdict.anomalies:
            node = f" on {each.node}" if each.node else ""
            yield f"  {each.kind} at {clock(each.at)}{node}: {_line(each.detail)}"
    yield ""
    yield "at the end"
    for name, found in verdict.resources.items():
        yield f"  {name}: {found['state']} on {found['node']}"
    document = verdict.to_json()
    for resource, keys in document["checkpoints"].items():
        for key, image in keys.items():
            yield f"  checkpoint of {resource}, {key}, version {image['version']}: {_values(image['values'])}"
    for node, keys in document["registry"].items():
        for key, values in keys.items():
            yield f"  {node} {key}: {_values(values)}"


def _values(values: dict[str, object]) -> str:
    return _line(", ".join(f"{name} = {value!r}" for name, value in values.items()) or "no values")


def _name(write: WriteVerdict, told: Collection[WriteVerdict]) -> str:
    """Its label; where several writes have the same, which of them it is."""
    if write.label is None:
        return f"write {write.id}"
    if Counter(each.label for each in told)[write.label] == 1:
        return write.label
    return f"{write.label}: {write.key if write.value is None else write.value or '(default)'}"


def _told(write: WriteVerdict, name: str) -> Iterator[str]:
    cause = f" ({write.cause})" if write.cause else ""
    yield f"{_line(name)}: {write.fate}{cause}"
    for sentence in write.why:
        yield f"  {_line(sentence)}"
    if write.advice:
        yield f"  {_line(write.advised.heading(write.fate))}"
        for line in write.advice:
            yield f"    {_line(line)}"


def _line(text: str) -> str:
    """In one line, and without characters that a terminal would obey."""
    return "".join(char if char.isprintable() else " " for char in text)
