"""The usual run tries only a sample of the planted mistakes, so this one notices if a renaming has outdated another."""

import pytest

from tests.quality.planted import PLANTED, planted


@pytest.mark.parametrize("part", PLANTED)
def test_every_mistake_can_be_planted(part):
    outdated = []
    for mistake in PLANTED[part]:
        try:
            with planted(part, mistake):
                pass
        except AttributeError as error:
            outdated.append(f"{mistake}: {error}")
    assert not outdated
