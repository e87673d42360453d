"""Read the availability from the JSON document of a check or sweep."""

from failsim.json_types import Document
from failsim.judge.outages.estimate import DowntimeRange
from failsim.syntax.sequences import without_keys


def get_availability(document: Document) -> Document:
    """Return the availability to show. It is empty if it is null, as for a procedure, or missing in early releases."""
    return without_placeholders(document.get("availability") or {})


def without_placeholders(availability: Document) -> Document:
    """Leave out a core group without resources, which would always look down."""
    if not (hidden := availability.get("placeholders")):
        return availability
    return {**availability, "roles": without_keys(availability["roles"], hidden)}


def get_roles(document: Document) -> Document:
    roles: Document = get_availability(document).get("roles", {})
    return roles


def read_ranges(document: Document) -> dict[str, DowntimeRange]:
    return {role: DowntimeRange.from_json(each) for role, each in document.get("downtime_ranges", {}).items()}
