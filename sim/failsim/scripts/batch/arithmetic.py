"""Evaluator for `set /a`: 32-bit integers, C operators, and variable names without percent signs.

Source: learn.microsoft.com windows-commands set.
"""

import operator
import re
from collections.abc import Callable
from itertools import pairwise
from typing import NamedTuple

# `0x1F`, `count`, `port[1]`, `<<=`
_TOKEN = re.compile(
    r"\s*(?:(?P<number>0x[0-9a-f]+|\d+)|(?P<name>[^-+*/%&^|=(),!~<>\s]+)"
    r"|(?P<sign><<=|>>=|<<|>>|[-+*/%&^|]=|[-+*/%&^|=(),!~]))",
    re.IGNORECASE,
)
_LEVELS = (("|",), ("^",), ("&",), ("<<", ">>"), ("+", "-"), ("*", "/", "%"))
"""The binary operators, from the lowest precedence to the highest."""
_MAX_DEPTH = 50


class ExpressionError(ValueError):
    """An expression that cmd.exe refuses."""


class _Token(NamedTuple):
    kind: str  # a group of `_TOKEN`: number, name or sign
    text: str


def evaluate(text: str, look: Callable[[str], str | None]) -> tuple[int, dict[str, str]]:
    """Return an expression's last value and its assignments. Raises ExpressionError."""
    tokens = []
    position = 0
    text = text.replace('"', "").rstrip()
    while position < len(text):
        match = _TOKEN.match(text, position)
        if match is None:
            raise ExpressionError(f"invalid text {text[position:].strip()!r} in the expression")
        tokens.append(_Token(match.lastgroup or "", match[0].lstrip()))
        position = match.end()

    parser = _Parser(tokens, look)
    value = parser.sequence()
    if parser.tokens:
        raise ExpressionError(f"unexpected {parser.tokens[0].text!r} in the expression")
    return value, parser.values


def list_assigned(text: str) -> list[str]:
    """The variables that an expression assigns."""
    pairs = pairwise(_TOKEN.finditer(text.replace('"', "")))
    return [token["name"] for token, following in pairs if token["name"] and following[0].endswith("=")]


def parse_integer(text: str) -> int | None:
    """Parse a decimal, hexadecimal (0x) or octal (leading 0) number; return None if it is invalid."""
    digits = text.strip()
    if not re.fullmatch(r"[+-]?(?:0[xX][0-9a-fA-F]+|[0-9]+)", digits):  # Python would also accept `2026_01`
        return None
    base = 8 if re.match("[+-]?0[0-9]", digits) else 0  # with base 0, Python recognizes the other two
    try:
        return int(digits, base)
    except ValueError:
        return None


def _to_int32(number: int) -> int:
    return (number + 2**31) % 2**32 - 2**31


def _divide(dividend: int, divisor: int) -> int:
    """Divide, truncating toward zero as in C."""
    if not divisor:
        raise ExpressionError("division by zero")
    quotient = abs(dividend) // abs(divisor)
    return quotient if (dividend < 0) == (divisor < 0) else -quotient


_OPERATIONS: dict[str, Callable[[int, int], int]] = {
    "|": operator.or_,
    "^": operator.xor,
    "&": operator.and_,
    "<<": lambda one, other: one << other if 0 <= other < 32 else 0,
    ">>": lambda one, other: one >> min(max(other, 0), 31),
    "+": operator.add,
    "-": operator.sub,
    "*": operator.mul,
    "/": _divide,
    "%": lambda one, other: one - other * _divide(one, other),
}


class _Parser:
    """A recursive-descent evaluator. `values`: the assignments made so far."""

    def __init__(self, tokens: list[_Token], look: Callable[[str], str | None]) -> None:
        self.tokens = tokens
        self.look = look
        self.values: dict[str, str] = {}
        self.depth = 0

    def sequence(self) -> int:
        value = self.assignment()
        while self.accept(","):
            value = self.assignment()
        return value

    def accept(self, *signs: str) -> str:
        """Consume and return the next token if it is one of these signs; otherwise return the empty string."""
        if self.tokens and self.tokens[0].text in signs:
            return self.tokens.pop(0).text
        return ""

    def assignment(self) -> int:
        if len(self.tokens) > 1 and self.tokens[0].kind == "name" and self.tokens[1].text.endswith("="):
            name = self.tokens.pop(0).text
            sign = self.tokens.pop(0).text
            value = self.nested(self.assignment)
            if sign != "=":
                value = _to_int32(_OPERATIONS[sign[:-1]](self.value(name), value))
            self.values[self.spelling(name)] = str(value)
            return value
        return self.level(0)

    def nested(self, read: Callable[[], int]) -> int:
        self.depth += 1
        if self.depth > _MAX_DEPTH:
            raise ExpressionError(f"the expression is nested more than {_MAX_DEPTH} levels deep")
        value = read()
        self.depth -= 1
        return value

    def level(self, number: int) -> int:
        """Evaluate the operators of `_LEVELS[number]` and all that bind more tightly."""
        if number == len(_LEVELS):
            return self.operand()
        value = self.level(number + 1)
        while sign := self.accept(*_LEVELS[number]):
            value = _to_int32(_OPERATIONS[sign](value, self.level(number + 1)))
        return value

    def operand(self) -> int:
        sign = self.accept("-", "+", "~", "!", "(")
        if sign == "(":
            value = self.nested(self.sequence)
            if not self.accept(")"):
                raise ExpressionError("missing ')' in the expression")
            return value
        if sign:
            value = self.nested(self.operand)
            return _to_int32({"-": -value, "+": value, "~": ~value, "!": int(not value)}[sign])

        if not self.tokens or self.tokens[0].kind == "sign":
            raise ExpressionError("missing operand in the expression")
        kind, text = self.tokens.pop(0)
        if kind == "name":
            return self.value(text)
        number = parse_integer(text)
        if number is None:
            raise ExpressionError(f"invalid number {text!r}")
        return _to_int32(number)

    def spelling(self, name: str) -> str:
        """Return a variable's key in `values`. Names ignore case."""
        return next((known for known in self.values if known.lower() == name.lower()), name)

    def value(self, name: str) -> int:
        """Return the number with which a variable starts, such as 10 for `10.0`; 0 if there is none."""
        text = self.values.get(self.spelling(name)) or self.look(name) or "0"
        number = re.match(r"\s*[+-]?(?:0x[0-9a-f]+|\d+)", text, re.IGNORECASE)
        return _to_int32(parse_integer(number[0]) or 0) if number else 0
