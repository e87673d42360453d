"""Draw the manual's pictures: `python -m tests.maintenance.manual_pictures`. It needs matplotlib and Chromium.

They come from simulated runs and from the layer contract. If a picture changes, check its alt text too.
"""

from __future__ import annotations

import re
import subprocess
import sys
import tomllib
from pathlib import Path
from tempfile import TemporaryDirectory

import failsim
from failsim.judge.verdict import Verdict
from failsim.scenario.loader import loads
from tests.library import ROOT
from tests.maintenance.gallery import thumbnail

DOCS = ROOT / "sim" / "docs"
PICTURES = DOCS / "pictures"

SAVE_AND_RESTORE = r"""
scenario: The owner's edit is saved, and then restored over the passive node's edit
cluster:
  release: 2022
  nodes: [NODE1, NODE2]
  groups:
    Billing: {resources: {Ledger: {checkpoints: ['SOFTWARE\Contoso\Ledger']}}}
registry:
  all:
    HKLM\SOFTWARE\Contoso\Ledger: {Port: 80}
steps:
  - {at: 10s, on: NODE1, do: 'Set-ItemProperty HKLM:\SOFTWARE\Contoso\Ledger Port 8080', as: port-8080}
  - {at: 20s, on: NODE2, do: 'Set-ItemProperty HKLM:\SOFTWARE\Contoso\Ledger Port 9090', as: port-9090}
  - {at: 30s, do: Move-ClusterGroup Billing -Node NODE2}
"""

BANDS = {
    "cli": "Interfaces",
    "runbook": "Searches and reports",
    "simulated": "Running a scenario",
    "scripts": "Scripts and commands",
    "cluster": "The model and the judge",
    "registry": "Data and parsers",
}
"""The heading of each group of layers, by the group's first package."""


def read_example(page: str, name: str) -> str:
    """Return the file that a page tells its reader to save."""
    text = (DOCS / page).read_text(encoding="utf-8")
    (example,) = re.findall(rf"(?s)this as\s+`{re.escape(name)}`[^`]*```yaml\n(.*?)```", text)
    return example


def run_scenarios() -> dict[str, Verdict]:
    """Return the run of each timeline, by file name."""
    return {
        "save-and-restore.svg": failsim.run(loads(SAVE_AND_RESTORE)),
        "first-scenario.svg": failsim.run(loads(read_example("tutorial/first-scenario.md", "edit.yaml"))),
    }


def draw_layers() -> bytes:
    """Return an SVG with one row for each layer that `lint-imports` enforces."""
    settings = tomllib.loads((ROOT / "pyproject.toml").read_text(encoding="utf-8"))
    (contract,) = (each for each in settings["tool"]["importlinter"]["contracts"] if each["name"] == "Package layers")
    shapes, y = [], 0
    for layer in contract["layers"]:
        packages = layer.split(" | ")
        if heading := BANDS.get(packages[0]):
            shapes.append(f'<path d="M12 {y + 4}H640" stroke="#bbb"/>')
            y += 12
            shapes.append(f'<text x="12" y="{y + 15}" font-weight="bold">{heading}</text>')
        width = 420 // len(packages)
        for column, package in enumerate(packages):
            x = 224 + column * width
            shapes.append(f'<rect x="{x}" y="{y}" width="{width - 4}" height="21" rx="4" fill="#cfe8f8"/>')
            shapes.append(f'<text x="{x + width // 2 - 2}" y="{y + 15}" text-anchor="middle">{package}</text>')
        y += 25
    size = f'width="700" height="{y + 8}"'
    lines = [
        f'<svg xmlns="http://www.w3.org/2000/svg" {size} viewBox="0 0 700 {y + 8}">',
        f'<rect {size} fill="white"/>',
        '<g font-family="sans-serif" font-size="13">',
        *shapes,
        f'<path d="M660 12V{y - 4}m-6 -10l6 10l6 -10" fill="none" stroke="#0072B2" stroke-width="2"/>',
        f'<text transform="translate(672 {y // 2}) rotate(90)" text-anchor="middle">may import</text>',
        "</g></svg>\n",
    ]
    return "\n".join(lines).encode()


def capture_review() -> bytes:
    """Return a screenshot of the table and the diagram of `failsim survive --page`."""
    from playwright.sync_api import sync_playwright

    from tests.report.page.conftest import launched

    with TemporaryDirectory() as folder, sync_playwright() as driver, launched(driver) as browser:
        design, review = Path(folder, "witness.yaml"), Path(folder, "review.html")
        design.write_text(read_example("how-to/review-design.md", design.name), encoding="utf-8")
        command = [sys.executable, "-m", "failsim", "survive", design, "--jobs", "1", "--page", review]
        subprocess.run(command, stdout=subprocess.DEVNULL, check=True)
        page = browser.new_page(viewport={"width": 1150, "height": 1400})
        page.goto(review.as_uri())
        return page.locator(".explorer").screenshot(animations="disabled")


def main() -> None:
    pictures = {name: thumbnail(verdict) for name, verdict in run_scenarios().items()}
    pictures |= {"layers.svg": draw_layers(), "design-review.png": capture_review()}
    PICTURES.mkdir(exist_ok=True)
    for name, data in pictures.items():
        (PICTURES / name).write_bytes(data)
    print(f"Wrote {len(pictures)} pictures to {PICTURES.relative_to(ROOT)}.")


if __name__ == "__main__":
    main()
