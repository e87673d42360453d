"""The manual's drawings are current. `python -m tests.maintenance.manual_pictures` draws them again."""

from tests.maintenance.gallery import drawn_from, marks_of
from tests.maintenance.manual_pictures import DOCS, PICTURES, draw_layers, map_lesson, run_scenarios


def test_the_timelines_show_the_current_runs() -> None:
    for name, verdict in run_scenarios().items():
        digest, _ = marks_of((PICTURES / name).read_bytes())
        assert digest == drawn_from(verdict), f"{name}: run 'python -m tests.maintenance.manual_pictures'"


def test_the_text_of_the_loss_picture_matches_its_map() -> None:
    assert f"![{map_lesson().picture.window}]" in (DOCS / "how-to" / "when-lost.md").read_text(encoding="utf-8")


def test_the_layers_show_the_current_contract() -> None:
    assert (PICTURES / "layers.svg").read_bytes() == draw_layers(), "run 'python -m tests.maintenance.manual_pictures'"
