"""Dates: the calendar of a run begins on a day that no scenario names, at the hour at which it begins.

Assumed:  that day is 1 January 2026: it serves in names, and what is compared with another day is not known.
"""

from __future__ import annotations

import re
from datetime import datetime, timedelta
from typing import Any

from failsim.shells.powershell.runtime.values import Assumed, Date, Trouble, not_modelled

FIRST = datetime(2026, 1, 1)
"""When a run begins."""

_CODES = {
    "yyyy": "%Y", "yy": "%y", "MMMM": "%B", "MMM": "%b", "MM": "%m", "dddd": "%A", "ddd": "%a", "dd": "%d",
    "HH": "%H", "hh": "%I", "mm": "%M", "ss": "%S", "tt": "%p",
}  # fmt: skip
_NAMED = {
    "g": "M/d/yyyy h:mm tt", "G": "M/d/yyyy h:mm:ss tt", "d": "M/d/yyyy", "D": "dddd, MMMM d, yyyy", "t": "h:mm tt",
    "T": "h:mm:ss tt", "s": "yyyy-MM-ddTHH:mm:ss", "u": "yyyy-MM-dd HH:mm:ssZ", "o": "yyyy-MM-ddTHH:mm:ss.fffffff",
    "FileDate": "yyyyMMdd", "FileDateTime": "yyyyMMddTHHmmssffff",
}  # fmt: skip
_PART = re.compile(r"'([^']*)'|\"([^\"]*)\"|\\(.)|(y+|M+|d+|H+|h+|m+|s+|f+|F+|t+|z+|K)|(.)", re.DOTALL)
_READ = ("%Y-%m-%d", "%Y-%m-%d %H:%M", "%Y-%m-%d %H:%M:%S", "%Y-%m-%dT%H:%M:%S", "%m/%d/%Y", "%m/%d/%Y %H:%M:%S")
_READ_TIMES = ("%H:%M", "%H:%M:%S")


def when(date: Date) -> datetime:
    """The day and the hour; in a check, where a time may be any in a window, the day on which it begins."""
    return FIRST + timedelta(microseconds=date.at) if isinstance(date.at, int) else FIRST


def read_date(text: str) -> Date:
    """The moment that a text names. Raises Trouble."""
    for form in (*_READ, *_READ_TIMES):
        try:
            found = datetime.strptime(text.strip(), form)
        except ValueError:
            continue
        if form in _READ_TIMES:
            found = datetime.combine(FIRST, found.time())
        return Date((found - FIRST) // timedelta(microseconds=1))
    if len(re.findall("[0-9]+|[A-Za-z]{3,}", text)) > 1 and re.search("[0-9]", text):
        raise not_modelled(f"the format of the date '{text}'")
    kind = "System.Management.Automation.PSInvalidCastException"
    raise Trouble("InvalidCastParseTargetInvocation", f'Cannot convert value "{text}" to type "System.DateTime".', kind)


def shown(date: Date, form: str) -> str:
    """The date in a form of .NET: `yyyy-MM-dd`, `HH:mm`, `g`."""
    moment = when(date)
    return "".join(_shown(part, moment) for part in _PART.finditer(_NAMED.get(form, form)))


def written(date: Date, form: str) -> str:
    """The date as a text: one with the day of the run is another one in reality."""
    text = shown(date, form)
    has_day = any(part[4] and part[4][0] in "yMd" for part in _PART.finditer(_NAMED.get(form, form)))
    return Assumed(text, DAY, marks=True) if has_day and is_today(date) else text


_UNIX = {"Y": "yyyy", "y": "yy", "m": "MM", "d": "dd", "H": "HH", "I": "hh", "M": "mm", "S": "ss", "T": "HH:mm:ss"}


def from_unix(form: str) -> str | None:
    """A format of `Get-Date -UFormat` as one of .NET; None if it has a specifier that is not modelled."""
    parts = [_UNIX.get(code) if code else f"\\{char}" for code, char in re.findall(r"%(.)|(.)", form, re.DOTALL)]
    return None if None in parts else "".join(filter(None, parts))


DAY = "depends on the current date, which is unknown"


def _shown(part: re.Match[str], moment: datetime) -> str:
    quoted = part[1] or part[2] or part[3] or part[5]
    if quoted is not None:
        return quoted
    code: str = part[4] or ""
    single: dict[str, Any] = {
        "d": moment.day, "M": moment.month, "H": moment.hour, "h": moment.hour % 12 or 12, "m": moment.minute,
        "s": moment.second, "y": moment.year % 100, "t": f"{moment:%p}"[:1],
    }  # fmt: skip
    if code in single:
        return str(single[code])
    if code[:1] in "fF":
        return f"{moment.microsecond:06}0"[: len(code)]
    return moment.strftime(_CODES.get(code, ""))


def is_today(date: Date) -> bool:
    """Whether this is a moment of the run, whose day nobody knows, and none that a script names."""
    return not isinstance(date.at, int) or abs(date.at) < 3 * 86_400_000_000
