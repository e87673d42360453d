"""Collections and scripts with a distinct marker in every private place, and a search for those markers."""

import base64
import hashlib
import json
import re
import zlib
from contextlib import suppress
from pathlib import Path

from msgspec.structs import replace

import failsim
from failsim.explore.runs.token import WORDS
from failsim.registry import EMPTY, KeyPath, KeyTree, Value, write_hive, write_reg
from failsim.simulated.run import start_run
from tests.inventory.standins import Collector

APP = KeyPath.parse(r"SOFTWARE\Shop\Till")
BESIDE = KeyPath.parse(r"SOFTWARE\Shop")
SERVICE = KeyPath.parse(r"SYSTEM\ControlSet001\Services\Till")
NODES = ("N1", "N2")
CLUSTER = {
    "release": 2022,
    "nodes": list(NODES),
    "quorum": {"model": "CloudWitness", "witness": "shop"},
    "roles": {
        "Shop": {
            "resources": {
                "Till": {"type": "Generic Service", "properties": {"ServiceName": "Till"}, "checkpoints": [str(APP)]}
            }
        }
    },
}

MARKERS: dict[str, str] = {}
"""The place of each marker."""


def mark(place: str) -> str:
    """Return the marker of a place. It is short, so that no report can cut or wrap it, and it has no hex digits."""
    marker = "".join("ghjklmnqrstvwxyz"[byte % 16] for byte in hashlib.sha256(place.encode()).digest()[:9])
    MARKERS[marker] = place
    return marker


def make_registry(node: str) -> KeyTree:
    """Each key has text of every type that is equal on both nodes, different, and on one node only."""
    tree = EMPTY
    for key in (BESIDE, APP, APP / "Mail", SERVICE):
        tree = tree.with_value(key, "Port", Value.dword(80))
        for kind, holder in (("Same", ""), ("Other", node), (f"Only{node}", node)):
            text, expand, multi, binary = (mark(f"{key} {kind} {holder} {each}") for each in range(4))
            tree = tree.with_value(key, kind, Value.sz(text))
            tree = tree.with_value(key, f"{kind}Path", Value.expand_sz(f"{expand} %TEMP%"))
            tree = tree.with_value(key, f"{kind}List", Value.multi_sz([multi, "more"]))
            tree = tree.with_value(key, f"{kind}Blob", Value.binary(binary.encode()))
        tree = tree.with_value(key, "", Value.sz(f"{mark(f'{key} default {node}')} {node}"))
    return tree


def _list_parameters() -> dict[str, object]:
    return {name: mark(name) for name in ("StartupParameters", "SmtpLogin", "FailoverPartner")}


def write_exports(folder: Path) -> None:
    """A user's own exports: cmdlet output, `.reg` files with an invalid line, a hive, and a file that is cut off."""
    resource = {
        "Name": "Till",
        "State": "Online",
        "OwnerGroup": "Shop",
        "OwnerNode": "N1",
        "Description": mark("about"),
    }
    parameters = _list_parameters() | {"ServiceName": "Till"}
    lists = {
        "nodes": [{"Name": node, "State": "Up", "Id": node[1], "NodeWeight": 1} for node in NODES],
        "resources": [resource | {"ResourceType": "Generic Service"}],
        "checkpoints": [{"Resource": "Till", "Name": str(APP)}],
        "parameters": [{"Object": "Till", "Name": name, "Value": data} for name, data in parameters.items()],
    }
    folder.mkdir()
    for name, rows in lists.items():
        (folder / f"{name}.json").write_text(json.dumps(rows), encoding="utf-8")
    for node in NODES:
        tree = make_registry(node)
        invalid = f'"Broken"={mark("invalid")}\r\n"Slash"="{mark("slash")}\\x"\r\n'.encode("utf-16-le")
        (folder / f"{node}-1.reg").write_bytes(write_reg(tree.at(SERVICE), SERVICE) + invalid)
        (folder / f"{node}-SOFTWARE_Shop.hiv").write_bytes(write_hive(tree.at(BESIDE)))
    (folder / "N1-cut.reg").write_text(f'REGEDIT4\n[HKEY_LOCAL_MACHINE\\A]\n"A"="{mark("cut")}', encoding="ascii")


def write_collection(folder: Path, **options: object) -> None:
    """Run the collector. With `Show="*"`, it masks nothing."""
    scenario = failsim.loads(json.dumps({"scenario": "marked", "cluster": CLUSTER, "steps": [{"wait": "1s"}]}))
    run = start_run(replace(scenario, registry={node: make_registry(node) for node in NODES}))
    Collector(run, run.finish(), folder, parameters={"Till": _list_parameters()}, **options)


def write_unmasked_collection(folder: Path) -> None:
    """A collection in which the collector has recognized no secret, and has recorded neither `shown` nor a key."""
    write_collection(folder, Show="*")
    manifest = json.loads((folder / "cluster.json").read_bytes())
    del manifest["shown"], manifest["key_id"]
    (folder / "cluster.json").write_text(json.dumps(manifest), encoding="utf-8")


def find_markers(data: bytes) -> list[str]:
    """Return the places whose markers the data has: as text, UTF-16, hex, Base64, or inside a replay token."""
    layers = [re.sub(rb"\\\r?\n +", b"", data.replace(b"\0", b""))]  # without the line continuations of `.reg` files
    for token in re.findall(rb"fs1-([\w-]{20,})", layers[0]):
        with suppress(ValueError, zlib.error):
            deflated = base64.urlsafe_b64decode(token + b"===")[3:]
            layers.append(zlib.decompressobj(-15, zdict=WORDS.encode()).decompress(deflated).replace(b"\0", b""))
    for layer in list(layers):
        runs = re.findall(rb"(?:[0-9A-Fa-f]{2}[, -]?){9,}", layer)
        layers += [bytes.fromhex(re.sub(rb"[, -]", b"", run).decode()) for run in runs]
        for run in re.findall(rb"[A-Za-z0-9+/]{12,}", layer):
            parts = (run[start:] for start in range(4))
            layers += [base64.b64decode(part[: len(part) // 4 * 4]) for part in parts]
            layers += [base64.b64decode(run + b"==")] if len(run) % 4 != 1 else []
    everything = b"\n".join(layers).replace(b"\0", b"").lower()
    return [place for marker, place in MARKERS.items() if marker.encode() in everything]
