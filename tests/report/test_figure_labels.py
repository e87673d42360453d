"""The labels of a figure can be read: none overlaps another, is crossed by an arrow, or is clipped."""

from itertools import combinations

import pytest

pytest.importorskip("matplotlib")

from matplotlib.path import Path
from matplotlib.text import Text

import failsim
from failsim.report import figures
from failsim.report.timeline import timeline
from tests.library import NAMES, verdict_of
from tests.support.runs import run_once

CROWDED = ("12-forced-quorum", "13-rolling-patch", "merge-conflict", "sql-certificate")

NIGHT = r"""
scenario: A change to one of many roles, and a crash later that night
cluster:
  release: 2022
  nodes: [SQLPROD-EAST-01, SQLPROD-EAST-02]
  quorum: {model: NodeAndFileShareMajority, witness: '\\FILES\Witness'}
  groups: {%s}
registry:
  all: {%s}
steps:
  - {at: 1min, do: Stop-ClusterGroup Role0}
  - {at: 3min, on: SQLPROD-EAST-01, do: 'Set-ItemProperty HKLM:\SOFTWARE\App0 Port 8080'}
  - {at: 55min, do: Start-ClusterGroup Role0}
  - {at: 3h, fault: crash, node: SQLPROD-EAST-01, for: 10min}
"""


def run_night(roles):
    groups = (rf"Role{n}: {{resources: {{App{n}: {{checkpoints: ['SOFTWARE\App{n}']}}}}}}" for n in range(roles))
    keys = (rf"HKLM\SOFTWARE\App{n}: {{Port: 80}}" for n in range(roles))
    return run_once(failsim.loads(NIGHT % (", ".join(groups), ", ".join(keys))))


def draw(draw_into, size):
    with figures.style():
        figure = figures.drawn(draw_into, size)
        figure.set_dpi(200)  # that of a saved file, which differs from the one at which the labels were placed
        figure.canvas.draw()
    return figure.axes[0]


def draw_run(verdict, **options):
    data = timeline(verdict)
    return draw(lambda ax: figures.draw_timeline(data, ax, **options), figures.timeline_size(data))


def list_texts(ax):
    return [text.get_text() for text in ax.findobj(Text) if text.get_visible() and text.get_text()]


@figures.style()
def list_flaws(ax):
    """Measure the texts as they are drawn. An arrow may pass behind a label that has a background."""
    texts = [text for text in ax.findobj(Text) if text.get_visible() and text.get_text()]
    boxes = {text: Text.get_window_extent(text) for text in texts}
    page = ax.figure.bbox.padded(1)
    arrows = [
        Path(ax.transData.transform([text.xy, text.xyann])) for text in ax.texts if getattr(text, "arrowprops", None)
    ]

    flaws = [("overlap", a.get_text(), b.get_text()) for a, b in combinations(texts, 2) if boxes[a].overlaps(boxes[b])]
    for text, box in boxes.items():
        if not (page.contains(*box.min) and page.contains(*box.max)):
            flaws.append(("clipped", text.get_text()))
        if not text.get_bbox_patch() and any(arrow.intersects_bbox(box, filled=False) for arrow in arrows):
            flaws.append(("crossed", text.get_text()))
    return flaws


@pytest.mark.slow
@pytest.mark.sampled(first=len(CROWDED), one_in=4)
@pytest.mark.parametrize("name", dict.fromkeys((*CROWDED, *NAMES)))
def test_labels_of_a_bundled_scenario_are_readable(name):
    verdict = verdict_of(name)
    ax = draw_run(verdict)
    assert list_flaws(ax) == []

    texts = list_texts(ax)
    assert set(verdict.begin.nodes) <= set(texts)
    for fate in {
        write.fate for write in verdict.writes if write.id in {each.write for each in timeline(verdict).stands}
    }:
        assert any(f", {fate}" in text for text in texts), fate


def test_the_measurement_finds_each_kind_of_flaw():
    def draw_flaws(ax):
        ax.set_axis_off()
        ax.set(xticks=[], yticks=[])
        for x, y, text in ((0.1, 0.1, "one"), (0.11, 0.1, "two"), (0.48, 0.5, "three"), (0.99, 0.9, "a long text")):
            ax.text(x, y, text, in_layout=False)
        ax.annotate("", (0.5, 0), (0.5, 1), arrowprops={"arrowstyle": "->"})

    flaws = list_flaws(draw(draw_flaws, (3, 2)))
    assert flaws == [("overlap", "one", "two"), ("crossed", "three"), ("clipped", "a long text")]


@pytest.mark.long
@pytest.mark.parametrize("linear", [False, True])
def test_a_long_run_has_readable_times_and_the_lost_value(linear):
    ax = draw_run(run_night(1), linear=linear)
    assert list_flaws(ax) == []
    assert {"Port: 80 → 8080, lost (offline-edit)", "55 min"} <= set(list_texts(ax))
    assert ("// compresses" in ax.get_xlabel()) is not linear
    assert any(len(line.get_xdata()) for line in ax.lines if line.get_marker() == "$//$") is not linear


@pytest.mark.long
def test_a_large_cluster_is_shortened_and_counts_what_is_not_shown():
    ax = draw_run(run_night(12))
    assert list_flaws(ax) == []
    assert ax.figure.get_figheight() < ax.figure.get_figwidth()
    texts = "\n".join(list_texts(ax))
    assert "Port: 80 → 8080, lost" in texts
    assert "Not shown: 9 resources, 11 checkpoints and the outages of 9 more roles." in texts


@pytest.mark.long
def test_a_split_and_the_missing_votes_are_drawn():
    verdict = verdict_of("12-forced-quorum")
    data = timeline(verdict)
    assert [(span.start / 1e6, span.end / 1e6, span.what) for span in data.splits] == [(20, 600, "E1, E2 | W1")]
    assert [(span.row[0], span.start / 1e6, span.end / 1e6) for span in data.cut_off] == [("W1", 40, 300)]
    assert {"split: E1, E2 | W1", "running, but cut off", "2 of 3"} <= set(list_texts(draw_run(verdict)))


@pytest.mark.parametrize(("start", "end", "tick"), [(0, 3300, "20 min"), (10_800, 10_805, "3 h 2 s")])
def test_a_loss_map_has_readable_times(start, end, tick):
    regions = [figures.Region("lost", ((start, start), (end, start), (end, end)))]
    ax = draw(lambda ax: figures.loss_map(regions, ax, x="edit", y="crash"), figures.MAP_SIZE)
    assert list_flaws(ax) == []
    assert tick in list_texts(ax)


@pytest.mark.slow
@pytest.mark.long
def test_the_survival_table_heads_its_notes(tmp_path, monkeypatch):
    from failsim.cli import main
    from failsim.report.figures import survival

    tables = []
    find_size = survival.survival_size
    monkeypatch.setattr(survival, "survival_size", lambda table: tables.append(table) or find_size(table))
    design = tmp_path / "design.yaml"
    design.write_text(
        "cluster: {release: 2022, nodes: [A, B], groups: {Web: {resources: {Site: {}}}}}", encoding="utf-8"
    )
    with pytest.raises(SystemExit, match="0"):
        main(["survive", str(design), "--jobs", "1", "--no-suggest", "--figure", str(tmp_path / "review.svg")])

    ax = draw(lambda ax: survival.survival_table(tables[0], ax), find_size(tables[0]))
    assert list_flaws(ax) == []
    texts = list_texts(ax)
    assert "DNS" in " ".join(texts[texts.index("Left out") + 1 :][:2])
    assert any(text.startswith("Single points of failure: ") for text in texts)
    assert not any("--verbose" in text for text in texts)
