"""Each subsystem has a ceiling in tokens, so that its growth is a decision."""

import pytest

from tests.quality.source_size import count_tokens, measure_subsystems

CEILINGS = {
    "Interfaces": 147_500,
    "Script checker": 448_700,
    "Design review": 38_800,
    "Reports": 83_900,
    "Search": 131_100,
    "Running": 129_700,
    "Input": 157_800,
    "Core": 193_000,
    "Base": 39_100,
}
RULE = "Raise a ceiling only in a commit that says what was deleted first, and why the rest is needed."


@pytest.mark.slow
def test_no_subsystem_exceeds_its_ceiling():
    sizes = measure_subsystems()
    assert sizes.keys() == CEILINGS.keys()
    too_large = [
        f"{name} has {sizes[name]:,} tokens, {sizes[name] - ceiling:,} over its ceiling."
        for name, ceiling in CEILINGS.items()
        if sizes[name] > ceiling
    ]
    assert not too_large, "\n".join([*too_large, RULE])


COUNTS = {
    "comments and line breaks": ("x = (  # why\n    1\n)\n", 5),
    "imports": ("import a\nif a:\n    from b import (\n        c,\n    )\n", 3),
    "a docstring": ('"""One.\n\nTwo."""\n', 1),
    "an f-string": ('x = f"{a + 1!r:>{width}} b" + y\n', 5),
    "nested f-strings": ("f\"{f'{a}' + b}\"\n", 1),
    "adjacent f-strings": ('f"{a}" "b" f"{c}"\n', 3),
}


@pytest.mark.parametrize(("code", "tokens"), COUNTS.values(), ids=COUNTS)
def test_every_python_version_counts_alike(code, tokens):
    assert count_tokens(code) == tokens
