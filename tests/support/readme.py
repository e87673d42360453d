"""Follow the README as its reader would."""

import re
from collections.abc import Iterator
from pathlib import Path

from tests.library import ROOT
from tests.support.code_blocks import blocks


def follow_readme(folder: Path) -> Iterator[tuple[str, str]]:
    """Yield each command with the output that the README shows. Between them, edit the cluster file as it says."""
    page = ROOT / "README.md"
    text = page.read_text(encoding="utf-8")
    (cluster,) = (block.text for block in blocks(page) if block.name == "cluster.yaml")
    (init,) = re.findall(r"Run `(failsim init [^`]+)`", text)
    ((key, harmful),) = re.findall(r"Replace the `(\w+)` line with `([^`]+)`", text)
    review, passing, failing = re.findall(r"(?s)```console\n\$ (.*?)\n(.*?)```", text)

    file = folder / "cluster.yaml"
    file.write_text(cluster, encoding="utf-8")
    yield review
    yield init, "...\n"
    yield passing
    file.write_text(re.sub(rf"{key}:.*", harmful, cluster), encoding="utf-8")
    yield failing
