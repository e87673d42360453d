"""Shortens a report in which an error and a finding quote the same traceback."""

import re

_FRAMES = re.compile(r"Traceback \(most recent call last\):\n(?: .*\n)+")


def omit_repeated_tracebacks(text: str, shown: str = "") -> str:
    """Reduce a traceback to its exception if it occurs earlier in `text`, or in `shown` with any indentation."""
    seen = shown.split()

    def shorten(frames: re.Match[str]) -> str:
        words = frames[0].split()
        if " ".join(words) in " ".join(seen):
            return ""
        seen.extend(words)
        return frames[0]

    return _FRAMES.sub(shorten, text)
