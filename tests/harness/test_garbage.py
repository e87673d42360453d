"""A correct test passes whenever garbage is collected."""

import gc
from contextlib import closing
from pathlib import Path
from types import SimpleNamespace

import pytest

import failsim
from failsim.harness.observers import AFTER_TEST
from failsim.harness.programs.created_files import open_storages
from failsim.harness.programs.ownership import Objects
from failsim.harness.storage.folders import Storage

CLUSTER = {"cluster": {"release": 2022, "nodes": ["N1", "N2"], "groups": {"App": {"resources": {"App": {}}}}}}
SAVES = "import pathlib, time\npathlib.Path('data/state').write_text('new')\ntime.sleep(1e6)"


@pytest.fixture(autouse=True)
def state(tmp_path, monkeypatch):
    """A file of the user's. Only explicit calls collect garbage."""
    monkeypatch.chdir(tmp_path)
    Path("data").mkdir()
    (file := tmp_path / "data" / "state").write_bytes(b"old")
    gc.disable()
    yield file
    gc.enable()


def abandon(item):
    """Leave it in a reference cycle, as a stored traceback does."""
    cycle = [item]
    cycle.append(cycle)


def start_loop(service):
    points = failsim.crashes(CLUSTER, applications={"App": service}, shared=["data"], during="1s")
    next(points)
    return points


def end_test():
    for function in AFTER_TEST:
        function()


def test_a_collection_only_schedules_the_end_of_a_loop(program, state, capsys):
    abandon(start_loop(program(SAVES)))
    before = open_storages.copy()
    gc.collect()
    copy = Path(before[-1].locate(str(state))[0])
    assert (open_storages, copy.read_bytes(), capsys.readouterr().err) == (before, b"new", "")
    end_test()
    assert (copy.exists(), state.read_bytes()) == (False, b"old")
    assert "stopped early" in capsys.readouterr().err


def test_a_loop_can_be_collected_inside_another_program(program, state):
    held = [start_loop(program(SAVES))]
    test = SimpleNamespace(drop=lambda: abandon(held.pop()))
    tool = program("import gc, test\ntest.drop(); gc.collect()", name="tool.py", stand_ins={"test": test})
    with closing(failsim.Simulation(CLUSTER)) as sim:
        result = sim.run(tool, on="N1")
    assert (result.status, result.output) == (0, "")
    end_test()
    assert state.read_bytes() == b"old"


def test_an_uncollected_loop_leaves_no_lock_file_for_the_next(program):
    service = program(f"open('lock', 'x').close()\n{SAVES}")
    abandon(start_loop(service))
    start_loop(service).close()
    assert not Path("lock").exists()


def test_an_uncollected_simulation_ends_with_its_test(program, state):
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr("failsim.harness.observers.OBSERVERS", [])  # pytest would keep it until this test ends
        abandon(failsim.Simulation(CLUSTER, applications={"App": program(SAVES)}, shared=["data"]))
    copy = Path(open_storages[-1].locate(str(state))[0])
    assert copy.read_bytes() == b"new"
    gc.collect()
    end_test()
    assert not copy.exists()


def test_a_collection_removes_no_temporary_folder():
    storage = Storage([failsim.SharedFolder("S:/App", files={"a": "1"})])
    file = Path(storage.locate("S:/App/a")[0])
    abandon(storage)
    del storage
    gc.collect()
    assert file.exists()
    end_test()
    assert not file.exists()


def test_a_generator_that_is_being_freed_gets_no_weak_reference():
    """Python would not clear that reference, and would crash on its next use."""
    objects, references = Objects(), []

    def collect_on_close():
        try:
            yield
        finally:
            gc.collect(0)
            references.extend(objects._weak)

    objects.follow_new()
    next(collect_on_close())
    objects.hold()
    assert (references, objects.held) == ([], [])
