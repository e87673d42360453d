"""Lines for one shell: a call of a program, or PowerShell code. The words are quoted by `failsim.syntax.quoting`."""

from typing import NamedTuple

from failsim.json_types import Frozen
from failsim.syntax import lazy_re as re
from failsim.syntax.code_text import blank_prose
from failsim.syntax.quoting import CMD_LINE_LIMIT, TargetShell, is_safe_native_argument, quote_cmd, quote_powershell

PLAIN = re.compile(r"\w[\w.-]*", re.ASCII)
"""Names that need no quotes."""

_NUMBER = re.compile_nocase(
    r"(?!(?:0|[1-9]\d{0,19})\Z)(?:0x[\da-f]+|0b[01]+|\d+\.?\d*(?:e-?\d+)?)u?[dlnsy]?(?:[kmgtp]b)?"
)
"""Text that PowerShell parses as a number and prints differently, such as `7d` or `010` (about_Numeric_Literals).

The lookahead excludes plain integers such as `10`. Then come the digits (`0x1F`, `1e3`), a type suffix and a multiplier
(`2kb`).
"""


class QuotedArgument(NamedTuple):
    """An argument that is quoted for the shell, after a `switch` such as `/moveto:`. `optional`: unless it is plain."""

    text: str
    switch: str = ""
    optional: bool = False


class LineWriter(Frozen):
    """`expanded`: text that this batch file replaces even in quotes, such as `!` or the `%i` of a loop."""

    shell: TargetShell
    expanded: tuple[str, ...] = ()

    def program(self, *words: str | QuotedArgument) -> str | None:
        """A line that passes these words to a program; None if this shell cannot. A `str` is written as it is."""
        written = [word if isinstance(word, str) else self._argument(word) for word in words]
        line = " ".join(filter(None, written))
        if None in written or len(line) > CMD_LINE_LIMIT:
            return None
        # The call operator marks a line that is for PowerShell only: cmd.exe rejects it instead of storing the quotes.
        literals = (each for word, each in zip(words, written, strict=True) if isinstance(word, QuotedArgument))
        return f"& {line}" if any(str(each).endswith("'") for each in literals) else line

    def literal(self, text: str, *, double: bool = True) -> str:
        """A string for the code that is given to `powershell`. `double`: prefer double quotes, except for cmd.exe."""
        avoid = "%" if self.shell is TargetShell.CMD else "".join(each[0] for each in self.expanded if each in text)
        return quote_powershell(text, double=double and self.shell is TargetShell.POWERSHELL, avoid=avoid)

    def powershell(self, code: str, start: str = "powershell") -> str:
        """A line that runs PowerShell code. `start`: how cmd.exe starts PowerShell."""
        if self.shell is TargetShell.POWERSHELL:
            return code
        return f"{start} -Command {quote_cmd(code, batch=self.shell is TargetShell.BATCH)}"

    def _argument(self, word: QuotedArgument) -> str | None:
        text = word.text
        is_number = self.shell is TargetShell.POWERSHELL and _NUMBER.fullmatch(text)
        if word.optional and PLAIN.fullmatch(text) and not is_number:
            return word.switch + text
        if self.shell is TargetShell.POWERSHELL:
            same_in_cmd = text.count("%") < 2 and not text.endswith("\\")
            return word.switch + quote_powershell(text, double=same_in_cmd) if is_safe_native_argument(text) else None
        if not text.isprintable() or any(each in text for each in self.expanded):
            return None
        return word.switch + quote_cmd(text, batch=self.shell is TargetShell.BATCH)


def find_batch_expansions(batch_file: str) -> tuple[str, ...]:
    """Return the text that a batch file may expand in an added line: delayed variables and loop variables."""
    batch_file = blank_prose(batch_file, "cmd")
    # Find `%i` in `for %%i in (...)`.
    letters = re.findall(r"%(%\S)\s+in\s*\(", batch_file, re.IGNORECASE)
    if letters and re.search_nocase(r"tokens=", batch_file):
        letters = ["%"]  # each token takes a further letter
    delayed = re.search_nocase(r"enabledelayedexpansion|/v:on", batch_file)
    return (*(["!"] if delayed else []), *sorted(set(letters)), *(["%~"] if letters else []))
