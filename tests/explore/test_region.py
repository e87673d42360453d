"""Regions: ticks are constrained to their grids."""

from failsim.explore.checker.region import PathRegion, TickGrid
from failsim.explore.checker.zone import Zone


def test_infeasible_tick_position_is_pruned_early(monkeypatch):
    """Only the eighth place of the first tick leaves one for the last: the free one is not tried with the others."""
    region = PathRegion()
    zone = region.zone
    first, free, one, last = (zone.add() for _ in range(4))
    for tick, most in ((first, 60), (free, 600), (one, 100), (last, 101)):
        zone.require(tick, 0, most)
        zone.require(0, tick, 0)
    zone.fix(last, one, 1)
    for tick, base, interval in ((first, 0, 1), (free, 0, 1), (one, first, 8), (last, 0, 8)):
        region.grids[tick] = TickGrid(tick, 0, 0, base, interval)
    tried = []
    fix = Zone.fix
    monkeypatch.setattr(Zone, "fix", lambda *given: (tried.append(given[1:]), fix(*given)))
    assert not region.is_empty
    assert len(tried) < 100
