"""The timelines of the simulations that a failing test used. PYTEST_DONT_REWRITE"""

from __future__ import annotations

import sys
from collections.abc import Iterator
from io import StringIO
from typing import TYPE_CHECKING, Any

from failsim.harness.tracebacks import omit_repeated_tracebacks

if TYPE_CHECKING:
    from failsim.harness.simulation import Simulation

MAX_SIMULATIONS = 3
MAX_TIMELINE_LINES = 200


class UsedSimulations:
    """The simulations that one test used last. Of a Hypothesis test, only those of the example that it reports."""

    def __init__(self) -> None:
        self._used: list[Simulation] = []
        self._example: object = None

    def note(self, simulation: Simulation) -> None:
        control = sys.modules.get("hypothesis.control")
        if control is not None and control.currently_in_test_context():
            example = control.current_build_context()
            if not example.is_final:
                return
            if example is not self._example:
                self._used = []
                self._example = example
        if hasattr(simulation, "crash_point"):  # the timelines of points that passed would only mislead
            self._used = [each for each in self._used if not hasattr(each, "crash_point")]
        if simulation not in self._used:
            self._used = [*self._used, simulation][-MAX_SIMULATIONS:]

    def render_sections(self, shown: str) -> Iterator[tuple[str, str]]:
        """Yield a title and a text for each simulation. `shown`: what the report already has, which is not repeated."""
        simulation: Any
        for simulation in self._used:
            try:
                text = omit_repeated_tracebacks(_render(simulation), shown)
            except Exception as error:  # such as a simulation of another thread; pytest must still report the test
                text = f"The timeline is not available: {error}"
            yield "failsim: simulation", text

            # `crashes` prints the point when its loop ends. If a variable holds the iterator, that has yet to happen.
            if (point := getattr(simulation, "crash_point", "")) and point not in shown:
                simulation.cancel_notice()
                yield "failsim: crash point", point


def _render(simulation: Simulation) -> str:
    """Return the timeline, the lost updates, the errors of applications and the outages."""
    from failsim.report.availability.run import describe_availability  # noqa: PLC0415 - only for a failure
    from failsim.report.console import terminal  # noqa: PLC0415

    result = simulation.result()
    out = terminal.console(StringIO())
    with out.capture() as captured:
        terminal.show_timeline(result, out)
    timeline = captured.get().splitlines()
    if len(timeline) > MAX_TIMELINE_LINES:
        timeline[1:-MAX_TIMELINE_LINES] = ["(Earlier events are omitted. Use to_yaml() to export them all.)"]

    with out.capture() as captured:
        terminal.show_writes([each for each in result.listed_writes if each.doubt or not each.survives], out)
        for line in describe_availability(result.availability) or ["No role had an outage."]:
            terminal.print_paragraph(out, line.lstrip(), indent=2 if line.startswith(" ") else 0, hang=2)
    problems = result.monitor.end.problems if result.monitor.end else ()
    warnings = (each.text for each in result.all_warnings)
    return "\n".join([terminal.format_subtitle(result), *timeline, "", *problems, *warnings, captured.get()])
