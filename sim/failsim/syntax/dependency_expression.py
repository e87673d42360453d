"""Parser for the dependency expressions of cluster resources, such as `[A] and ([B] or [C])`."""

from itertools import islice

from failsim.syntax import lazy_re as re

EXAMPLE = "'[A] and ([B] or [C])'"

_NAME = re.compile(r"\[([^\[\]]+)\]")
_SHAPE = re.compile(r"|R(?:orR)*|(?:R|\(R(?:orR)*\))(?:and(?:R|\(R(?:orR)*\)))*")
"""An AND of ORs (fact 219), with `R` for each resource and no spaces."""


def parse_dependency_expression(text: str) -> tuple[tuple[str, ...], ...] | None:
    """Return the requirements, each as its alternatives, or None if the text is not an expression."""
    # The split alternates between the text around the brackets and the names in them.
    parts = _NAME.split(text)
    operators = parts[::2]
    names = iter(parts[1::2])

    # The shape of `EXAMPLE` is "Rand(RorR)". Windows also prints parentheses around a single name, and around all.
    shape = "R".join("".join(operator.lower().split()) for operator in operators).replace("(R)", "R")
    if shape.count("(") == shape.count(")") and ("or" not in shape or "and" not in shape):
        shape = shape.replace("(", "").replace(")", "")
    if not _SHAPE.fullmatch(shape) and not _SHAPE.fullmatch(shape := re.sub(r"^\((.+)\)$", r"\1", shape)):
        return None

    # Each operand of "and" takes as many of the names as it has Rs.
    return tuple(tuple(islice(names, operand.count("R"))) for operand in shape.split("and") if operand)
