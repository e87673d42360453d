"""Advice can end with a line that the user adds to a file, as in `If that is intended, add:  until: 5min`."""

from failsim.syntax import lazy_re as re

_GAP = re.compile(r"(?<=:)  (?=\w+: )")


def split_addition(advice: str) -> tuple[str, str]:
    """Return the sentence and the line to add, which is empty if there is none."""
    *sentences, last = _GAP.split(advice)
    return ("  ".join(sentences), last) if sentences else (advice, "")
