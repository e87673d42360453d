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
    files = {block.name: block.text for block in blocks(page) if block.name}
    review, init = re.findall(r"Run `(failsim [^`]+)`", text)
    ((key, harmful),) = re.findall(r"Replace the `(\w+)` line with `([^`]+)`", text)
    window, passing, failing = re.findall(r"(?s)```console\n\$ (.*?)\n(.*?)```", text)

    for name, content in files.items():
        (folder / name).write_text(content, encoding="utf-8")
    yield window
    yield review, "...\n"
    yield init, "...\n"
    yield passing
    (folder / "cluster.yaml").write_text(re.sub(rf"{key}:.*", harmful, files["cluster.yaml"]), encoding="utf-8")
    yield failing
