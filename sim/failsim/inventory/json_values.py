"""Lenient conversion of the JSON that PowerShell writes.

A single object may represent a one-item list, a number an enum member, an object its name, and `{}` null. Times are ISO
8601 or `/Date(milliseconds)/`. Any other value is treated as missing, never as an error.
"""

import re
from datetime import UTC, datetime, timedelta
from typing import Any

from failsim.json_types import JsonObject
from failsim.syntax.sequences import distinct

RESOURCE_STATES = {
    0: "Inherited",
    1: "Initializing",
    2: "Online",
    3: "Offline",
    4: "Failed",
    128: "Pending",
    129: "OnlinePending",
    130: "OfflinePending",
}
GROUP_STATES = {0: "Online", 1: "Offline", 2: "Failed", 3: "PartialOnline", 4: "Pending"}
NODE_STATES = {0: "Up", 1: "Down", 2: "Paused", 3: "Joining"}
"""The numbers of states (fact 58; KB 286052)."""

NETWORK_ROLES = {0: "None", 1: "Cluster", 3: "ClusterAndClient"}

FAULT_DOMAIN_TYPES = {1000: "Site", 2000: "Rack", 3000: "Chassis", 4000: "Node"}
"""The types of fault domains. The numbers are assumed; with any other number, the sites are unknown."""

_DATE = re.compile(r"/Date\((-?\d{1,15})")
_BRACKETS = re.compile(r"\[([^\]]+)\]")


def as_text(given: object, numbers: dict[int, str] | None = None) -> str:
    """Convert a string, number or named object to text. `numbers` maps enum values to names."""
    match given:
        case str() if numbers:
            word = given.strip().lower()
            return next((name for number, name in numbers.items() if word in (str(number), name.lower())), given)
        case str():
            return given
        case bool() | None:
            return ""
        case int():
            return (numbers or {}).get(given, str(given))
        case {"Name": inner} | {"Value": inner} | {"value": inner}:
            return "" if isinstance(inner, dict | list) else as_text(inner, numbers)
    return ""


def as_list(given: object) -> list[Any]:
    """Convert to a list. A single object becomes a one-item list, and a missing value an empty one."""
    if isinstance(given, dict) and isinstance(given.get("value"), list) and "Count" in given:
        return list(given["value"])  # how Windows PowerShell writes some lists
    if isinstance(given, list):
        return given
    return [] if given is None or given in ({}, "") else [given]


def as_texts(given: object) -> tuple[str, ...]:
    """Convert to a list of distinct texts, none of them empty."""
    return distinct(filter(None, map(as_text, as_list(given))))


def dependencies(given: object) -> tuple[str, ...]:
    """Return all names in a list, or in an expression such as `([A]) and ([B] or [C])`."""
    names = []
    for text in as_texts(given):
        names += _BRACKETS.findall(text) or [text]
    return distinct(names)


def as_number(given: object) -> int | None:
    """Convert a number or its text. Return None for anything else."""
    text = as_text(given).strip()
    return int(text) if re.fullmatch(r"-?[0-9]{1,20}", text) else None


def as_dict(given: object) -> JsonObject:
    return {key: value for key, value in given.items() if isinstance(key, str)} if isinstance(given, dict) else {}


def parse_time(given: object) -> datetime | None:
    """Parse a time as UTC, or return None."""
    if isinstance(given, dict):
        given = given.get("value") or given.get("DateTime")
    if not isinstance(given, str):
        return None
    milliseconds = _DATE.match(given)
    try:
        if milliseconds:
            return datetime(1970, 1, 1, tzinfo=UTC) + timedelta(milliseconds=int(milliseconds[1]))
        time = datetime.fromisoformat(given)
        return time.replace(tzinfo=UTC) if time.tzinfo is None else time.astimezone(UTC)
    except ValueError, OverflowError:
        return None


def from_filetime(written: int) -> datetime | None:
    """Convert a FILETIME (100 ns units since 1601). Return None if it is 0 or out of range."""
    try:
        return datetime(1601, 1, 1, tzinfo=UTC) + timedelta(microseconds=written // 10) if written else None
    except OverflowError:
        return None
