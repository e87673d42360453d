"""Execute the training notebooks and rewrite their outputs: `python -m tests.maintenance.notebooks`.

They run in a fresh environment with only the failsim wheel and its `notebooks` extra. The committed files contain
cells, ids and outputs, but no timestamps, versions or machine paths.
"""

from __future__ import annotations

import base64
import io
import json
import sys
from collections.abc import Iterator
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

from tests.environment import Environment
from tests.library import ROOT

FOLDER = ROOT / "notebooks"
NAMES = sorted(path.stem for path in FOLDER.glob("*.ipynb"))

Notebook = dict[str, Any]

EXECUTE = """
import sys
from pathlib import Path
import nbformat
from nbclient import NotebookClient
for name in sys.argv[1:]:
    notebook = nbformat.read(name, as_version=4)
    NotebookClient(notebook, timeout=300, kernel_name="python3", record_timing=False).execute()
    nbformat.write(notebook, name)
"""

METADATA = {
    "kernelspec": {"display_name": "Python 3", "language": "python", "name": "python3"},
    "language_info": {"name": "python"},
}

PICTURE = "image/png"

COLLAPSED = {"collapsed": True, "jupyter": {"outputs_hidden": True}}
"""The metadata of a cell with output, because the output answers the question above it."""


def committed(name: str) -> Notebook:
    """Return the committed version of a notebook."""
    found: Notebook = json.loads((FOLDER / f"{name}.ipynb").read_text(encoding="utf-8"))
    return found


def executed(base: Path) -> dict[str, Notebook]:
    """The notebooks by name, with the outputs that they have in a fresh environment below that folder."""
    environment = Environment(base, extra="notebooks")
    folder = base / "notebooks"
    folder.mkdir()
    for name in NAMES:
        (folder / f"{name}.ipynb").write_bytes((FOLDER / f"{name}.ipynb").read_bytes())
    # Nobody's settings: neither of matplotlib nor of IPython and Jupyter.
    places = ("HOME", "IPYTHONDIR", "JUPYTER_CONFIG_DIR", "JUPYTER_DATA_DIR", "JUPYTER_RUNTIME_DIR", "MPLCONFIGDIR")
    own = {place: str(base / "settings" / place.lower()) for place in places}
    done = environment.run("-c", EXECUTE, *(f"{name}.ipynb" for name in NAMES), folder=folder, variables=own)
    if done.returncode:
        raise RuntimeError(f"a notebook does not execute:\n{done.stderr}")
    return {name: lean(json.loads((folder / f"{name}.ipynb").read_text(encoding="utf-8"))) for name in NAMES}


def lean(notebook: Notebook) -> Notebook:
    """The notebook without what differs from machine to machine."""
    cells = [{**cell, "metadata": {}} for cell in notebook["cells"]]
    for cell in cells:
        if cell["cell_type"] == "code":
            cell["outputs"] = list(_joined(cell["outputs"]))
            cell["metadata"] = COLLAPSED if cell["outputs"] else {}
    return {"cells": cells, "metadata": METADATA, "nbformat": 4, "nbformat_minor": 5}


def _joined(outputs: list[dict[str, Any]]) -> Iterator[dict[str, Any]]:
    """Outputs, what was printed in pieces in one piece."""
    printed: dict[str, Any] | None = None
    for output in outputs:
        if printed is not None and output["output_type"] == "stream" and output["name"] == printed["name"]:
            printed["text"] = "".join([*printed["text"], *output["text"]]).splitlines(keepends=True)
            continue
        if printed is not None:
            yield printed
        printed = output if output["output_type"] == "stream" else None
        if printed is None:
            yield _compress_picture({**output, "metadata": {}})
    if printed is not None:
        yield printed


def _compress_picture(output: dict[str, Any]) -> dict[str, Any]:
    """A palette makes a picture a third as large."""
    from PIL import Image

    if PICTURE not in output.get("data", {}):
        return output
    file = io.BytesIO()
    picture = Image.open(io.BytesIO(base64.b64decode(output["data"][PICTURE])))
    picture.convert("RGB").quantize(128).save(file, "PNG", optimize=True)
    return {**output, "data": {**output["data"], PICTURE: base64.b64encode(file.getvalue()).decode()}}


def text(notebook: Notebook) -> str:
    """As Jupyter would write the file."""
    return json.dumps(notebook, indent=1, ensure_ascii=False, sort_keys=True) + "\n"


def words(notebook: Notebook) -> list[tuple[str, Any]]:
    """Each cell's id with its outputs but for the pictures."""
    return [
        (cell["id"], [_without_picture(output) for output in cell["outputs"]])
        for cell in notebook["cells"]
        if cell["cell_type"] == "code"
    ]


def _without_picture(output: dict[str, Any]) -> dict[str, Any]:
    data = output.get("data", {})
    return {**output, "data": {kind: shown for kind, shown in data.items() if kind != PICTURE}} if data else output


def pictures(notebook: Notebook) -> dict[str, bytes]:
    """The pictures, by the id of the cell and which of its outputs they are."""
    return {
        f"{cell['id']}-{number}": base64.b64decode(output["data"][PICTURE])
        for cell in notebook["cells"]
        for number, output in enumerate(cell.get("outputs", ()))
        if PICTURE in output.get("data", {})
    }


def main() -> int:
    with TemporaryDirectory() as base:
        for name, notebook in executed(Path(base)).items():
            (FOLDER / f"{name}.ipynb").write_text(text(notebook), encoding="utf-8", newline="\n")
            print(f"notebooks/{name}.ipynb: {len(text(notebook).encode('utf-8')) // 1000} kB")
    return 0


if __name__ == "__main__":
    sys.exit(main())
