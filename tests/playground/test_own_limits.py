"""A download passes in every timing, and fails for each outage if the role's start takes a minute longer."""

import pytest

import failsim
from failsim.history.events import Checked
from tests.playground.own_player import Player
from tests.support.click_runner import call
from tests.support.runs import run_once

ROLE = "    NAME: {owner: A, resources: {NAME Service: {timing: {resource_online: {between: [5s, 150s]}}}}}\n"
CRASH, BOOT = {"do": "crash", "node": "A"}, {"do": "boot", "node": "A"}
STOP, START = {"do": "stop", "role": "Shop"}, {"do": "start", "role": "Shop"}


def download(folder, actions, roles=("Shop",)):
    groups = "".join(ROLE.replace("NAME", name) for name in roles)
    (folder / "shop.yaml").write_text(f"cluster:\n  release: 2022\n  nodes: [A, B, C]\n  groups:\n{groups}", "utf-8")
    player = Player(folder / "shop.yaml")
    player.actions = actions
    return player.download()


@pytest.mark.slow
@pytest.mark.parametrize(
    ("actions", "roles", "late_steps"),
    [
        pytest.param([CRASH, BOOT, STOP, START], ["Shop"], 2, id="a long wait"),
        pytest.param([CRASH, STOP], ["Shop"], 1, id="offline at the end"),
        pytest.param([{"do": "fail", "resource": "Shop Service"}], ["Shop"], 1, id="a failed service"),
        pytest.param([CRASH], ["Shop", "Mail", "Print"], 0, id="many roles"),
    ],
)
def test_a_download_passes_in_ci_and_notices_a_slower_start(tmp_path, actions, roles, late_steps):
    path = download(tmp_path, actions, roles)
    done = call("check", "--strict", "--jobs", "1", path)
    assert done.exit_code == 0, done.output

    # Without a longer timeout, the start would fail instead of being late.
    cluster = tmp_path / "shop.yaml"
    slower = "[65s, 210s]}}, properties: {PendingTimeout: 600000}"
    cluster.write_text(cluster.read_text("utf-8").replace("[5s, 150s]}}", slower, 1), "utf-8")
    result = run_once(path)
    assert result.passed is False
    assert all("Shop" in line for line in result.failures)
    assert sum(isinstance(each, Checked) and bool(each.unmet) for each in result.history) == late_steps


def test_a_download_says_what_was_played(tmp_path):
    path = download(tmp_path, [STOP, START])
    assert path.name == "shop-stop-shop-start-shop.yaml"
    assert failsim.load(path).title == "shop: stop Shop, start Shop"
    assert failsim.load(path).check_timings
    assert "at: 13min 1s\n" in path.read_text("utf-8")


@pytest.mark.long
@pytest.mark.slow
def test_a_download_with_too_many_timings_passes_in_ci_and_notices_a_slower_start(tmp_path):
    cluster = tmp_path / "sql.yaml"
    text = """
cluster:
  release: 2022
  nodes: [A, B, C]
  storage: {SAN: {holds: [Data, Logs, Temp, Backup]}}
  sql_server: {version: 2019, instance: SALES, network_name: SALES, disks: [Data, Logs, Temp, Backup]}
  groups: {SQL Server (SALES): {resources: {SQL Server (SALES): {timing: {resource_online: {between: [15s, 45s]}}}}}}
"""
    cluster.write_text(text, "utf-8")
    player = Player(cluster)
    for verb, change in ("unplug", "unavailable"), ("reconnect", "available again"):
        assert player.do(verb, storage="SAN")["frames"][-1]["sentence"].startswith(f"The storage SAN became {change}.")
    player.do("start", role="SQL Server (SALES)")
    path = player.download()
    assert not failsim.load(path).check_timings

    for longest, exit_code in ("45s", 0), ("40s", 0), ("105s", 1):
        cluster.write_text(text.replace("45s", longest), "utf-8")
        done = call("report", "--form", "junit", "--check", "--strict", "--out", tmp_path / "reports", path)
        assert done.exit_code == exit_code, done.output
        assert exit_code or "Only one timing was tried, because" in done.output
