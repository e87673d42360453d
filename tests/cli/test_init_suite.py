"""`failsim init --suite` writes tests that pass, and that fail when the cluster file gets worse."""

from __future__ import annotations

import json
import shlex
import shutil
from collections.abc import Callable
from pathlib import Path
from unittest.mock import Mock

import pytest
from click.testing import CliRunner, Result

import failsim
from failsim.cli import main
from failsim.cli.init import _configure_pytest
from failsim.files.path_patterns import to_relative
from failsim.gate import suite_update
from failsim.scenario.editor_schema import schema
from tests.library import ROOT
from tests.support.runs import run_once

SERVICE = r"--service Orders --checkpoint 'SOFTWARE\Contoso'"
TWO_NODES = f"--nodes A,B --release 2022 --witness disk {SERVICE}"
CLUSTER = r"""cluster:
  release: 2022
  nodes: [NODE1, NODE2]
  quorum: NodeAndDiskMajority
  groups:
    Shop: {resources: {Web: {checkpoints: ['SOFTWARE\Shop']}}}
    Mail: {resources: {Relay: {}}}
"""

TABLE = Path("scenarios", "roles.csv")

pytestmark = pytest.mark.usefixtures("pytester")  # an empty current folder


def init(options: str) -> Result:
    return CliRunner().invoke(main, ["init", *shlex.split(options)], catch_exceptions=False)


def list_failing(pattern: str = "*") -> dict[str, str]:
    """The first reason of each test that does not pass, by `FILE::NAME` without the folder and extension."""
    scenarios = failsim.find_scenarios(f"scenarios/{pattern}.yaml")
    results = {each.file[len("scenarios/") :].replace(".yaml", ""): run_once(each).as_strict() for each in scenarios}
    return {name: result.reasons[0] for name, result in results.items() if not result.passed}


def read_rows() -> list[str]:
    return TABLE.read_text(encoding="utf-8-sig").splitlines()


def write_cluster(text: str) -> None:
    Path("cluster.yaml").write_text(text, encoding="utf-8")


@pytest.mark.slow
def test_the_suite_passes_until_the_cluster_gets_worse(pytester: pytest.Pytester) -> None:
    write_cluster(CLUSTER)
    assert init("--suite --no-check").exit_code == 0
    assert not any("NODE" in path.read_text(encoding="utf-8") for path in Path("scenarios").glob("*.yaml"))

    write_cluster(CLUSTER.replace("NODE1, NODE2", "NODE2, NODE3, NODE1") + "    New: {resources: {App: {}}}\n")
    assert pytester.runpytest("-ofailsim_check=false").ret == pytest.ExitCode.OK
    assert "scenarios/crash.yaml::new" in [each.file for each in failsim.variants("scenarios/crash.yaml")]

    for old, new, test, cause in [
        ("NodeAndDiskMajority", "NodeMajority", "lost-witness::cluster", "needs a witness"),
        (r"['SOFTWARE\Shop']", "[]", "edit::shop", "needs a checkpoint"),
        (r"['SOFTWARE\Shop']", "[]", "configuration::shop", r"no longer has the checkpoint SOFTWARE\Shop"),
        ("Web: {", "Web: {RestartAction: 0, ", "configuration::shop", "RestartAction of Web was 2"),
        ("Shop: {", "Shop: {FailoverThreshold: 0, ", "cannot-start::shop-web", "Shop"),
        ("Relay: {", "Relay: {timing: {resource_online: 10s}", "move::mail", "no outage longer than"),
        ("Mail:", "Post:", "configuration::mail", "the role Mail is missing"),
    ]:
        write_cluster(CLUSTER.replace(old, new))
        assert cause in list_failing(test.partition("::")[0])[test], new


def with_sites(sites: str) -> str:
    share = r"{model: NodeAndFileShareMajority, witness: \\FILES\Witness}"
    return CLUSTER.replace("nodes: [NODE1, NODE2]", f"sites: {{{sites}}}").replace("NodeAndDiskMajority", share)


@pytest.mark.slow
def test_a_witness_that_moves_into_a_site_with_nodes_is_a_loss(choose_tests: Callable[..., None]) -> None:
    choose_tests()
    write_cluster(with_sites("East: [NODE1], West: [NODE2], Third: [witness]"))
    assert init("--suite --role Mail").exit_code == 0
    write_cluster(with_sites("East: [NODE1], West: [NODE2], Fourth: [witness]"))
    assert not list_failing("configuration")
    write_cluster(with_sites("East: [NODE1, witness], West: [NODE2]"))
    assert "the witness now shares a site with NODE1" in list_failing("configuration")["configuration::cluster"]


@pytest.mark.slow
def test_the_site_of_the_witness_is_guarded_without_site_awareness(choose_tests: Callable[..., None]) -> None:
    choose_tests()
    write_cluster(with_sites("East: [NODE1], West: [NODE2], Third: [witness]") + "  site_aware: false\n")
    assert init("--suite --role Mail").exit_code == 0
    write_cluster(with_sites("East: [NODE1, witness], West: [NODE2]") + "  site_aware: false\n")
    assert "the witness now shares a site with NODE1" in list_failing("configuration")["configuration::cluster"]

    TABLE.write_bytes(TABLE.read_bytes().replace(b"no node", b"none"))  # as 0.8.0 recorded this very cluster
    assert not list_failing("configuration")


@pytest.mark.slow
def test_a_suite_follows_the_nodes_of_each_network() -> None:
    cluster = with_sites("East: [NODE1], West: [NODE2]")
    write_cluster(cluster + "  networks: {One: {role: mixed}, Two: {role: mixed}}\n")
    assert init("--suite --role Mail").exit_code == 0
    assert any(row.startswith("Mail,outage,unplug,") for row in read_rows())
    assert not list_failing("unplug")

    write_cluster(cluster + "  networks: {One: {role: mixed, nodes: [East]}, Two: {role: mixed, nodes: [West]}}\n")
    assert "on One were NODE1, NODE2, and are now NODE1" in list_failing("configuration")["configuration::cluster"]
    assert "redundant-heartbeats::one" in list_failing("redundant-heartbeats")

    TABLE.write_text("\n".join(row for row in read_rows() if "nodes on" not in row), encoding="utf-8")
    TABLE.write_text("\n".join(row for row in read_rows() if "redundant-" not in row), encoding="utf-8")
    assert not list_failing()


@pytest.mark.long
@pytest.mark.slow
def test_the_cable_tests_pass_for_an_owner_in_either_subnet() -> None:
    write_cluster(
        with_sites("East: [NODE1], West: [NODE2]").partition("  groups:")[0]
        + "  networks:\n"
        + "    One: {role: mixed, subnet: 10.0.1.0/24, nodes: [East]}\n"
        + "    Two: {role: mixed, subnet: 10.0.2.0/24, nodes: [West]}\n"
        + "  roles: {Gate: {service: GateSvc, address: [10.0.1.5, 10.0.2.5]}}\n"
    )
    assert "can fail" not in init("--suite").output
    assert not list_failing()


@pytest.mark.slow
def test_renaming_the_site_of_the_witness_is_no_loss(choose_tests: Callable[..., None]) -> None:
    choose_tests()
    write_cluster(with_sites("East: [NODE1, witness], West: [NODE2]"))
    assert init("--suite --role Mail").exit_code == 0
    write_cluster(with_sites("London: [NODE1, witness], West: [NODE2]"))
    assert "the witness now" not in str(list_failing("configuration"))
    write_cluster(with_sites("West: [NODE1], East: [NODE2, witness]"))
    assert "the witness now shares a site with NODE2" in list_failing("configuration")["configuration::cluster"]


@pytest.mark.slow
def test_a_second_run_adds_what_is_missing_and_keeps_every_edit(choose_tests: Callable[..., None]) -> None:
    choose_tests("crash", "retry", "move", "dependencies")
    write_cluster(CLUSTER)
    init("--suite")
    before = {path: path.read_bytes() for path in Path("scenarios").iterdir()}
    assert "differs" not in init("--suite").output
    assert {path: path.read_bytes() for path in Path("scenarios").iterdir()} == before

    rows = ["Shop,outage,crash,5min,agreed" if row.startswith("Shop,outage,crash") else row for row in read_rows()]
    TABLE.write_text("\n".join(rows), encoding="utf-8")
    Path("scenarios", "retry.yaml").unlink()
    Path("scenarios", "move.yaml").write_bytes(edited := before[Path("scenarios", "move.yaml")] + b"# mine\n")
    weaker = CLUSTER.replace(r"checkpoints: ['SOFTWARE\Shop']", "RestartAction: 1")
    write_cluster(weaker + "    New: {resources: {Disk: {type: Physical Disk}, App: {depends_on: [Disk]}}}\n")

    output = init("--suite").stdout
    assert [row for row in read_rows() if row in rows] == rows
    assert "New,dependency,App,Disk," in read_rows()
    assert Path("scenarios", "dependencies.yaml").exists()
    assert (Path("scenarios", "retry.yaml").exists(), Path("scenarios", "move.yaml").read_bytes()) == (False, edited)
    for text in (
        "no longer has the checkpoint",
        "RestartAction of Web was 2 (the default), and is now 1",
        "failsim init cluster.yaml --suite --accept",
    ):
        assert text in output
    assert "configuration::shop" in list_failing("configuration")


@pytest.mark.long
@pytest.mark.slow
def test_a_role_that_cannot_move_fails_and_a_second_role_can_be_added() -> None:
    write_cluster(CLUSTER.replace("Relay: {", "Relay: {possible_owners: [NODE1]"))
    assert init("--suite --resource web").exit_code == 0
    assert [each.variant for each in failsim.variants("scenarios/crash.yaml")] == ["shop"]
    result = init("--suite --role Mail --verbose")
    assert "no other node can take over: Mail" in result.stdout
    assert result.stdout.count("Mail can fail to stay online or to recover (tests: cannot-start, crash,") == 1
    assert result.stdout.count("Mail cannot fail over as expected: NODE2 is not a possible owner") == 1


@pytest.mark.sampled(first=2, one_in=2)
@pytest.mark.slow
@pytest.mark.parametrize(
    "options",
    [
        f"--nodes A,B --release 2003 {SERVICE}",
        f"--nodes A,B,C --release '2008 R2' --owner C {SERVICE}",
        f"--site East=A,B --site West=C,D --release 2025 --witness cloud {SERVICE}",
        r"--nodes A,B --sql-server 2019 --instance PROD --network-name V --witness '\\FILES\W'",
        "--nodes A,B,C --release 2022 --sql-server 2022 --availability-group Sales",
        r"""--nodes 1,no --service 'a$b' --role "Bob's: EU" --resource 'x #1' --checkpoint 'SOFTWARE\A, $B'""",
        "collected",
        "--nodes A,B --service Web --role 'Serveur d\u2019impression' --checkpoint 'SOFTWARE\\Acme [x64]'",
    ],
)
def test_other_clusters_pass(options: str) -> None:
    shutil.copytree(ROOT / "scenarios" / "made-up-cluster", "collected")
    assert init(f"--suite {options}").exit_code == 0
    assert failsim.variants("scenarios/move.yaml")
    assert list_failing() == {}


@pytest.mark.slow
def test_a_weak_design_has_expected_failures(pytester: pytest.Pytester) -> None:
    result = init("--suite --nodes A,B --witness none --service Orders --no-checkpoints")
    assert result.stdout.count("The cluster can lose quorum") == result.stdout.count("has no witness") == 1
    assert result.stdout.count("RetryPeriodOnFailure") == result.stdout.count("Windows default") == 1
    assert {row.split(",")[2] for row in read_rows() if ",fails," in row} == {"crash", "passive-crash"}
    assert list(list_failing()) == ["passive-crash::cluster"]  # the other fails only with another timing
    assert pytester.runpytest().parseoutcomes()["xfailed"] == 2  # the new settings check every timing


@pytest.mark.slow
def test_a_warning_about_the_cluster_fails_one_test() -> None:
    write_cluster(CLUSTER)
    init("--suite --no-check")
    write_cluster(CLUSTER.replace("Relay: {", "Relay: {parameters: {MoveTypeThreshold: 1000}"))
    (reason,) = list_failing().values()
    assert "(warning ignored-setting)" in reason
    assert reason in init("--suite --accept --no-check").stdout.partition("The suite still fails")[2]
    assert not any(",fails," in row for row in read_rows())


@pytest.mark.slow
def test_a_new_role_gets_tests_that_fitted_no_earlier_role_and_a_lost_file_fails(
    choose_tests: Callable[..., None],
) -> None:
    choose_tests("crash", "storage-cable")
    write_cluster(CLUSTER)
    init("--suite")
    write_cluster(CLUSTER + "    New: {resources: {Disk: {type: Physical Disk}, App: {}}}\n")
    assert [each.variant for each in failsim.variants("scenarios/storage-cable.yaml")] == ["new-disk"]
    Path("scenarios", "crash.yaml").rename(Path("scenarios", "power.yaml"))
    assert "there is no crash.yaml" in list_failing("configuration")["configuration::cluster"]


@pytest.mark.slow
def test_an_existing_scenario_is_kept() -> None:
    mine = Path("scenarios", "patch-night.yaml")
    mine.parent.mkdir()
    mine.write_bytes(b"mine")
    assert "patch-night.yaml is unchanged" in init(f"--suite {TWO_NODES}").stdout
    assert mine.read_bytes() == b"mine"


@pytest.mark.slow
def test_a_late_error_leaves_only_the_cluster_file() -> None:
    Path("pytest.ini").mkdir()
    result = init("--suite --nodes A,B --service Orders --no-checkpoints")
    assert (result.exit_code, list(filter(Path.is_file, Path().rglob("*")))) == (2, [Path("cluster.yaml")])
    assert result.stderr.startswith("Wrote cluster.yaml\npytest.ini: cannot be written: it is a folder")


def test_an_interruption_keeps_only_the_existing_files(monkeypatch: pytest.MonkeyPatch) -> None:
    init(TWO_NODES)
    Path("scenarios").mkdir()
    before = set(Path().rglob("*"))
    monkeypatch.setattr(suite_update.SuiteUpdate, "add_test", Mock(side_effect=[None, KeyboardInterrupt]))
    assert init("--suite").exit_code == 130
    assert set(Path().rglob("*")) == before


def test_init_counts_its_tests_and_sets_up_the_ci_command(choose_tests, monkeypatch: pytest.MonkeyPatch) -> None:
    choose_tests("move")
    monkeypatch.setattr("failsim.report.console.progress.LOG_INTERVAL", 0)
    result = init(f"--suite {TWO_NODES}")
    assert "Simulating 3 tests" in result.stdout
    assert "2 of 3 tests after" in result.stderr
    assert result.stdout.endswith("  failsim report scenarios\n")
    assert Path("pytest.ini").read_bytes().endswith(b"failsim_scenarios = scenarios\n")


def test_a_budget_requires_a_check() -> None:
    result = init(f"--suite --no-check --budget 100 {TWO_NODES}")
    assert (result.exit_code, "remove it or --no-check" in result.stderr) == (2, True)


@pytest.mark.slow
def test_an_existing_pytest_configuration_is_not_hidden(choose_tests: Callable[..., None]) -> None:
    choose_tests("move")
    Path("pyproject.toml").write_bytes(b"[tool.pytest.ini_options]\n")
    init("--nodes A,B --service Orders --no-checkpoints")
    assert "pyproject.toml is unchanged" in init("--suite").stdout
    assert not Path("pytest.ini").exists()


@pytest.mark.parametrize("option", ["--witness tape", "--site East", "--release 1999", "--nodes A", "--from a.ps1"])
def test_a_bad_option_writes_nothing(option: str) -> None:
    assert (init(f"--suite {TWO_NODES} {option}").exit_code, list(Path().iterdir())) == (2, [])


@pytest.mark.long
@pytest.mark.slow
def test_a_default_release_and_witness_are_stated() -> None:
    assert "Assumed" not in init(f"stated.yaml {TWO_NODES}").output
    created = init(f"--nodes A,B {SERVICE}")
    reviewed = CliRunner().invoke(main, ["survive", "cluster.yaml", "--no-suggest", "--jobs", "1", "--verbose"])
    for result in (created, reviewed):
        assumed = " ".join(result.stdout.partition("Assumed:")[2].split())
        assert "Windows Server 2012 R2" in assumed
        assert "has a witness (NodeAndDiskMajority)" in assumed


@pytest.mark.slow
def test_failback_and_anti_affinity_are_tested() -> None:
    window = "AutoFailbackType: 1, FailbackWindowStart: 1, FailbackWindowEnd: 4, preferred_owners: [NODE1], "
    tuned = CLUSTER.replace("NODE2]", "NODE2, NODE3]").replace(
        "Shop: {", f"Shop: {{AntiAffinityClassNames: A, {window}"
    )
    write_cluster(tuned := tuned.replace("Mail: {", "Mail: {owner: NODE2, AntiAffinityClassNames: A, "))
    assert "can fail" not in init("--suite").output
    assert not any(",fails," in row for row in read_rows())
    assert [each.variant for each in failsim.variants("scenarios/anti-affinity.yaml")] == ["shop", "mail"]
    (failback,) = failsim.variants("scenarios/failback.yaml")
    assert run_once(failback).ended_at > 25 * 3_600_000_000  # the next window opens at 01:00

    write_cluster(tuned.replace("FailbackWindowStart: 1, FailbackWindowEnd: 4, ", ""))
    assert "FailbackWindowStart was 1, and is now not set" in list_failing("configuration")["configuration::shop"]
    write_cluster(tuned.replace("NODE2, AntiAffinityClassNames: A", "NODE2"))
    assert "the same AntiAffinityClassNames" in list_failing("anti-affinity")["anti-affinity::shop"]


@pytest.mark.parametrize("options", ["", "conf/cluster.yaml", pytest.param("--suite", marks=pytest.mark.slow)])
def test_the_cluster_file_names_the_one_schema(options: str) -> None:
    Path("conf").mkdir()
    assert init(f"{options} {TWO_NODES}").exit_code == 0
    (schema_file,) = Path().rglob("*.json")
    assert json.loads(schema_file.read_bytes()) == schema()
    for path in Path().rglob("cluster.yaml"):
        comment, _, name = path.read_text(encoding="utf-8").splitlines()[0].partition("=")
        assert comment == "# yaml-language-server: $schema"
        assert (path.parent / name).samefile(schema_file)


def test_an_existing_schema_is_kept_and_reported_if_it_differs() -> None:
    init(TWO_NODES)
    assert "schema" not in init(f"second.yaml {TWO_NODES}").output
    Path("failsim.schema.json").write_text("{}", encoding="utf-8")
    assert "failsim schema > failsim.schema.json" in init(f"third.yaml {TWO_NODES}").output
    assert Path("failsim.schema.json").read_text(encoding="utf-8") == "{}"


def test_a_cluster_on_another_drive_is_named_by_its_full_path(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("os.path.relpath", Mock(side_effect=ValueError("path is on mount 'C:'")))
    relative = to_relative("cluster.yaml", "scenarios")
    monkeypatch.undo()
    assert Path(relative).is_absolute()


@pytest.mark.slow
def test_a_service_that_no_longer_fails_over_is_not_called_missing(choose_tests: Callable[..., None]) -> None:
    choose_tests("cannot-start")
    write_cluster(CLUSTER.replace("Relay: {}", "Relay: {}, Queue: {}"))
    assert init("--suite").exit_code == 0
    for queue, needed in ((", Queue: {RestartAction: 0}", "a RestartAction of 2 for Queue"), ("", "the service Queue")):
        write_cluster(CLUSTER.replace("Relay: {}", "Relay: {}" + queue))
        (reason,) = list_failing("cannot-start").values()
        assert f"this test needs {needed}, which Mail had" in reason


@pytest.mark.slow
def test_an_asynchronous_site_is_one_weakness_and_no_target_of_a_move(choose_tests) -> None:
    choose_tests("move", "double-crash")
    write_cluster("""\
cluster:
  release: 2022
  nodes: [A, B, C, D, E]
  sites: {East: [A, B], West: [C, D, E]}
  storage: {SAN: {holds: [Data], sites: [East, West], replication: asynchronous}}
  roles: {App: {service: Web, disks: [Data]}}
""")
    output = init("--suite").stdout
    assert output.count("asynchronous copy") == output.count("App cannot start where storage SAN is") == 1
    assert not [row for row in read_rows() if ",fails,move" in row]


STRETCHED = """\
cluster:
  release: 2022
  nodes: [A, B, C, D]
  sites: {East: [A, B], West: [C, D]}
  site_aware: false
  quorum: {model: CloudWitness}
  storage: {SAN: {sites: [East, West], replication: asynchronous}}
  roles:
    Volume: {type: Cluster Shared Volume, storage: SAN}
    Guest: {type: Virtual Machine, storage: Volume}
"""


@pytest.mark.slow
def test_only_a_live_migration_avoids_an_asynchronous_site(choose_tests) -> None:
    choose_tests("move")
    write_cluster(STRETCHED.replace("{East: [A, B], West: [C, D]}", "{East: [A], West: [B, C, D]}"))
    assert "No move is tested, because no other node can take over: Guest\n" in init("--suite").stdout
    assert [row for row in read_rows() if row.startswith("Volume,outage,move")]
    assert not [row for row in read_rows() if ",fails,move" in row]


@pytest.mark.slow
def test_a_weakness_is_explained_by_a_run_in_which_a_role_fails(choose_tests) -> None:
    choose_tests("patch-night")
    apart = "storage: Volume, properties: {AntiAffinityClassNames: [Apart]}}"
    write_cluster(STRETCHED.replace("storage: Volume}", f"{apart}\n    Rival: {{type: Virtual Machine, {apart}"))
    assert "only an asynchronous copy in West (test: patch-night)" in init("--suite --no-check").stdout


@pytest.mark.slow
@pytest.mark.parametrize(("nodes", "is_tested"), [("NODE2", False), ("NODE2, NODE3", True)])
def test_init_says_if_it_leaves_out_the_unplugged_node(choose_tests, nodes, is_tested) -> None:
    choose_tests("unplug", "move")
    write_cluster(CLUSTER.replace("NODE2", nodes))
    output = " ".join(init("--suite").stdout.split())
    assert bool(failsim.variants("scenarios/unplug.yaml")) is is_tested
    assert ("Not tested: an owner that loses all its networks" in output) is not is_tested


@pytest.mark.slow
def test_a_new_suite_expects_each_way_to_fail_and_a_report_shows_the_unexpected_one(
    choose_tests: Callable[..., None],
) -> None:
    """If only A loses its route to D, the cluster can remove either of them."""
    choose_tests("redundant-heartbeats")
    write_cluster(
        """cluster:
  release: 2016
  nodes: [A, B, C, D]
  quorum: NodeMajority
  node_properties: {D: {NodeWeight: 0}}
  networks:
    Near: {role: mixed, subnet: 10.20.1.0/24, nodes: [A, B, C]}
    Private: {role: internal, subnet: 10.30.1.0/24, nodes: [A, B, C]}
    Far: {role: mixed, subnet: 10.20.2.0/24, nodes: [D]}
  roles:
    Files: {type: File Server, address: 10.20.1.40, possible_owners: [A, B, C]}
"""
    )
    init("--suite")
    command = "report scenarios/redundant-heartbeats.yaml --check --strict --budget 80000 --jobs 1 --format junit"
    assert CliRunner().invoke(main, command).exit_code == 0

    TABLE.write_text("".join(f"{row}\n" for row in read_rows() if "nodes: A" not in row), "utf-8")
    assert (
        "First failure: A is Down at 5 min 1 s, but should be Up (redundant-"
        in CliRunner().invoke(main, command).stdout
    )


@pytest.mark.parametrize(
    ("name", "section"),
    [
        ("pytest.ini", "pytest"),
        ("tox.ini", "pytest"),
        ("setup.cfg", "tool:pytest"),
        ("pyproject.toml", "tool.pytest.ini_options"),
        ("pyproject.toml", "tool.pytest"),
        ("pytest.toml", "pytest"),
    ],
)
def test_pytest_accepts_the_advised_settings(
    pytester: pytest.Pytester, capsys: pytest.CaptureFixture[str], name: str, section: str
) -> None:
    if name.endswith(".toml") and "ini_options" not in section and pytest.version_tuple < (9,):
        pytest.skip("needs pytest 9")
    Path(name).write_text(f"[{section}]\n", encoding="utf-8")
    assert not _configure_pytest()
    settings = (line.strip() for line in capsys.readouterr().out.splitlines()[1:])
    Path(name).write_text("\n".join((f"[{section}]", *settings)), encoding="utf-8")
    config = pytester.parseconfig()
    assert config.getini("failsim_scenarios") == ["scenarios"]
