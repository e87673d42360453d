"""Resolution of `-Cluster NAME` and `/cluster:NAME`. Only one cluster is simulated.

Assumed:  if the scenario does not state the cluster's name, the first name that a procedure uses is that name.
"""

from __future__ import annotations

from failsim.commands.arguments import HERE, Names, show

PLACEHOLDER = "CLUSTER"
"""The name that commands print for a cluster whose name is not known."""

NAME_IT = "set 'name' under 'cluster' in the cluster file, and check each cluster separately"
"""The remedy for a command to another cluster."""


def is_certainly_this(name: str, names: Names) -> bool:
    """Return whether a name leads to the simulated cluster: no name, its own, or that of a node or a Network Name."""
    own = (PLACEHOLDER, names.cluster or PLACEHOLDER)
    return not name or name.lower() in HERE or names.machine(name) is not None or any(same(name, each) for each in own)


def same(one: str, other: str) -> bool:
    """Return whether two names are the same, with or without a domain."""
    if "." in one and "." in other:
        return one.lower() == other.lower()
    return one.partition(".")[0].lower() == other.partition(".")[0].lower()


def why_other(name: str, first: str, names: Names) -> str:
    """Return why a name means another cluster, or "" if it means this one. `first`: the name assumed earlier."""
    own = names.cluster or first
    if is_certainly_this(name, names) or not own or same(name, own):
        return ""
    return f"the command targets the cluster {show(name)}, but the simulated cluster is {show(own)}"
