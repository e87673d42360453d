"""The only code that writes a file for the user. `outputs.py` lists the kinds of output.

Rule:      a file is replaced only if it is empty, identical, or an earlier output of the same kind, and never if it is
           an input of the command (`overwrite_guard.py`). Only an `Update` replaces a file that was read.
Invariant: all files of a call are checked and written aside before the first is renamed into place. After an error or
           a kill, each file therefore has its old or its new contents. A replaced file keeps its mode and its owner.
Links:     a symbolic link stays, and its target is replaced. A pipe or a character device is written directly.
Leftovers: a kill can leave `failsim-*.part`. A later write to that folder deletes it, once it is an hour old.
Errors:    `WriteError`, and `OverwriteError` for an input.
"""

import errno
import os
import re
import stat
import time
import zlib
from collections.abc import Iterable, Iterator
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path
from typing import BinaryIO, override

from failsim.files.overwrite_guard import check_output

_ASIDES = f"failsim-{'[0-9a-f]' * 16}.part"
_LEFTOVER_SECONDS = 3600  # a younger file may belong to a command that is still running
_SAMPLE_BYTES = 100_000
_BYTE_ORDER_MARKS = {b"\xff\xfe": "utf-16-le", b"\xfe\xff": "utf-16-be"}

_SEAL = "This {} was written by failsim, which replaces it only if it is unedited (checksum {})."
_LAST_SEAL = re.compile(r"(?<=[\r\n])\S+ This [\w ]+ was written by failsim, .*\(checksum \w+\)\.[\r\n]*\Z")

_MAKE_ROOM = "choose another name, or delete the file if you do not need it"
_REMEDIES = {
    errno.ENOENT: "create its folder, or choose another path",
    errno.EACCES: "check the permissions, and close the file if another program has it open",
    errno.ENOSPC: "free some disk space, or choose another disk",
    errno.EDQUOT: "free some disk space, or choose another disk",
    errno.EFBIG: "raise the limit on file sizes, or choose another disk",
    errno.EMFILE: "raise the limit on open files",
}


class WriteError(OSError):
    """An output was not written. The message is one line with the file, the cause and the remedy."""


class Kind:
    """A kind of output. This base class recognizes no earlier output, so it never changes what a file contains."""

    refusal = f"it already exists with other contents; {_MAKE_ROOM}"
    is_refreshed = False  # an identical file is written again, because build tools go by its time

    def mark(self, data: bytes) -> bytes:
        """Return the data as it is saved."""
        return data

    def recognizes(self, file: BinaryIO) -> bool:
        """Whether the file is an earlier output of this kind."""
        return False

    def may_be_identical(self, file: BinaryIO) -> bool:
        """Whether a file that is not recognized can still be the same as the next output."""
        return True


class Report(Kind):
    """An output that is recognized by how it starts. Text is matched in any Unicode encoding, with LF line endings."""

    is_refreshed = True

    def __init__(self, name: str, start: bytes, *, is_text: bool = True) -> None:
        self.refusal = f"it exists and is not {name} from failsim; {_MAKE_ROOM}"
        self._start = start
        self._ignored = b"\0\r\xef\xbb\xbf\xfe\xff" if is_text else b""  # UTF-16, CRLF and byte order marks

    @override
    def recognizes(self, file: BinaryIO) -> bool:
        return re.match(self._start, file.read(_SAMPLE_BYTES).translate(None, self._ignored)) is not None

    @override
    def may_be_identical(self, file: BinaryIO) -> bool:
        return False


class Sealed(Kind):
    """An output that people edit. Its last line, the *seal*, is a comment with its kind and a checksum of the rest."""

    is_refreshed = True

    def __init__(self, name: str, comment: str | None = "#") -> None:
        self.refusal = f"it exists and is not an unedited {name} from failsim; {_MAKE_ROOM}"
        self._name = name
        self._comment = comment

    def with_comment(self, comment: str | None) -> Sealed:
        """Return the kind for a language whose comments start like this. With None, no seal is written."""
        return Sealed(self._name, comment)

    @override
    def mark(self, data: bytes) -> bytes:
        if self._comment is None:
            return data
        text, encoding = _decode(data)
        body = _LAST_SEAL.sub("", text.removesuffix("\x1a"))  # Ctrl-Z is ignored only at the end of a file
        newline = "\r\n" if "\r\n" in body else "\n"
        if not body.endswith(("\r", "\n")):
            body += newline
        return f"{body}{self._comment} {self._seal(body)}{newline}".encode(encoding, "surrogatepass")

    @override
    def recognizes(self, file: BinaryIO) -> bool:
        text, _ = _decode(file.read()) if self._has_seal(file) else ("", "")
        seal = _LAST_SEAL.search(text)
        return seal is not None and seal[0].split(maxsplit=1)[1].rstrip() == self._seal(text[: seal.start()])

    @override
    def may_be_identical(self, file: BinaryIO) -> bool:
        return not self._has_seal(file)  # standard output gets no seal, and may have been saved

    def _seal(self, body: str) -> str:
        checksum = zlib.crc32(body.replace("\r", "").encode("utf-8", "surrogatepass"))  # Git converts line endings
        return _SEAL.format(self._name, f"{checksum:08x}")

    @staticmethod
    def _has_seal(file: BinaryIO) -> bool:
        """Read only the end, because a mistyped name can be a file of any size."""
        file.seek(max(0, file.seek(0, os.SEEK_END) - _SAMPLE_BYTES))
        end = file.read().replace(b"\0", b"").decode("latin-1")
        file.seek(0)
        return _LAST_SEAL.search(end) is not None


class Update(Kind):
    """A file that the user has asked to update, as with `--accept`. `original`: the contents that the command read."""

    refusal = "it was edited while the command ran; run the command again"

    def __init__(self, original: bytes | None) -> None:
        self._original = original

    @override
    def recognizes(self, file: BinaryIO) -> bool:
        return file.read() == self._original


def check_file(path: Path, kind: Kind) -> None:
    """Refuse a file before its new contents are computed, as far as that is possible."""
    with _explaining(path):
        _check(path, kind, None)


def check_folder(folder: Path, name: Path) -> None:
    """Refuse the output `name` unless a file can be created in the folder. `os.access` ignores Windows' permissions."""
    with _explaining(name), ExitStack() as cleanup:
        _open_aside(folder / "failsim", cleanup).close()


def write_file(path: Path, data: bytes, kind: Kind) -> None:
    write_files([(path, data, kind)])


def write_files(files: Iterable[tuple[Path, bytes, Kind]], *, makes_folders: bool = False) -> list[Path]:
    """Write all files or none, and return those that were not up to date. They are renamed into place in this order."""
    renames: list[tuple[Path, Path, Path]] = []
    with ExitStack() as cleanup:
        for path, data, kind in files:
            with _explaining(path):
                if not kind.is_refreshed and _has_contents(path, data):
                    continue
                _check(path, kind, data)
                if makes_folders:
                    path.parent.mkdir(parents=True, exist_ok=True)
                if is_stream(path):
                    path.write_bytes(kind.mark(data))
                    continue
                target = path.resolve()
                with _open_aside(target, cleanup) as aside:
                    aside.write(kind.mark(data))
                renames.append((path, Path(aside.name), target))
        for path, source, target in renames:
            with _explaining(path):
                source.replace(target)
    for folder in {target.parent for _, _, target in renames}:
        _delete_leftovers(folder)
    return [path for path, _, _ in renames]


@contextmanager
def open_output(path: Path, kind: Report) -> Iterator[BinaryIO]:
    """Open a report that is too large for memory. It replaces the file when the block ends without an error."""
    with _explaining(path), ExitStack() as cleanup:
        _check(path, kind, None)
        if is_stream(path):
            yield cleanup.enter_context(path.open("wb"))
            return
        target = path.resolve()
        _delete_leftovers(target.parent)
        with _open_aside(target, cleanup) as aside:
            yield aside
        _check(path, kind, None)  # hours may have passed
        Path(aside.name).replace(target)


def delete_output(path: Path, kind: Report) -> None:
    """Delete an earlier output that is out of date. Any other file stays."""
    with _explaining(path), suppress(FileNotFoundError):
        if not path.is_file():
            return
        with path.open("rb") as file:
            is_own = kind.recognizes(file)
        if is_own:
            _check(path, kind, None)
            path.resolve().unlink()


def is_stream(path: Path) -> bool:
    """Whether the path is a pipe or a device such as `/dev/null`, which has no contents to lose."""
    return path.is_fifo() or path.is_char_device()


def _check(path: Path, kind: Kind, data: bytes | None) -> None:
    """Apply the rule. `data`: the new contents, or None if they are not known yet."""
    if not isinstance(kind, Update):
        check_output(path)
    try:
        status = path.stat()
    except FileNotFoundError:
        return
    if is_stream(path):
        return
    if not stat.S_ISREG(status.st_mode):
        what = "a folder" if stat.S_ISDIR(status.st_mode) else "not a regular file"
        raise WriteError(f"{path}: cannot be written: it is {what}; name a file")
    if not os.access(path, os.W_OK):
        raise WriteError(f"{path}: cannot be written: it is read-only; make it writable, or choose another name")

    # A rename ignores the file's permissions on Linux, and fails on Windows if the file is open. This tests both.
    with path.open("r+b") as file:
        if not status.st_size or kind.recognizes(file) or (data is None and kind.may_be_identical(file)):
            return
    if data is not None and (_has_contents(path, data) or _has_contents(path, kind.mark(data))):
        return
    raise WriteError(f"{path}: not written, because {kind.refusal}")


def _has_contents(path: Path, data: bytes) -> bool:
    return path.is_file() and path.stat().st_size == len(data) and path.read_bytes() == data


def _open_aside(target: Path, cleanup: ExitStack) -> BinaryIO:
    """Create a file beside the target, with the target's permissions. `cleanup` deletes it, unless it was renamed."""
    aside = target.with_name(f"failsim-{os.urandom(8).hex()}.part")
    cleanup.callback(_delete, aside)
    file = cleanup.enter_context(aside.open("xb"))
    with suppress(OSError):  # the target may be new, and some file systems have no modes
        status = target.stat()
        aside.chmod(stat.S_IMODE(status.st_mode))
        if hasattr(os, "chown"):
            os.chown(aside, -1, status.st_gid)
            os.chown(aside, status.st_uid, -1)  # only root may do this
    return file


def _delete_leftovers(folder: Path) -> None:
    for path in folder.glob(_ASIDES):
        with suppress(OSError):
            if time.time() - path.stat().st_mtime > _LEFTOVER_SECONDS:
                path.unlink()


def _delete(path: Path) -> None:
    with suppress(OSError):  # keep the original error
        path.unlink()


def _decode(data: bytes) -> tuple[str, str]:
    """Return a text and a codec that restores the data. Only ASCII is interpreted, so Latin-1 suits all code pages."""
    encoding = "latin-1" if len(data) % 2 else _BYTE_ORDER_MARKS.get(data[:2], "latin-1")
    return data.decode(encoding, "surrogatepass"), encoding


@contextmanager
def _explaining(path: Path) -> Iterator[None]:
    """Turn an error of the operating system into a `WriteError`. A closed pipe ends a command silently."""
    try:
        yield
    except WriteError, BrokenPipeError:
        raise
    except OSError as error:
        remedy = _REMEDIES.get(error.errno or 0, "choose another path")
        raise WriteError(f"{path}: cannot be written: {error.strerror or error}; {remedy}") from error
