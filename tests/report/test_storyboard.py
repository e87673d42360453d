"""The storyboard, the animation and a moment's picture: what they show, and that it can be read."""

import io
import json
import sys
from itertools import combinations
from types import SimpleNamespace

import pytest
from msgspec import to_builtins

pytest.importorskip("matplotlib")

from matplotlib.figure import Figure
from matplotlib.text import Text
from PIL import Image, ImageChops, ImageSequence

import failsim
from failsim.report import figures
from failsim.report.figures.sketch import Box, Sketch
from failsim.report.figures.story import SLIDE, TRAVEL_FRAME_MS, TRAVEL_FRAMES, draw_storyboard
from failsim.report.page.story_data import build_story_data
from failsim.report.picture.storyboard import list_panels
from tests.library import NAMES, ROOT, verdict_of
from tests.support.builder import do, fault, nodes
from tests.support.command_line import called
from tests.support.runs import run_once

SHOP = nodes("A", "B", release=2022).checkpoint("Shop", "Till", r"SOFTWARE\Shop", Port=80)
LOST = SHOP.steps(
    "Stop-ClusterResource Till", do(r"Set-ItemProperty HKLM:\SOFTWARE\Shop Port 81"), "Start-ClusterResource Till"
)
RESTART = ROOT / "scenarios" / "16-edit-during-restart.yaml"


def draw_board(verdict):
    with figures.style():
        figure = figures.drawn(lambda ax: draw_storyboard(verdict, ax), SLIDE)
        figure.draw_without_rendering()
    return figure.axes[0]


def draw_in_own_axes(plot, size=(6.4, 4.8)):
    ax = Figure(size, layout="constrained").add_subplot()
    plot(ax)
    ax.figure.draw_without_rendering()
    return ax


def read_texts(ax):
    return [" ".join(text.get_text().split()) for text in ax.texts if text.get_text()]


def list_flaws(ax):
    texts = [text for text in ax.findobj(Text) if text.get_visible() and text.get_text()]
    if not ax.axison:
        texts = [text for text in (*ax.texts, ax.title) if text.get_text()]
    boxes = {text: Text.get_window_extent(text).padded(-1) for text in texts}
    page = ax.figure.bbox
    flaws = [(a.get_text(), b.get_text()) for a, b in combinations(texts, 2) if boxes[a].overlaps(boxes[b])]
    return flaws + [text.get_text() for text, box in boxes.items() if page.count_contains(box.corners()) < 4]


def test_the_storyboard_of_a_lost_edit_tells_its_six_steps():
    panels = list_panels(LOST.run(), 6)
    registries = [panel.picture.nodes[0].registry for panel in panels]
    assert [(copy.value, copy.lost) for copy in registries] == [
        *[("80", None)] * 2,
        *[("81", None)] * 2,
        *[("80", "81")] * 2,
    ]
    assert panels[2].caption.endswith(
        "Port was set to 81 on A. Till was offline, so the cluster did not save the change."
    )
    assert [panel.before is not None for panel in panels] == [False, False, False, False, True, False]


def test_a_plain_failover_has_no_registry():
    texts = read_texts(
        draw_board(nodes("A", "B", release=2022).resource("Shop", "Till").steps(fault("crash", node="A")).run())
    )
    assert [text for text in texts if text.startswith("Shop: ")] == [
        f"Shop: {state}" for state in ("online", "down", "starting", "online")
    ]
    assert not [text for text in texts if "Registry" in text or "Checkpoint" in text]


@pytest.mark.parametrize(
    ("settings", "store"), [({"profile": "nt4"}, "Quorum disk"), ({"release": 2022}, "Cluster database")]
)
def test_the_checkpoint_is_drawn_where_the_cluster_keeps_it(settings, store):
    cluster = nodes("A", "B", **settings).checkpoint("Shop", "Till", r"SOFTWARE\Shop", Port=80)
    run = cluster.steps(do(r"reg add HKLM\SOFTWARE\Shop /v Port /t REG_DWORD /d 81 /f")).run()
    assert read_texts(draw_in_own_axes(run.at("1min").plot))[-3:] == [store, "Checkpoint saved", "81"]


def test_a_role_that_returns_without_an_auxiliary_resource_is_partly_online():
    cluster = nodes("A", "B", release=2022).resource("Shop", "Till")
    cluster = cluster.resource("Shop", "Agent", auxiliary=True, properties={"RestartAction": 1})
    run = cluster.steps(fault("unavailable", resource="Agent", node="B"), fault("crash", node="A")).run()
    assert any("Shop came partly online on B." in panel.caption for panel in list_panels(run, 6))


def test_a_warning_does_not_replace_the_reason():
    edit = do(r"reg add HKLM\SOFTWARE\Shop /v Port /d 81 /f")  # this also changes the type
    run = SHOP.steps("Stop-ClusterResource Till", edit, "Start-ClusterResource Till").run()
    assert list_panels(run, 6)[2].caption.endswith("so the cluster did not save the change.")


def test_a_rejected_edit_is_not_told_as_done():
    edit = do(r"reg add \\B\HKLM\SOFTWARE\Shop /v Port /t REG_DWORD /d 81 /f")
    captions = " ".join(
        panel.caption
        for panel in list_panels(SHOP.steps(fault("crash", node="B"), edit).expect(changes="survive").run(), 6)
    )
    assert "failed with" in captions
    assert "was set to" not in captions


def test_a_lost_key_is_struck_out():
    run = SHOP.steps(
        "Stop-ClusterResource Till", do(r"New-Item HKLM:\SOFTWARE\Shop\Sub"), "Start-ClusterResource Till"
    ).run()
    registry = list_panels(run, 6)[-1].picture.nodes[0].registry
    assert (registry.value, registry.lost, registry.label) == (None, "exists", "edit lost")


def test_long_values_differ_in_a_narrow_panel():
    old, new = (rf"D:\Data\Prod{number}\Databases\System\master.mdf" for number in (1, 2))
    cluster = nodes(*"ABCD", release=2022).checkpoint("Shop", "Till", r"SOFTWARE\Shop", Path=old)
    edit = do(rf"Set-ItemProperty HKLM:\SOFTWARE\Shop Path {new}")
    texts = read_texts(draw_board(cluster.steps("Stop-ClusterResource Till", edit, "Start-ClusterResource Till").run()))
    assert texts[texts.index("EDIT LOST") + 1 :][:2] == [rf'"D:\Data\Prod{number}\Database…' for number in (1, 2)]


def test_a_procedures_storyboard_names_only_what_it_shows():
    text = r"""Stop-ClusterResource 'SQL Server'
$key = 'HKLM:\SOFTWARE\Microsoft\Microsoft SQL Server\MSSQL15.MSSQLSERVER\MSSQLServer\SuperSocketNetLib\Tcp\IPAll'
Set-ItemProperty -Path $key -Name TcpPort -Value '14330'
Start-ClusterGroup 'SQL Server (MSSQLSERVER)'
"""
    verdict = run_once(failsim.runbook("change.ps1", text=text))
    texts = " | ".join(read_texts(draw_board(verdict)))
    assert "MSSQLSERVER: stopping" in texts
    assert ("loses power" in verdict.begin.scenario, "loses power" in texts) == (True, False)
    assert "current value" not in texts


def test_the_last_panel_shows_where_the_role_ends():
    last = list_panels(verdict_of("node-by-node"), 6)[-1]
    assert last.picture.roles[0].node in last.nodes


def test_a_large_cluster_shows_the_affected_nodes_and_counts_the_others():
    cluster = nodes(*"ABCDEFGH", release=2022).resource("Shop", "Till")
    run = cluster.steps("Move-ClusterGroup Shop -Node G", fault("crash", node="H")).run()
    assert {panel.nodes for panel in list_panels(run, 6)} == {("A", "B", "G", "H")}
    assert any(text.endswith("4 other nodes: up") for text in read_texts(draw_board(run)))


@pytest.mark.parametrize("name", NAMES)
def test_the_figure_and_the_page_have_the_same_pictures(name):
    page = build_story_data(verdict_of(name))

    def look_up(number):
        return list(map(look_up, number)) if isinstance(number, list) else page["pieces"][number]

    on_page = [to_json([look_up(number) for number in numbers]) for _, *numbers in page["pictures"]]
    for panel in list_panels(verdict_of(name), 6):
        assert to_json([getattr(panel.picture, field) for field in page["fields"]]) in on_page
        assert any(sentence in panel.caption for _, _, sentence in page["scenes"])


def to_json(data):
    return json.dumps(to_builtins(data))


@pytest.mark.slow
@pytest.mark.sampled(first=len(NAMES), one_in=20)
@pytest.mark.parametrize("name", NAMES)
def test_a_storyboard_shows_its_data_without_overlapping_or_clipped_text(name):
    ax = draw_board(verdict_of(name))
    assert list_flaws(ax) == []

    texts = read_texts(ax)
    for panel in list_panels(verdict_of(name), 6):
        for node in (node for node in panel.picture.nodes if node.name in panel.nodes):
            values = [node.registry.value, node.registry.lost] if node.registry else []
            assert {node.name, *(value for value in values if value and len(value) < 8)} <= set(texts)


@pytest.mark.parametrize("text", ["word " * 80, "W" * 200, "CONTOSO-HQ-SQL-NODE-01", "$a$ \x00 b"])
def test_any_text_stays_in_its_box(text):
    def plot(ax):
        Sketch(ax, 100, 50).write(Box(40, 20, 20, 10), text, weight="bold")

    ax = draw_in_own_axes(plot)
    (written,) = ax.texts
    box = written.get_window_extent().transformed(ax.transData.inverted())
    assert (box.xmin >= 39.5, box.xmax <= 60.5, box.ymin >= 20, box.ymax <= 30) == (True,) * 4
    assert written.get_text().endswith(text.split()[-1][-2:])


@pytest.mark.slow
def test_the_value_travels_in_the_animation():
    gif = Image.open(io.BytesIO(figures.render_story(LOST.run(), "story.gif")))
    frames = [(frame.convert("RGB"), frame.info["duration"]) for frame in ImageSequence.Iterator(gif)]
    moving = [frame for frame, duration in frames if duration == TRAVEL_FRAME_MS]
    assert (len(moving), len(frames)) == (TRAVEL_FRAMES, TRAVEL_FRAMES + 6)
    first, last = (ImageChops.difference(*pair).getbbox() for pair in (moving[:2], moving[-2:]))
    assert (last[0] < first[0], last[1] < first[1]) == (True, True), "from the checkpoint up to the left node"


@pytest.mark.slow
@pytest.mark.parametrize("size", [(6.4, 4.8), (9, 4)])
def test_figures_fit_the_callers_axes(size):
    run, check = run_once(RESTART), failsim.check(RESTART)
    for plot in (run.at("1min").plot, check.plot, check.plot_picture):
        assert list_flaws(draw_in_own_axes(plot, size)) == []
    assert draw_in_own_axes(run.plot, size).title.get_window_extent().x0 >= 0


def test_a_check_without_a_loss_has_no_picture_to_draw():
    with pytest.raises(ValueError, match="no picture of a loss"):
        failsim.check(ROOT / "scenarios" / "online-edit.yaml").plot_picture()


@pytest.mark.slow
@pytest.mark.parametrize(("command", "name", "start"), [("demo", "a.PNG", b"\x89PNG"), ("run", "a.svg", b"<?xml")])
def test_the_commands_write_what_python_writes(command, name, start, tmp_path, monkeypatch, capsys):
    monkeypatch.chdir(tmp_path)
    scenario = ROOT / "sim" / "failsim" / "data" / "demo.yaml"
    assert called(capsys, command, *([str(scenario)] if command == "run" else []), "--figure", name)[0] == 0
    run_once(scenario).save_figure(f"python-{name}")
    assert (tmp_path / name).read_bytes().startswith(start)
    assert (tmp_path / name).read_bytes() == (tmp_path / f"python-{name}").read_bytes()


@pytest.mark.parametrize("words", [["demo"], ["run", str(RESTART)]])
def test_another_format_is_refused_before_anything_is_written(words, tmp_path, monkeypatch, capsys):
    monkeypatch.chdir(tmp_path)
    code, _, error = called(capsys, *words, "--figure", "a.jpg")
    with pytest.raises(ValueError, match=r"a\.jpg: the name") as caught:
        LOST.run().save_figure("a.jpg")
    assert (code, error.strip()) == (2, str(caught.value))
    assert list(tmp_path.iterdir()) == []


@pytest.mark.slow
@pytest.mark.parametrize(
    ("values", "can_draw", "kinds"),
    [({}, True, ["image/png"]), ({"Size": 1}, True, ["image/png", "text/html"]), ({}, False, ["text/html"])],
)
def test_a_notebook_gets_a_plain_image_and_the_table_only_if_it_says_more(values, can_draw, kinds, monkeypatch):
    bundles = []
    monkeypatch.setitem(
        sys.modules, "IPython.display", SimpleNamespace(display=lambda bundle, raw: bundles.append(bundle))
    )
    monkeypatch.setattr("failsim.report.moment.can_draw", lambda: can_draw)
    cluster = nodes("A", "B", release=2022).checkpoint("Shop", "Till", r"SOFTWARE\Shop", Port=80, **values)
    cluster.steps(do(r"Set-ItemProperty HKLM:\SOFTWARE\Shop Port 81")).run().at("1min")._ipython_display_()
    assert [list(bundle) for bundle in bundles] == [[kind, "text/plain"] for kind in kinds]


def test_the_storyboard_of_a_patch_night_shows_the_drain():
    edit = do(r"Set-ItemProperty HKLM:\SOFTWARE\Shop Port 81", on="A")
    night = SHOP.steps(
        "Suspend-ClusterNode A -Drain -Wait", edit, fault("reboot", "A"), "Resume-ClusterNode A -Failback Immediate"
    )
    assert "Suspend-ClusterNode" in list_panels(night.run(), 6)[1].caption
