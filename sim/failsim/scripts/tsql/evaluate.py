"""Evaluates T-SQL expressions. Anything that is not supported, or that would raise an error, is unknown.

None is NULL, and a condition is 1, 0 or NULL. The helpers raise ValueError for a result that they cannot be sure of,
and `evaluate` turns that into an `Unknown`.

Sources:  the Transact-SQL reference (string functions, CAST and CONVERT, SERVERPROPERTY, three-valued logic).
Assumed:  the collation ignores case, and the login is a member of sysadmin, as the registry procedures require.
          The instance runs with the authentication mode that its registry has when the script connects.
"""

import operator
import re
from collections.abc import Callable, Mapping, Sequence
from fnmatch import fnmatchcase

from msgspec.structs import replace

from failsim.registry.masks import SECRET_MASK, UNLABELED, explain_secret
from failsim.registry.placeholders import UNKNOWN_TEXT, read_unknown
from failsim.registry.unknown_text import show_unknown
from failsim.scripts.sql_routes import Connection
from failsim.sql_server.settings import SETTINGS
from failsim.syntax.reason import unsupported
from failsim.syntax.tsql.nodes import HOST_PLATFORM, Apply, Cast, Constant, Expression, SqlValue, Unknown, Variable

_INTEGERS = {"tinyint": range(256), "smallint": range(-(2**15), 2**15), "bigint": range(-(2**63), 2**63)}
_INTEGERS |= dict.fromkeys(("int", "integer"), range(-(2**31), 2**31))
_STRINGS = ("char", "nchar", "varchar", "nvarchar", "sysname")
_MAX_LENGTH = 1 << 16
_SYSNAME_LENGTH = 128
_VERSION_LENGTH = len("15.0.2000.")
_MAJOR_VERSION_DIVISORS = (1 << 24, b"\1\0\0\0")
"""Scripts get the major version as `@@MICROSOFTVERSION / 0x01000000`."""


def _to_int(value: SqlValue) -> int:
    if isinstance(value, int):
        return value
    if isinstance(value, bytes) and len(value) < 4:
        return int.from_bytes(value)
    if not isinstance(value, str) or not re.fullmatch(r" *(?:[-+]?[0-9]{1,19})? *", value):
        raise ValueError
    return int(value.strip() or 0)


def _to_str(value: SqlValue) -> str:
    if not isinstance(value, int | str):
        raise ValueError
    return str(value)


def convert(value: SqlValue, kind: str, length: int | None) -> SqlValue:
    """Convert a value to a type. A string is cut to the type's length."""
    if value is None or kind == "sql_variant":
        return value
    if isinstance(value, Unknown):
        return _convert_unknown(value, kind, length)
    try:
        if kind == "bit":
            return int(_to_int({"true": 1, "false": 0}.get(str(value).lower(), value)) != 0)
        if kind in _INTEGERS and _to_int(value) in _INTEGERS[kind]:
            return _to_int(value)
        if kind in _STRINGS:
            text = _to_str(value)[:length]
            if isinstance(value, str) or text == str(value):  # a number that does not fit is not cut
                return text.ljust(length or 0) if kind in ("char", "nchar") else text
    except ValueError:
        pass
    if kind == "varbinary" and isinstance(value, bytes):
        return value[:length]
    return Unknown(unsupported(f"depends on a conversion to {kind} that fails or"))


def _convert_unknown(value: Unknown, kind: str, length: int | None) -> Unknown:
    """Only a type that is wide enough for any setting keeps the identity."""
    if kind in ("int", "integer", "bigint"):
        return replace(value, begins="", prefix="")
    if kind not in _STRINGS or (length is not None and length < max(_VERSION_LENGTH, len(value.prefix))):
        return Unknown(value.why)
    return value if length is None or length >= _SYSNAME_LENGTH else replace(value, identity="", expression="")


def _compare(one: SqlValue, other: SqlValue, *, ordered: bool) -> int:
    """Return a number with the sign of `one - other`.

    Strings ignore case and trailing spaces. Their order is known only for digits.
    """
    if isinstance(one, int) or isinstance(other, int):
        return _to_int(one) - _to_int(other)
    if not (isinstance(one, str) and isinstance(other, str)):
        raise ValueError
    one = one.rstrip(" ").lower()
    other = other.rstrip(" ").lower()
    if ordered and not re.fullmatch(r"[0-9.]*", one + other):
        raise ValueError
    return (one > other) - (one < other)


def _add(one: SqlValue, other: SqlValue) -> SqlValue:
    if isinstance(one, str) and isinstance(other, str):
        return one + other
    if isinstance(one, bytes) and isinstance(other, bytes):
        raise ValueError
    return _to_int(one) + _to_int(other)


def _divide(one: SqlValue, other: SqlValue) -> int:
    """T-SQL rounds toward zero, whereas Python's `//` rounds down."""
    dividend = _to_int(one)
    divisor = _to_int(other)
    return abs(dividend) // abs(divisor) * (1 if dividend * divisor > 0 else -1)


def _to_length(value: SqlValue) -> int:
    if _to_int(value) < 0:
        raise ValueError
    return _to_int(value)


def _substring(text: SqlValue, start: SqlValue, length: SqlValue) -> str:
    """SUBSTRING counts from 1. A start before that shortens the result."""
    first = _to_int(start) - 1
    return _to_str(text)[max(first, 0) : max(first + _to_length(length), 0)]


def _charindex(part: SqlValue, text: SqlValue, start: SqlValue = 1) -> int:
    """CHARINDEX: the position from 1, or 0 if there is none."""
    if part == "":
        return 0
    first = max(_to_int(start) - 1, 0)
    return _to_str(text).lower().find(_to_str(part).lower(), first) + 1


def _replace(text: SqlValue, old: SqlValue, new: SqlValue) -> str:
    text = _to_str(text)
    old = _to_str(old)
    new = _to_str(new)
    if len(text) * len(new) > _MAX_LENGTH * 256:  # the result might take too much memory
        raise ValueError
    return re.sub(re.escape(old), lambda _: new, text, flags=re.IGNORECASE) if old else text


def _like(text: SqlValue, pattern: SqlValue) -> int:
    """Match a LIKE pattern by translating it to a glob pattern."""
    if "[!" in _to_str(pattern):  # a glob would read it as a negation
        raise ValueError

    # Translate each character or [class] separately.
    wildcards = {"%": "*", "_": "?", "*": "[*]", "?": "[?]"}
    glob = re.sub(r"\[[^]]*]|.", lambda part: wildcards.get(part[0], part[0].replace("[^", "[!")), _to_str(pattern))
    return int(fnmatchcase(_to_str(text).lower(), glob.lower()))


def _is_member(role: SqlValue) -> int:
    if _to_str(role).lower() != "sysadmin":
        raise ValueError
    return 1


def _comparison(test: Callable[[int, int], bool], *, ordered: bool = True) -> Callable[..., SqlValue]:
    return lambda one, other: int(test(_compare(one, other, ordered=ordered), 0))


_FUNCTIONS: dict[str, Callable[..., SqlValue]] = {
    "+": _add,
    "-": lambda one, other: _to_int(one) - _to_int(other),
    "*": lambda one, other: convert(_to_int(one) * _to_int(other), "bigint", None),
    "/": _divide,
    "%": lambda one, other: _to_int(one) - _divide(one, other) * _to_int(other),
    "&": lambda one, other: _to_int(one) & _to_int(other),
    "|": lambda one, other: _to_int(one) | _to_int(other),
    "=": _comparison(operator.eq, ordered=False),
    "<>": _comparison(operator.ne, ordered=False),
    "<": _comparison(operator.lt),
    ">": _comparison(operator.gt),
    "<=": _comparison(operator.le),
    ">=": _comparison(operator.ge),
    "not": lambda value: int(not value),
    "like": _like,
    **dict.fromkeys(("char", "nchar"), lambda code: bytes([_to_int(code)]).decode("ascii")),
    "charindex": _charindex,
    "is_srvrolemember": _is_member,
    "left": lambda text, length: _substring(text, 1, length),
    "len": lambda text: len(_to_str(text).rstrip(" ")),
    "lower": lambda text: _to_str(text).lower(),
    "ltrim": lambda text: _to_str(text).lstrip(" "),
    "parsename": lambda text, part: dict(enumerate(reversed(_to_str(text).split(".")), 1)).get(_to_int(part)) or None,
    "replace": _replace,
    "reverse": lambda text: _to_str(text)[::-1],
    "right": lambda text, length: _to_str(text)[::-1][: _to_length(length)][::-1],
    "rtrim": lambda text: _to_str(text).rstrip(" "),
    "substring": _substring,
    "trim": lambda text: _to_str(text).strip(" "),
    "upper": lambda text: _to_str(text).upper(),
}
"""Functions whose result is NULL if an argument is. They raise ValueError where the result is not known."""


def is_deterministic(name: str) -> bool:
    """Whether a function's result depends only on its arguments."""
    accepts_null = ("and", "or", "case", "iif", "isnull", "coalesce", "is null", "nullif", "concat")
    return name in _FUNCTIONS or name in accepts_null


def describe_server(connection: Connection) -> dict[str, SqlValue]:
    """Return the `@@` functions and the properties of SERVERPROPERTY that are known, by their names in lower case."""
    instance = connection.instance
    facts: dict[str, SqlValue] = {
        "@@servicename": instance.name,
        "instancename": None if instance.is_default else instance.name,
        "computernamephysicalnetbios": connection.node,
        "isclustered": int(not instance.availability_group),
        "@@error": 0,
    }
    if instance.availability_group:
        facts["ishadrenabled"] = 1
    if computer := instance.computer_on(connection.node):
        facts["machinename"] = computer
        facts |= dict.fromkeys(("@@servername", "servername"), instance.name_at(computer))
    if instance.major_version is not None:
        if instance.major_version >= 11:  # the property is new in an update of SQL Server 2012
            facts["productmajorversion"] = str(instance.major_version)
        facts["productversion"] = Unknown("depends on the build number, which is unknown", f"{instance.major_version}.")

    has_view = (instance.major_version or 0) >= 14  # SQL Server 2017
    facts[HOST_PLATFORM] = "Windows" if has_view else Unknown("depends on sys.dm_os_host_info, which is new in 2017")

    mode = SETTINGS["login_mode"].read(connection.root)
    if mode is not None and read_unknown(mode) is None and isinstance(mode.plain(), int):
        facts["isintegratedsecurityonly"] = int(mode.plain() == 1)
    return facts


def evaluate(expression: Expression, variables: Mapping[str, SqlValue]) -> SqlValue:
    """`variables` includes the result of `describe_server`."""
    match expression:
        case Constant(value=str(text)) if named := UNKNOWN_TEXT.search(text):
            why = f"depends on {named['expression']}, which is unknown"
            shown = show_unknown(text).strip("<>")
            prefix = text[: named.start()]
            return Unknown(why, identity=text, expression=shown, prefix=prefix, may_be_null=False)
        case Constant(value=str(text)) if secret := SECRET_MASK.search(text):
            why = explain_secret(text) or ""
            return Unknown(why, identity=text, expression=UNLABELED, prefix=text[: secret.start()], may_be_null=False)
        case Constant():
            return expression.value
        case Variable():
            return variables.get(expression.name)
        case Cast():
            return convert(evaluate(expression.operand, variables), expression.type, expression.length)
        case Apply():
            return _evaluate_function(expression.name, expression.operands, variables)


def _evaluate_function(name: str, operands: Sequence[Expression], variables: Mapping[str, SqlValue]) -> SqlValue:
    """Evaluate an operator or a function. Facts about the server come from `variables`."""
    values = [evaluate(operand, variables) for operand in operands]
    match name, *values:
        case "serverproperty", str(prop), *_:
            # Even an unknown property does not change while the script is connected, so it has an identity.
            identity = f"{prop.lower()} of {variables.get('@@servicename')!s}"
            return variables.get(prop.lower(), replace(_unsupported(f"SERVERPROPERTY('{prop}')"), identity=identity))
        case "/", version, divisor if operands[0] == Apply("@@microsoftversion") and divisor in _MAJOR_VERSION_DIVISORS:
            return convert(variables.get("productmajorversion", version), "int", None)
    if name.startswith("@@"):
        return variables.get(name, _unsupported(name.upper()))

    try:
        result = _apply(name, values)
    except ValueError, TypeError, IndexError, ZeroDivisionError:
        return _unsupported(f"{name.upper()} with these arguments")
    return _unsupported("a very long string") if isinstance(result, str) and len(result) > _MAX_LENGTH else result


def _unsupported(what: str) -> Unknown:
    return Unknown(f"depends on {what}, which is unknown")


def _apply_to_unknown(name: str, values: Sequence[SqlValue], unknown: Unknown) -> SqlValue:
    """Apply a function to an unknown value. Scripts take the major version from the known start of ProductVersion."""
    start = unknown.begins  # the major version and its period, such as `15.`; or empty
    match name, *values:
        case ("left", _, int(length)) | ("substring", _, 1, int(length)) if start and 0 <= length <= len(start):
            return start[:length]
        case ("charindex", ".", _) | ("charindex", ".", _, 0 | 1) if start:
            return len(start)
        case ("parsename", _, 4) if start:
            return start[:-1]
        case ("like", _, str(pattern)) if start and re.fullmatch(r"[0-9]{1,2}\.?%", pattern):
            return _like(start, pattern)
        case ("+" | "concat", str(text) | Unknown(prefix=text), *_):
            return Unknown(unknown.why, prefix=text)
    return Unknown(unknown.why)


def _apply(name: str, values: Sequence[SqlValue]) -> SqlValue:
    """Apply an operator or a function to values that may be NULL or unknown."""
    unknown = next((value for value in values if isinstance(value, Unknown)), None)

    # These may have a known result although an operand is unknown.
    match name:
        case "and" | "or":
            decisive = int(name == "or")  # one such operand decides, even if the other is NULL or unknown
            if decisive in values:
                return decisive
            if unknown is not None:
                return Unknown(unknown.why)
            return None if None in values else 1 - decisive
        case "case" | "iif":
            # The operands are WHEN, THEN, WHEN, THEN, ..., ELSE.
            for test, result in zip(values[:-1:2], values[1::2], strict=True):
                if test:
                    return Unknown(test.why) if isinstance(test, Unknown) else result
            return values[-1]
        case "isnull" | "coalesce":
            first = next((value for value in values if value is not None), None)
            return Unknown(first.why, first.begins) if isinstance(first, Unknown) and first.may_be_null else first
        case "is null" if unknown is not None and not unknown.may_be_null:
            return 0
    if unknown is not None:
        return _apply_to_unknown(name, values, unknown)
    match name:
        case "is null":
            return int(values[0] is None)
        case "nullif":
            return None if _apply("=", values) else values[0]
        case "concat":
            return "".join(_to_str(value) for value in values if value is not None)
    if name not in _FUNCTIONS:
        return _unsupported(f"the result of {name.upper()}")
    return None if None in values else _FUNCTIONS[name](*values)
