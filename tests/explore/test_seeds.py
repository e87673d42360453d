"""A small sample of `tests.explore.seeds`: histories are identical on every executor."""

from __future__ import annotations

from collections.abc import Callable

import pytest

from failsim.explore.runs.outcome import SweepJob
from tests.explore import seeds
from tests.explore.seeds import Digests, Pick, Way, by_dask, by_pool, chosen, differences, made, swept
from tests.library import NAMES, scenario

SEEDS, OTHERS = 150, 10


@pytest.fixture(scope="module")
def picks() -> list[Pick]:
    firsts, rest = swept(SEEDS)
    return [*firsts, *chosen(rest, OTHERS)]


@pytest.fixture(scope="module")
def expected(picks: list[Pick]) -> Digests:
    return made(picks)


@pytest.mark.slow
@pytest.mark.long
def test_a_seed_and_its_token_give_one_history(picks: list[Pick], expected: Digests) -> None:
    assert {pick.name for pick in picks} == set(NAMES)
    assert list(differences(picks, expected, expected)) == []


@pytest.mark.slow
@pytest.mark.long
@pytest.mark.parametrize("way", [by_pool, by_dask])
@pytest.mark.filterwarnings("ignore")  # Dask's own of sockets and loops
def test_histories_are_identical_across_executors(
    picks: list[Pick], expected: Digests, way: Callable[[list[Pick]], Digests | None]
) -> None:
    found = way(picks)
    if found is None:
        pytest.skip("a Dask cluster needs the extra dask")
    assert list(differences(picks, expected, found)) == []


def test_a_history_that_differs_fails_the_command(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    def forgetful(some: list[Pick]) -> Digests:
        (seeded, _), *rest = made(some)
        return [(seeded, "0" * 64), *rest]

    picks = [Pick(name, 0, SweepJob(scenario(name)).token(0)) for name in NAMES[:3]]
    monkeypatch.setattr(seeds, "differing", list)
    monkeypatch.setattr(seeds, "swept", lambda _: (picks, []))
    monkeypatch.setattr(seeds, "ways", lambda: [Way("nobody", lambda _: None), Way("who forgets", forgetful)])
    assert seeds.main(SEEDS) == 1
    output = capsys.readouterr().out
    assert f"{picks[0].name}, seed {picks[0].seed}, from its token: {'0' * 64}, not " in output
    assert output.count("not here") == 1
