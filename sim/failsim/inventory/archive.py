"""Lists the input files of a collected cluster (a folder, a `.zip` or one file) by `/`-separated path.

A folder without `cluster.json` may contain anything, so its file count is limited.
"""

import os
import stat
import zipfile
from collections.abc import Callable
from functools import partial
from pathlib import Path

from failsim.files.overwrite_guard import protect
from failsim.inventory.model import MANIFEST, ClusterError

MAX_FILE_BYTES = 1 << 30
MAX_FILES = 20_000
"""The maximum number of files in a folder without `cluster.json`."""
EXPANSION, EXPANDS_FREELY = 200, 32 << 20
"""A zip may expand to 200 times its size, or to 32 MiB if that is more."""

_ENCRYPTED = 1

COLLECT_HINT = "run the script from 'failsim collector' on a cluster node and use its output folder"

Files = dict[str, Callable[[], bytes]]
"""A reader for each file, by path relative to the folder that contains `cluster.json` (if any)."""


def list_files(path: Path) -> Files:
    """Return the input files. Raises ClusterError if there are none, or those of several collections."""
    if not path.exists():
        raise ClusterError(f"{path}: file or folder not found; {COLLECT_HINT}")
    protect(path)
    if path.name.lower() == MANIFEST:
        path = path.parent

    try:
        if path.is_dir():
            files = _list_folder(path)
        elif _is_zip(path):
            files = _list_zip(path)
        else:
            return {path.name: partial(_read_file, path)}
    except OSError as error:
        raise ClusterError(f"{path}: cannot be read ({error.strerror}); {COLLECT_HINT}") from None
    if not files:
        raise ClusterError(f"{path}: no files found; {COLLECT_HINT}")

    # The input is the folder of the manifest that is nearest to the top. Without a manifest, it is everything.
    prefix = ""
    manifests = [name for name in sorted(files) if name.lower().rpartition("/")[2] == MANIFEST]
    if manifests:
        nearest = min(manifests, key=lambda name: name.count("/"))
        prefix = nearest[: -len(MANIFEST)]
        if others := [name for name in manifests if not name.startswith(prefix)]:
            raise ClusterError(
                f"{path}: contains several collections ({nearest}, {', '.join(others)}); use the folder of one of them"
            )
    elif len(files) > MAX_FILES:
        raise ClusterError(f"{path}: too many files to search ({len(files):,}) and no {MANIFEST}; {COLLECT_HINT}")
    return {name.removeprefix(prefix): files[name] for name in sorted(files) if name.startswith(prefix)}


def _list_folder(folder: Path) -> Files:
    files: Files = {}
    top = folder.resolve()
    for file in sorted(folder.rglob("*")):
        name = file.relative_to(folder).as_posix()
        if not Path(os.path.realpath(file)).is_relative_to(top):
            protect(file, found=True)
            files[f"{name}/" if file.is_dir() else name] = _refuse_outside_link
        elif file.is_file():
            protect(file, found=True)
            files[name] = partial(_read_file, file)
    return files


def _refuse_outside_link() -> bytes:
    raise ValueError("links that point outside the folder are skipped; copy the target into the folder")


def _read_file(file: Path) -> bytes:
    if file.is_char_device():
        raise ValueError("expected a file, found a device")
    if file.stat().st_size > MAX_FILE_BYTES:
        raise ValueError(f"the file is larger than {MAX_FILE_BYTES >> 30} GiB")
    return file.read_bytes()


def _is_zip(path: Path) -> bool:
    """Return whether a file is a zip archive, possibly damaged."""
    if not path.is_file():
        return False
    with path.open("rb") as file:
        return file.read(4) == b"PK\x03\x04" or path.suffix.lower() == ".zip" or zipfile.is_zipfile(file)


def _list_zip(path: Path) -> Files:
    """List a zip without extracting it to disk. Compress-Archive 1.0 uses backslashes as path separators."""
    try:
        archive = zipfile.ZipFile(path)
    except (zipfile.BadZipFile, ValueError, NotImplementedError) as error:
        raise _damaged_error(path, str(error)) from None

    size = sum(info.file_size for info in archive.infolist())
    if size > max(EXPANDS_FREELY, EXPANSION * path.stat().st_size):
        raise ClusterError(
            f"{path}: expands to {size >> 20:,} MiB, more than the limit of {EXPANSION} times its size; "
            "if you trust it, extract it and use the folder"
        )

    entries: dict[str, zipfile.ZipInfo] = {}
    for info in archive.infolist():
        name = info.filename.replace("\\", "/")
        parts = [part for part in name.split("/") if part not in ("", ".")]
        if name.endswith("/") or not parts or parts[0] == "__MACOSX":
            continue
        if ".." in parts:
            raise ClusterError(f"{path}: the entry '{name}' points outside the archive; zip the collected folder again")
        if entries.setdefault("/".join(parts), info).CRC != info.CRC:
            raise ClusterError(
                f"{path}: the archive has two different entries named '{name}'; zip the collected folder again"
            )
    return {name: partial(_extract, path, archive, info) for name, info in entries.items()}


def _extract(path: Path, archive: zipfile.ZipFile, info: zipfile.ZipInfo) -> bytes:
    if stat.S_ISLNK(info.external_attr >> 16):
        raise ValueError("links in an archive are skipped; add the target to the archive")
    if info.file_size > MAX_FILE_BYTES:
        raise ValueError(f"the file is larger than {MAX_FILE_BYTES >> 30} GiB")
    if info.flag_bits & _ENCRYPTED:
        raise ClusterError(f"{path}: the archive is protected by a password; extract it and use the folder")
    try:
        with archive.open(info) as entry:
            return entry.read(info.file_size + 1)  # without a size, a wrong header would lift the limits
    except NotImplementedError:
        raise ClusterError(f"{path}: the compression method is not supported; extract it and use the folder") from None
    except Exception as error:  # each decompressor has errors of its own
        raise _damaged_error(path, f"{info.filename}: {error}") from None


def _damaged_error(path: Path, why: str) -> ClusterError:
    return ClusterError(
        f"{path}: the archive is damaged or truncated ({why}); copy it again, or use the original folder"
    )
