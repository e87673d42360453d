"""Released names from before a statement had an identity (`failsim.history.account.Statement`)."""

from failsim.history.account import Location

Site = tuple[Location, tuple[int, ...]]


def are_in_order(*places: object) -> bool:
    """Whether all of these are locations, and none is above the one before it."""
    return list(places) == sorted(place for place in places if isinstance(place, Location))
