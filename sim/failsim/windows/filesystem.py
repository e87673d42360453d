r"""Virtual file system for the files that a run writes. Each file stays on its node until it is copied.

`\\NODE1\c$\Temp` is `C:\Temp` on NODE1. Files on a file server or under `C:\ClusterStorage` are shared by all nodes.
Files supplied with the procedure are not stored here.

Sources:  Enter-PSSession, example 2 (output redirected in a session stays on the remote computer); `net use`; KB 314984
          (`C$` is the root of C:, `ADMIN$` the Windows folder); TechNet, Cluster Shared Volumes Support for Hyper-V
          (`ClusterStorage` on every node's system drive); RegSaveKey (a remote key is saved on the remote computer).
Assumed:  a relative path, or a path in a share whose folder is unknown, refers to the right folder; drives are not
          otherwise shared.
"""

from __future__ import annotations

import ntpath
from fnmatch import fnmatchcase
from typing import Any

from msgspec.structs import replace

from failsim.commands.arguments import LOCALHOST_NAMES, find_name
from failsim.commands.lookups import is_recording, note_lookup
from failsim.files.text import WESTERN_CODE_PAGE, TextError, read_text
from failsim.history.key_copies import KeySource
from failsim.history.names import NodeNames
from failsim.json_types import Frozen
from failsim.registry import HiveError, KeyPath, KeyTree, read_hive, upcase, write_reg
from failsim.registry.masks import explain_placeholders
from failsim.registry.reg_text import RegFile, RegTextError, import_reg
from failsim.syntax import lazy_re as re
from failsim.windows.windows_defaults import ENVIRONMENT, SCRIPT_FOLDER

MAX_WRITTEN_CHARS = 4 << 20
"""Characters that a run may write into files."""


class SavedKeyFile(Frozen):
    """A key's tree, exported (`text`) or saved as a hive. `source`: only for a checkpointed key."""

    key: KeyPath
    tree: KeyTree
    text: bool
    source: KeySource | None = None


class WrittenFile(Frozen):
    """A file that a script wrote. `unknown`: why part of it is unknown; empty if it is fully known.

    `objects`: the objects that `Import-Clixml` reads from it, as plain data.
    `varies`: the real file may have other stand-ins, or more text at its start. It can be run or imported, but what a
    script reads from it is unknown.
    """

    text: str
    unknown: str = ""
    objects: tuple[Any, ...] = ()
    varies: bool = False


class SuppliedFile(Frozen):
    """A copy of a file supplied with the procedure. `code_page` applies if it is ANSI."""

    data: bytes
    code_page: int = WESTERN_CODE_PAGE


FileContent = SavedKeyFile | WrittenFile | SuppliedFile | None
"""None marks a deleted file."""

FileLocation = tuple[str, str]
"""The node (empty for shared storage) and the uppercase path."""


_VARIABLE = re.compile_nocase(r"%(\w+)%|\$env:(\w+)")


def _expand_variable(variable: re.Match[str]) -> str:
    """Expand `%TEMP%` or `$env:TEMP`."""
    return ENVIRONMENT.get((variable[1] or variable[2]).lower(), variable[0])


class FileSystem(Frozen):
    """An immutable snapshot of all files in a run.

    `leads`: network name to its current node. `clustered`: clustered disk's drive letter to its current owner.
    `down`: unreachable nodes. `folder`: the working directory; empty if unknown.
    """

    nodes: NodeNames = ()
    files: dict[FileLocation, FileContent] = {}
    leads: dict[str, str] = {}
    clustered: dict[str, str] = {}
    down: tuple[str, ...] = ()
    folder: str = ""

    def machine(self, name: str, node: str) -> str | None:
        """Resolve a computer name used on `node`; return None if it is outside the cluster."""
        note_lookup("computer", name)
        return self._resolve(name, node)

    def probed(self, name: str, node: str) -> str | None:
        """Resolve the host of a ping. It is no clue to a node, but a trial run must reach the commands that use it."""
        return self._resolve(name, node) or (node if is_recording() else None)

    def _resolve(self, name: str, node: str) -> str | None:
        plain = name.partition(".")[0]
        if name.lower() in LOCALHOST_NAMES or plain.lower() == node.lower():
            return node
        lead = find_name(name, self.leads) or find_name(plain, self.leads)
        return find_name(plain, self.nodes) or (None if lead is None else self.leads[lead])

    def whole(self, path: str) -> str:
        """Expand standard environment variables in a path, and prepend the working directory if it is known."""
        text = _VARIABLE.sub(_expand_variable, PROVIDER.sub("", path.strip(' "'))).replace("/", "\\")
        return ntpath.join(self.folder, text) if self.folder and not ntpath.splitdrive(text)[0] else text

    def place(self, path: str, node: str) -> FileLocation:
        """Resolve a path used on `node`."""
        text = self.whole(path)

        # `connected` stores a mapped drive as a file that holds the share's path.
        drive, colon, rest = text.partition(":")
        mapped = self.files.get((node, f"{drive.upper()}:")) if colon else None
        if isinstance(mapped, WrittenFile):
            text = mapped.text + rest

        if share := _SHARE.match(text):
            machine = self._resolve(share["machine"], node)
            if machine is None:  # a file server
                return "", upcase(ntpath.normpath(text))
            node = "nowhere" if machine in self.down and machine != node else machine
            text = _find_share_folder(share["name"].lower()) + share["rest"].lstrip("\\")

        text = upcase(ntpath.normpath(text))
        on_clustered_disk = text[1:2] == ":" and self.clustered.get(text[0]) == node
        is_shared = on_clustered_disk or text.startswith("C:\\CLUSTERSTORAGE\\")
        return "" if is_shared else node, text

    def known(self, path: str, node: str, *, beside: bool = False) -> FileLocation | None:
        """Return the location of a written file that the path could refer to, or None.

        `beside`: a supplied file has that name, and takes precedence over a match in another folder.
        """
        machine, text = wanted = self.place(path, node)
        if wanted in self.files:
            return wanted
        if beside:  # it has both a relative and an absolute path
            folder = upcase(f"{SCRIPT_FOLDER}\\")
            alias = machine, text.removeprefix(folder) if ntpath.isabs(text) else folder + text
            return alias if alias in self.files else None

        # A relative path matches any path that ends with it. The file that was created last wins.
        for file_machine, file_path in reversed(self.files):
            if file_machine == machine and not (ntpath.isabs(text) and ntpath.isabs(file_path)):
                shorter, longer = sorted((text, file_path), key=len)
                if f"\\{longer}".endswith(f"\\{shorter}"):
                    return file_machine, file_path
        return None

    def elsewhere(self, path: str, node: str) -> str:
        """Return another node that has the file if this one does not; otherwise empty."""
        machine, text = self.place(path, node)
        if not machine or self.known(path, node) is not None:
            return ""
        others = {other: self.known(text, other) for other in self.nodes}
        return next((other for other, place in others.items() if place and self.files[place] is not None), "")

    def content(self, path: str, node: str, other: str) -> FileContent:
        """Resolve the path on `node`, and return the content of that local path on `other`."""
        place = self.known(self.place(path, node)[1], other)
        return None if place is None else self.files[place]

    def connected(self, drive: str, share: str, node: str) -> FileSystem:
        """Return a copy with a drive such as `Z:` mapped to a share. An empty share removes the mapping."""
        return replace(self, files={**self.files, (node, drive.upper()): WrittenFile(share) if share else None})

    def having(self, path: str, node: str, content: FileContent) -> FileSystem:
        """Return a copy that contains this file. Raises MemoryError above `MAX_WRITTEN_CHARS`."""
        files = {**self.files, self.place(path, node): content}
        if sum(len(file.text) for file in files.values() if isinstance(file, WrittenFile)) > MAX_WRITTEN_CHARS:
            raise MemoryError
        return replace(self, files=files)

    def below(self, path: str, node: str) -> dict[str, FileContent]:
        """Return the files in a folder, or those that match a wildcard path, by relative name."""
        machine, text = self.place(path, node)
        folder, _, pattern = text.rpartition("\\")
        if set("*?").isdisjoint(pattern):
            folder = text
            pattern = "*"
        prefix = f"{folder}\\" if folder else ""

        matches: dict[str, FileContent] = {}
        for (file_machine, file_path), content in self.files.items():
            if file_machine == machine and file_path.startswith(prefix) and content is not None:
                name = file_path.removeprefix(prefix)
                if fnmatchcase(name, pattern.replace("*.*", "*")):
                    matches[name] = content
        return matches


def get_file_text(content: FileContent) -> WrittenFile | None:
    """Return a file's text, or None if it is not a text file."""
    if isinstance(content, SavedKeyFile):
        if not content.text:
            return None
        return WrittenFile(
            write_reg(content.tree, content.key).decode("utf-16"), explain_placeholders(content.tree) or ""
        )
    if isinstance(content, SuppliedFile):
        try:
            return WrittenFile(re.sub(r"\r(?!\n)", "\n", read_text(content.data, content.code_page).text))
        except TextError as error:
            return make_undecodable_text(error)
    return content


def make_undecodable_text(error: TextError) -> WrittenFile:
    return WrittenFile("", f"depends on a file that cannot be read (line {error.line}: {error.problem})")


def parse_registry_file(content: FileContent) -> SavedKeyFile | RegFile | None:
    """Parse a file as `reg` would; return None if `reg` cannot read it."""
    try:
        match content:
            case WrittenFile(unknown=""):
                return import_reg(get_file_bytes(content) or b"")
            case SuppliedFile(data=data) if data.startswith(b"regf"):
                return SavedKeyFile(KeyPath(()), read_hive(data), text=False)
            case SuppliedFile(data=data, code_page=code_page):
                return import_reg(data, code_page=code_page)
    except RegTextError, HiveError:
        return None
    return content if isinstance(content, SavedKeyFile) else None


def get_file_bytes(content: FileContent) -> bytes | None:
    """Return the bytes of a written or supplied file; None for a saved key or a missing file."""
    if isinstance(content, WrittenFile):
        return content.text.encode("utf-8", "surrogatepass")
    return content.data if isinstance(content, SuppliedFile) else None


PROVIDER = re.compile_nocase(r"\A(?:Microsoft\.PowerShell\.Core\\)?FileSystem::")
_SHARE = re.compile(r"\\\\(?P<machine>[^\\]+)\\(?P<name>[^\\]+)(?P<rest>.*)\Z", re.DOTALL)


def _find_share_folder(name: str) -> str:
    """Return the folder of an administrative share such as `c$`; empty for any other share."""
    if re.fullmatch(r"[a-z]\$", name):
        return f"{name[0]}:\\"
    return "C:\\Windows\\" if name == "admin$" else ""
