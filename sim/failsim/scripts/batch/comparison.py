"""How `if` compares two known texts: as 32-bit numbers if both are numbers, and otherwise as a dictionary orders them.

Sources:  learn.microsoft.com windows-commands if. Stack Overflow answer 79130427 has results of cmd.exe, and explains
          them with `lstrcmp`. The order of ASCII texts is measured with the cmd.exe of Wine 8.0.
Assumed:  the server's language orders ASCII letters as English does. A number beyond 32 bits counts as the nearest
          limit, which is what `wcstol` returns.
"""

from string import ascii_lowercase, digits

from failsim.scripts.batch.arithmetic import parse_integer
from failsim.scripts.batch.parser import IfCondition
from failsim.scripts.batch.unknowns import DOUBTFUL

ORDERS = {"equ": (0,), "neq": (-1, 1), "lss": (-1,), "leq": (-1, 0), "gtr": (1,), "geq": (0, 1)}
"""For each operator, the signs of `left - right` for which it holds."""
EQUALITIES = ("==", "equ", "neq")

_RANKS = {char: rank for rank, char in enumerate(' \t!"#$%&()*,./:;?@[\\]^_`{|}~+<=>' + digits + ascii_lowercase)}
_IGNORED = "'-"


def compare(test: IfCondition, left: str, right: str) -> bool:
    """Apply a comparison to two known texts, ignoring `not`."""
    if test.folded:
        left = left.lower()
        right = right.lower()
    if test.what == "==":
        return left == right

    numbers = [number for number in map(parse_integer, (left, right)) if number is not None]
    if len(numbers) == 2:
        first, second = (max(-(2**31), min(number, 2**31 - 1)) for number in numbers)
        order = (first > second) - (first < second)
    else:
        left_key = _sort_key(left)
        right_key = _sort_key(right)
        order = (left_key > right_key) - (left_key < right_key)
    return order in ORDERS[test.what]


def depends_on_language(test: IfCondition, left: str, right: str) -> bool:
    """Whether a test orders letters such as `ä`, which comes before `b` in German and after `z` in Swedish."""
    return test.what not in EQUALITIES and not DOUBTFUL.sub("", left + right).isascii()


def _sort_key(text: str) -> tuple[list[int], list[bool], list[tuple[int, str]], str]:
    """Letter case only breaks a tie, with lowercase first. Hyphens and apostrophes only break a tie that remains."""
    kept = [char for char in text if char not in _IGNORED]
    ranks = [_RANKS.get(char.lower(), len(_RANKS)) for char in kept]
    ignored = [(-at, char) for at, char in enumerate(text) if char in _IGNORED]
    return ranks, [char.isupper() for char in kept], ignored, text
