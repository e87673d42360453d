"""Creation of folders for output files."""

from pathlib import Path


def make_folder(folder: Path) -> None:
    """Create the folder and any missing folders above it. It may already exist."""
    folder.mkdir(parents=True, exist_ok=True)
