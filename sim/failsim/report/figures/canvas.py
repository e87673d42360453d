"""What every figure stands on: our style, files of it, axes in and out, the fillings of the fates.

Holds:    `as_svg` and `as_png` are functions of the figure: no date, no machine's fonts, no user's style.
"""

from __future__ import annotations

import io
import warnings
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from textwrap import fill
from typing import Any

try:
    import matplotlib as mpl
    from matplotlib.axes import Axes
    from matplotlib.backends.backend_agg import FigureCanvasAgg
    from matplotlib.figure import Figure
except ImportError:
    from failsim.report.folder import MISSING

    raise ImportError(MISSING) from None

from failsim.history.fates import Fate
from failsim.report.colors import COLOURS

HATCHES = {
    Fate.KEPT: "",
    Fate.SUPERSEDED: "....",
    Fate.LOST: "////",
    Fate.STRANDED: "\\\\\\\\",
    Fate.PENDING: "++",
    Fate.UNPROTECTED: "||",
    Fate.UNKNOWN: "--",
    Fate.REJECTED: "xx",
}

STYLE = {
    "font.family": "DejaVu Sans",  # comes with matplotlib: the same letters on every machine
    "font.size": 8.0,
    "axes.titlesize": 9.0,
    "axes.titleweight": "bold",
    "axes.titlelocation": "left",
    "axes.linewidth": 0.6,
    "hatch.linewidth": 0.5,
    "svg.hashsalt": "failsim",  # else the ids of clip paths are random
    "svg.fonttype": "path",
    "savefig.dpi": 200,
}


@contextmanager
def style(**more: Any) -> Iterator[None]:
    """Matplotlib as it comes, in our style, whatever the user has set."""
    with mpl.rc_context():
        mpl.rcdefaults()
        mpl.rcParams.update({**STYLE, **more})
        yield


def drawn(draw: Callable[[Axes], object], size: tuple[float, float]) -> Figure:
    """A figure of its own, without pyplot and so without anybody's window; `size` in inches."""
    figure = Figure(figsize=size, layout="constrained")
    FigureCanvasAgg(figure)
    draw(figure.add_subplot())
    return figure


def as_svg(figure: Figure) -> bytes:
    """The figure as SVG. Call it within `style()`."""
    return saved(figure, "svg", {"Date": None, "Creator": None})


def as_png(figure: Figure) -> bytes:
    """The figure as PNG. Call it within `style()`."""
    return saved(figure, "png", {"Software": None})


def saved(figure: Figure, kind: str, metadata: dict[str, str | None]) -> bytes:
    """The figure as a file of that kind, with this in its metadata."""
    out = io.BytesIO()
    with warnings.catch_warnings():
        # A letter that the font lacks is drawn as a box, which is what the reader should see, and no warning.
        warnings.filterwarnings("ignore", message="Glyph .* missing from font")
        figure.savefig(out, format=kind, bbox_inches="tight", metadata=metadata)
    return out.getvalue()


def into(ax: Axes | None, size: tuple[float, float], draw: Callable[[Axes], Axes]) -> Axes:
    """Draw into the axes, or where there are none into a pyplot figure of that size, with our letters."""
    if ax is not None:
        return draw(ax)
    import matplotlib.pyplot as plt  # noqa: PLC0415 - which looks for a screen; with axes given nobody needs one

    # Outside of the context: a notebook's backend, loaded with the first figure, sets what would be taken back there.
    figure = plt.figure(figsize=size, layout="constrained")
    with mpl.rc_context({key: STYLE[key] for key in STYLE if key.startswith(("font", "axes", "hatch"))}):
        return draw(figure.add_subplot())


def rank(fate: str) -> int:
    """The order of fates; several that stand together (`kept+lost`) come last."""
    return list(Fate).index(Fate(fate)) if fate in list(Fate) else len(Fate)


def filling(fate: str) -> dict[str, str]:
    """Colour and hatch of a fate; white where several stand together."""
    if fate not in list(Fate):
        return {"facecolor": "white", "hatch": "oo"}
    return {"facecolor": COLOURS[Fate(fate)], "hatch": HATCHES[Fate(fate)]}


def shown(text: str) -> str:
    """The text as it is: no character that cannot be drawn, and none that begins a formula."""
    return "".join(char if char.isprintable() else " " for char in text).replace("$", r"\$")


def wrapped(text: str, width: int) -> str:
    """In lines of about the same length."""
    lines = -(-len(text) // width)
    return fill(shown(text), max(width * 2 // 3, len(text) // lines + 8))
