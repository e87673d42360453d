"""How fast a collected cluster is audited, beside how long reading its files takes, and in how much memory.

`python -m tests.benchmarks.audit` measures a small one; `python -m tests.benchmarks.audit 16 400 1000000` one of 16
nodes, 400 resources in 100 groups and a million values.
"""

from __future__ import annotations

import json
import resource as usage
import sys
from pathlib import Path
from tempfile import TemporaryDirectory
from time import process_time

from failsim.inventory import audited, read_cluster
from failsim.registry import KeyPath, KeyTree, Value, import_reg, write_reg


def write(folder: Path, nodes: int, resources: int, values: int) -> None:
    """Every resource has a key with ten subkeys, the same on each node, but for a value in ten of them."""
    names = [f"NODE{number}" for number in range(1, nodes + 1)]
    each = values // (nodes * resources * 10)
    for node in names:
        (folder / node).mkdir()
    for number in range(resources):
        key = KeyPath(("SOFTWARE", "Contoso", f"Service {number}"))
        texts = [(f"Setting {at}", Value.sz(f"what service {number} has {at}")) for at in range(each)]
        tree = KeyTree.built(keys=[(f"Part {part}", KeyTree.built(texts)) for part in range(10)])
        for at, node in enumerate(names):
            own = tree.with_value(("Part 0",), "Own", Value.dword(at)) if number % 10 == 0 else tree
            (folder / node / f"{number}.reg").write_bytes(write_reg(own, key))
    about = {
        "format": 1,
        "cluster": "BIG",
        "nodes": [{"Name": node, "State": "Up"} for node in names],
        "groups": [
            {"Name": f"Group {number}", "OwnerNode": names[number % nodes], "State": "Online"}
            for number in range(resources // 4 or 1)
        ],
        "resources": [
            {
                "Name": f"Service {number}",
                "Type": "Generic Service",
                "OwnerGroup": f"Group {number // 4}",
                "State": "Online",
                "RegistryCheckpoints": [f"SOFTWARE\\Contoso\\Service {number}"],
            }
            for number in range(resources)
        ],
    }
    (folder / "cluster.json").write_text(json.dumps(about), encoding="utf-8")


def main(nodes: int = 4, resources: int = 20, values: int = 20_000) -> None:
    with TemporaryDirectory(prefix="failsim-") as name:
        folder = Path(name)
        write(folder, nodes, resources, values)
        files = sorted(folder.rglob("*.reg"))
        began = process_time()
        for file in files:
            import_reg(file.read_bytes())
        read = process_time() - began
        before = usage.getrusage(usage.RUSAGE_SELF).ru_maxrss
        began = process_time()
        cluster = read_cluster(folder)
        taken = process_time() - began
        found = audited(cluster).findings
        whole = process_time() - began
        after = usage.getrusage(usage.RUSAGE_SELF).ru_maxrss
        size = sum(file.stat().st_size for file in files)
        print(f"{nodes} nodes, {resources} resources, {values:,} values in {len(files):,} files of {size / 1e6:.0f} MB")
        print(f"the files alone: {read:.1f} s; read as a cluster: {taken:.1f} s; audited: {whole:.1f} s in all")
        print(f"{whole / read:.1f} times as long as the files; {(after - before) / 1024:.0f} MB; {len(found)} findings")


if __name__ == "__main__":
    main(*map(int, sys.argv[1:]))
