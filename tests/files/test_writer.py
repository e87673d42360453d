"""The rule for replacing a file, and the ways in which a write can fail. `laws/test_outputs.py` has the commands."""

import errno
import os
import stat
import sys
from pathlib import Path

import pytest

from failsim.files import outputs
from failsim.files.overwrite_guard import protect, protecting
from failsim.files.writer import Update, WriteError, check_file, delete_output, open_output, write_file, write_files

FILE = Path("file")
SCRIPT = outputs.CORRECTED_SCRIPT
SEALED = SCRIPT.mark(b"old\n")
EVENT = b'{"id":1,"at":0.0,"kind":"begin"}\n'

posix = pytest.mark.skipif(sys.platform == "win32", reason="needs links, modes and pipes")


@pytest.fixture(autouse=True)
def _in_an_empty_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def list_names():
    return sorted(map(str, Path().iterdir()))


EARLIER = {
    "empty": (outputs.NEW, b"", True),
    "identical": (outputs.NEW, b"new\n", True),
    "longer": (outputs.NEW, b"new\nmine\n", False),
    "sealed": (SCRIPT, SEALED, True),
    "sealed, with CRLF from Git": (SCRIPT, SEALED.replace(b"\n", b"\r\n"), True),
    "sealed in another language": (SCRIPT, SCRIPT.with_comment("::").mark(b"old\n"), True),
    "identical without its seal": (SCRIPT, b"new\n", True),
    "edited": (SCRIPT, SEALED.replace(b"old", b"odd"), False),
    "continued below its seal": (SCRIPT, SEALED + b"mine\n", False),
    "continued on the line of its seal": (SCRIPT, SEALED.rstrip() + b" mine\n", False),
    "sealed as another kind": (outputs.SCRIPT_SCENARIO, outputs.IMPORTED_CLUSTER.mark(b"old\n"), False),
    "a report": (outputs.HISTORY, EVENT, True),
    "a report in UTF-16": (outputs.HISTORY, EVENT.decode().encode("utf-16"), True),
    "a Markdown report": (outputs.MARKDOWN, b"# a\n\n**PASS:** b\n\n`a.yaml`: 2 nodes, release 2019.\n", True),
    "notes on a cluster": (outputs.MARKDOWN, b"# Change 47\n\n**Cluster:** PROD, 2 nodes, release 2019\n", False),
    "a report of another kind": (outputs.PAGE, EVENT, False),
    "a hive that Windows has saved": (outputs.HIVE, b"regf" + b"\1\0\0\0" * 2 + b"\x80" * 8 + bytes(4076), False),
    "as it was read": (Update(b"old\n"), b"old\n", True),
    "saved since it was read": (Update(b"old\n"), b"mine\n", False),
    "created since it was missing": (Update(None), b"mine\n", False),
}


@pytest.mark.parametrize(("kind", "earlier", "is_replaced"), EARLIER.values(), ids=EARLIER)
def test_the_rule(kind, earlier, is_replaced):
    FILE.write_bytes(earlier)
    if is_replaced:
        check_file(FILE, kind)
        write_file(FILE, b"new\n", kind)
    else:
        with pytest.raises(WriteError, match=r"^file: not written"):
            write_file(FILE, b"new\n", kind)
    assert (FILE.read_bytes(), list_names()) == (kind.mark(b"new\n") if is_replaced else earlier, ["file"])


@pytest.mark.parametrize(("kind", "earlier"), [(SCRIPT, b"mine\n" + SEALED), (outputs.PAGE, b"mine")])
def test_a_refusal_needs_no_result(kind, earlier):
    FILE.write_bytes(earlier)
    with pytest.raises(WriteError):
        check_file(FILE, kind)


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "cp1252", "utf-16-le", "utf-16-be"])
@pytest.mark.parametrize("text", ["a\nKöln…\n", "a\r\nKöln…\r\n", "a\r\nKöln…"])
def test_a_seal_is_one_more_line_in_the_same_encoding(encoding, text):
    text = f"\ufeff{text}" if "16" in encoding else text
    sealed = SCRIPT.mark(text.encode(encoding))
    assert sealed.startswith(text.encode(encoding))
    *lines, seal = sealed.decode(encoding).splitlines(keepends=True)
    assert (len(lines), seal[:2], seal.endswith("\r\n")) == (2, "# ", "\r" in text)
    assert SCRIPT.mark(sealed) == sealed
    FILE.write_bytes(sealed)
    write_file(FILE, b"new", SCRIPT)


@pytest.mark.parametrize("encoding", ["utf-8", "utf-16"])
@pytest.mark.parametrize(("written", "checked_out"), [("\r\n", "\n"), ("\n", "\r\n")])
def test_a_seal_survives_the_conversion_of_line_endings(encoding, written, checked_out):
    sealed = outputs.CONVERTED_HIVE.mark(f"a{written}b{written}".encode(encoding))
    FILE.write_bytes(sealed.decode(encoding).replace(written, checked_out).encode(encoding))
    write_file(FILE, b"new", outputs.CONVERTED_HIVE)
    assert FILE.read_bytes().startswith(b"new")


def test_a_seal_leaves_no_ctrl_z_inside_a_script():
    assert SCRIPT.mark(b"old\n\x1a") == SEALED


def test_a_seal_keeps_its_form():
    """Users have these files."""
    line = b"# This corrected script was written by failsim, which replaces it only if it is unedited (checksum %b).\n"
    assert b"old\n" + line % b"e2884db0" == SEALED


@pytest.mark.slow
@pytest.mark.parametrize("suffix", [".png", ".svg", ".gif"])
def test_a_figure_of_the_users_is_kept(suffix):
    figure = pytest.importorskip("matplotlib.figure").Figure(figsize=(1, 1))
    path = FILE.with_suffix(suffix)
    figure.savefig(path, dpi=200)
    with pytest.raises(WriteError):
        check_file(path, outputs.FIGURE)


def test_a_former_input_can_be_written_once_another_file_has_its_name():
    Path("input").touch()
    with protecting():
        protect(Path("input"))
        Path("input").rename(FILE)
        Path("input").touch()
        write_file(FILE, b"new", outputs.NEW)
    assert FILE.read_bytes() == b"new"


def test_one_refusal_keeps_every_file():
    FILE.write_bytes(SEALED)
    Path("mine").write_bytes(b"mine")
    with pytest.raises(WriteError, match=r"^mine"):
        write_files((Path(name), b"new", SCRIPT) for name in ("file", "absent", "mine"))
    assert (FILE.read_bytes(), list_names()) == (SEALED, ["file", "mine"])


def test_an_interrupted_stream_keeps_the_earlier_file():
    def interrupt():
        with open_output(FILE, outputs.HISTORY) as file:
            file.write(b"half")
            raise KeyboardInterrupt

    FILE.write_bytes(EVENT)
    with pytest.raises(KeyboardInterrupt):
        interrupt()
    assert (FILE.read_bytes(), list_names()) == (EVENT, ["file"])


def test_a_file_that_appears_during_a_stream_is_kept():
    with pytest.raises(WriteError), open_output(FILE, outputs.HISTORY):
        FILE.write_bytes(b"mine")
    assert FILE.read_bytes() == b"mine"


@pytest.mark.skipif(not hasattr(os, "geteuid") or os.geteuid() != 0, reason="needs root")
def test_root_updates_a_file_of_any_mode():
    FILE.write_bytes(b"old")
    FILE.chmod(0o444)
    write_file(FILE, b"new", Update(b"old"))
    assert (FILE.read_bytes(), stat.S_IMODE(FILE.stat().st_mode)) == (b"new", 0o444)


def test_a_read_only_file_is_neither_replaced_nor_deleted(monkeypatch):
    FILE.write_bytes(EVENT)
    FILE.chmod(0o444)
    if os.access(FILE, os.W_OK):  # as root
        monkeypatch.setattr(os, "access", lambda *_: False)
    with pytest.raises(WriteError, match="it is read-only"):
        write_file(FILE, b"new", outputs.HISTORY)
    with pytest.raises(WriteError, match="it is read-only"):
        delete_output(FILE, outputs.HISTORY)
    assert FILE.read_bytes() == EVENT


@pytest.mark.skipif(sys.platform != "win32", reason="only Windows refuses this")
def test_an_open_file_is_not_replaced():
    FILE.write_bytes(EVENT)
    with FILE.open("rb"), pytest.raises(WriteError, match="another program has it open"):
        write_file(FILE, b"new", outputs.HISTORY)
    assert (FILE.read_bytes(), list_names()) == (EVENT, ["file"])


@pytest.mark.parametrize(("number", "remedy"), [(errno.ENOSPC, "free some"), (errno.EFBIG, "raise the limit")])
def test_an_error_names_the_file_and_its_cause(monkeypatch, number, remedy):
    def fail(*_):
        raise OSError(number, os.strerror(number))

    monkeypatch.setattr(os, "replace", fail)
    with pytest.raises(WriteError, match=f"^file: cannot be written: {os.strerror(number)}; {remedy}"):
        write_file(FILE, b"new", outputs.NEW)
    assert list_names() == []


def test_the_null_device_takes_any_output():
    check_file(Path(os.devnull), outputs.PAGE)
    write_file(Path(os.devnull), b"new", outputs.PAGE)
    assert (Path(os.devnull).is_char_device(), list_names()) == (True, [])


@posix
@pytest.mark.parametrize("mode", [0o600, 0o755, 0o664])
def test_the_new_contents_never_have_another_mode(mode):
    FILE.write_bytes(EVENT)
    FILE.chmod(mode)
    with open_output(FILE, outputs.HISTORY) as file:
        assert stat.S_IMODE(os.fstat(file.fileno()).st_mode) == mode
    assert stat.S_IMODE(FILE.stat().st_mode) == mode


@posix
def test_a_link_stays_and_its_target_decides():
    link = Path("link")
    link.symlink_to(FILE)
    for _ in range(2):  # at first, the target is missing
        write_file(link, EVENT, outputs.HISTORY)
        assert (link.is_symlink(), FILE.read_bytes()) == (True, EVENT)
    with pytest.raises(WriteError, match=r"^link: not written"):
        write_file(link, b"new", outputs.PAGE)


@posix
def test_a_link_to_itself_is_an_error():
    FILE.symlink_to(FILE)
    with pytest.raises(WriteError, match="symbolic link"):
        write_file(FILE, b"new", outputs.NEW)


@posix
def test_the_longest_name_can_be_written():
    write_file(Path("n" * 255), b"new", outputs.NEW)
    assert list_names() == ["n" * 255]


def test_only_an_old_leftover_is_deleted():
    old, young, mine = f"failsim-{'0' * 16}.part", f"failsim-{'1' * 16}.part", "failsim-notes.part"
    for name in (old, young, mine):
        Path(name).touch()
    for name in (old, mine):
        os.utime(name, (1e9, 1e9))
    write_file(FILE, b"new", outputs.NEW)
    assert list_names() == [young, mine, "file"]
