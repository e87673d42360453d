"""The ledger that all shells share reports the worst that is recorded about a site."""

import pytest

from failsim.history.account import Location, Status
from failsim.scripts.ledger import CommandLedger, Finding
from failsim.syntax.reason import Reason

SITE = 1 << 2
NO_EVIDENCE = Finding(Status.UNRESOLVED, CommandLedger.NO_EVIDENCE)


def recorded(*events):
    ledger = CommandLedger()
    ledger.expect(SITE)
    for name, *why in map(str.split, events):
        getattr(ledger, name)(SITE, *why)
    return ledger


@pytest.mark.parametrize(
    ("events", "finding"),
    [
        ((), NO_EVIDENCE),
        (("execute",), None),
        (("cover",), None),
        (("skip first", "skip second"), Finding(Status.NOT_REACHED, "first")),
        (("skip first", "execute"), None),
        (("skip first", "reopen"), NO_EVIDENCE),
        (("execute", "expect"), NO_EVIDENCE),
        (("skip first", "miss second", "execute"), Finding(Status.UNRESOLVED, "second")),
    ],
)
def test_finding_of_a_site(events, finding):
    assert recorded(*events).find(2) == finding
    assert recorded(*events).find(1) is None


def test_key_differs_only_if_the_verdict_does():
    assert recorded("execute").key() == recorded("skip why").key()
    assert len({recorded().key(), recorded("execute").key(), recorded("miss why").key()}) == 3


def test_copy_is_independent():
    ledger = recorded()
    ledger.copy().miss(SITE, "why")
    assert ledger.find(2) == NO_EVIDENCE


def test_entry_keeps_the_remedy_and_code():
    entry = Finding(Status.UNRESOLVED, Reason("why", "remedy", "code")).make_entry(Location(3), "text")
    assert (entry.why, entry.remedy, entry.code) == ("why", "remedy", "code")
