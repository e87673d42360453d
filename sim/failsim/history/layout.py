"""Where the parts of a cluster are. No event records that, and only pictures need it."""

from failsim.json_types import Frozen


class Layout(Frozen):
    """The sites of a cluster's parts."""

    sites: dict[str, str] = {}
    """The site of each node that is in one."""
    witness_site: str | None = None
