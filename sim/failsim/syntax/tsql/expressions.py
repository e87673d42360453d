"""The T-SQL expression parser. Whatever reads a table or calls an unlisted function becomes an unknown constant.

Sources:  the Transact-SQL reference (Operator precedence, CASE, CAST and CONVERT, DECLARE @local_variable).
"""

from collections.abc import Sequence

from failsim.syntax.errors import ParseError
from failsim.syntax.reason import depends_on_unsupported
from failsim.syntax.tsql.lexer import Token
from failsim.syntax.tsql.nodes import HOST_PLATFORM, Apply, Cast, Constant, Expression, Output, Unknown, Variable

_END = Token("end", "")

# Precedence levels: a higher one binds more tightly.
_NOT = 3
_COMPARISON = 4
_SUM = 5
_PRODUCT = 6
_UNARY = 7
_PRECEDENCE = {
    "or": 1,
    "and": 2,
    **dict.fromkeys(("=", "<>", "!=", "<", ">", "<=", ">=", "is", "like", "in", "between", "not"), _COMPARISON),
    **dict.fromkeys("+-&|^", _SUM),
    **dict.fromkeys("*/%", _PRODUCT),
}

_DEFAULT_CAST_LENGTH = 30

QUERY_RESULT = Constant(Unknown("depends on the result of a query, which is unknown"))


class ExpressionParser:
    """A cursor over the tokens of one batch. `declared`: its variables. `undeclared`: the others that it uses."""

    def __init__(self, tokens: Sequence[Token], batch: int) -> None:
        self.tokens = tokens
        self.batch = batch
        self.at = 0
        self.declared: dict[str, Output] = {}
        self.undeclared: list[Token] = []

    def peek(self, ahead: int = 0) -> Token:
        return self.tokens[self.at + ahead] if self.at + ahead < len(self.tokens) else _END

    def take(self) -> Token:
        if self.peek() is _END:
            raise self.unexpected()
        self.at += 1
        return self.tokens[self.at - 1]

    def accept(self, *keys: str) -> bool:
        """Consume these tokens if they all come next."""
        matches = all(self.peek(ahead).key == key for ahead, key in enumerate(keys))
        if matches:
            self.at += len(keys)
        return matches

    def expect(self, *keys: str) -> None:
        if not self.accept(*keys):
            raise self.unexpected()

    def unexpected(self) -> ParseError:
        """The error for the next token. Its offset is that token's index."""
        found = "end of the batch" if self.peek() is _END else f"'{self.peek().value.strip()[:30]}'"
        return ParseError(f"unexpected {found}", min(self.at, len(self.tokens) - 1))

    def skipped(self, start: int) -> None:
        """Report that the tokens from `start` were not interpreted."""
        raise NotImplementedError

    def skip_parentheses(self) -> None:
        start = self.at
        depth = 1
        self.expect("(")
        while depth:
            depth += {"(": 1, ")": -1}.get(self.take().key, 0)
        self.skipped(start)

    def variable(self, token: Token) -> Output:
        """Return the variable that a token names, and record it if it is not declared."""
        if token.key not in self.declared:
            self.undeclared.append(token)
        return self.declared.get(token.key) or Output(token.key, "undeclared", None)

    def data_type(self, default_length: int) -> tuple[str, int | None]:
        """Parse a type such as `nvarchar(50)`. Return its name and length; None for `max`."""
        name = self.name()[-1]
        if self.peek().key != "(":
            return name, 128 if name == "sysname" else default_length
        length = self.peek(1).text
        self.skip_parentheses()
        return name, int(length) if length.isdecimal() and len(length) < 5 else None

    def name(self) -> list[str]:
        """Parse `master..name` into its parts, in lower case."""
        parts = [""] if self.peek().key == "." else [self._parse_identifier()]
        while self.accept("."):
            parts.append("" if self.peek().key == "." else self._parse_identifier())
        return parts

    def _parse_identifier(self) -> str:
        if self.peek().kind not in ("word", "quoted"):
            raise self.unexpected()
        return self.take().value.lower()

    def expression(self, above: int = 0) -> Expression:
        """Parse an expression by precedence climbing. It ends before an operator whose level is `above` or lower."""
        left = self.operand()
        while True:
            if self.accept("collate"):
                left = Constant(Unknown(depends_on_unsupported(f"the collation {self.take().text}")))
            elif (level := _PRECEDENCE.get(self.peek().key, 0)) > above:
                left = self._parse_operation(left, level)
            else:
                return left

    def _parse_operation(self, left: Expression, level: int) -> Expression:
        """Parse the next operator and its right side. `BETWEEN` and `IN` are rewritten as comparisons."""
        operator = self.take().key
        match operator:
            case "not":  # NOT LIKE, NOT IN, NOT BETWEEN
                return Apply("not", (self._parse_operation(left, level),))
            case "is":
                negated = self.accept("not")
                self.expect("null")
                is_null = Apply("is null", (left,))
                return Apply("not", (is_null,)) if negated else is_null
            case "between":
                low = Apply(">=", (left, self.expression(level)))
                self.expect("and")
                return Apply("and", (low, Apply("<=", (left, self.expression(level)))))
            case "in":
                return Apply("or", tuple(Apply("=", (left, member)) for member in self.arguments()))

        right = self.expression(level)
        if self.accept("escape"):
            return Apply("like with escape", (left, right, self.operand()))
        return Apply("<>" if operator == "!=" else operator, (left, right))

    def arguments(self) -> tuple[Expression, ...]:
        """Parse a list in parentheses. A subquery counts only if it has no FROM or other clause."""
        start = self.at
        undeclared_count = len(self.undeclared)
        self.expect("(")
        try:
            if self.accept("select") and not self.accept("top", "1"):
                self.accept("top", "(", "1", ")")
            expressions = [] if self.peek().key == ")" else [self.expression()]
            while self.accept(","):
                expressions.append(self.expression())
            self.expect(")")
        except ParseError:
            # A real query: go back and skip it. The variables in it do not count as undeclared.
            self.at = start
            del self.undeclared[undeclared_count:]
            self.skip_parentheses()
            return (QUERY_RESULT,)
        return tuple(expressions)

    def operand(self) -> Expression:
        """Parse a literal, a variable, a function call, a CASE, a unary operation or a parenthesis."""
        token = self.peek()
        if token.key == "(":
            return next(iter(self.arguments()), QUERY_RESULT)
        if token.kind in ("word", "quoted") and token.key not in ("not", "null", "case"):
            return self._parse_function()
        self.take()
        match token.kind, token.key:
            case "string", _:
                return Constant(token.value)
            case "number", digits if digits.isdecimal() and len(digits) < 20:
                return Constant(int(digits))
            case "number", digits:
                return Constant(Unknown(depends_on_unsupported(f"the decimal number {digits}")))
            case "binary", literal:
                digits = literal.removeprefix("0x")
                return Constant(bytes.fromhex(f"0{digits}" if len(digits) % 2 else digits))
            case "variable", name:
                return Apply(name) if name.startswith("@@") else Variable(self.variable(token).name)
            case _, "null":
                return Constant(None)
            case _, "not":
                return Apply("not", (self.expression(_NOT),))
            case _, "-" | "+":
                return Apply(token.key, (Constant(0), self.expression(_UNARY)))
            case _, "case":
                return self._parse_case()
        self.at -= 1
        raise self.unexpected()

    def _parse_function(self) -> Expression:
        """Parse a function call or a conversion. A name without arguments counts as a function too."""
        name = ".".join(self.name())
        if name == "host_platform" and self.accept("from", "sys", ".", "dm_os_host_info"):
            return Apply(HOST_PLATFORM)
        if self.peek().key != "(":
            return Apply(name)
        if name not in ("cast", "try_cast", "convert", "try_convert"):
            return Apply(name, self.arguments())

        # CAST(value AS type), or CONVERT(type, value [, style]).
        self.expect("(")
        if name.endswith("cast"):
            operand = self.expression()
            self.expect("as")
            data_type = self.data_type(_DEFAULT_CAST_LENGTH)
        else:
            data_type = self.data_type(_DEFAULT_CAST_LENGTH)
            self.expect(",")
            operand = self.expression()
            if self.accept(","):
                operand = Apply("convert with a style", (operand, self.expression()))
        self.expect(")")
        return Cast(operand, *data_type)

    def _parse_case(self) -> Expression:
        subject = None if self.peek().key == "when" else self.expression()
        parts: list[Expression] = []
        while self.accept("when"):
            test = self.expression()
            self.expect("then")
            parts += [test if subject is None else Apply("=", (subject, test)), self.expression()]
        parts.append(self.expression() if self.accept("else") else Constant(None))
        self.expect("end")
        return Apply("case", tuple(parts))
