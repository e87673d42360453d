"""Which uses of the simulated commands only read. `side_effects` answers that for the commands that are not simulated.

`is_read_only` takes a parsed command. `is_query` takes the words of one that cannot be parsed.
"""

from __future__ import annotations

from failsim.commands import requests
from failsim.commands.argument_rules import Arguments, matches_arguments
from failsim.commands.side_effects import command_name

_QUERIES = {
    "reg": r"(?:query|export|save|compare) .*",
    # `sc \\NODE qc Spooler`
    "sc": r"(?:(?:\\\\\S+|\?) )?(?:query|queryex|q[cdft]\w*|sdshow|enumdepend|get\w+name) .*",
    **dict.fromkeys(("net", "net1"), r"start |(?:use|user|view|session|share|localgroup|group|time|send|help\w*) .*"),
    # `cluster [CLUSTER] [res [NAME]] /status`. Only switches may follow, which rules out `/priv Name=Value`.
    "cluster": r"(?:/cluster:\S+ |[^/?]\S* )?(?:(?:res|resource|group|node) (?:[^/]\S* )?)?"
    r"(?:/(?:stat|status|list|listowners|listdep|ver|version|node:\S+|check|checkpoints|priv|prop) )*",
}
"""By program, the argument lines that only read. `argument_rules` defines that form; `?` is an unknown argument."""

_READS = (
    requests.Nothing,
    requests.QueryKey,
    requests.CompareKeys,
    requests.ExportKey,
    requests.SaveKey,
    requests.OnCluster,
    requests.ReadEventLog,
    requests.ReadProperty,
)
_CHANGES = ("online", "offline", "fail", "move", "pause", "drain", "resume", "start", "stop", "restart")


def is_query(name: str, arguments: Arguments) -> bool:
    """Return whether a `reg`, `sc`, `net` or `cluster` line is read-only. Names in it may be unknown."""
    pattern = _QUERIES.get(command_name(name))
    return pattern is not None and matches_arguments(pattern, ["?" if word is None else word for word in arguments])


def is_read_only(command: requests.Command) -> bool:
    """Return whether a modelled command changes no registry, service or cluster."""
    request = command.request
    if isinstance(request, requests.OnResource | requests.OnGroup | requests.OnNode | requests.OnService):
        return request.verb.value not in _CHANGES
    return isinstance(request, _READS)
