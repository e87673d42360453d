"""Places labels in the rows of a figure, clear of each other and of arrows and symbols.

Invariant: texts are measured, so the axes must have their final size before the first label is placed.
Units:     arguments are in data coordinates, and everything else is in pixels.
"""

from collections.abc import Iterable, Sequence
from typing import Any

import numpy as np
from matplotlib.axes import Axes
from matplotlib.text import Text
from matplotlib.transforms import Bbox

from failsim.report.figures.canvas import shown

Point = tuple[float, float]

FONT_SIZE = 6.5


def measure(ax: Axes, text: str, **font: Any) -> float:
    """Return the width of a text in pixels."""
    return float(Text(text=text, figure=ax.figure, **font).get_window_extent().width)


def to_pixels(ax: Axes, points: float) -> float:
    return points * float(ax.figure.dpi) / 72


class Labels:
    """Tracks the free space in the axes."""

    def __init__(self, ax: Axes) -> None:
        self._ax = ax
        self._boxes: list[Bbox] = []
        self._arrows: list[Any] = []  # the two ends of each, the lower one first

    def avoid_arrow(self, start: Point, end: Point) -> None:
        ends = self._ax.transData.transform([start, end])
        self._arrows.append(ends[ends[:, 1].argsort()])

    def avoid_symbol(self, at: Point) -> None:
        self._boxes.append(Bbox(self._ax.transData.transform([at, at])).padded(to_pixels(self._ax, 3)))

    def inside(self, start: float, end: float, y: float, texts: Iterable[str], **font: Any) -> bool:
        """Draw the first text that fits between two times, near the middle. Return whether any does."""
        left, right = self._ax.transData.transform([(start, y), (end, y)])[:, 0]
        return self._place(texts, y, (left, right), ((left + right) / 2, 0.5), self._arrows, font)

    def beside(self, at: float, y: float, texts: Iterable[str], **font: Any) -> bool:
        """Draw the first text that fits anywhere in the row, as close as possible to starting at this time."""
        x, _ = self._ax.transData.transform((at, y))
        return self._place(texts, y, self._ax.bbox.intervalx, (x, 0), self._arrows, font)

    def cover(self, at: float, y: float, texts: Iterable[str], **font: Any) -> bool:
        """As `beside`, for a label that must not be left out where arrows leave no room. They pass behind it."""
        x, _ = self._ax.transData.transform((at, y))
        font["bbox"] = {"facecolor": "white", "linewidth": 0, "pad": 0.5}
        return self._place(texts, y, self._ax.bbox.intervalx, (x, 0), (), font)

    def _place(
        self, texts: Iterable[str], y: float, limits: Any, anchor: Point, arrows: Sequence[Any], font: dict[str, Any]
    ) -> bool:
        """`anchor`: the best position, and the fraction of the text that is then to its left."""
        ax = self._ax
        gap = to_pixels(self._ax, 1.5)
        if limits[1] - limits[0] < 6 * gap:  # a long run has thousands of such spans, and measuring is slow
            return False

        _, middle = ax.transData.transform((0, y))
        bottom = middle - to_pixels(ax, FONT_SIZE / 2)
        top = middle + to_pixels(ax, FONT_SIZE / 2)
        taken = [(box.x0, box.x1) for box in self._boxes if box.y0 < top and box.y1 > bottom]
        for ends in arrows:
            if ends[0, 1] < top and ends[1, 1] > bottom:
                crossing = np.interp((bottom, top), ends[:, 1], ends[:, 0])
                taken.append((crossing.min() - gap, crossing.max() + gap))

        free = []
        left = limits[0]
        for start, end in sorted([*taken, (limits[1], limits[1])]):
            free.append((left + gap, min(start, limits[1]) - gap))
            left = max(left, end)

        for text in map(shown, filter(None, texts)):
            width = measure(ax, text, fontsize=FONT_SIZE, fontweight=font.get("fontweight", "normal"))
            best = anchor[0] - anchor[1] * width
            if starts := [min(max(best, left), right - width) for left, right in free if right - left >= width]:
                start = min(starts, key=lambda start: abs(start - best))
                self._boxes.append(Bbox.from_extents(start, bottom, start + width, top))
                x, _ = ax.transData.inverted().transform((start + width / 2, middle))
                ax.text(x, y, text, ha="center", va="center", fontsize=FONT_SIZE, zorder=7, in_layout=False, **font)
                return True
        return False
