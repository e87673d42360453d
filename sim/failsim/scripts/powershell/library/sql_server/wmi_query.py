"""The part of WQL that selects objects of one class: `SELECT ... FROM ... WHERE ...`, and `-Filter`.

Sources:  about_WQL, and "WQL operators" and "LIKE operator" in the WMI documentation. Comparisons ignore case.
"""

import operator

from failsim.commands.arguments import show
from failsim.scripts.powershell.runtime import members, operators
from failsim.scripts.powershell.runtime.values import (
    Number,
    PSObject,
    Unknown,
    first_unknown,
    not_modelled_error,
    to_ps_string,
)
from failsim.syntax import lazy_re as re

_SELECT = re.compile_nocase(r"\s*select\s+[\w\s,*]+?\s*from\s+(\w+)(?:\s+where\b(.+?))?\s*", re.DOTALL)

# A quoted string, a word, a two-character operator, or any other character.
_TOKEN = re.compile(r"""'(?:\\.|[^'\\])*'|"(?:\\.|[^"\\])*"|\w+|<>|[!<>]=|\S""")
_COMPARISONS = {
    "=": operator.eq, "<>": operator.ne, "!=": operator.ne, "<": operator.lt, ">": operator.gt, "<=": operator.le,
    ">=": operator.ge,
}  # fmt: skip
_WILDCARDS = str.maketrans({"%": "*", "_": "?", "*": "[*]", "?": "[?]"})


def split_query(query: str) -> tuple[str, str]:
    """Return the class and the condition of a query. Raises UnknownValueError."""
    match = _SELECT.fullmatch(query)
    if match is None:
        raise not_modelled_error(f"the WMI query {show(query)}")
    return match[1], match[2] or ""


def matches(item: PSObject, condition: str) -> bool | Unknown:
    """Return whether an object satisfies a condition, or the value on which that depends. Raises UnknownValueError."""
    return not condition.strip() or _Condition(item, condition).whole()


class _Condition:
    """Evaluates a condition while it parses it. A part that is unknown matters only if it decides the result."""

    def __init__(self, item: PSObject, text: str) -> None:
        self.item = item
        # In reverse order, so that the next token is the last one.
        self.tokens: list[str] = [token.lower() for token in reversed(_TOKEN.findall(text))]
        self.unsupported = not_modelled_error(f"the WMI filter {show(text)}")

    def whole(self) -> bool | Unknown:
        result = self._joined("or")
        if self.tokens:
            raise self.unsupported
        return result

    def _takes(self, word: str) -> bool:
        return self.tokens[-1:] == [word] and bool(self.tokens.pop())

    def _next(self) -> str:
        if not self.tokens:
            raise self.unsupported
        return self.tokens.pop()

    def _joined(self, word: str) -> bool | Unknown:
        """Evaluate operands joined by `word`, which is `or` or `and`. `and` binds more tightly."""
        operands: list[bool | Unknown] = []
        while not operands or self._takes(word):
            operands.append(self._joined("and") if word == "or" else self._term())

        # One true operand decides `or`, and one false operand decides `and`.
        deciding = word == "or"
        if deciding in operands:
            return deciding
        return first_unknown(operands) or not deciding

    def _term(self) -> bool | Unknown:
        if self._takes("not"):
            result = self._term()
            return result if isinstance(result, Unknown) else not result
        if self._takes("("):
            result = self._joined("or")
            if not self._takes(")"):
                raise self.unsupported
            return result

        # A comparison, such as `PropertyName = 'TcpPort'`.
        name = self._next()
        test = self._next()
        wanted = self._literal(self._next())
        value = members.get(self.item, name)
        if isinstance(value, Unknown):
            return value

        if test == "like" and "[" not in str(wanted):
            return operators.like(to_ps_string(value), str(wanted).translate(_WILDCARDS), False)
        if isinstance(value, int) and isinstance(wanted, str):
            wanted = self._literal(wanted)
        if test in _COMPARISONS and isinstance(value, str) and isinstance(wanted, str):
            return bool(_COMPARISONS[test](value.lower(), wanted))
        if test in _COMPARISONS and isinstance(value, Number) and isinstance(wanted, int):
            return bool(_COMPARISONS[test](value, wanted))
        raise self.unsupported

    def _literal(self, token: str) -> str | int:
        if len(token) > 1 and token[0] in "'\"":
            return re.sub(r"\\(.)", r"\1", token[1:-1])
        if token in ("true", "false"):
            return token == "true"
        if not re.fullmatch("[0-9]{1,10}", token):
            raise self.unsupported
        return int(token)
