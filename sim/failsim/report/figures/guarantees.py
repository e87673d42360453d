"""Draws what a check found about each role and quorum."""

from collections.abc import Sequence

from matplotlib.axes import Axes

from failsim.history.notes import summarize_names
from failsim.json_types import Document
from failsim.report.availability.document import without_placeholders
from failsim.report.availability.explored import format_downtime
from failsim.report.colors import FAINT, GREEN, GREY, VERMILLION
from failsim.report.figures.canvas import into, set_title
from failsim.report.figures.sketch import Sketch

_LOOKS = {True: ("●", GREEN, "yes"), False: ("✖", VERMILLION, "no"), None: ("◆", GREY, "not proven")}


def guarantees(
    availability: Document | None,
    ax: Axes | None = None,
    *,
    title: str = "",
    writes: Sequence[tuple[str, bool | None, str]] = (),
) -> Axes:
    """Draw a row for each role and for quorum. `availability`: that key of `failsim check --json`.

    `writes`: rows to draw first, each with its question, its answer and a detail.
    """
    alike: dict[tuple[bool | None, str], list[str]] = {}
    for name, role in without_placeholders(availability)["roles"].items() if availability else ():
        bound = (
            f"at most {format_downtime(role['downtime_bound'])} of simulated downtime"
            if "downtime_bound" in role
            else ""
        )
        alike.setdefault((role["comes_back"]["always"], role["comes_back"].get("reason", bound)), []).append(name)
    rows = [*writes]
    rows += [(f"{summarize_names(names)}: always online at the end?", *found) for found, names in alike.items()]
    if availability:
        quorum = availability["keeps_quorum"]
        rows.append(("Quorum: always kept?", quorum["always"], quorum.get("reason", "")))

    def draw(ax: Axes) -> Axes:
        sketch = Sketch(ax, 120, 10 * len(rows))
        for box, (question, always, detail) in zip(sketch.box.rows(*[1] * len(rows)), rows, strict=True):
            marker, color, answer = _LOOKS[always]
            sketch.frame(box.inset(0, 0.3), facecolor=FAINT, linewidth=0)
            left, middle, right = box.inset(1).columns(35, 5, 60)
            sketch.write(left, question, 2, ha="left")
            sketch.write(middle, marker, 3.5, color=color)
            sketch.write(right, f"{answer}: {detail}" if detail else answer, 2, ha="left")
        set_title(ax, title)
        return ax

    return into(ax, (7.2, 0.5 + 0.6 * len(rows)), draw)
