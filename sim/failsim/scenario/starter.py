"""Writes a short, commented cluster file for one SQL Server instance or one clustered service."""

from collections.abc import Iterator

from failsim.declarations.resource_types import ResourceType
from failsim.history.names import NodeNames
from failsim.json_types import Frozen, JsonObject, without_empty
from failsim.scenario.model import Scenario
from failsim.syntax.yaml_writer import write

WITNESSES = {
    "disk": {"model": "NodeAndDiskMajority"},
    "share": {"model": "NodeAndFileShareMajority", "witness": r"\\SERVER\SHARE"},
    "cloud": {"model": "CloudWitness", "witness": "ACCOUNT"},
    "none": {"model": "NodeMajority"},
}
"""The `quorum:` for each kind of witness, with placeholders as names."""


class Starter(Frozen, kw_only=True):
    """The options of `failsim init`. `sql_server`: the version, or 0 for a generic service.

    `checkpoints`: keys relative to HKLM; None: not stated. `witness`: a key of `WITNESSES`, or a share's path.
    """

    nodes: NodeNames
    sql_server: int | str = 0
    instance: str = ""
    instance_id: str = ""
    checkpoints_on: str = ""
    service: str = ""
    resource: str = ""
    role: str = ""
    owner: str = ""
    network_name: str = ""
    availability_group: str = ""
    listener: str = ""
    checkpoints: tuple[str, ...] | None = None
    release: str = ""
    witness: str = ""
    sites: dict[str, list[str]] | None = None


def starter_text(starter: Starter) -> str:
    """Return the cluster file. It is not validated."""
    lines = [
        "# A cluster file for failsim. 'failsim schema' lists all keys.",
        "cluster:",
        *_indented(1, {"nodes": list(starter.nodes)}),
        "  # name: CLUSTER1    # the cluster's name, for scripts that use -Cluster",
        *_design(starter),
        "  # timing: {resource_online: 30s}    # how long each resource takes to start",
        *(_sql_server(starter) if starter.sql_server else _service(starter)),
    ]
    return "\n".join(lines) + "\n"


def list_default_design(scenario: Scenario) -> Iterator[str]:
    """Yield a sentence each for the release and the witness, if the cluster file leaves them to a default."""
    plan = scenario.cluster
    if plan.is_nt4:  # it always has a quorum disk, and a note of its own
        return
    if not scenario.origin.release:
        yield f"A cluster that sets no 'release' runs Windows Server {plan.release}."
    if plan.stated_quorum.model is None:
        witness = "a witness" if plan.quorum.has_witness else "no witness"
        yield f"A {len(plan.nodes)}-node cluster that sets no quorum 'model' has {witness} ({plan.quorum.model})."


def _design(starter: Starter) -> list[str]:
    """The release, the sites and the quorum."""
    entries: JsonObject = {"release": starter.release, "sites": starter.sites}
    if starter.witness:
        entries["quorum"] = WITNESSES.get(starter.witness.lower(), WITNESSES["share"] | {"witness": starter.witness})

    lines = [line for key, value in entries.items() if value for line in _indented(1, {key: value})]
    if not starter.release:
        lines.append("  # release: 2019     # the Windows Server version")
        if not starter.sql_server:
            lines.append("  profile: wsfc       # Windows Server 2008 and later")
    return lines


def _sql_server(starter: Starter) -> list[str]:
    entries = {
        "version": starter.sql_server,
        "instance": starter.instance,
        "network_name": starter.network_name,
        "availability_group": starter.availability_group,
        "listener": starter.listener,
        "instance_id": starter.instance_id,
        "role": starter.role,
        "owner": starter.owner or starter.nodes[0],
        "checkpoints_on": starter.checkpoints_on,
    }
    lines = ["  sql_server:", *_indented(2, without_empty(entries))]
    if starter.checkpoints is not None:
        lines += _indented(2, {"checkpoints": list(starter.checkpoints)})

    examples = [] if starter.checkpoints_on else ["checkpoints_on: sql-server    # or network-name"]
    if starter.checkpoints is None:
        examples.append("checkpoints: [MSSQLServer, SQLServerAgent]")
    if examples and starter.checkpoints != () and not starter.availability_group:
        lines.append("    # Get-ClusterCheckpoint shows which resource holds which keys. Until you enter")
        lines.append("    # them here, failsim judges each possibility.")
        lines += [f"    # {example}" for example in examples]

    return [
        *lines,
        "# The registry has the defaults of a new installation. To use the real values,",
        "# export the instance's key with 'reg export' and name the file here.",
        "# registry:",
        "#   all: {file: instance.reg}",
    ]


def _service(starter: Starter) -> list[str]:
    name = starter.resource or starter.service
    keys = starter.checkpoints or ()
    resources: JsonObject = {}
    if starter.network_name:
        title = f"Network Name ({starter.network_name})"
        resources[title] = {"type": str(ResourceType.NETWORK_NAME), "properties": {"Name": starter.network_name}}
    service = {
        "type": str(ResourceType.GENERIC_SERVICE),
        "parameters": {"ServiceName": starter.service},
        **({"depends_on": list(resources)} if resources else {}),
        "checkpoints": list(keys),
    }

    lines = [
        "  roles:",
        _heading(2, starter.role or name),
        *_indented(3, {"owner": starter.owner or starter.nodes[0]}),
        "      resources:",
        *(_indented(4, resources) if resources else ()),
        _heading(4, name),
        *_indented(5, service),
        "# List the subkeys and values that your script uses, as in {Port: 8080},",
        "# or export them with 'reg export' and add 'file: service.reg' under 'all'.",
    ]
    if not keys:
        return [*lines, "# registry:", "#   all: {file: service.reg}"]
    return [*lines, "registry:", "  all:", *_indented(2, {f"HKLM\\{key}": {} for key in keys})]


def _heading(depth: int, name: str) -> str:
    """The line that opens a mapping."""
    return _indented(depth, {name: {}})[0].removesuffix(" {}")


def _indented(depth: int, entries: JsonObject) -> list[str]:
    return ["  " * depth + line for line in write(entries).splitlines()]
