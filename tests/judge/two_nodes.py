"""The cluster of the rule tables, and short forms of their steps and results.

By default, the cluster has the nodes A and B. The role G runs on A, and its resource App checkpoints `KEY`.
No checkpoint covers `FREE`. Both keys start with Port = 80. A step is a command, or a mapping as in a scenario file.
"""

from failsim.judge.verdict import Verdict
from tests.support.builder import Draft, do, fault
from tests.support.runs import run_once

KEY, FREE = r"HKLM\SOFTWARE\App", r"HKLM\SOFTWARE\Free"
SERVICES = r"HKLM\SYSTEM\CurrentControlSet\Services"
CHECKPOINTED = {"checkpoints": [KEY]}
NEEDS_PORT = {"needs": {KEY: {"Port": {"between": [80, 89]}}}}
PROCEDURE = {"changes": "survive"}

STOP, START = "cluster res App /offline /wait", "cluster res App /online /wait"
STOPPING, STARTING = "Stop-ClusterResource App -Wait 0", "Start-ClusterResource App -Wait 0"
TO_A, TO_B = "cluster group G /moveto:A /wait", "cluster group G /moveto:B /wait"
REMOVE, ADD = (rf"cluster res App /{verb}checkpoints:SOFTWARE\App" for verb in ("remove", "add"))
FAIL = {"fault": "fail", "resource": "App"}
DAMAGE = {"fault": "quorum-damage", "file": r"App\00000001.CPT"}


def at(seconds, step):
    return (step if isinstance(step, dict) else do(step)) | {"at": f"{seconds}s"}


def on(node, command):
    return do(command, on=node)


def edit(node, data=81, name="Port", key=KEY):
    kind = "REG_DWORD" if isinstance(data, int) else "REG_SZ"
    return on(node, f'reg add "{key}" /v {name} /t {kind} /d {data} /f')


def delete(node, name=None, key=KEY):
    return on(node, f'reg delete "{key}" /v {name} /f' if name else f'reg delete "{key}" /f')


def by_app(step, resource="App"):
    return do(step["do"], app=resource)


def script(*lines, node="A"):
    return {"on": node, "script": "\n".join(lines)}


def _duration(seconds):
    return f"{seconds}s" if seconds else None


def crash(nodes, seconds=None):
    return fault("crash", list(nodes) if len(nodes) > 1 else nodes, for_=_duration(seconds))


def split(*sides, seconds=None):
    return fault("partition", for_=_duration(seconds), between=[list(side) for side in sides])


def force_quorum(node):
    return on(node, f"Start-ClusterNode {node} -ForceQuorum")


def case(*steps, nodes="AB", app=(), beside=(), role=(), roles=(), registry=(), **settings):
    """Return a scenario.

    `app`, `role`: settings of App and G. `beside`: more resources in G. `roles`: more roles.
    `settings`: other keys of the scenario or of its cluster.
    """
    top = {name: settings.pop(name) for name in ("expect", "until", "cases", "operator") if name in settings}
    resources = {"App": CHECKPOINTED | dict(app), **dict(beside)}
    groups = {"G": {"resources": resources, **dict(role)}, **dict(roles)}
    registry = dict(registry)
    registry["all"] = {KEY: {"Port": 80}, FREE: {"Port": 80}} | registry.get("all", {})
    cluster = {"release": 2022, "nodes": list(nodes), "groups": groups, **settings}
    if str(cluster["release"]) >= "2019":  # the times in the tables do not depend on the default of a release
        cluster["timing"] = {"heartbeats_missed": 10} | cluster.get("timing", {})
    return Draft().cluster(**cluster).having(registry=registry).steps(*steps).having(**top)


def procedure(*steps, **settings):
    """Return a scenario in which every change must survive."""
    return case(*steps, expect=PROCEDURE, **settings)


def sharing(owner, **settings):
    """Return the role H, whose resource Other also checkpoints `KEY`."""
    return {"H": {"owner": owner, "resources": {"Other": CHECKPOINTED | settings}}}


def run(scenario):
    """Run a scenario. Its fixes come from the judge's rules alone, so no search corrects them."""
    result = run_once(scenario)
    return Verdict(result.history, monitor=result.monitor, uncertainty=result.uncertainty)


def describe_fates(verdict):
    """Return text such as `lost (offline-edit), kept`. A superseded write that hides a loss is `masked`."""
    outcomes = []
    for write in verdict.writes:
        fate = "masked" if verdict.judged(write.id).masked else write.fate
        outcomes.append(f"{fate} ({write.cause})" if write.cause else fate)
    return ", ".join(outcomes)
