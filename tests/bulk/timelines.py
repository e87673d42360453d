"""Searches for a run that breaks a law of quorum or of determinism."""

import failsim
from failsim.cluster.profile import Profile
from failsim.explore.runs.outcome import SweepJob
from failsim.simulated.run import run
from tests.explore import seeds
from tests.laws import membership
from tests.laws.test_majority import broken_laws, drawn
from tests.library import NAMES, scenario
from tests.reference.timeline import generate, to_yaml, with_policies
from tests.simulated.test_ticks import same_in_both


def check_majority(seed: int) -> None:
    plan = drawn(seed) if seed % 19 else drawn(seed, largest=16)
    broken = list(broken_laws(run(plan)[0], plan.cluster))
    assert not broken, broken


def check_heartbeats(seed: int) -> None:
    edits = failsim.loads(to_yaml((generate, with_policies)[seed % 2](seed)))
    for plan in (edits, edits.under(Profile.WSFC), membership.timeline(seed), drawn(seed, largest=4)):
        assert same_in_both(plan, seed if seed % 3 else None), f"under {plan.cluster.profile}:\n{plan.text}"


def check_replay(seed: int) -> None:
    name = NAMES[seed % len(NAMES)]
    ((seeded, replayed),) = seeds.made([seeds.Pick(name, seed, SweepJob(scenario(name)).token(seed))])
    assert seeded == replayed, f"{name}: {replayed}"
