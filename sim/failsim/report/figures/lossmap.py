"""Draws the loss map: a write's fate as a function of one or two timings."""

from collections.abc import Iterator, Sequence
from math import ceil
from typing import Any

import numpy as np
from matplotlib.axes import Axes
from matplotlib.axis import Axis
from matplotlib.patches import Patch, Polygon, Rectangle
from matplotlib.ticker import MaxNLocator

from failsim.json_types import Frozen
from failsim.judge.wording import format_elapsed
from failsim.report.figures.canvas import filling, into, rank, shown, wrapped


class Region(Frozen):
    """A region with one fate, or a combination such as `kept+lost`. Corners are (x, y) in seconds.

    On a map with one axis, y is ignored.
    """

    fate: str
    corners: tuple[tuple[float, float], ...]
    cause: str | None = None

    @property
    def name(self) -> str:
        return f"{self.fate} ({self.cause})" if self.cause else str(self.fate)


def loss_map(
    regions: Sequence[Region], ax: Axes | None = None, *, x: str, y: str | None = None, title: str = ""
) -> Axes:
    """Draw a write's fate as a function of one timing (`x`) or two (`x` and `y`), which name the axes.

    With two axes, regions are translucent so that overlaps show. With one, each fate has its own row.
    """
    names = list(dict.fromkeys(region.name for region in sorted(regions, key=lambda region: rank(region.fate))))
    size = MAP_SIZE if y else (STRIP_WIDTH, 0.8 + 0.3 * len(names))

    def draw(ax: Axes) -> Axes:
        if y:
            _draw_plane(regions, ax)
            _draw_legend(regions, names, ax)
            _label_time(ax.yaxis, y)
        else:
            _draw_strips(regions, names, ax)

        across = [time for region in regions for time, _ in region.corners]
        ax.set_xlim(min(across), max(across))
        _label_time(ax.xaxis, x)
        if title:
            legend_rows = ceil(len(names) / 3)  # with two axes, the legend is between the map and its title
            ax.set_title(wrapped(title, 60), pad=14 + 12 * legend_rows if y else 8)
        return ax

    return into(ax, size, draw)


MAP_SIZE, STRIP_WIDTH = (4.2, 3.9), 5.2
OUTLINE: dict[str, Any] = {"edgecolor": "black", "linewidth": 0.7, "alpha": 0.75}


def _label_time(axis: Axis, name: str) -> None:
    """Name an axis that has its limits. From two minutes on, its ticks are in minutes and hours."""
    low, high = axis.get_view_interval()
    if high < 120:
        axis.set_label_text(shown(f"{name} (s)"))
        return

    unit = next((seconds for seconds in (86_400, 3600, 60) if high - low >= 2 * seconds), 1)
    ticks = unit * np.array(MaxNLocator(3, steps=[1, 2, 3, 5, 10]).tick_values(low / unit, high / unit))
    ticks = ticks[(low <= ticks) & (ticks <= high)]
    axis.set_ticks(ticks, [format_elapsed(round(at * 1e6)) for at in ticks])
    axis.set_label_text(shown(name))


def _draw_plane(regions: Sequence[Region], ax: Axes) -> None:
    for region in regions:
        ax.add_patch(Polygon(region.corners, closed=True, **OUTLINE, **filling(region.fate)))
    up = [y for region in regions for _, y in region.corners]
    ax.set_ylim(min(up), max(up))
    ax.set_aspect("auto")


def _draw_strips(regions: Sequence[Region], names: Sequence[str], ax: Axes) -> None:
    """A row for each name, so that fates that overlap are all seen."""
    fates = {region.name: region.fate for region in regions}
    for row, name in enumerate(names):
        for left, right in _merge_intervals(regions, name):
            ax.add_patch(Rectangle((left, row - 0.4), right - left, 0.8, **OUTLINE, **filling(fates[name])))
    ax.set_ylim(len(names) - 0.4, -0.6)
    ax.set_yticks(range(len(names)), names)
    ax.tick_params(axis="y", length=0)


def _merge_intervals(regions: Sequence[Region], name: str) -> Iterator[tuple[float, float]]:
    """Yield the intervals of the regions with this name, merging those within a microsecond of each other."""
    x_values = [[x for x, _ in region.corners] for region in regions if region.name == name]
    (start, end), *later = sorted((min(values), max(values)) for values in x_values)
    for left, right in later:
        if left > end + 1.5e-6:
            yield start, end
            start = left
        end = max(end, right)
    yield start, end


def _draw_legend(regions: Sequence[Region], names: Sequence[str], ax: Axes) -> None:
    fates = {region.name: region.fate for region in regions}
    ax.legend(
        handles=[Patch(label=name, **OUTLINE, **filling(fates[name])) for name in names],
        loc="lower left",
        bbox_to_anchor=(0, 1.0),
        ncols=min(3, len(names)),
        frameon=False,
        fontsize=7,
        handlelength=1.8,
        handleheight=1.1,
        borderpad=0.2,
    )
