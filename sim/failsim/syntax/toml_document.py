"""Reads TOML into nodes that know their line and column, which `tomllib` does not report.

Stricter than TOML in one way: a double-quoted string may escape only a backslash, a quote or a code point. In a Windows
path, any other escape is a mistake, even a valid one such as the line break in "changes\\new.ps1".
"""

import tomllib
from collections import deque
from typing import cast

from failsim.files.text import TextError, read_text
from failsim.syntax import lazy_re as re
from failsim.syntax.yaml_document import DEPTH_LIMIT, ScenarioError, YamlNode, to_yaml_node
from failsim.syntax.yaml_errors import NO_BREAK, explain_no_break

# A comment, a multi-line string, a one-line string, a bare word, or any other character but a blank.
_TOKEN = re.compile(
    r"""\#.*
    | "{3}(?:[^\\]|\\[\s\S])*?"{3,5} | '{3}[\s\S]*?'{3,5}
    | "(?:[^"\\\n]|\\.)*"? | '[^'\n]*'
    | [\w+:-]+ | [^ \t]""",
    re.VERBOSE,
)
_ESCAPE = re.compile(r'\\(?:["\\]|u[0-9A-Fa-f]{4}|U[0-9A-Fa-f]{8}|[ \t]*\n)')
_FIXES = {
    "Invalid value": "put text in quotes, and write true and false in lowercase",
    "Cannot overwrite": "set each key only once",
    "Cannot declare": "declare each table only once",
    "Expected '='": "write key = value",
    "Unclosed array": "separate the items with commas, and end the list with ]",
    "Expected newline": "put text in quotes, and write one key per line",
}


def parse_toml(data: bytes, file: str) -> YamlNode:
    """Parse a file in any encoding that Windows editors save. Raises ScenarioError."""
    try:
        text = read_text(data).text.replace("\r\n", "\n")
    except TextError as error:
        raise ScenarioError(file, error.line, error.column, error.problem) from None

    tokens = _tokenize(text)
    dots = 0
    for token in tokens:
        _refuse_backslashes(token, file)
        if token.value == ".":
            dots += 1
        elif token.value in ("=", ",", "\n"):
            dots = 0
        if dots >= DEPTH_LIMIT:  # tomllib takes quadratic time
            raise ScenarioError(file, token.line, 1, f"the key has more than {DEPTH_LIMIT} parts; remove some levels")
        if token.value in NO_BREAK:
            raise ScenarioError(file, token.line, token.column, f"invalid TOML: {explain_no_break(token.value)}")
    try:
        root = to_yaml_node(tomllib.loads(text))
        _Locator(tokens).document(root)
    except RecursionError:
        raise ScenarioError(file, 1, 1, "invalid TOML: the values are nested too deeply; remove some levels") from None
    except tomllib.TOMLDecodeError as error:
        problem = error.msg
        fix = next((fix for start, fix in _FIXES.items() if problem.startswith(start)), "check the quotes and brackets")
        line = min(error.lineno, text.rstrip().count("\n") + 1)
        problem = f"invalid TOML: {problem[:1].lower()}{problem[1:]}; {fix}"
        raise ScenarioError(file, line, error.colno, problem) from None
    except ValueError:
        raise ScenarioError(file, 1, 1, "invalid TOML: a number has too many digits; put it in quotes") from None
    return root


def _tokenize(text: str) -> list[YamlNode]:
    tokens = []
    line = 1
    line_start = 0
    for match in _TOKEN.finditer(f"{text}\n"):
        if not match[0].startswith("#"):
            tokens.append(YamlNode(match[0], line, match.start() - line_start + 1))
        if "\n" in match[0]:
            line = line + match[0].count("\n")
            line_start = match.start() + match[0].rindex("\n") + 1
    return tokens


def _refuse_backslashes(token: YamlNode, file: str) -> None:
    text = token.value
    if not text.startswith('"') or "\\" not in text:
        return
    rest = _ESCAPE.sub("", text[1:])
    if "\\" in rest or not rest.endswith('"'):
        # Quote the string in the message. In "C:\Temp\", the backslash has escaped the closing quote.
        before_last_quote, _, _ = text[1:].rpartition('"')
        inner = text.strip('"') if rest.endswith('"') else before_last_quote or text[1:]
        mark = "'''" if "'" in inner else "'"
        example = f": {mark}{inner}{mark}" if len(inner) <= 80 and "\n" not in inner else ""
        problem = f"in double quotes, a backslash starts an escape sequence; use single quotes{example}"
        raise ScenarioError(file, token.line, token.column, problem)


class _Locator:
    """Walks the tokens of a valid document and copies their positions to its nodes."""

    def __init__(self, tokens: list[YamlNode]) -> None:
        self._tokens = deque(tokens)

    def document(self, root: YamlNode) -> None:
        table = root
        while self._tokens:
            first = self._tokens[0]
            if self._take("["):
                is_list = self._take("[")
                table = self._read_key(root)
                if is_list:
                    # A [[list]] header belongs to the first table that has no position yet.
                    table = next(entry for entry in table.value if not entry.line)
                    table.line, table.column = first.line, first.column
            elif not self._take("\n", "]"):
                self._read_value(self._read_key(table))

    def _take(self, *texts: str) -> bool:
        """Consume the next token if it is one of these, and return whether it is."""
        return self._tokens[0].value in texts and bool(self._tokens.popleft())

    def _read_key(self, node: YamlNode) -> YamlNode:
        """Read a dotted key and return its value."""
        while True:
            if node.is_list:  # the latest table of a [[list]]
                node = next(table for table in reversed(node.value) if table.line)
            token = self._tokens.popleft()
            (name,) = tomllib.loads(f"{token.value} = 0")
            key = node.keys[name]
            node = cast("YamlNode", node.value[name])
            if not key.line:
                key.line, key.column = node.line, node.column = token.line, token.column
            if not self._take("."):
                self._take("=")
                return node

    def _read_value(self, node: YamlNode) -> None:
        first = self._tokens.popleft()
        node.line, node.column = first.line, first.column
        if first.value in ("[", "{"):
            items = iter(node.value)
            while not self._take("]", "}"):
                if not self._take(",", "\n"):
                    self._read_value(next(items) if first.value == "[" else self._read_key(node))
        else:
            while self._tokens[0].value not in (",", "]", "}", "\n"):  # the rest of a number or date
                self._tokens.popleft()
