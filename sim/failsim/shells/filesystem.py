r"""The files that a run has written: each lies on the machine on which it was, until somebody copies it.

`\\NODE1\c$\Temp` is `C:\Temp` of NODE1, from wherever it is named; what lies on a file server or below
`C:\ClusterStorage` is the same for all. Files beside the procedure are none of these.

Sources:  Enter-PSSession, example 2 (what is redirected in a session is on that computer, and `dir` on this one does
          not find it); `net use`; KB 314984 (`C$` is the root of C:, `ADMIN$` the folder of Windows); TechNet, Cluster
          Shared Volumes Support for Hyper-V (`ClusterStorage` on every node's system drive); RegSaveKey (a key of a
          remote computer is saved there).
Assumed:  who names a file without its folder stands in the right one, and so does a share of whose folder nobody knows
          here; a drive is not shared otherwise.
"""

from __future__ import annotations

import ntpath
import re
from fnmatch import fnmatchcase
from typing import Any

from msgspec import Struct
from msgspec.structs import replace

from failsim.commands.arguments import find
from failsim.commands.parse import HERE
from failsim.registry import HiveError, KeyPath, KeyTree, read_hive, upcase, write_reg
from failsim.registry.reg_text import RegFile, RegTextError, import_reg
from failsim.shells.windows_defaults import ENVIRONMENT
from failsim.text import WESTERN, TextError, read_text

MOST_TEXT = 4 << 20
"""Characters that a run may write into files."""


class RunFile(Struct, frozen=True):
    """A key's tree, exported (`text`) or saved as a hive."""

    key: KeyPath
    tree: KeyTree
    text: bool


class Written(Struct, frozen=True):
    """What a script has written into a file. `unknown`: why something in it is not known; empty: all of it is.

    `objects`: those that `Import-Clixml` finds in it, as plain data.
    """

    text: str
    unknown: str = ""
    objects: tuple[Any, ...] = ()


class Beside(Struct, frozen=True):
    """A copy of a file that lies beside the procedure; `code_page`: that of one in ANSI."""

    data: bytes
    code_page: int = WESTERN


Content = RunFile | Written | Beside | None
"""What a file holds; None: it was there, and is gone."""

Place = tuple[str, str]
"""The machine, empty for what all reach, and the path, in capital letters."""


_FOLDER = re.compile(r"%(\w+)%|\$env:(\w+)", re.IGNORECASE)


def _named(found: re.Match[str]) -> str:
    """`%TEMP%` or `$env:TEMP`, as a shell would have put it in."""
    return ENVIRONMENT.get((found[1] or found[2]).lower(), found[0])


class Disks(Struct, frozen=True):
    """All files of a run at one instant. `leads`: the nodes to which network names lead now, by those names.

    `clustered`: the nodes that have the clustered disks now, by the letters of these. `down`: the nodes that nobody
    reaches now. `folder`: where somebody is who names a file without its folder; empty: nobody knows here.
    """

    nodes: tuple[str, ...] = ()
    files: dict[Place, Content] = {}
    leads: dict[str, str] = {}
    clustered: dict[str, str] = {}
    down: tuple[str, ...] = ()
    folder: str = ""

    def machine(self, name: str, node: str) -> str | None:
        """The node that a name means which somebody uses on `node`; None: it is in no cluster of ours."""
        plain = name.partition(".")[0]
        if name.lower() in HERE:
            return node
        lead = find(name, self.leads) or find(plain, self.leads)
        return find(plain, self.nodes) or (None if lead is None else self.leads[lead])

    def whole(self, path: str) -> str:
        """A path with its folder, where that is known, and what a typed line has for a folder of every server."""
        text = _FOLDER.sub(_named, _PROVIDER.sub("", path.strip(' "'))).replace("/", "\\")
        return ntpath.join(self.folder, text) if self.folder and not ntpath.splitdrive(text)[0] else text

    def place(self, path: str, node: str) -> Place:
        """Where a file is that somebody names on `node`."""
        text = self.whole(path)
        drive, colon, rest = text.partition(":")
        mapped = self.files.get((node, f"{drive.upper()}:")) if colon else None
        if isinstance(mapped, Written):
            text = mapped.text + rest
        share = _SHARE.match(text)
        if share is not None:
            machine = self.machine(share["machine"], node)
            if machine is None:
                return "", upcase(ntpath.normpath(text))
            machine = "nowhere" if machine in self.down and machine != node else machine
            node, rest, name = machine, share["rest"], share["name"].lower()
            drive = f"{name[0]}:\\" if re.fullmatch(r"[a-z]\$", name) else "C:\\Windows\\" if name == "admin$" else ""
            text = drive + rest.lstrip("\\")
        text = upcase(ntpath.normpath(text))
        shared = text.startswith("C:\\CLUSTERSTORAGE\\") or self.clustered.get(text[:1]) == node
        return "" if shared and text[1:2] == ":" else node, text

    def known(self, path: str, node: str, *, beside: bool = False) -> Place | None:
        """The place at which a file is known by a name; None: nobody has written one that it could be.

        `beside`: one of that name lies beside the procedure, and is meant rather than one in another folder.
        """
        machine, text = wanted = self.place(path, node)
        if wanted in self.files or beside:
            return wanted if wanted in self.files else None
        for place in reversed(self.files):
            either = text, place[1]
            if place[0] == machine and not all(map(ntpath.isabs, either)) and _ends(*sorted(either, key=len)):
                return place
        return None

    def is_gone(self, path: str, node: str) -> bool:
        """Whether it is known that there is no such file: it was deleted, or written on another node alone."""
        place = self.known(path, node)
        return bool(self.elsewhere(path, node)) if place is None else self.files[place] is None

    def elsewhere(self, path: str, node: str) -> str:
        """Another node that has a file by that name, which this one has not; empty: none."""
        machine, text = self.place(path, node)
        if not machine or self.known(path, node) is not None:
            return ""
        others = {other: self.known(text, other) for other in self.nodes}
        return next((other for other, place in others.items() if place and self.files[place] is not None), "")

    def content(self, path: str, node: str, other: str) -> Content:
        """What the file holds on another node that has on this one this name."""
        place = self.known(self.place(path, node)[1], other)
        return None if place is None else self.files[place]

    def connected(self, drive: str, share: str, node: str) -> Disks:
        """The same where a drive, `Z:`, stands for a share from now on; without one it is itself."""
        return replace(self, files={**self.files, (node, drive.upper()): Written(share) if share else None})

    def having(self, path: str, node: str, content: Content) -> Disks:
        """The same with this file. Raises MemoryError where a run writes more than any procedure needs."""
        files = {**self.files, self.place(path, node): content}
        if sum(len(each.text) for each in files.values() if isinstance(each, Written)) > MOST_TEXT:
            raise MemoryError
        return replace(self, files=files)

    def below(self, path: str, node: str) -> dict[str, Content]:
        """The files in a folder, or those that a path with wildcards stands for, by their names from there."""
        machine, text = self.place(path, node)
        folder, _, last = text.rpartition("\\")
        if set("*?").isdisjoint(last):
            folder, last = text, "*"
        start = f"{folder}\\" if folder else ""
        found = {name: each for (at, name), each in self.files.items() if at == machine and name.startswith(start)}
        inner = {name[len(start) :]: each for name, each in found.items() if each is not None}
        return {name: each for name, each in inner.items() if fnmatchcase(name, last.replace("*.*", "*"))}


def text_of(content: Content) -> Written | None:
    """The text of a file; None: it is none."""
    if isinstance(content, RunFile):
        return Written(write_reg(content.tree, content.key).decode("utf-16")) if content.text else None
    if isinstance(content, Beside):
        try:
            return Written(re.sub(r"\r(?!\n)", "\n", read_text(content.data, content.code_page).text))
        except TextError as error:
            return unreadable(error)
    return content


def unreadable(error: TextError) -> Written:
    """The unknown text of a file that cannot be decoded."""
    return Written("", f"depends on a file that cannot be read (line {error.line}: {error.problem})")


def registry_file(content: Content) -> RunFile | RegFile | None:
    """What `reg` finds in a file; None: nothing that it reads."""
    try:
        match content:
            case Written(unknown=""):
                return import_reg(bytes_of(content) or b"")
            case Beside(data=data) if data.startswith(b"regf"):
                return RunFile(KeyPath(()), read_hive(data), text=False)
            case Beside(data=data, code_page=code_page):
                return import_reg(data, code_page=code_page)
    except (RegTextError, HiveError):
        return None
    return content if isinstance(content, RunFile) else None


def bytes_of(content: Content) -> bytes | None:
    """The bytes of a file as somebody has written it; None: a command of the run has, or nobody."""
    if isinstance(content, Written):
        return content.text.encode("utf-8", "surrogatepass")
    return content.data if isinstance(content, Beside) else None


def decoded(data: bytes) -> str:
    """The text of a file, in whichever Unicode it is."""
    return data.decode("utf-16" if data[:2] in (b"\xff\xfe", b"\xfe\xff") else "utf-8-sig", "replace")


_PROVIDER = re.compile(r"\A(?:Microsoft\.PowerShell\.Core\\)?FileSystem::", re.IGNORECASE)
_SHARE = re.compile(r"\\\\(?P<machine>[^\\]+)\\(?P<name>[^\\]+)(?P<rest>.*)\Z", re.DOTALL)


def _ends(short: str, long: str) -> bool:
    """Whether a path ends in another one."""
    return f"\\{long}".endswith(f"\\{short}")
