"""Law: if stating an assumed setting with another value changes a result, `failsim run` names that setting.

The oracle writes every alternative into the scenario's text and runs it. It does not ask what the model assumed.
"""

import io
import json
import re
from collections import Counter
from collections.abc import Iterator
from contextlib import redirect_stdout, suppress
from copy import deepcopy
from pathlib import Path
from random import Random

import failsim
from failsim.cli import main
from failsim.explore.reruns.unmeasured import list_unmeasured
from failsim.judge.result import Standard
from tests.support.runs import run_once

SHARE = {"model": "NodeAndFileShareMajority", "witness": r"\\FS\Witness"}
RESOURCES = ("groups", "Role", "resources")
ALTERNATIVES = {
    ("release",): [2022],
    ("timing", "heartbeats_missed"): [30, 10],
    ("timing", "node_boot"): ["30s", "10min"],
    ("isolated_vms_run",): [False],
    (*RESOURCES, "SQL", "parameters", "HealthCheckTimeout"): [30_000, 60_000],
    (*RESOURCES, "SQL", "restart_ends_hang"): [False],
    (*RESOURCES, "VM", "parameters", "AutomaticCriticalErrorAction"): ["None"],
    (*RESOURCES, "IP", "parameters", "Network"): ["Public", "Backup"],
}


def make_scenario(random: Random) -> dict:
    nodes = ["A", "B", "C", "D"][: random.randint(2, 4)]
    name, kind = random.choice([("VM", "Virtual Machine"), ("SQL", "SQL Server"), ("IP", "IP Address")])
    # A virtual machine with a checkpoint would never keep running on an isolated node.
    resources = {name: {"type": kind, "checkpoints": [] if name == "VM" else [r"SOFTWARE\App"]}}
    if name == "IP":
        resources["Disk"] = {"type": "Physical Disk"}
    cluster = {
        "nodes": nodes,
        "networks": {"Public": {"role": "mixed"}, "Backup": {"role": random.choice(["mixed", "client"])}},
        "groups": {"Role": {"resources": resources}},
        "storage": {"SAN": {"holds": ["Disk" if name == "IP" else name]}},
    }
    if release := random.choice([None, 2016, 2019, 2022, 2025]):
        cluster["release"] = release
    if random.random() < 0.3:
        cluster["quorum"] = dict(SHARE)

    steps, seconds = [], 0
    for number in range(random.randint(1, 3)):
        seconds += random.choice([5, 20, 100, 200])
        steps.append({"at": f"{seconds}s", **_make_step(random, nodes, name)})
        if random.random() < 0.4:
            seconds += random.choice([1, 15, 40])
            edit = rf"reg add HKLM\SOFTWARE\App /v V{number} /d 1 /f"
            steps.append({"at": f"{seconds}s", "on": random.choice(nodes), "do": edit, "as": f"edit {number}"})

    registry = {"all": {r"HKLM\SOFTWARE\App": {"Port": 1}}}
    document = {"scenario": "Random", "cluster": cluster, "registry": registry, "steps": steps}
    if random.random() < 0.7:
        # A limit close to the actual downtime makes many assumptions decide, in both directions.
        downtime = _run(document, None).availability.roles["Role"].downtime // 1_000_000
        limit = {"max_downtime": f"{max(0, downtime + random.choice([-2, 2, 2, 25]))}s"}
        document["expect"] = {"roles": {"Role": random.choice([limit, limit, {"max_failovers": 0}])}}
    return document


def _make_step(random: Random, nodes: list[str], resource: str) -> dict:
    node = random.choice(["A", *nodes])
    lasts = random.choice([{}, {"for": "15s"}, {"for": "45s"}, {"for": "3min"}])
    network = {"node": node, "network": random.choice(["Public", "Backup"])}
    typical = {
        "VM": {"fault": "unavailable", "storage": "SAN", **lasts},
        "SQL": {"fault": "hang", "resource": resource},
        "IP": {"fault": "unavailable", **network, **lasts},
    }
    steps = [
        *({"fault": kind, "node": node, **lasts} for kind in ("crash", "freeze", "partition", "stop-service")),
        *typical.values(),
        *[typical[resource]] * 4,
        *[{"fault": "partition", "node": "A", **lasts}] * 3,
        {"fault": "partition", **network, **lasts},
        {"fault": "reboot", "node": node},
        {"fault": "fail", "resource": resource},
        {"fault": "witness-offline", **lasts},
        {"on": node, "do": f"Stop-ClusterNode {node}"},
        {"on": nodes[-1], "shell": "powershell", "script": "Restart-Computer -ComputerName A -Force"},
    ]
    return random.choice(steps)


def list_alternatives(document: dict) -> Iterator[tuple[str, dict]]:
    """Yield the name of each setting that is assumed, and the document with another value for it."""
    cluster, alternatives = document["cluster"], dict(ALTERNATIVES)
    if cluster.get("release", 0) < 2019:
        del alternatives["timing", "heartbeats_missed"]  # the default is documented
    if "release" in cluster and "quorum" not in cluster:
        quorum = SHARE if len(cluster["nodes"]) % 2 else {"model": "NodeMajority"}
        yield "model", document | {"cluster": cluster | {"quorum": quorum}}

    for (*path, key), values in alternatives.items():
        if "resources" in path and path[3] not in cluster["groups"]["Role"]["resources"]:
            continue
        for value in values:
            other = deepcopy(document)
            section = other["cluster"]
            for name in path:
                section = section.setdefault(name, {})
            if key not in section:
                section[key] = value
                yield key, other


def _state_slow_times(document: dict) -> dict:
    slow = deepcopy(document)
    for each in list_unmeasured(failsim.loads(json.dumps(document)).cluster):
        if each.timer != "live_migration":
            resource = slow["cluster"]["groups"]["Role"]["resources"][each.resource]
            resource.setdefault("timing", {})[each.timer] = f"{each.slow // 1000}ms"
    return slow


def _run(document: dict, seed: int | None) -> failsim.Run:
    return run_once(failsim.loads(json.dumps(document)), seed=seed)


def _list_fates(run: failsim.Run) -> set[tuple]:
    return {(write.label, write.fate) for write in run.writes}


def _answer(document: dict, seed: int | None) -> object:
    """An unexpected loss, outage or refused step fails too. Doubts are left out, because the law is about them."""
    run = _run(document, seed).held_to(Standard.FINDINGS)
    passes = False if run.failure_records else run.meets_expectations
    if "expect" in document:
        return passes
    has_quorum = all(loss.end is not None for loss in run.availability.quorum_losses)
    return passes, _list_fates(run), run.availability.roles["Role"].online, has_quorum


def check_seed(seed: int, tmp_path: Path) -> Counter[str]:
    random = Random(seed)
    document, timing = make_scenario(random), random.choice([None, seed])
    lacks_witness = not failsim.loads(json.dumps(document)).cluster.quorum.has_witness
    if lacks_witness and any(step.get("fault") == "witness-offline" for step in document["steps"]):
        return Counter(skipped=1)  # the command refuses a fault that cannot occur
    answer, alternatives = _answer(document, timing), list(list_alternatives(document))
    deciding = {key for key, other in alternatives if _answer(other, timing) != answer}

    file = tmp_path / "random.yaml"
    file.write_text(json.dumps(document), encoding="utf-8")
    with redirect_stdout(io.StringIO()) as output, suppress(SystemExit):
        main(["run", str(file), *(["--no-check"] if timing is None else ["--seed", str(timing)])])
    text = " ".join(output.getvalue().split())

    # A line about a default that a release has corrected names the setting with its former value.
    shown = {key for key, _ in alternatives if f"Set '{key}' under" in text or f"earlier result, set '{key}:" in text}
    shown |= {key for key, _ in alternatives if re.search(rf"Add the real value [^.]*as in: [^.]*\b{key}: ", text)}
    if _answer(_state_slow_times(document), timing) != answer:
        assert re.search("'resource_offline' under|depends on unmeasured times|Measure the real times", text), text
    assert shown == deciding, f"{sorted(deciding)} decide, but {sorted(shown)} are shown: {json.dumps(document)}"
    return Counter([*sorted(deciding), *(["scenarios with a deciding assumption"] if deciding else [])])
