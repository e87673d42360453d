"""The states that `crashes` tries besides one plain crash: a lost file, a torn write, and a crash of the recovery."""

import re

import pytest

import failsim

HEAD = r"""
import os, sqlite3, time, settings
from pathlib import Path
Q = Path(r'S:\Queue')
def append(name, sync=False):
    with open(Q / name, 'ab', 0) as file:
        file.write(b'x')
        if sync: os.fsync(file.fileno())
"""
KEY = r"SOFTWARE\Contoso\Orders"


@pytest.fixture
def points(program):
    def run(text, **options):
        resources = {"Disk": {"type": "Physical Disk"}, "Orders": {"checkpoints": [KEY], "depends_on": ["Disk"]}}
        cluster = {"release": 2022, "nodes": ["NODE1", "NODE2"], "groups": {"Orders": {"resources": resources}}}
        return failsim.crashes(
            {"cluster": cluster, "registry": {"all": {rf"HKLM\{KEY}": {"Count": 0}}}},
            applications={"Orders": program(f"{HEAD}{text}\ntime.sleep(1e6)")},
            shared=[failsim.SharedFolder(r"S:\Queue", disk="Disk", files=dict.fromkeys("abc", ""))],
            during="1min",
            **options,
        )

    return run


def list_written(sim):
    return "".join(name for name in "abc" if sim.path(rf"S:\Queue\{name}").read_text())


THREE_FILES = "time.sleep(50); append('a'); append('b'); append('c')"
ALL_OR_NOTHING = ["a", "a", "", "ab", "ab", "", "abc", "abc", ""]


@pytest.mark.slow
def test_each_unsynced_file_is_also_lost_alone_and_kept_alone(points):
    assert list(map(list_written, points(THREE_FILES))) == [*ALL_OR_NOTHING, "b", "a", "bc", "ac", "ab", "a", "b", "c"]


@pytest.mark.slow
def test_a_synced_file_is_never_lost(points):
    assert set(map(list_written, points("time.sleep(50); append('a', True); append('b')"))) == {"", "a", "ab"}


@pytest.mark.parametrize(("only", "names"), [(8, ""), (9, "abc"), (13, "b")], ids=["none", "all", "one"])
def test_a_point_says_which_files_lost_what(points, only, names):
    (text,) = (sim.crash_point for sim in points(THREE_FILES, only=only))
    assert text.splitlines()[2:-1] == [rf"Lost: S:\Queue\{name} reverts from 'x' to ''." for name in names]


@pytest.mark.slow
def test_single_losses_are_sampled_first(points, monkeypatch, capsys):
    monkeypatch.setattr("failsim.harness.crashes.MAX_POINTS", 11)
    monkeypatch.setattr("failsim.harness.crashes.MIN_FILE_POINTS", 1)
    assert list(map(list_written, points(THREE_FILES)))[:-3] == ALL_OR_NOTHING
    assert "a sample of 12 of the 17" in capsys.readouterr().err


def get_name(sim):
    return re.search("only=(.*) to failsim", sim.crash_point)[1].strip("'")


EVERY_KIND = """
time.monotonic(); time.sleep(50)
(Q / 'd').mkdir(exist_ok=True)
append('a')
with open(Q / 'b', 'ab') as file: file.write(b'12')
settings.write('Count', 1)
"""
RELEASED = """
registry-1:kill registry-1:power-loss registry-1:power-loss-after-save
created-1:kill created-1:power-loss
wrote-1:kill wrote-1:power-loss wrote-1:power-loss:unsynced-all
wrote-2:kill wrote-2:power-loss wrote-2:power-loss:unsynced-all
registry-1:power-loss:unsynced-all registry-1:power-loss-after-save:unsynced-all
wrote-2:power-loss:unsynced-1 wrote-2:power-loss:unsynced-2
registry-1:power-loss:unsynced-1 registry-1:power-loss:unsynced-2
registry-1:power-loss-after-save:unsynced-1 registry-1:power-loss-after-save:unsynced-2
registry-1:power-loss-after-save:uptimes created-1:power-loss:uptimes wrote-1:power-loss:uptimes
wrote-2:power-loss:uptimes
"""
"""The points of 0.9.0, in its order. Users store numbers and names, so new points go at the end of `ADDED`."""
ADDED = """
wrote-2:power-loss:torn registry-1:power-loss:torn registry-1:power-loss-after-save:torn
wrote-2:power-loss:zeroed registry-1:power-loss:zeroed registry-1:power-loss-after-save:zeroed
"""


@pytest.mark.slow
def test_points_keep_their_numbers_and_names(points):
    found = {get_name(sim): sim.crash_point for sim in points(EVERY_KIND)}
    assert list(found) == RELEASED.split() + ADDED.split()
    for name in ("wrote-2:power-loss:unsynced-1", "registry-1:power-loss:torn"):
        assert [sim.crash_point for sim in points(EVERY_KIND, only=name)] == [found[name]]


@pytest.mark.parametrize(
    ("verb", "text"),
    [
        ("truncated", "append('a'); open(Q / 'a', 'w').close()"),
        ("renamed", "os.replace(Q / 'a', Q / 'b')"),
        ("linked", "os.link(Q / 'a', Q / 'd')"),
        ("removed", "os.remove(Q / 'a')"),
        ("committed", "sqlite3.connect(Q / 'db').execute('create table t (n)').connection.close()"),
    ],
)
def test_a_name_does_not_count_other_kinds_of_change(points, verb, text):
    (found,) = (sim.crash_point for sim in points(f"time.sleep(50); append('c'); {text}", only=f"{verb}-1:kill"))
    assert f": {verb} " in found


OPEN = "time.sleep(50)\nwith open(Q / 'a', '{}b', 0) as file: "


@pytest.mark.slow
@pytest.mark.parametrize(
    ("text", "torn"),
    [
        pytest.param(OPEN.format("a") + "file.write(b'1234'); file.write(b'5678')", ["12", "123456"], id="each append"),
        pytest.param(OPEN.format("a") + "file.write(b'12'); os.fsync(file); append('b')", ["1"], id="until its sync"),
        pytest.param(OPEN.format("a") + "file.write(b'12'); append('b')", ["1", "1"], id="after a later write"),
        pytest.param(OPEN.format("a") + "file.write(b'12'); file.truncate(2)", ["1"], id="only the last change"),
        pytest.param(OPEN.format("w") + "file.write(b'1' * 512); file.seek(0); file.write(b'22')", [], id="a sector"),
        pytest.param(OPEN.format("w") + "file.write(b'1' * 514)", ["1" * 257], id="two sectors"),
    ],
)
def test_an_unsynced_append_is_torn(points, text, torn):
    assert [sim.path(r"S:\Queue\a").read_text() for sim in points(text) if get_name(sim).endswith("torn")] == torn


def list_damaged(points, text, ending):
    return [sim.path(r"S:\Queue\a").read_bytes() for sim in points(text) if get_name(sim).endswith(ending)]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("start", "length", "torn"),
    [
        pytest.param(0, 2048, [b"2" * 1024 + b"1" * 1024], id="the whole file"),
        pytest.param(510, 4, [b"1" * 510 + b"22" + b"1" * 1536], id="across a boundary"),
        pytest.param(512, 512, [], id="one sector"),
        pytest.param(1024, 2048, [b"1" * 1024 + b"2" * 1024], id="beyond the end"),
    ],
)
def test_an_unsynced_overwrite_is_torn_between_sectors(points, start, length, torn):
    text = (
        OPEN.format("w") + f"file.write(b'1' * 2048); os.fsync(file); file.seek({start}); file.write(b'2' * {length})"
    )
    assert list_damaged(points, text, ":torn-overwrite") == torn


@pytest.mark.slow
def test_a_torn_overwrite_leaves_no_sector_that_never_existed(points):
    text = OPEN.format("w") + "file.write(b'1' * 1024); os.fsync(file); file.seek(512); file.write(b'2' * 512)"
    text += "; file.seek(500); file.write(b'3' * 100)"
    assert list_damaged(points, text, ":torn-overwrite") == [b"1" * 500 + b"3" * 12 + b"1" * 512]


@pytest.mark.slow
def test_an_unsynced_append_is_also_replaced_by_zeros(points):
    text = OPEN.format("a") + "file.write(b'12'); os.fsync(file); file.write(b'345')"
    assert list_damaged(points, text, ":zeroed") == [b"\0\0", b"12\0\0\0"]


IN_PLACE = """
if not (Q / 'state').exists():
    with open(Q / 'b', 'wb', 0) as file: file.write(b'1' * 65536); os.fsync(file)
    os.replace(Q / 'b', Q / 'state')
assert len(set((Q / 'state').read_bytes())) == 1
time.sleep(50)
with open(Q / 'state', 'r+b', 0) as file: file.write(b'2' * 65536); os.fsync(file)
"""


@pytest.mark.slow
def test_a_state_that_is_overwritten_in_place_fails(points):
    failed = [sim.crash_point for sim in points(IN_PLACE, recovery=None) if not sim.result().passed]
    assert ["old data or zeros after its first 32768 bytes" in each for each in failed] == [True]


SAVE = """
assert (Q / 'a').read_bytes() in (b'', b'1' * 1000)
time.sleep(50)
with open(Q / 'b', 'wb', 0) as file: file.write(b'1' * 1000); {}
os.replace(Q / 'b', Q / 'a')
"""


@pytest.mark.slow
@pytest.mark.parametrize(
    ("sync", "failed"), [("os.fsync(file)", []), ("", ["renamed-1:power-loss:torn", "renamed-1:power-loss:zeroed"])]
)
def test_only_a_sync_keeps_a_renamed_file_whole(points, sync, failed):
    assert [get_name(sim) for sim in points(SAVE.format(sync)) if not sim.result().passed] == failed


REPLAY = "if (Q / 'journal').exists(): {}\ntime.sleep(50); (Q / 'journal').mkdir()"
EARLY_REMOVAL = REPLAY.format("time.sleep(1); (Q / 'journal').rmdir(); append('a', True)")
LATE_REMOVAL = REPLAY.format("time.sleep(1); append('a', True); (Q / 'journal').rmdir()")


@pytest.mark.slow
@pytest.mark.parametrize(
    ("text", "options", "outcomes"),
    [
        pytest.param(EARLY_REMOVAL, {"recovery": None}, {"a"}, id="one crash"),
        pytest.param(EARLY_REMOVAL, {}, {"a", ""}, id="two crashes"),
        pytest.param(EARLY_REMOVAL, {"only": (1, 1)}, {""}, id="repeated"),
        pytest.param(EARLY_REMOVAL, {"only": ("created-1:kill", "removed-1:kill")}, {""}, id="named"),
        pytest.param(LATE_REMOVAL, {}, {"a"}, id="safe"),
    ],
)
def test_a_second_crash_finds_a_journal_that_is_removed_too_early(points, text, options, outcomes):
    found = set()
    for sim in points(text, **options):
        sim.advance("5s")
        assert sim.role("Orders").online
        assert sim.result().passed
        found.add(list_written(sim))
    assert found == outcomes


COUNT = "settings.write('Count', settings.read('Count') + 1)"


@pytest.mark.slow
def test_second_crashes_follow_registry_writes_and_come_last(points):
    found = []
    for sim in points(COUNT):
        assert sim.result().passed
        found.append("Second crash" in sim.crash_point)
    assert found == [False] * 3 + [True] * 3 * 3


@pytest.mark.slow
@pytest.mark.parametrize(("sample", "count", "notice"), [(None, 3 + 4, True), (2, 2 + 2, False), (9, 3 + 9, False)])
def test_all_restarts_share_one_limit(points, monkeypatch, capsys, sample, count, notice):
    monkeypatch.setattr("failsim.harness.crashes.MAX_POINTS", 4)
    assert len({get_name(sim) for sim in points(COUNT, sample=sample)}) == count
    assert ("a sample of 4 of the 9 second crashes" in capsys.readouterr().err) is notice


@pytest.mark.parametrize("options", [{"recovery": True}, {"recovery": None, "only": (1, 1)}], ids=str)
def test_a_second_crash_needs_a_time(points, options):
    with pytest.raises(failsim.SimulationError, match="recovery='5s'"):
        points("", **options)


@pytest.mark.slow
def test_a_read_only_file_loses_data_too(points):
    text = "time.sleep(50); append('a'); os.chmod(Q / 'a', 0o444); append('b')"
    assert set(map(list_written, points(text))) == {"", "a", "b", "ab"}
