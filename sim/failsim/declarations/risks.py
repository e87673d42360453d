"""The findings with which `survive` and `audit` begin: each is a way in which a role can go down."""

import re
from collections.abc import Collection, Iterable
from enum import StrEnum

from msgspec.structs import replace

from failsim.history.notes import RISKY_SETTING
from failsim.json_types import Frozen

RISK_RULES = (
    "witness-not-online",
    "resource-failed",
    "node-without-vote",
    "node-not-up",
    "disk-dependency",
    "shared-resource-host",
    "client-wait",
    "quorum-at-risk",
    "no-failover",
    "single-storage",
    "single-network",
    "sole-voter",
    "replica-not-ready",
    "nodes-differ",
    "untried-standby",
    "blocked-service",
    "blocked-start",
    "broken-standby",
    "stall-margin",
    "failover-margin",
)
"""The ids that can be accepted. Each has a page in the table `[risks]` of rules/catalog.toml, which is slow to load."""

NAMED_RISK = rf"^({'|'.join(RISK_RULES)}):\S"
"""The pattern of `ID:NAME`."""


class Urgency(StrEnum):
    """Findings are listed in this order. A margin is a fact about every cluster, so it never fails `--strict`."""

    NOW = "now"
    ONE_FAULT = "one-fault"
    MARGIN = "margin"


class Risk(Frozen):
    """`rule`: its id for `failsim explain`. `subjects`: the nodes, resources or settings behind it.

    `text` says what would happen, to which roles, and why. `advice` is a change that a rerun has confirmed.
    """

    rule: str
    urgency: Urgency
    roles: tuple[str, ...]
    subjects: tuple[str, ...]
    text: str
    advice: str = ""
    accepted: bool = False

    @property
    def fails_strict(self) -> bool:
        return not self.accepted and self.urgency is not Urgency.MARGIN


def parse_accepted(given: str | Iterable[str]) -> tuple[str, ...]:
    """Return the entry or entries. Raises ValueError unless each is `ID` or `ID:NAME` with a known id."""
    entries = (given,) if isinstance(given, str) else tuple(given)
    known = (*RISK_RULES, RISKY_SETTING)
    for entry in entries:
        if entry not in known and not re.match(NAMED_RISK, entry):
            raise ValueError(f"unknown finding {entry!r}; use ID or ID:NAME, where ID is one of {', '.join(known)}")
    return entries


def accept_risks(risks: Iterable[Risk], entries: Collection[str], excluded_roles: Collection[str] = ()) -> list[Risk]:
    """Mark the findings that the entries of `accept_warnings:` or `--accept` cover.

    Roles with the same cause share a finding, so entries like `ID:NAME` must name all its roles or all its subjects.
    """
    given = {entry.lower() for entry in entries}

    def is_accepted(risk: Risk) -> bool:
        roles = [role for role in risk.roles if role not in excluded_roles]
        return risk.rule in given or any(
            names and all(f"{risk.rule}:{name.lower()}" in given for name in names) for names in (roles, risk.subjects)
        )

    return [replace(risk, accepted=True) if is_accepted(risk) else risk for risk in risks]
