r"""The Transact-SQL lexer. It also finds the lines that the client handles: `GO` and the sqlcmd commands.

Neither of the usual libraries fits. sqlparse reads `\'` as an escaped quote, so `'D:\Data\'` hides the code after it,
and it does not nest comments. sqlglot returns everything after `PRINT` or `END` as one string, and takes 0.3 s to
import.

Sources:  the Transact-SQL reference (Constants, Slash Star, Backslash, Database identifiers, GO); the sqlcmd utility.
"""

from collections.abc import Iterator
from typing import NamedTuple

from failsim.syntax import lazy_re as re
from failsim.syntax.errors import ParseError

_TOKEN = re.compile(
    r"""(?P<client>^[ \t]*(?:go(?:[ \t]+\d+)?[ \t;]*(?:--.*)?|(?:exit|quit)[ \t]*|(?::[a-z]|:?!!).*)\r?$)
    | (?P<space>[^\S\n]+|\n|--[^\r\n]*)
    | (?P<comment>/\*)
    | (?P<string>n?'(?:[^']|'')*+')
    | (?P<quoted>\[(?:[^\]]|\]\])*+\]|"(?:[^"]|"")*+")
    | (?P<binary>0x[0-9a-f]*)
    | (?P<number>(?:[0-9]+\.?[0-9]*|\.[0-9]+)(?:e[-+]?[0-9]*)?)
    | (?P<variable>@[\w@#$]*)
    | (?P<word>[\w#][\w@#$]*)
    | (?P<unclosed>['"\[])
    | (?P<symbol><>|::|![<>]|[-+*/%&|^<>!]=|.)""",
    re.IGNORECASE | re.MULTILINE | re.VERBOSE,
)
_COMMENT_MARK = re.compile(r"/\*|\*/")


class Token(NamedTuple):
    """A token as written. `kind`: a group name of `_TOKEN`. `spaced`: white space or a comment precedes it."""

    kind: str
    text: str
    offset: int = 0
    line: int = 0
    file: str = ""
    called_at: int = 0
    spaced: bool = False

    @property
    def key(self) -> str:
        """The text in lower case. A string or a quoted name keeps its quotes, so it never equals a keyword."""
        return self.text.lower()

    @property
    def value(self) -> str:
        """The text without its quotes. In a string, a backslash at the end of a line continues the line."""
        if self.kind == "string":
            return re.sub(r"\\\r?\n", "", self.text[self.text.index("'") + 1 : -1].replace("''", "'"))
        if self.kind == "quoted":
            closing = self.text[-1]  # inside the name it is doubled
            return self.text[1:-1].replace(closing * 2, closing)
        return self.text


def tokenize(text: str, line: int = 1, file: str = "", called_at: int = 0) -> Iterator[Token]:
    """Yield the tokens of a text that starts on this line. Raises ParseError."""
    at = 0
    spaced = True
    while (match := _TOKEN.match(text, at)) is not None:
        kind = str(match.lastgroup)
        if kind == "unclosed":
            raise ParseError(f"the {match[0]} is never closed; add the closing character", at)
        end = _comment_end(text, at) if kind == "comment" else match.end()
        is_blank = kind in ("space", "comment")
        if not is_blank:
            yield Token(kind, match[0], at, line, file, called_at, spaced)
        at, spaced, line = end, is_blank, line + text.count("\n", at, end)


def _comment_end(text: str, start: int) -> int:
    depth = 0
    for mark in _COMMENT_MARK.finditer(text, start):
        depth += 1 if mark[0] == "/*" else -1
        if not depth:
            return mark.end()
    raise ParseError("the comment is never closed; add */ (comments nest in T-SQL)", start)
