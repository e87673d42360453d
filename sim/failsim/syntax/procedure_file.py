"""Read a procedure file, and write changed text back with the same encoding and line endings.

Errors:   `ScenarioError` for bytes that are not text, and for an unsupported format (see `unsupported_formats`).
"""

from collections import Counter, defaultdict, deque
from pathlib import PureWindowsPath

from failsim.files.text import WESTERN_CODE_PAGE, TextError, encode_text, read_text
from failsim.json_types import Frozen
from failsim.syntax import lazy_re as re
from failsim.syntax.batch_encoding import BATCH_SUFFIXES, check_line_endings, encode_batch, read_batch
from failsim.syntax.unsupported_formats import explain_binary_format, explain_text_format
from failsim.syntax.yaml_document import ScenarioError

_POWERSHELL_END = re.compile(r"(\r\n|\n|\r)")
"""PowerShell ends a line at CR, LF or CR LF (language specification, 2.2.2), so CR CR LF is two line endings."""
_END = re.compile(r"((?<!\r)\r++\n|\n|\r)")
_BATCH_START = re.compile(rb"\s*@(?:echo\s+off|chcp)\b", re.IGNORECASE)


class ProcedureFile(Frozen):
    """`text` has LF line endings; `endings` are the file's own, one for each line that has one.

    `encoding` is a codec's name; `marked`: the file has a byte order mark. `console`: for a batch file that is read as
    cmd.exe reads it, the code page before any `chcp`. `remarks`: assumptions that the user should know of.
    """

    text: str
    endings: tuple[str, ...]
    encoding: str
    marked: bool = False
    console: int | None = None
    is_powershell: bool = False
    remarks: tuple[str, ...] = ()

    def needs_mark(self, text: str) -> bool:
        """Whether a changed script is no longer ASCII, so that Windows PowerShell would misread it as ANSI."""
        is_plain = self.encoding == "utf-8" and not self.marked and self.text.isascii()
        return self.is_powershell and is_plain and not text.isascii()

    def with_endings(self, text: str) -> str:
        """Restore the line ending of each line in a changed text. New lines get the most common one."""
        [(usual, _)] = Counter(self.endings or ("\n",)).most_common(1)

        # Lines are matched by their text. Equal lines get their endings back in the original order.
        endings_of: defaultdict[str, deque[str]] = defaultdict(deque)
        for line, ending in zip(self.text.split("\n"), self.endings, strict=False):
            endings_of[line].append(ending)

        *lines, last = text.split("\n")
        return "".join(line + (endings_of[line].popleft() if endings_of[line] else usual) for line in lines) + last

    def encode(self, text: str) -> bytes:
        """Encode text with this file's encoding, byte order mark and line endings. Raises UnicodeEncodeError."""
        mark = "\ufeff" if self.marked or self.needs_mark(text) else ""
        text = mark + self.with_endings(text)
        return encode_text(text, self.encoding) if self.console is None else encode_batch(text, self.console)


def read_procedure_file(data: bytes | str, file: str, code_page: int = WESTERN_CODE_PAGE) -> ProcedureFile:
    """Read a procedure. A `str` is already decoded, so no code page applies to it. Raises ScenarioError."""
    was_decoded = isinstance(data, str)
    data = data.encode("utf-8", "surrogatepass") if isinstance(data, str) else data
    if problem := explain_binary_format(data):
        raise ScenarioError(file, 1, 1, problem)

    suffix = PureWindowsPath(file).suffix.lower()
    is_powershell = suffix in (".ps1", ".psm1")
    is_batch = suffix in BATCH_SUFFIXES or (not suffix and _BATCH_START.match(data) is not None)

    console = None
    remarks = list[str]()
    try:
        if is_batch and not was_decoded:
            decoded, console, assumption = read_batch(data, code_page)
            if assumption:
                remarks.append(f"{file}:{assumption}")
        else:
            decoded = read_text(data, code_page)
        if is_batch:
            check_line_endings(decoded.text)
    except TextError as error:
        raise ScenarioError(file, error.line, error.column, error.problem) from None
    if problem := explain_text_format(decoded.text):
        raise ScenarioError(file, 1, 1, problem)

    # The patterns capture, so lines and their endings alternate.
    parts = (_POWERSHELL_END if is_powershell else _END).split(decoded.text)
    text = "\n".join(parts[::2])
    endings = tuple(parts[1::2])
    return ProcedureFile(text, endings, decoded.encoding, decoded.marked, console, is_powershell, tuple(remarks))
