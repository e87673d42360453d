"""Patterns that come from a script, matched with a limit on the work that they may cause.

`re` can backtrack for hours and cannot be stopped. So `_Search` first walks the same search and counts its steps, and
`re` is called only if the count stays within the limit. The result always comes from `re`, and the count depends on
nothing but the pattern and the text.

`_link_parts` converts the syntax tree of `re` to a chain of *parts*, which are tuples that begin with their kind.
`then` is the part that follows, and `body`, `yes`, `no` and each of `ways` are the first parts of inner chains:

    ("plain", compiled, then)                  characters and anchors that `re` matches without backtracking
    ("run", compiled, low, high, lazy, then)   a repeated single character, such as `[a-z]*`
    ("either", ways, then)                     alternatives
    ("open", then), ("close", group, then)     the start and the end of a group
    ("loop", body, low, high, lazy, then)      any other repetition; its body ends in ("again",)
    ("atomic", body, then)                     an atomic group or a possessive repetition
    ("look", body, back, wanted, then)         a lookahead, or a lookbehind that starts `back` characters earlier
    ("same", group, any_case, then)            a backreference
    ("if", group, yes, no)                     a conditional group

So `a(b)` is ("plain", a, ("open", ("plain", b, ("close", 1, ())))). `_Search.match` backtracks over the chain, and
`_Search._list_ways` has the rule for each kind.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Iterator, Sequence
from functools import lru_cache
from re import _compiler, _parser  # type: ignore[attr-defined]  # the only access to the syntax tree of a pattern
from typing import Any

MAX_STEPS, STEPS_PER_CHARACTER = 100_000, 5
"""The limit for one pattern and one text. A step is one attempt to match one part of the pattern."""
MAX_PATTERN_LENGTH, MAX_GROUP_DEPTH = 20_000, 50
"""The limits for the characters of a pattern and for the nesting of its groups."""

_SCANNED = 64
"""`re` scans this many characters for the price of one step."""
_PLAIN = 32
"""At most this many characters of a pattern are matched in one step."""
_CHARACTERS = ("LITERAL", "NOT_LITERAL", "ANY", "IN")
_FIXED = (*_CHARACTERS, "AT", "FAILURE")

_Error = Callable[[str], Exception]
_Part = tuple[Any, ...]
"""A kind, its arguments, and last the part that follows it. The empty tuple ends a pattern."""
_State = tuple[_Part, int, Any, dict[int, tuple[int, int]]]
"""The next part, the position in the text, the open loops and groups (`enclosing`), and the spans of the groups.

`enclosing` is None, or a pair of the innermost entry and the rest. A group's entry is the position where it starts. A
loop's entry is its part, its rounds so far, and where its latest optional round started (-1 if there was none).
"""


class PatternLimitError(Exception):
    """A pattern exceeds a limit, so whether it matches is unknown. The message completes "depends on ..."."""


def wildcard(pieces: Sequence[str]) -> str:
    """The expression for `fullmatch` that has `*` between these pieces, which are expressions of fixed width.

    The first place where a piece fits is always the best, so the expression never goes back to try another.
    """
    first, *others = pieces
    return first + "".join(f"(?>.*?{piece})" for piece in others[:-1]) + (f".*{others[-1]}" if others else "")


def simple_wildcard_to_regex(pattern: str) -> str:
    """The same for a pattern in which only `*` and `?` are special."""
    return wildcard([re.escape(piece).replace(r"\?", ".") for piece in pattern.split("*")])


def check_length(pattern: str, error: _Error = PatternLimitError) -> None:
    """Raises `error` for a pattern that is too long to translate or compile."""
    if len(pattern) > MAX_PATTERN_LENGTH:
        raise error(f"a pattern of more than {MAX_PATTERN_LENGTH:,} characters")


@lru_cache(512)
def compile_bounded(pattern: str, flags: int = 0, error: _Error = PatternLimitError) -> Pattern:
    """Like `re.compile`. `error` makes the exception that is raised at a limit, here or by the pattern's methods."""
    check_length(pattern, error)
    try:
        return Pattern(pattern, flags, error)
    except RecursionError:  # from `_link_parts`, or from the parser of `re` far beyond that depth
        raise error(f"a pattern with groups nested more than {MAX_GROUP_DEPTH} deep") from None


class Pattern:
    """Like `re.Pattern`, but each method raises `error` instead of taking too long.

    Each method walks the search only to count its steps, and discards what that finds.
    """

    def __init__(self, pattern: str, flags: int, error: _Error) -> None:
        self.pattern = pattern
        self.error = error
        self._real = re.compile(pattern, flags)
        tree = _parser.parse(pattern, flags)
        self.first = _link_parts(tree, self._real.flags, (), 0)
        self.prefix = _real(_find_prefix(tree), self._real.flags)

    def search(self, text: str) -> re.Match[str] | None:
        next(_Search(self, text).starts(), None)
        return self._real.search(text)

    def fullmatch(self, text: str) -> re.Match[str] | None:
        _Search(self, text).match((self.first, 0, None, {}), range(len(text), len(text) + 1))
        return self._real.fullmatch(text)

    def finditer(self, text: str) -> Iterator[re.Match[str]]:
        for _ in _Search(self, text).starts():
            pass
        return self._real.finditer(text)


def _find_prefix(items: Iterable[Any]) -> list[Any]:
    """Items of a syntax tree with which every match begins, and which match without backtracking."""
    prefix = []
    for kind, arguments in items:
        match kind.name, arguments:
            case name, _ if name in _FIXED:
                prefix.append((kind, arguments))
                continue
            case "BRANCH", (_, ways):
                prefix.append((kind, (None, [_build_tree(_find_prefix(way)) for way in ways])))
            case ("SUBPATTERN", (_, 0, 0, body)) | ("MAX_REPEAT" | "MIN_REPEAT", (1, _, body)):
                prefix += _find_prefix(body)
        # What follows may backtrack, or may come at a varying distance from the start.
        break
    return prefix


def _get_kind(item: Any) -> Any:
    """Return the name of the operation of an item in a syntax tree, such as `LITERAL`."""
    kind, _ = item
    return kind.name


def _build_tree(items: Iterable[Any]) -> Any:
    return _parser.SubPattern(_parser.State(), list(items))


def _real(items: Iterable[Any], flags: int) -> Any:
    """These items of a syntax tree as a pattern of `re`."""
    return _compiler.compile(_build_tree(items), flags)


def _link_parts(items: Iterable[Any], flags: int, then: _Part, depth: int) -> _Part:
    """The first part of a sequence in the syntax tree. The chain is built backward from `then`, which follows it."""
    if depth > MAX_GROUP_DEPTH:
        raise RecursionError

    def inner(body: Iterable[Any], after: _Part = (), within: int = flags) -> _Part:
        return _link_parts(body, within, after, depth + 1)

    remaining = list(items)
    while remaining:
        plain: list[Any] = []
        while remaining and len(plain) < _PLAIN and _get_kind(remaining[-1]) in _FIXED:
            plain.insert(0, remaining.pop())
        if plain:
            then = "plain", _real(plain, flags), then
            continue

        kind, arguments = remaining.pop()
        match kind.name, arguments:
            case "BRANCH", (_, ways):
                then = "either", [inner(way, then) for way in ways], then
            case "SUBPATTERN", (group, added, removed, body):
                then = "open", inner(body, ("close", group, then), (flags | added) & ~removed)
            case "ATOMIC_GROUP", body:
                then = "atomic", inner(body), then
            case "POSSESSIVE_REPEAT", _:
                then = "atomic", inner([(_parser.MAX_REPEAT, arguments)]), then
            case "MAX_REPEAT" | "MIN_REPEAT", (low, high, body):
                lazy = kind.name == "MIN_REPEAT"
                if len(body) == 1 and _get_kind(body[0]) in _CHARACTERS:
                    run = _real([(_parser.MAX_REPEAT, (0, _parser.MAXREPEAT, body))], flags)
                    then = "run", run, low, high, lazy, then
                else:
                    then = "loop", inner(body, ("again",)), low, high, lazy, then
            case "ASSERT" | "ASSERT_NOT", (direction, body):
                min_width, _ = body.getwidth()
                then = "look", inner(body), min_width if direction < 0 else 0, kind.name == "ASSERT", then
            case "GROUPREF", group:
                then = "same", group, bool(flags & re.IGNORECASE), then
            case "GROUPREF_EXISTS", (group, yes, no):
                then = "if", group, inner(yes, then), inner(no or (), then)
            case _:
                raise re.error(f"{kind.name} is not supported")
    return then


class _Search:
    """Tries the ways to match one text in the order in which `re` tries them, and counts the steps."""

    def __init__(self, pattern: Pattern, text: str) -> None:
        self.pattern = pattern
        self.text = text
        self.limit = MAX_STEPS + STEPS_PER_CHARACTER * len(text)
        self.steps = 0

    def count(self, scanned: int = 0) -> None:
        self.steps += 1 + scanned // _SCANNED
        if self.steps > self.limit:
            raise self.pattern.error(f"a pattern that needs more than {self.limit:,} steps to match")

    def starts(self) -> Iterator[int]:
        """Yield the start of each match."""
        # Let `re` skip ahead to the next possible start, unless that scan could itself take too long.
        can_skip = len(self.pattern.pattern) * len(self.text) <= _SCANNED * self.limit * 4
        at = 0
        was_empty_at = -1
        while at <= len(self.text):
            if can_skip:
                if (candidate := self.pattern.prefix.search(self.text, at)) is None:
                    return
                at = candidate.start()

            # As in `re`, an empty match is not followed by another at the same position.
            first_end = at + 1 if at == was_empty_at else at
            state = self.match((self.pattern.first, at, None, {}), range(first_end, len(self.text) + 1))
            if state is None:
                at += 1
                continue
            yield at
            _, end, _, _ = state
            was_empty_at = end if end == at else -1
            at = end

    def match(self, state: _State, ends: range | None = None) -> _State | None:
        """The state after the first way to match that ends within `ends`; None if there is no such way."""
        choices = [iter((state,))]  # the backtracking stack: the ways that are left at each part
        while choices:
            taken = next(choices[-1], None)
            if taken is None:
                choices.pop()
                continue
            part, at, _, _ = taken
            if part:
                self.count()
                choices.append(self._list_ways(*taken))
            elif ends is None or at in ends:
                return taken
            else:
                self.count()
        return None

    def _list_ways(self, part: _Part, at: int, enclosing: Any, groups: dict[int, tuple[int, int]]) -> Iterator[_State]:
        """The states to which one part can lead, the preferred one first."""
        text = self.text
        then = part[-1]
        match part:
            case "plain", compiled, _:
                if matched := compiled.match(text, at):
                    yield then, matched.end(), enclosing, groups
            case "run", compiled, low, high, lazy, _:
                for end in self._list_run_ends(compiled, at, low, high, lazy, then):
                    yield then, end, enclosing, groups
            case "either", ways, _:
                for way in ways:
                    yield way, at, enclosing, groups
            case "open", _:
                yield then, at, (at, enclosing), groups
            case "close", group, _:
                self.count(len(groups))
                start, outside = enclosing
                yield then, at, outside, {**groups, group: (start, at)}
            case "loop", *_:
                yield ("again",), at, ((part, 0, -1), enclosing), groups
            case ("again",):
                (loop, rounds, before), outside = enclosing
                _, body, low, high, lazy, then = loop
                required = rounds < low
                ways = [] if required else [(then, at, outside, groups)]
                if required or (rounds < high and at != before):  # an optional round that matches nothing is the last
                    one_more = body, at, ((loop, rounds + 1, before if required else at), outside), groups
                    ways = [*ways, one_more] if lazy else [one_more, *ways]
                yield from ways
            case "atomic", body, _:
                if inner := self.match((body, at, None, groups)):
                    _, end, _, inner_groups = inner
                    yield then, end, enclosing, inner_groups
            case "look", body, back, wanted, _:
                inner = self.match((body, at - back, None, groups)) if at >= back else None
                if (inner is not None) == wanted:
                    if inner:
                        _, _, _, groups = inner  # keep what the assertion captured
                    yield then, at, enclosing, groups
            case "same", group, any_case, _ if group in groups:
                old = text[slice(*groups[group])]
                new = text[at : at + len(old)]
                self.count(len(old))
                if new == old or (any_case and new.lower() == old.lower()):
                    yield then, at + len(old), enclosing, groups
            case "if", group, yes, no:
                yield yes if group in groups else no, at, enclosing, groups

    def _list_run_ends(self, run: Any, at: int, low: int, high: int, lazy: bool, then: _Part) -> Iterator[int]:
        """Yield the possible ends of a run of characters. A block where `then` cannot match costs one step."""
        # Look past the bounds of groups, which match no text, for a plain part that must follow the run.
        while then and then[0] in ("open", "close"):
            then = then[-1]
        blocks = self._list_blocks(run, at, at + low, min(at + high, len(self.text)))
        for ends in blocks if lazy else reversed(list(blocks)):
            # That part has at most `_PLAIN` characters, so this range contains each of its matches from the block.
            if then[:1] != ("plain",) or then[1].search(self.text, ends.start, ends.stop + _PLAIN + 1):
                yield from ends if lazy else reversed(ends)

    def _list_blocks(self, run: Any, at: int, first: int, last: int) -> Iterator[range]:
        """The positions from `first` to `last` that a run from `at` reaches, in blocks."""
        for start in range(at, last + 1, _SCANNED):
            end = run.match(self.text, start, min(start + _SCANNED, last)).end()
            yield range(max(start, first), min(end + 1, start + _SCANNED))
            if end < start + _SCANNED:
                return
            self.count()
