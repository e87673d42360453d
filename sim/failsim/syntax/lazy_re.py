"""The module `re`, except that a pattern defined at module level is compiled on first use.

A command needs few of our hundreds of patterns. Use it as `from failsim.syntax import lazy_re as re`.
It also adds `compile_nocase` and the like, which ignore case.
"""

import re
import sys
from re import *  # noqa: F403
from typing import TYPE_CHECKING, Any, cast


class _LazyPattern:
    __class__: Any = re.Pattern  # `re.sub` and the like accept whatever `isinstance` takes for a pattern

    def __init__(self, pattern: str | bytes, flags: int) -> None:
        self.pattern = pattern
        self._flags = flags

    def __getattr__(self, name: str) -> Any:
        """Keep the compiled pattern's attribute, so that later calls go straight to it."""
        found = vars(self)[name] = getattr(re.compile(self.pattern, self._flags), name)
        return found

    def __reduce__(self) -> tuple[Any, ...]:
        return re.compile, (self.pattern, self._flags)


def _compile(pattern: str | bytes, flags: int) -> re.Pattern[str]:
    """In a function, the pattern may come from a script, so an error must be raised at once."""
    is_constant = sys._getframe(2).f_code.co_name == "<module>"
    return cast("re.Pattern[str]", _LazyPattern(pattern, flags) if is_constant else re.compile(pattern, flags))


def compile_nocase(pattern: str, flags: int = 0) -> re.Pattern[str]:
    """Compile a pattern that ignores case, as Windows does in commands, names and paths."""
    return _compile(pattern, flags | re.IGNORECASE)


def search_nocase(pattern: str, text: str) -> re.Match[str] | None:
    return re.search(pattern, text, re.IGNORECASE)


def match_nocase(pattern: str, text: str) -> re.Match[str] | None:
    return re.match(pattern, text, re.IGNORECASE)


def fullmatch_nocase(pattern: str, text: str) -> re.Match[str] | None:
    return re.fullmatch(pattern, text, re.IGNORECASE)


if not TYPE_CHECKING:  # the types are those of `re.compile`

    def compile(pattern: str | bytes, flags: int = 0) -> Any:  # noqa: A001
        return _compile(pattern, flags)
