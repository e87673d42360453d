"""A failing check states the window of a loss, draws it, shows a typical example, and gives a fix for every timing."""

import json
from itertools import pairwise

import pytest

import failsim
from failsim.explore.checker import map_search
from failsim.judge.loss_picture import read_picture
from tests.support.builder import do, fault, nodes
from tests.support.click_runner import call

SHOP = nodes("A", "B", release=2022).checkpoint("Shop", "Till", r"SOFTWARE\Shop", Port=80)
SET = r"Set-ItemProperty HKLM:\SOFTWARE\Shop Port 81"
STOP, START = do("Stop-ClusterGroup Shop", at="20s"), do("Start-ClusterGroup Shop", at="50s")
BACK = do("Move-ClusterGroup Shop A", at="60s")
FIX = "Fix: make the change before {} at 20 s. It is then kept in every timing."


def edit(low="1s", high="100s", on="A"):
    return do(SET, at={"between": [low, high]}, on=on, as_="edit")


def build(*steps, cluster=SHOP):
    return cluster.steps(*steps).expect(writes={"edit": "kept"})


RESTART = build(edit(), STOP, START)
VARYING = SHOP.cluster(timing={"resource_offline": {"between": ["2s", "9s"]}})

WINDOWS = {
    "a restart": (
        RESTART,
        "Port = 81 is lost if it is set between 21 s and 50.1 s, while Till is offline or starting: "
        "from when Till goes offline until its checkpoint is restored.",
        FIX.format("Stop-ClusterGroup Shop"),
    ),
    "a stop time that varies": (
        build(edit(), STOP, START, cluster=VARYING),
        "Port = 81 is lost if it is set from when Till goes offline (22 s to 29 s) until its checkpoint is restored "
        "(50.1 s), while Till is offline or starting.",
        FIX.format("Stop-ClusterGroup Shop"),
    ),
    "a range that begins after the stop": (
        build(edit("30s"), STOP, START),
        "Port = 81 is lost if it is set between 30 s and 50.1 s, while Till is offline or starting: "
        "from the start of its range until its checkpoint is restored.",
        "",
    ),
    "a move": (
        build(edit(), do("Move-ClusterGroup Shop", at="20s")),
        "Port = 81 is stranded if it is set between 21 s and 100 s, while A is passive: "
        "from when Till goes offline until the end of its range.",
        FIX.format("Move-ClusterGroup Shop"),
    ),
    "a start soon after the stop, which is not the cause": (
        build(edit(), STOP, do("Start-ClusterGroup Shop", at="25s")),
        "Port = 81 is lost if it is set between 21 s and 25.1 s, while Till is offline or starting: "
        "from when Till goes offline until its checkpoint is restored.",
        FIX.format("Stop-ClusterGroup Shop"),
    ),
    "an edit that follows the role, so that no one node has the states": (
        build(edit(high="55s", on={"owner_of": "Shop"}), STOP, do("Move-ClusterGroup Shop", at="30s"), START, BACK),
        "Port = 81 is lost if it is set between 21 s and 50.1 s: "
        "from when Till goes offline until its checkpoint is restored.",
        FIX.format("Stop-ClusterGroup Shop"),
    ),
    "a crash, which no fix can foresee": (
        build(edit(), fault("crash", "A", at="20s")),
        "Port = 81 is lost if it is set between 19.8 s and 20 s, while Till is online: "
        "from 0.2 s before A crashes until A crashes. It can also be rejected between 20 s and 100 s.",
        "",
    ),
}


@pytest.mark.parametrize(("scenario", "window", "fix"), WINDOWS.values(), ids=WINDOWS)
def test_the_window_is_merged_over_its_causes(scenario, window, fix):
    picture = failsim.check(scenario).picture
    assert (picture.window, picture.fix) == (window, fix)
    assert failsim.loss_map(scenario, "edit").picture == picture


def test_the_states_are_omitted_if_another_step_has_the_range():
    stop = do("Stop-ClusterGroup Shop", at={"between": ["1s", "40s"]})
    picture = failsim.check(build(do(SET, at="30s", on="A", as_="edit"), stop, START)).picture
    assert picture.window == "Port = 81 is lost if step 2 comes between 1 s and 29 s."
    assert [row.name for row in picture.rows] == ["Port = 81"]


def test_a_fate_of_the_whole_range_has_no_boundaries():
    picture = failsim.loss_map(build(edit(high="9s", on="B")), "edit").picture
    assert picture.window == "Port = 81 is stranded if it is set at any time between 1 s and 9 s, while B is passive."


def test_a_silent_loss_comes_before_a_longer_rejection():
    picture = failsim.check(build(edit(), STOP, fault("crash", "A", at="25s"))).picture
    assert picture.window.startswith("Port = 81 is ")
    assert picture.window.endswith("It can also be rejected between 25 s and 100 s.")


def test_no_column_repeats_the_one_before():
    picture = failsim.check(build(edit(), do("Move-ClusterGroup Shop", at="20s"), cluster=VARYING)).picture
    assert all(one != other for one, other in pairwise(zip(*(row.cells for row in picture.rows), strict=True)))


def test_rows_with_the_same_change_are_named_by_their_labels():
    picture = failsim.check(build(edit(), STOP, START, do(SET, at="2min", on="B", as_="again"))).picture
    assert [row.name for row in picture.rows if row.label] == ["edit", "again"]


@pytest.mark.parametrize("key", [r"SOFTWARE\Litware, Inc.", r"SOFTWARE\Margie's"])
def test_punctuation_in_a_key_does_not_blur_the_window(key):
    punctuated = nodes("A", "B", release=2022).checkpoint("Shop", "Till", key, Port=80)
    step = {**edit(), "do": f'Set-ItemProperty "HKLM:\\{key}" Port 81'}
    assert failsim.check(build(step, STOP, START, cluster=punctuated)).picture == failsim.check(RESTART).picture


def test_the_picture_has_the_states_above_the_fates():
    assert failsim.check(RESTART).picture.format_table() == [
        "From       1 s     20 s      21 s     50 s      50.1 s  51.1 s  to 100 s",
        "Till on A  online  stopping  offline  starting          online",
        "Port = 81  kept              LOST               kept",
    ]


def test_in_a_narrow_terminal_time_runs_downward():
    lines = failsim.check(RESTART).picture.format_table(40)
    assert [line.split() for line in lines[3:5]] == [["21", "s", "offline", "LOST"], ["50", "s", "starting", "LOST"]]


def test_a_fate_of_one_instant_has_a_column():
    picture = failsim.check(build(edit(high="20s"), fault("crash", "A", at="20s"))).picture
    assert picture.headings[-2:] == ["at 20 s", "20 s"]
    assert picture.rows[-1].cells == (("kept",), ("lost",), ("lost", "rejected"))


def test_the_example_is_from_the_middle_of_the_longest_cause():
    checked = failsim.check(RESTART)
    write = failsim.replay(checked.counterexample, RESTART.load()).writes["edit"]
    assert (write.cause, next(iter(write)).at) == ("offline-edit", 30_000_000)
    assert checked.writes["edit"].fates["lost"].replay == checked.counterexample


def test_no_fix_is_claimed_if_an_earlier_edit_fails_another_expectation():
    wants_old_value = RESTART.expect(writes={"edit": "kept"}, registry={"A": {r"HKLM\SOFTWARE\Shop": {"Port": 80}}})
    assert failsim.check(wants_old_value).picture.fix == ""


def test_a_passing_check_draws_nothing_but_its_map_does():
    safe = build(edit(high="15s"), STOP, START)
    assert failsim.check(safe).picture is None
    assert failsim.loss_map(safe, "edit").picture.rows[-1].cells == (("kept",),)


def test_a_map_that_is_too_expensive_leaves_the_verdict(monkeypatch):
    monkeypatch.setattr(map_search, "EFFORT", 1)
    checked = failsim.check(RESTART)
    assert (checked.passed, checked.picture) == (False, None)


def test_a_map_follows_few_paths():
    roles = SHOP.resource("Shop", "Web").resource("Shop", "Mail")
    drawn = failsim.loss_map(build(edit(), STOP, START, do("Move-ClusterGroup Shop", at="2min"), cluster=roles), "edit")
    assert drawn.complete
    assert drawn.schedules < 30


def test_the_json_has_the_whole_picture():
    checked = failsim.check(RESTART)
    assert read_picture(json.loads(json.dumps(checked.to_json()))) == checked.picture


def test_the_terminal_ends_with_the_window_and_says_it_once(tmp_path):
    (file := tmp_path / "restart.yaml").write_text(RESTART.to_yaml(), encoding="utf-8")
    _, window, fix = WINDOWS["a restart"]
    for options in ((), ("--map", "edit")):
        result = call("check", str(file), *options)
        assert (result.exit_code, result.output.splitlines()[-1]) == (1, f"FAIL: {window}")
        assert fix in " ".join(result.output.split())
        assert "offline-edit" not in result.output
    assert "edit: Port = 81 is LOST (offline-edit) in some timings" in call("check", str(file), "--verbose").output


def test_pages_and_notebooks_escape_the_picture(tmp_path):
    hostile = build(
        do(r"Set-ItemProperty HKLM:\SOFTWARE\Shop '<b>' 1", at=edit()["at"], on="A", as_="edit"), STOP, START
    )
    (file := tmp_path / "restart.yaml").write_text(hostile.to_yaml(), encoding="utf-8")
    call("check", str(file), "--page", str(page := tmp_path / "check.html"))
    for html in (
        page.read_text("utf-8"),
        failsim.check(file)._repr_html_(),
        failsim.loss_map(file, "edit")._repr_html_(),
    ):
        assert '<th scope="row">&lt;b&gt; = 1</th><td colspan="2" data-shows="kept">' in html


@pytest.mark.slow
def test_the_command_saves_the_figure(tmp_path):
    (file := tmp_path / "restart.yaml").write_text(RESTART.to_yaml(), encoding="utf-8")
    assert call("check", str(file), "--figure", str(figure := tmp_path / "lost.svg")).exit_code == 1
    assert all(f"<!-- {text} -->" in figure.read_text("utf-8") for text in ("LOST", "offline", "50.1 s", "Till on A"))


@pytest.mark.slow
def test_a_figure_of_two_ranges_shows_the_write_that_is_lost(tmp_path):
    first = do(SET.replace("Port", "Other"), at={"between": ["1s", "5s"]}, on="A", as_="first")
    (file := tmp_path / "two.yaml").write_text(build(first, edit("10s"), STOP, START).to_yaml(), encoding="utf-8")
    call("check", str(file), "--figure", str(figure := tmp_path / "two.svg"))
    assert all(text in figure.read_text("utf-8") for text in ("<!-- lost -->", "the fate of edit"))


def test_an_incomplete_map_is_not_saved(tmp_path):
    pytest.importorskip("matplotlib")
    (file := tmp_path / "restart.yaml").write_text(RESTART.to_yaml(), encoding="utf-8")
    result = call("check", str(file), "--at-most", "2", "--figure", str(figure := tmp_path / "lost.png"))
    assert "not written, because the map is incomplete" in result.output
    assert not figure.exists()


def test_a_figure_needs_a_time_range(tmp_path):
    pytest.importorskip("matplotlib")
    (file := tmp_path / "fixed.yaml").write_text(build(do(SET, as_="edit")).to_yaml(), encoding="utf-8")
    result = call("check", str(file), "--figure", str(tmp_path / "lost.png"))
    assert result.exit_code == 2
    assert "--figure needs one or two steps" in result.output


@pytest.mark.slow
def test_the_reviews_page_draws_a_restart(tmp_path):
    (file := tmp_path / "cluster.yaml").write_text(SHOP.to_yaml(), encoding="utf-8")
    assert call("survive", str(file), "--jobs", "1", "--page", str(page := tmp_path / "review.html")).exit_code == 0
    assert "An edit is lost if it is made between 21 s and 30.1 s, while Till is" in page.read_text("utf-8")
