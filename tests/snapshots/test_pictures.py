"""The manual's drawings are current. `python -m tests.maintenance.manual_pictures` draws them again."""

import io
import re

import pytest

from tests.maintenance.gallery import drawn_from, marks_of
from tests.maintenance.manual_pictures import (
    DOCS,
    PICTURES,
    README,
    check_readme,
    count_lines,
    draw_animation,
    draw_path,
    map_lesson,
    run_scenarios,
)


def test_the_timelines_show_the_current_runs() -> None:
    for name, verdict in run_scenarios().items():
        digest, _ = marks_of((PICTURES / name).read_bytes())
        assert digest == drawn_from(verdict), f"{name}: run 'python -m tests.maintenance.manual_pictures'"


def test_the_text_of_the_loss_picture_matches_its_map() -> None:
    assert f"![{map_lesson().picture.window}]" in (DOCS / "how-to" / "when-lost.md").read_text(encoding="utf-8")


@pytest.mark.slow
def test_the_text_of_the_readmes_picture_matches_its_check() -> None:
    assert f"![{check_readme().picture.window}]" in (DOCS / README).read_text(encoding="utf-8")


@pytest.mark.slow
def test_the_readmes_animation_is_current_and_small() -> None:
    """A frame's duration follows from its caption. The pixels vary with the version of matplotlib."""
    from PIL import Image, ImageSequence

    def list_durations(gif):
        return [frame.info["duration"] for frame in ImageSequence.Iterator(Image.open(io.BytesIO(gif)))]

    stored = (PICTURES / "lost-edit.gif").read_bytes()
    assert len(stored) < 500_000
    assert list_durations(stored) == list_durations(draw_animation())


def test_the_path_is_current() -> None:
    assert (PICTURES / "lost-edit-path.svg").read_bytes() == draw_path()


def test_the_sizes_are_about_right() -> None:
    drawn = dict(re.findall(r'id="(\w+)".*?>(\d+)', (PICTURES / "sizes.svg").read_text(encoding="utf-8")))
    sizes = {package: size for packages in count_lines().values() for package, size in packages.items()}
    for package in drawn.keys() | sizes.keys():
        assert int(drawn.get(package, 0)) == pytest.approx(sizes.get(package, 0), abs=1, rel=0.1), package
