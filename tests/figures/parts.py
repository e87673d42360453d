"""Every repeatable figure, with its function, seeds and counts. Each has one place in `page.md` or the manual."""

from typing import Any, NamedTuple

from tests.bulk.searches import SEARCHES


class Part(NamedTuple):
    """`function` is `MODULE:NAME` in this package. It takes the `arguments`, and returns a `Table`."""

    title: str
    function: str
    arguments: dict[str, Any]
    needs_pwsh: bool = False


def sample(search: str, first: int, count: int, show: str = "counts", *, needs_pwsh: bool = False) -> dict[str, Part]:
    """A part that gives a search `count` seeds from `first` on. `show` names a function of `samples.py`."""
    arguments = {"search": search, "first": first, "count": count}
    return {search: Part(SEARCHES[search].title, f"samples:{show}", arguments, needs_pwsh)}


PARTS = {
    "scripts": Part("Time to check short scripts", "speed:scripts", {"rounds": 3}),
    "disturbed": Part("Time to check a script with disturbances", "speed:disturbed", {"roles": 2, "rounds": 1}),
    "script-growth": Part("Time for larger scripts and clusters", "speed:script_growth", {"rounds": 1}),
    "runs": Part("Time to run scenarios", "speed:runs", {"rounds": 3}),
    "run-growth": Part("Time for longer simulations", "speed:run_growth", {"rounds": 3}),
    "crash-points": Part("Cost of crash points", "speed:crashes", {"writes": 5, "calls": 67, "rounds": 5}),
    "checks": Part("Time to check every timing", "speed:checks", {"rounds": 1}),
    "reviews": Part("Time to review designs", "speed:reviews", {"rounds": 1}),
    "downtime": Part("Downtime compared with formulas", "accuracy:downtime", {"years": 100}),
    **sample("survey", 7_200_000, 500, "verdicts"),
    **sample("pwsh", 7_300_000, 80, needs_pwsh=True),
    **sample("fixes", 400_000, 120, "fixes", needs_pwsh=True),
    **sample("advice", 0, 200),
    **sample("stability", 200_000, 200),
    **sample("error-handling", 200_000, 90, needs_pwsh=True),
    **sample("timing", 200_000, 25),
    **sample("both-searches", 2_000_000, 100),
    **sample("attack", 2_000_000, 20),
    **sample("designs", 100, 15),
    **sample("unequal-roles", 7_700_000, 240),
    **sample("reference", 10_000, 200, "failures"),
    **sample("outages", 3_000_000, 500, "failures"),
    **sample("placement", 8_000_000, 500, "failures"),
    **sample("operations", 300_000, 3000, "failures"),
    **sample("subnets", 3_000_000, 300, "failures"),
    **sample("replicas", 3_000_000, 300, "failures"),
    **sample("findings", 3_000_000, 30, "failures"),
    **sample("owners", 3_000_000, 100, "failures"),
    **sample("causes", 3_000_000, 60, "failures"),
    **sample("unrelated-events", 3_000_000, 300, "failures"),
    **sample("ignored", 3_000_000, 100, "failures"),
    **sample("fates", 400_000, 500),
    **sample("recovery", 400_000, 300),
    **sample("volumes", 400_000, 200),
    **sample("realistic", 9_400_000, 500, "failures"),
    **sample("crowded", 9_400_000, 300, "failures"),
    **sample("failback", 9_400_000, 200, "failures"),
    **sample("later-steps", 9_400_000, 200, "failures"),
    **sample("unrelated-role", 9_400_000, 200, "failures"),
    **sample("names", 300_000, 300),
    **sample("settings", 300_000, 300),
    **sample("reordering", 300_000, 40),
    **sample("assumptions", 7_800_000, 300),
    **sample("exports", 500, 200),
    "reach": Part("Branches that generated scenarios reach", "suite:reached_branches", {"first": 9_300_000}),
    "tests": Part("Time and number of the README's tests", "suite:quick_tests", {}),
}
