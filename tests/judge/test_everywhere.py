"""Writes outside checkpoints are kept if all possible owners have them, and get advice otherwise."""

from __future__ import annotations

import pytest

from failsim.history.fates import AnomalyKind, Fate
from failsim.judge.verdict import Verdict
from failsim.judge.write_verdicts import WriteVerdict
from tests.support.builder import do, nodes

AGENT = r"HKLM\SYSTEM\CurrentControlSet\Services\Agent"
CLUSTER = (
    nodes("A", "B", "C")
    .role("G", preferred_owners=["A"])
    .resource("G", "Agent Service", properties={"ServiceName": "agent"}, possible_owners=["A", "B"])
    .key(AGENT, Start=2)
    .key(r"SOFTWARE\Free", Port=1)
)


def made(*typed: tuple[str, str], profile: str = "wsfc") -> Verdict:
    """A run of `reg add` commands, each with its node."""
    steps = (do(f"reg add {line} /t REG_DWORD /f", on=node) for node, line in typed)
    return CLUSTER.cluster(profile=profile).steps(*steps).run()


def first(*typed: tuple[str, str], profile: str = "wsfc") -> WriteVerdict:
    """The first write of such a run."""
    return next(iter(made(*typed, profile=profile).writes))


@pytest.mark.parametrize(
    ("key", "nodes", "fate"),
    [
        (rf"{AGENT} /v Start", "AB", Fate.KEPT),  # C cannot own it
        (rf"{AGENT} /v Start", "A", Fate.UNPROTECTED),
        (rf"{AGENT} /v Start", "AC", Fate.UNPROTECTED),
        (r"HKLM\SOFTWARE\Free /v Port", "AB", Fate.UNPROTECTED),  # nobody knows whose it is
        (r"HKLM\SOFTWARE\Free /v Port", "ABC", Fate.KEPT),
    ],
)
def test_value_equal_on_all_possible_owners_is_kept(key: str, nodes: str, fate: Fate) -> None:
    run = made(*((node, f"{key} /d 3") for node in nodes))
    assert {write.fate for write in run.writes} == {fate}
    assert [each.kind for each in run.anomalies] == ([] if fate is Fate.KEPT else [AnomalyKind.DIVERGED])


def test_later_change_on_one_node_makes_nodes_differ_again() -> None:
    assert first(
        ("A", f"{AGENT} /v Start /d 3"), ("B", f"{AGENT} /v Start /d 3"), ("B", f"{AGENT} /v Start /d 4")
    ).fate is (Fate.UNPROTECTED)


@pytest.mark.parametrize("profile", ["nt4", "wsfc"])
def test_advice_copies_service_root_key_and_checkpoints_subkeys(
    profile: str,
) -> None:
    (typed,) = first(("A", f"{AGENT} /v Start /d 3"), profile=profile).advice
    assert typed.startswith(rf'reg add "\\B\{AGENT}" /v Start')
    (added,) = first(("A", rf"{AGENT}\Parameters /v Port /d 3"), profile=profile).advice
    assert r"SYSTEM\CurrentControlSet\Services\Agent\Parameters" in added
    assert "checkpoint" in added.lower()


@pytest.mark.parametrize(
    ("nodes", "said"),
    [
        ("AB", "the change is on every possible owner of Agent Service (A, B), so it survives a failover."),
        ("A", "the change exists only on A and does not follow a failover."),
    ],
)
def test_explanation_names_the_possible_owners(nodes: str, said: str) -> None:
    assert first(*((node, f"{AGENT} /v Start /d 3") for node in nodes)).why[-1].endswith(said)


def test_explanation_names_the_nodes_missing_the_change() -> None:
    why = first(("A", r"HKLM\SOFTWARE\Free /v Port /d 3"), ("B", r"HKLM\SOFTWARE\Free /v Port /d 3")).why
    assert why[-1] == r"No checkpoint covers HKLM\SOFTWARE\Free, and the change is not made on C."
