"""The source has one limit in tokens, which is set before the work on a release begins."""

import pytest

from tests.quality.source_size import count_tokens, measure_subsystems

LIMIT = 1_433_500
RULE = "Delete something first. Only the correction of a wrong result may raise the limit."


@pytest.mark.slow
def test_the_source_is_within_its_limit():
    size = sum(measure_subsystems().values())
    assert size <= LIMIT, f"The source has {size:,} tokens, {size - LIMIT:,} too many. {RULE}"


COUNTS = {
    "comments and line breaks": ("x = (  # why\n    1\n)\n", 5),
    "imports": ("import a\nif a:\n    from b import (\n        c,\n    )\n", 3),
    "a docstring": ('"""One.\n\nTwo."""\n', 1),
    "an f-string": ('x = f"{a} b"\n', 5),
}


@pytest.mark.parametrize(("code", "tokens"), COUNTS.values(), ids=COUNTS)
def test_only_code_is_counted(code, tokens):
    assert count_tokens(code) == tokens
