"""A scenario with `for_each:` stands for one test of each subject, and a table supplies its limits."""

import pytest
from click.testing import CliRunner

import failsim
from failsim.cli import main
from failsim.scenario.suite.records import list_losses
from failsim.scenario.suite.table import Table
from tests.scenario.records import list_records
from tests.support.runs import run_once

CLUSTER = r"""cluster:
  release: 2022
  nodes: [N1, N2, N3]
  groups:
    Shop:
      preferred_owners: [N1, N2]
      properties: {FailoverThreshold: 3, FailoverPeriod: 6, AntiAffinityClassNames: [A]}
      resources:
        Disk: {type: Physical Disk}
        Web: {depends_on: [Disk], checkpoints: ['SOFTWARE\Shop']}
    "Bob's [EU]": {resources: {Relay: {}}}
"""
MOVE = """scenario: <role> moves
cluster: cluster.yaml
table: roles.csv
for_each: role
steps:
  - for_each: other-node
    steps: [do: Move-ClusterGroup <role> -Node <node>]
  - {wait: 1s, only_if: key}
expect: {roles: {<role>: {max_downtime: <limit>}}}
"""
HEADER = "role,kind,item,value\n"


@pytest.fixture
def load(tmp_path):
    def load(text=MOVE, table=HEADER, encoding="utf-8", name="move.yaml"):
        (tmp_path / "cluster.yaml").write_text(CLUSTER, encoding="utf-8")
        (tmp_path / "roles.csv").write_text(table, encoding=encoding)
        (tmp_path / "move.yaml").write_text(text, encoding="utf-8")
        return {each.variant: each for each in failsim.variants(f"{tmp_path}/{name}")}

    return load


def test_each_role_gets_its_own_steps_and_limit(load):
    tests = load(table=HEADER + "Shop,test,move,1s\n")
    assert {name: (each.title, len(each.steps), run_once(each).passed) for name, each in tests.items()} == {
        "shop": ("Shop moves", 3, False),
        "bob-s-eu": ("Bob's [EU] moves", 2, True),
    }


def test_one_test_can_be_selected_and_replayed(load):
    (test,) = load(name="move.yaml::shop").values()
    assert failsim.replay(run_once(test).replay).history == run_once(test).history


def test_a_matrix_multiplies_the_tests(load):
    assert list(load(MOVE + "matrix: {release: [2016, 2022]}\nonly_if: key\n")) == ["shop-2016", "shop-2022"]


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16", "cp1252"])
def test_a_spreadsheet_can_save_the_table(load, encoding):
    tests = load(
        table="Role;Kind;Item;Value\r\nShop;fails;move;quorum;caf\xe9\r\nBob's [EU];test;*;skip\r\n", encoding=encoding
    )
    assert [(name, each.known_failures) for name, each in tests.items()] == [("shop", ("quorum",))]


@pytest.mark.parametrize("command", ["run", "check", "report --form junit"])
@pytest.mark.parametrize(("known", "code"), [("roles: Shop", 0), ("quorum", 1)])
def test_only_a_listed_failure_is_expected(load, tmp_path, monkeypatch, command, known, code):
    load(table=f"{HEADER}Shop,test,move,1s\nShop,fails,move,{known}\n")
    monkeypatch.chdir(tmp_path)
    assert CliRunner().invoke(main, [*command.split(), "move.yaml::shop"], catch_exceptions=False).exit_code == code


@pytest.mark.parametrize(("recorded", "advice"), [(1, "RestartDelay of Web from 9000 ms back to 1 ms"), (9000, "")])
def test_the_next_step_restores_only_what_has_changed(load, tmp_path, recorded, advice):
    text = MOVE.partition("steps:")[0] + "steps: [{fault: fail, resource: <service>}]\n" + MOVE.splitlines()[-1]
    load(text, f"{HEADER},test,configuration,skip\nShop,test,move,9s\nShop,policy,RestartDelay of Web,{recorded}\n")
    (tmp_path / "cluster.yaml").write_text(CLUSTER.replace("Web: {", "Web: {RestartDelay: 9000, "), encoding="utf-8")
    result = run_once(f"{tmp_path}/move.yaml::shop")
    assert (result.passed, result.diagnosis.fixes) == (False, (f"change {advice}",) if advice else ())


def test_a_listed_test_that_no_longer_fits_fails(load):
    assert load(MOVE + "only_if: four-owners\n") == {}
    (test,) = load(MOVE + "only_if: four-owners\n", HEADER + "Shop,test,move,1min\n").values()
    assert "needs 4 possible owners" in run_once(test).reasons[0]


@pytest.mark.parametrize(
    ("text", "table", "message"),
    [
        (MOVE.replace("each: role", "each: rol"), HEADER, "move.yaml:4:11: unknown list 'rol'; did you mean 'role'"),
        (MOVE.replace("if: key", "if: not kee"), HEADER, "unknown condition 'kee'"),
        (MOVE.replace("for_each: role\n", ""), HEADER, "'table' needs 'for_each'"),
        (MOVE.replace("roles.csv", "role.csv"), HEADER, "file not found"),
        (MOVE, "", "the header is missing"),
        (MOVE, HEADER + "Shop,test,move,soon\n", "roles.csv:2:1: invalid value 'soon'"),
        (MOVE, HEADER + "Shop,default,max_downtime,1s\n", "unknown default"),
        (MOVE, HEADER + "Shop,tests,move,1s\n", "unknown kind 'tests'"),
        (MOVE, HEADER + "Shop,test,move,1s\nShop,test,move,2s\n", "roles.csv:3:1: 'move' has two rows"),
    ],
)
def test_a_mistake_has_a_location(load, text, table, message):
    with pytest.raises(failsim.ScenarioError) as error:
        load(text, table)
    assert message in str(error.value)


@pytest.mark.parametrize(
    ("old", "new", "loss"),
    [
        ("depends_on: [Disk], ", "", "Web no longer depends on Disk"),
        ("Threshold: 3", "Threshold: 1", "FailoverThreshold was 3, and is now 1"),
        ("FailoverThreshold: 3, ", "", "FailoverThreshold was 3, and is now 2 (the default)"),
        ("Threshold: 3", "Threshold: 4294967295", "FailoverThreshold was 3, and is now 2 (the default)"),
        ("Period: 6", "Period: 24", "FailoverPeriod was 6 (the default), and is now 24"),
        ("Names: [A]", "Names: [B]", "AntiAffinityClassNames was A, and is now B"),
        (
            "Disk}",
            "Disk, possible_owners: [N1, N2]}",
            "the possible owners were N1, N2, N3, and are now N1, N2 (limited by the possible owners of Disk)",
        ),
        ("Web: {", "Web: {RestartAction: 1, ", "RestartAction of Web was 2 (the default), and is now 1"),
        ("Threshold: 3", "Threshold: 5", None),
        ("FailoverPeriod: 6, ", "", None),
        ("Names: [A]", "Names: [B, a]", None),
        ("Web: {", "Web: {RestartAction: 2, ", None),
        ("owners: [N1, N2]", "owners: [N2, N1]", None),
        ("N3", "N4", None),
        ("        Disk:", "        Log: {RestartAction: 1}\n        Disk:", None),
    ],
)
def test_only_a_loss_differs_from_the_records(old, new, loss):
    table = Table("roles.csv")
    for row in list_records(failsim.loads(CLUSTER).cluster, "Shop"):
        table.add(row)
    changed = failsim.loads(CLUSTER.replace(old, new)).cluster
    assert list(list_losses(changed, "Shop", table)) == ([loss] if loss else [])


def test_a_dependency_that_changes_from_or_to_and_says_so():
    text = CLUSTER.replace("        Disk:", "        Log: {}\n        Disk:")
    table = Table("roles.csv")
    for row in list_records(failsim.loads(text.replace("[Disk]", "[[Disk, Log]]")).cluster, "Shop"):
        table.add(row)
    changed = failsim.loads(text.replace("[Disk]", "[Disk, Log]")).cluster
    assert list(list_losses(changed, "Shop", table)) == ["Web no longer depends on Disk or Log (now: Disk AND Log)"]


def test_the_title_of_a_test_that_no_longer_applies_claims_no_result(load):
    test = load(MOVE + "only_if: key\n", HEADER + "Bob's [EU],test,move,1s\n")["bob-s-eu"]
    assert (test.title, run_once(test).passed) == ("Prerequisites of the test 'move' for Bob's [EU]", False)


def test_a_run_can_take_the_longest_times():
    text = CLUSTER + "  timing: {resource_online: {between: [1s, 9s]}}\nsteps: [do: Move-ClusterGroup Shop -Node N2]\n"
    shortest, longest = (run_once(failsim.loads(text + more)) for more in ("", "durations: longest\n"))
    assert longest.availability.roles["Shop"].downtime - shortest.availability.roles["Shop"].downtime == 16_000_000
    assert failsim.replay(longest.replay).history == longest.history
