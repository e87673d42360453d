"""`failsim hive`: registries as files."""

from __future__ import annotations

import sys
from pathlib import Path

import click
from failsim.cli.ending import fail, note
from failsim.cli.options import examples
from failsim.cli.output import write
from failsim.protection import protect
from failsim.registry import KeyPath
from failsim.registry.files import FileError, RegistryFile, as_hive, as_reg, read_file, read_two, remarks_on
from failsim.report.hive import show_difference, show_file
from failsim.report.terminal import console
from failsim.text import WESTERN, is_code_page

EPILOG = """\b
Examples:
  failsim hive show SOFTWARE.SAV            every key and value
  failsim hive diff before.reg after.hiv    status 1 where they differ
  failsim hive to-reg 00000001.CPT --out contoso.reg
  failsim hive from-reg contoso.reg --out contoso.hiv
"""


def _path(_context: click.Context, _option: click.Parameter, text: str | None) -> KeyPath | None:
    try:
        return None if text is None else KeyPath.parse_hklm(text)
    except ValueError as error:
        fail(f"failsim: --key: {error}; 'HKLM\\SOFTWARE\\Contoso' would be right")


_key = click.option(
    "--key", metavar="KEY", callback=_path, help="The key of a .reg file, such as 'HKLM\\SOFTWARE\\Contoso'."
)


def _known(_context: click.Context, _option: click.Parameter, number: int) -> int:
    if not is_code_page(number):
        fail(f"failsim: --code-page: {number} is no code page of Windows; 1250, 1251 or 932 would be")
    return number


_page = click.option(
    "--code-page",
    type=int,
    metavar="NUMBER",
    default=WESTERN,
    callback=_known,
    help=f"The Windows code page of a .reg file in ANSI; {WESTERN} if not given.",
)


@click.group(epilog=EPILOG)
def hive() -> None:
    """Look into hive files (checkpoint images, saved hives) and .reg files, compare and convert them.

    Which of the two a file is, its content says. Hives of version 1.3 to 1.5 are read, 1.5 is written. Of a .reg file
    its top key is taken, or the one that --key names, and stands for the root of a hive.
    """


@hive.command(epilog=examples(("failsim hive show 00000001.CPT", "every key and value of an image")))
@click.argument("file", metavar="FILE")
@_key
@_page
def show(file: str, key: KeyPath | None, code_page: int) -> None:
    """Every key and value in a hive or a .reg file."""
    show_file(_read(file, key, code_page), console())


@hive.command(epilog=examples(("failsim hive diff before.reg after.hiv", "in any combination")))
@click.argument("before", metavar="A")
@click.argument("after", metavar="B")
@_key
@_page
def diff(before: str, after: str, key: KeyPath | None, code_page: int) -> int:
    """What turns A into B: '+' appears, '-' vanishes, '!' changes. Status 1 where they differ."""
    try:
        one, other = read_two((_bytes(before), before), (_bytes(after), after), key, code_page)
    except FileError as error:
        fail(str(error))
    _remark(one)
    _remark(other)
    return int(show_difference(one, other, console()))


@hive.command(epilog=examples(("failsim hive to-reg 00000001.CPT --out contoso.reg", "")))
@click.argument("file", metavar="FILE")
@_key
@_page
@click.option("--out", metavar="FILE", help="Write there; by default to standard output.")
def to_reg(file: str, key: KeyPath | None, code_page: int, out: str | None) -> None:
    r"""A hive as a .reg file.

    It stands under --key, by default HKEY_LOCAL_MACHINE\SOFTWARE\Hive.
    """
    try:
        data = as_reg(_read(file, key, code_page), key)
    except FileError as error:
        fail(str(error))
    if out is not None:
        write(out, data)
    elif sys.stdout.isatty():
        click.echo(data.decode("utf-16").encode(sys.stdout.encoding, "replace"), nl=False)
    else:
        click.echo(data, nl=False)


@hive.command(epilog=examples(("failsim hive from-reg contoso.reg --out contoso.hiv", "")))
@click.argument("file", metavar="FILE")
@_key
@_page
@click.option("--out", metavar="FILE", required=True, help="The hive to write.")
def from_reg(file: str, key: KeyPath | None, code_page: int, out: str) -> None:
    """A .reg file as a hive of version 1.5.

    Its top key, or the one of --key, is the root.
    """
    try:
        write(out, as_hive(_read(file, key, code_page)))
    except FileError as error:
        fail(str(error))


def _read(name: str, key: KeyPath | None, code_page: int) -> RegistryFile:
    try:
        file = read_file(_bytes(name), name, key, code_page)
    except FileError as error:
        fail(str(error))
    _remark(file)
    return file


def _remark(file: RegistryFile) -> None:
    for line in remarks_on(file, file.source):
        note(line)


def _bytes(name: str) -> bytes:
    path = Path(name)
    if path.is_char_device():
        fail(f"{name}: is a device, which may have no end; name a hive or a .reg file")
    protect(path)
    try:
        return path.read_bytes()
    except OSError as error:
        fail(f"{name}: cannot be read: {error.strerror}; name a hive or a .reg file")
