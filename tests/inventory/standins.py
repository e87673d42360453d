"""Run the collector in real PowerShell against the final state of a simulated cluster.

The script gets the stub cmdlets and the read-only registry in `stubs/`, and a few real cmdlets that neither start a
program nor open a connection. One `pwsh` process serves all runs of a test process, each in a new runspace.
"""

from __future__ import annotations

from collections.abc import Mapping
from functools import cache
from importlib.resources import files
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

from failsim.cluster import database, reconfiguration
from failsim.cluster.migration import CLUSTER_LIMIT, HOST_LIMIT
from failsim.declarations.settings import ONLY_IN_DEFAULTS, effective_value, stored_default
from failsim.driver.core.world import World
from failsim.driver.execution import listings
from failsim.driver.execution.scripting import cmdlet_objects
from failsim.driver.run import ActiveRun
from failsim.history import events
from failsim.registry import KeyPath
from failsim.scenario.script_protocol import CmdletObject
from tests.differential.pwsh import Server, require_pwsh

SCRIPT = str(files("failsim").joinpath("data", "collector.ps1"))
START = 134_116_992_000_000_000
"""When a run starts, as a FILETIME: 1 January 2026."""
BEFORE = -3_600_000_000
"""When keys were written that no event of the run has changed: an hour before it."""
BUILDS = {"2012 R2": 9600, "2016": 14393, "2019": 17763, "2022": 20348, "2025": 26100}
UNSET = 0xFFFFFFFF
GROUP_DEFAULTS = {"FailoverThreshold": UNSET, "FailoverPeriod": 6, "Priority": 2000, "AntiAffinityClassNames": []}
STORAGE_SECRET = "hunter2"
_KEYS = TemporaryDirectory(prefix="failsim-keys-")
"""Keeps the collector's key out of the home folder."""


class CollectorError(Exception):
    """The script ended with an error."""


class Collector:
    """Runs the script on the first node with `-Out folder` and the arguments `given`. `said`: its console output.

    `renews`: a restore gives keys a new time (unknown). `compiles`: C# is allowed. `closed`: nodes that refuse
    remoting; `silent`: nodes whose cluster log cannot be read. `locked`: names of keys that cannot be opened.
    `refusal`: the error text for closed nodes and locked keys. `parameters`: more private properties by resource, or
    the error text that reading them gives.
    """

    def __init__(
        self,
        run: ActiveRun,
        history: tuple[events.AnyEvent, ...],
        folder: Path,
        *,
        renews: bool = False,
        compiles: bool = True,
        closed: tuple[str, ...] = (),
        silent: tuple[str, ...] = (),
        locked: tuple[str, ...] = (),
        refusal: str = "Access is denied.",
        parameters: Mapping[str, Mapping[str, object] | str] | None = None,
        culture: str = "en-US",
        language: str = "FullLanguage",
        **given: Any,
    ) -> None:
        require_pwsh()
        world = run.world
        self.written = {
            node: {KeyPath(names): BEFORE for names, _ in tree.walk()} for node, tree in run.scenario.registry.items()
        }
        self.log: dict[str, list[tuple[int, str, str]]] = {node: [] for node in world.plan.nodes}
        self._replay(history, renews=renews)
        job = {
            "script": SCRIPT,
            "arguments": {"Out": str(folder), "Here": True, "KeyFile": str(Path(_KEYS.name, "mask.key")), **given},
            "culture": culture,
            "language": language,
            "refusal": refusal,
            "state": None,
            "cluster": _cluster(world.cluster.plan) | _pool_property(world.plan),
            "networks": [
                {"Name": name or "Cluster Network 1", "Role": "Cluster" if role == "internal" else "ClusterAndClient"}
                | {
                    "Address": f"10.{number}.0.0",
                    "AddressMask": "255.255.224.0",
                    "Connected": world.plan.nodes_on(name),
                }
                for number, (name, role) in enumerate(world.plan.networks.items())
            ],
            "volumes": [
                {"Name": name, "SharedVolumeInfo": [{"FriendlyVolumeName": f"C:\\ClusterStorage\\{name}"}]}
                for name in world.plan.storage
            ],
            "domains": _fault_domains(world.plan),
            "quorum": {"QuorumType": str(world.plan.quorum.model), "QuorumResource": world.plan.quorum.witness},
            "nodes": [
                {
                    **_plain(cmdlet_objects.make_node_object(world.cluster, node)),
                    "BuildNumber": BUILDS.get(world.plan.release),
                    "Closed": node in closed,
                    "Silent": node in silent,
                    "LogBegins": _file_time(BEFORE + 1_000_000 * number),
                    "Log": self.log[node][::-1],
                }
                for number, node in enumerate(world.plan.nodes)
            ],
            "groups": [
                {
                    **_plain(cmdlet_objects.make_group_object(world.cluster, name)),
                    **GROUP_DEFAULTS,
                    **_values(group.properties),
                    "OwnerNodes": group.preferred_owners,
                }
                for name, group in world.cluster.plan.groups.items()
            ],
            "resources": [_resource(world, name, (parameters or {}).get(name, {})) for name in world.cluster.resources],
            "types": [{"Name": "Virtual Machine", "Private": _list_type_settings(world.plan)}],
            "keys": [
                (
                    node,
                    "\\".join(names),
                    _file_time(self.written[node].get(KeyPath(names), BEFORE)),
                    refusal if names and names[-1] in locked else "",
                    [(name, value.type, value.data.hex()) for name, value in key.values.items()],
                )
                for node in world.plan.nodes
                for names, key in world.machines[node].registry.root.walk()
            ],
        }
        if world.plan.quorum.model == "CloudWitness":
            _add_cloud_witness(job, world.plan)
        answer = _server(compiles=compiles).ask(job)
        if answer["error"]:
            raise CollectorError(answer["error"])
        assert answer["output"] == [], "the script writes only to the console and to files"
        self.said: list[str] = answer["said"]

    def _replay(self, history: tuple[events.AnyEvent, ...], *, renews: bool) -> None:
        """Derive the last write times of keys and the event logs."""
        up: dict[str, bool] = {}  # a node that has crashed logs nothing more
        for event in history:
            match event:
                case events.Write(node=str(node), key=key, value=value, rejected=False):
                    self._write(node, key, event.at, gone=value is None and event.change is events.Change.DELETE)
                case events.Restored(node=str(node), key=restored) if renews:
                    times = self.written[node]
                    times |= {key: event.at for key in times if restored.covers(key)}
                case events.NodeState(node=str(node), state=state):
                    up[node] = state != "Down"
                case events.ResourceState(node=str(node), resource=resource, state=state) if up.get(node, True):
                    self.log[node].append((_file_time(event.at), resource, state))

    def _write(self, node: str, key: KeyPath, at: int, *, gone: bool) -> None:
        """A key has a new time when a value of it changes, and when a key below it comes or goes."""
        times = self.written[node]
        if gone:
            times.pop(key, None)
            key = key.parent
        while key not in times and len(key):
            times[key] = at
            key = key.parent
        times[key] = at


def _file_time(microseconds: int) -> int:
    return START + 10 * microseconds


def _plain(thing: CmdletObject) -> dict[str, Any]:
    return {name: _plain(each) if isinstance(each, CmdletObject) else each for name, each in thing.properties.items()}


def _values(properties):
    return {name: value.plain() for name, value in properties.items()}


def _cluster(plan):
    found = {"Name": plan.name or listings.CLUSTER_NAME}
    if plan.since("2012"):
        found |= {"DynamicQuorum": int(plan.quorum.dynamic), "SameSubnetDelay": 1000}
        found |= {"SameSubnetThreshold": plan.timing.counts["heartbeats_missed"]}
    if plan.since("2016"):
        found |= {"CrossSiteDelay": 1000, "CrossSiteThreshold": 20, "PreferredSite": ""}
        found |= {"ResiliencyLevel": "AlwaysIsolate", "ResiliencyDefaultPeriod": 240}
    limit = {name: value for name, value in plan.defaults.items() if name == CLUSTER_LIMIT}  # the loader moves it there
    return found | limit | _values(plan.properties)


def _list_type_settings(plan):
    names = (name for name in ONLY_IN_DEFAULTS if name != HOST_LIMIT)  # that one is Hyper-V's
    return [{"Name": name, "Value": effective_value(plan, name)} for name in names]


def _pool_property(plan: Any) -> dict[str, int]:
    return {"S2DEnabled": int(any(storage.pool for storage in plan.storage.values()))} if plan.since("2016") else {}


def _fault_domains(plan):
    """Each site has one rack with its nodes."""
    if not plan.since("2016"):
        return []
    racks = {node: f"Rack of {site}" for node, site in plan.sites.items()}
    found = [{"Name": node, "Type": "Node", "ParentName": racks.get(node)} for node in plan.nodes]
    for site in dict.fromkeys(plan.sites.values()):
        found += [{"Name": site, "Type": "Site"}, {"Name": f"Rack of {site}", "Type": "Rack", "ParentName": site}]
    return found


def _add_cloud_witness(job, plan):
    """A cloud witness is a resource of the core group, and the quorum type does not name it."""
    private = {"AccountName": plan.quorum.witness, "PrimaryToken": STORAGE_SECRET, "Other": STORAGE_SECRET}
    job["quorum"] = {"QuorumType": "Majority", "QuorumResource": {"Name": "Cloud Witness"}}
    job["groups"].append({"Name": "Cluster Group", "OwnerNode": plan.nodes[0], "State": "Online", **GROUP_DEFAULTS})
    job["resources"].append(
        {
            "Name": "Cloud Witness",
            "ResourceType": "Cloud Witness",
            "OwnerGroup": "Cluster Group",
            "State": "Online",
            **_restart_settings(plan),
            "Private": [{"Name": name, "Value": value} for name, value in private.items()],
        }
    )


def _restart_settings(plan):
    return {name: stored_default(plan, name) for name in ("RestartAction", "RestartThreshold", "RestartPeriod")}


def _resource(world: World, name: str, more: Mapping[str, object] | str) -> dict[str, Any]:
    cluster, root = world.cluster, world.database.root
    stored = {
        each: value.plain()
        for each, value in listings.read_stored_properties(cluster.plan, root, name, common=False).items()
    }
    planned = cluster.plan.resources[name]
    alternatives = (" or ".join(f"[{need}]" for need in names) for names in planned.requirements)
    private = {} if isinstance(more, str) else {**stored, **more}
    return {
        **_plain(cmdlet_objects.make_resource_object(cluster, name)),
        **_restart_settings(cluster.plan),
        **{each: value for each, value in _values(planned.properties).items() if each in database.COMMON},
        "OwnerNodes": reconfiguration.possible_owners(cluster, name),
        "DependencyExpression": " and ".join(f"({each})" for each in alternatives),
        "Checkpoints": [{"Name": str(each.key)} for each in database.listed_checkpoints(world.plan, root, name)],
        "Private": [{"Name": each, "Value": value} for each, value in private.items()],
        "Error": more if isinstance(more, str) else "",
    }


@cache
def _server(*, compiles: bool) -> Server:
    return Server(Path(__file__).with_name("stubs") / "serve.ps1", f"-Compiles:{compiles}")
