"""If a probe of the picture fails, `check` needs no search. Members that need every timing search on first use."""

import json

import pytest

import failsim
from failsim.explore.reruns import sequence
from tests.support.builder import do, fault, nodes
from tests.support.click_runner import call

SHOP = nodes("A", "B", release=2022).checkpoint("Shop", "Till", r"SOFTWARE\Shop", Port=80)
EDIT = do(r"Set-ItemProperty HKLM:\SOFTWARE\Shop Port 81", at={"between": ["1s", "100s"]}, on="A", as_="edit")
STOP, START = do("Stop-ClusterGroup Shop", at="20s"), do("Start-ClusterGroup Shop", at="50s")
RESTART = SHOP.steps(EDIT, STOP, START).expect(changes="survive")
LOST = "is lost if it is set from when Till goes offline (21 s to 40 s)"


@pytest.fixture
def searches(monkeypatch):
    """The result of each search."""
    found, search = [], sequence.check

    def record(*arguments, **options):
        found.append(search(*arguments, **options))
        return found[-1]

    monkeypatch.setattr(sequence, "check", record)
    return found


@pytest.fixture
def check(tmp_path):
    def run(scenario, *options):
        (file := tmp_path / "restart.yaml").write_text(scenario.to_yaml(), encoding="utf-8")
        return call("check", str(file), *options)

    return run


@pytest.mark.parametrize("strict", [False, True])
def test_the_verdict_and_the_picture_need_no_search(searches, strict):
    checked = failsim.check(RESTART, strict=strict)
    assert checked.passed is False
    assert LOST in checked.picture.window
    assert "FAIL" in repr(checked)
    assert "LOST" in checked._repr_html_()
    assert searches == []


@pytest.mark.parametrize("options", [(), ("--budget", "1")])
def test_the_command_needs_no_search_and_no_budget(searches, check, options):
    result = check(RESTART, *options)
    assert (result.exit_code, searches) == (1, [])
    assert "Till goes offline             21 s      40 s    offline    LOST" in result.output
    assert "Kept phases were sampled." in result.output
    assert LOST in result.output.splitlines()[-1]


def test_other_members_share_one_whole_search(searches):
    checked = failsim.check(RESTART)
    assert checked.complete
    whole = failsim.check(RESTART.having(expected_failure="so that it is searched at once"))
    assert set(checked.writes["edit"].fates) == {"kept", "lost"}
    assert checked.counterexample == checked.writes["edit"].fates["lost"].replay
    assert failsim.replay(checked.counterexample, RESTART.load()).writes["edit"].fate == "lost"
    assert (checked.schedules, checked.failures, checked.picture) == (whole.schedules, whole.failures, whole.picture)
    assert len(searches) == 2


def test_the_json_has_the_whole_search(searches, check, tmp_path):
    document = json.loads(check(RESTART, "--json").stdout)
    (whole,) = searches
    assert (document["complete"], document["schedules"]) == (True, whole.schedules)

    lazy = json.loads(json.dumps(failsim.check(tmp_path / "restart.yaml").to_json()))
    assert all(lazy[key] == document[key] for key in ("writes", "complete", "counterexample", "schedules", "picture"))


@pytest.mark.parametrize(
    "scenario",
    [
        RESTART.having(expected_failure="the edit is not yet moved"),
        SHOP.steps(EDIT, STOP, START).expect(writes={"edit": ["kept", "lost"]}),
        SHOP.steps(EDIT).having(may=[fault("crash", "A")], tolerate="1s").expect(writes={"edit": ["kept", "rejected"]}),
    ],
    ids=["an expected failure", "an expected loss", "a tolerated loss"],
)
def test_an_accepted_loss_does_not_stop_the_search(searches, check, scenario):
    assert check(scenario).exit_code == 0
    assert searches[0].complete
    assert "lost" in searches[0].writes["edit"].fates


@pytest.mark.slow
def test_with_unknown_checkpoints_the_picture_says_what_it_assumes(searches):
    key = r"HKLM:\SOFTWARE\Microsoft\Microsoft SQL Server\MSSQL16.PROD\CPE"
    sql = nodes("A", "B", release=2022, sql_server={"version": 2022, "instance": "PROD", "network_name": "SQLPROD"})
    sql = sql.steps(
        {**EDIT, "do": f'Set-ItemProperty "{key}" EnableErrorReporting 0'},
        do('Stop-ClusterGroup "SQL Server (PROD)"', at="20s"),
        do('Start-ClusterGroup "SQL Server (PROD)"', at="50s"),
    )
    checked = failsim.check(sql.expect(changes="survive"))
    assert (checked.passed, searches) == (False, [])
    assert "from when SQL Server (PROD) goes offline" in checked.picture.window
    assert checked.picture.note.endswith(
        "The picture assumes that SQL Server (PROD) holds the checkpoints and the key CPE is checkpointed."
    )
