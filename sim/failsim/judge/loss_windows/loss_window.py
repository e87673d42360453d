"""The window of a loss under a disturbance: the span of disturbance times that cause it."""

from collections.abc import Collection, Iterable, Iterator, Mapping
from enum import StrEnum
from math import ceil

from failsim.history.account import Location
from failsim.history.fates import Cause
from failsim.history.notes import ScenarioNote, make_note
from failsim.json_types import Frozen, JsonObject
from failsim.judge.failures.failure import Failure
from failsim.judge.failures.failure_wording import Wanted
from failsim.judge.wording import describe_disturbance
from failsim.syntax.note_wording import Label, NoteParts

LOSS_WINDOW = "loss-window"


class WindowKind(StrEnum):
    """`unavoidable`: a failure between an online edit on the owner node and its save. `bounded`: any other window with
    a length. `open-ended`: it extends before the procedure, or past the failover after it. `unknown`: the search for
    it did not finish. `pair`: it takes two disturbances, so it is not measured.
    """

    UNAVOIDABLE = "unavoidable"
    BOUNDED = "bounded"
    OPEN_ENDED = "open-ended"
    UNKNOWN = "unknown"
    PAIR = "pair"


class LossWindow(Frozen, kw_only=True):
    """The loss of one line's changes under one disturbance.

    `length`: a proven upper bound in microseconds, or None. `rules`: the ids of its findings. `failures`: its keys in
    `Check.failing`. `tolerated`: the length is within `--tolerate`.
    """

    label: str
    location: Location | None
    kind: WindowKind
    rules: tuple[str, ...]
    failures: tuple[Failure, ...]
    length: int | None = None
    tolerated: bool = False

    @property
    def length_rank(self) -> tuple[bool, int]:
        """Orders windows by length. A window without a length counts as the longest."""
        return self.length is None, self.length or 0

    def describe(self) -> str:
        if self.kind is WindowKind.PAIR:
            return "a loss that takes two disturbances is never tolerated"
        if self.length is None:
            return f"the window is {self.kind}"
        seconds = f"{-(-self.length // 1_000) / 1_000:,.3f}".rstrip("0").rstrip(".")  # rounded up
        why = ", between the change and its save (unavoidable)" if self.kind is WindowKind.UNAVOIDABLE else ""
        return f"the window is at most {seconds} s{why}"

    def describe_under(self, disturbance: str) -> str:
        return f"if {describe_disturbance(disturbance)}, {self.describe()}"

    def to_json(self) -> JsonObject:
        """The window as it appears under `loss_windows`; its length in seconds."""
        return {
            "label": self.label,
            **(self.location.to_json() if self.location else {}),
            "ids": list(self.rules),
            "kind": str(self.kind),
            "seconds": None if self.length is None else self.length / 1_000_000,
            "tolerated": self.tolerated,
        }


Windows = Mapping[str, tuple[LossWindow, ...]]
"""The windows under each disturbance, by its name."""


def may_be_unavoidable(failure: Failure) -> bool:
    """Whether a failure is about an unsaved write. Only its window can show that it is unavoidable."""
    return failure.kind is Wanted.VALUE and failure.cause is Cause.UNSAVED


def list_accepted_failures(windows: Collection[LossWindow]) -> set[Failure]:
    """The failures that only accepted losses cause."""
    remaining = {each for window in windows if not window.tolerated for each in window.failures}
    return {each for window in windows for each in window.failures} - remaining


def suggest_tolerance(windows: Iterable[LossWindow], *, or_key: bool = False) -> str:
    """Say how to accept the unavoidable losses among these. Empty if there are none. `or_key`: of a scenario."""
    lengths = [each.length or 0 for each in windows if each.kind is WindowKind.UNAVOIDABLE and not each.tolerated]
    if not lengths:
        return ""
    seconds = max(1, ceil(max(lengths) / 1_000_000))
    key = f", or 'tolerate: {seconds}s' in the scenario" if or_key else ""
    return f"No procedure can prevent an unavoidable loss. To accept these, add --tolerate {seconds}s{key}."


def list_window_notes(windows: Collection[LossWindow]) -> Iterator[ScenarioNote]:
    """Yield what a scenario's result says about the windows of its losses."""
    for window in windows:
        word = "Tolerated loss" if window.tolerated else "Loss"
        text = f"{word} ({', '.join(window.rules)}) of {window.label}: {window.describe()}."
        if window.kind is WindowKind.BOUNDED:
            text += " It is not tolerated, because a different procedure could avoid it."
        yield make_note(LOSS_WINDOW, window.label, NoteParts(Label.NONE, text, short=text))
    if advice := suggest_tolerance(windows, or_key=True):
        yield make_note(LOSS_WINDOW, "tolerate", NoteParts(Label.NONE, advice, short=advice))


def windows_to_json(windows: Collection[LossWindow]) -> JsonObject:
    return {"loss_windows": [window.to_json() for window in windows]} if windows else {}


def count_tolerated(windows: Iterable[Iterable[LossWindow]]) -> int:
    """The number of tolerated losses: one for each line and disturbance."""
    return sum(window.tolerated for of_disturbance in windows for window in of_disturbance)
