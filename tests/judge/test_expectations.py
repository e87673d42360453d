"""Each expectation that does not hold is one line that says what was expected and what was found."""

import pytest

import failsim
from tests.library import ROOT
from tests.support.runs import run_once

KEY = r"HKLM\SOFTWARE\Contoso\Spooler"
TEXT = (ROOT / "scenarios" / "offline-edit.yaml").read_text(encoding="utf-8").split("expect:")[0]


@pytest.mark.parametrize(
    ("expected", "failure"),
    [
        ("resources: {Spooler: Offline}", "resources: Spooler: expected Offline, found Online"),
        ("resources: {Spooler: {node: NODE2}}", "resources: Spooler: expected on NODE2, found on NODE1"),
        (
            f"registry: {{NODE1: {{{KEY}: {{Port: null}}}}}}",
            f"registry: NODE1: {KEY}\\Port: expected no such value, found 80",
        ),
        (
            f"registry: {{NODE1: {{{KEY}: {{Port: eighty}}}}}}",
            f'registry: NODE1: {KEY}\\Port: expected "eighty", found 80',
        ),
        (f"registry: {{NODE1: {{{KEY}: null}}}}", f"registry: NODE1: {KEY}: expected no such key, found the key"),
        (
            f"registry: {{NODE1: {{{KEY}\\Sub: {{New: 1}}}}}}",
            f"registry: NODE1: {KEY}\\Sub: expected the key, found nothing",
        ),
        ("events: [1024]", "events: expected 1024, found none"),
        ("anomalies: [torn-save]", "anomalies: expected torn-save, found stale-read"),
        (
            "writes: {edit: {fate: lost, cause: wrong-node}}",
            "writes: edit: expected lost by wrong-node, found lost by offline-edit",
        ),
    ],
)
def test_failure_message_shows_expected_and_actual(expected, failure):
    assert run_once(failsim.loads(f"{TEXT}expect:\n  {expected}\n")).failures[0] == failure
