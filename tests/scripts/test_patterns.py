"""Patterns from scripts: ordinary ones match as in `re`, and costly ones reach a limit that is counted in steps."""

import fnmatch
import random
import re

import pytest

from failsim.syntax import safe_patterns
from failsim.syntax.safe_patterns import PatternLimitError, compile_bounded
from tests import sizes

ATOMS = ("a", "b", "ab", ".", "[ab]", r"\w", "A", r"\1", "(?(1)a|b)")
ANCHORS = ("^", "$", r"\b", "(?<=a)", "(?<!b)")
GROUPS = ("({})", "(?:{}|{})", "({}|)", "(?={})", "(?!{})", "(?>{})", "(?i:{})")
REPEATS = ("", "", "", "*", "+", "?", "*?", "+?", "{2}", "{1,3}", "{2,}?")


def expression(draw: random.Random, depth: int = 2) -> str:
    def part() -> str:
        if draw.random() < 0.15:
            return draw.choice(ANCHORS)
        if depth and draw.random() < 0.4:
            inner = draw.choice(GROUPS).format(expression(draw, depth - 1), expression(draw, depth - 1))
            return inner + draw.choice(REPEATS)
        return draw.choice(ATOMS[:-2]) + draw.choice(REPEATS)

    return "".join(part() for _ in range(draw.randint(1, 3)))


def test_the_counted_search_finds_the_same_matches_as_re():
    """Otherwise its count would say nothing about the work that `re` does."""
    stopped = 0
    for seed in range(sizes.PATTERNS):
        draw = random.Random(seed)
        pattern = draw.choice(("{}", "{}", "([ab]+)?{}" + draw.choice(ATOMS[-2:]))).format(expression(draw))
        text = "".join(draw.choices("aab ", k=draw.randint(0, 7)))
        try:
            counted = list(safe_patterns._Search(compile_bounded(pattern), text).starts())
        except PatternLimitError:  # some nested repetitions are that costly even on seven characters
            stopped += 1
            continue
        assert counted == [found.start() for found in re.finditer(pattern, text)], (pattern, text)
    assert stopped <= sizes.PATTERNS // 200


@pytest.mark.parametrize("length", [0, 1, 63, 64, 65, 128, 129])
@pytest.mark.parametrize("pattern", ["a*b", "a*?b", "a{64}b", "a{2,65}?b$", "^a{0,64}", "a+$"])
def test_runs_end_in_the_right_place_at_the_edges_of_blocks(pattern, length):
    text = "a" * length + "b" + "a" * length
    assert list(safe_patterns._Search(compile_bounded(pattern), text).starts()) == [
        m.start() for m in re.finditer(pattern, text)
    ]


def test_wildcards_match_as_in_fnmatch():
    for seed in range(sizes.PATTERNS):
        draw = random.Random(seed)
        pattern, text = ("".join(draw.choices(chars, k=draw.randint(0, 6))) for chars in ("ab**?", "ab"))
        assert bool(re.fullmatch(safe_patterns.simple_wildcard_to_regex(pattern), text)) == fnmatch.fnmatchcase(
            text, pattern
        )


def steps(pattern: str, text: str) -> int:
    search = safe_patterns._Search(compile_bounded(pattern), text)
    list(search.starts())
    return search.steps


@pytest.mark.parametrize(
    "pattern", [r"\s+", r"\r?\n", "<.*?>", r"(?m)^(\w+)\s*=\s*(.*)$", "error|failed|denied|refused|lost", r"\s*,\s*"]
)
def test_an_ordinary_pattern_stays_within_the_allowance_for_each_character(pattern):
    text = "Port = 8080, Site = <Bonn>\n" * 40
    assert steps(pattern, text) < safe_patterns.STEPS_PER_CHARACTER * len(text)


def test_a_wildcard_does_not_backtrack():
    assert steps("^" + safe_patterns.simple_wildcard_to_regex("*a" * 20 + "*b") + "$", "a" * 60) < 200


@pytest.mark.parametrize(
    "pattern", ["^(a+)+$", "(a|aa)+$", r"^(\w+\s?)*$", ".*" * 12 + "b", "(?=(a*)*b)", r"(a*)*\1b", "(?:(?:){999}){999}"]
)
@pytest.mark.parametrize("method", ["search", "fullmatch", "finditer"])
def test_a_backtracking_pattern_stops_at_the_limit(pattern, method, monkeypatch):
    monkeypatch.setattr(safe_patterns, "MAX_STEPS", 500)
    with pytest.raises(PatternLimitError, match="more than 805 steps"):
        getattr(compile_bounded(pattern), method)("a" * 60 + "!")


@pytest.mark.parametrize("pattern", ["a" * 20_001, "(" * 51 + ")" * 51, "(" * 2000 + ")" * 2000], ids=len)
def test_a_pattern_that_is_too_long_or_too_deep_is_not_compiled(pattern):
    with pytest.raises(PatternLimitError):
        compile_bounded(pattern)
