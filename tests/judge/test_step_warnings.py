"""Warnings about steps that pass for the wrong reason, and how a warning is explained and accepted."""

import pytest
from click.testing import CliRunner

import failsim
from failsim.cli import main
from failsim.history.notes import WARNING_CODES
from failsim.rules import RULES, WARNINGS
from tests.support.runs import run_once
from tests.support.scrambled_notes import scramble_notes

CLUSTER = """\
cluster:
  release: 2019
  nodes: [N1, N2]
  quorum: {model: NodeAndDiskMajority}
  groups: {Shop: {owner: N1, resources: {Web: {}, Spare: {}}}}
"""
ONLINE = "{expect: {roles: {Shop: {online: true}}}%s}"
ON_N1 = "{expect: {roles: {Shop: {node: N1}}}}"
NO_QUORUM = "{fault: witness-offline}, {fault: crash, node: N2}"


@pytest.fixture
def load(tmp_path):
    def load(steps, cluster=CLUSTER):
        path = tmp_path / "scenario.yaml"
        path.write_text(f"{cluster}steps: [{steps}]\n", encoding="utf-8")
        return failsim.load(path)

    return load


def list_codes(result):
    return [warning.code for warning in result.all_warnings]


def invoke(*arguments):
    result = CliRunner().invoke(main, list(map(str, arguments)))
    return result.exit_code, " ".join(result.output.split())


@pytest.mark.parametrize(
    "steps",
    [
        f"{NO_QUORUM}, {ONLINE % ', within: 2min'}",
        f"{NO_QUORUM}, {{wait: 1s}}, {ONLINE % ''}, {{do: 'reg add HKLM\\SOFTWARE\\A /v B /d C /f'}}",
        f"{{fault: crash, node: N1}}, {ON_N1}",
        "{fault: partition, node: N2}, {expect: {nodes: {all: Up}}}",
        "{fault: unavailable, resource: Web}, {expect: {roles: {Shop: {node: N1}}}}",
    ],
)
def test_a_check_before_the_cluster_reacts_is_a_warning(load, steps):
    assert "early-check" in list_codes(run_once(load(steps)))


def test_a_check_of_every_timing_warns_too(load):
    assert list_codes(failsim.check(load(f"{NO_QUORUM}, {ONLINE % ''}"))) == ["early-check", "unchecked-outage"]


@pytest.mark.parametrize(
    "steps",
    [
        f"{{fault: crash, node: N2}}, {ONLINE % ''}",
        f"{{fault: crash, node: N1}}, {ONLINE % ', within: 2min'}",
        "{fault: fail, resource: Web}, {expect: {roles: {Shop: {online: false}}}}",
        "{fault: hang, resource: Web}, {expect: {roles: {Shop: {online: false, state: Online}}}}",
        "{fault: partition, node: N2, for: 2s}, {expect: {nodes: {all: Up}}}",
        f"{{fault: witness-offline}}, {ONLINE % ''}, {{fault: crash, node: N2}}",
        f"{{fault: witness-offline}}, {ON_N1}, {{do: Move-ClusterGroup Shop -Node N2}}",
        f"{{fault: witness-offline}}, {ONLINE % ''}, {{do: Stop-ClusterGroup Shop}}",
        f"{{fault: witness-offline}}, {ON_N1}, {{fault: reboot, node: N1}}",
    ],
)
def test_no_warning_if_the_fault_does_not_end_what_was_checked(load, steps):
    result = run_once(load(steps))
    assert result.passed
    assert "early-check" not in list_codes(result)


@pytest.mark.parametrize(("within", "warns"), [("2s", True), ("5min", False)])
def test_a_recovery_counts_only_in_the_allowed_time(load, within, warns):
    cluster = CLUSTER.replace("[N1, N2]", "[N1, N2, N3]")
    result = run_once(load(f"{{fault: partition, node: N1}}, {ONLINE % f', within: {within}'}", cluster))
    assert list_codes(result) == ["early-check"] * warns


@pytest.mark.parametrize(
    ("script", "error", "warns"),
    [
        ("Move-ClusterGroup Shpo -ErrorAction Stop", "unknown group 'Shpo'", True),
        ("Move-ClusterGroup Web -ErrorAction Stop", "unknown group 'Web'", True),
        ("Move-ClusterGroup Shop -Node N7 -ErrorAction Stop", "unknown node 'N7'", True),
        ("Get-ClusterResource Wbe", "'Wbe' was not found", True),
        (
            "Stop-ClusterResource Spare; Remove-ClusterResource Spare -Force; Get-ClusterResource Spare",
            "'Spare'",
            False,
        ),
        ("Get-ClusterOwnerNode -Group Shpo", "unknown group 'Shpo'", True),
        ("try { Get-ClusterNode N7 -ea Stop } catch { sleep 1; throw ('Failed: ' + $_) }", "'N7' was not found", True),
        ("try { Get-ClusterNode N7 -ea Stop } catch { throw 'no spare' }", "no spare", False),
        ("throw 'unknown node ''N7'' given'", "unknown node 'N7'", False),
        ("throw 'not ready'", "not ready", False),
        ("exit 3", "exit code 3", False),
    ],
)
def test_an_expected_error_is_shown_and_must_not_be_an_unknown_name(load, script, error, warns):
    scenario = load(f'{{script: "{script}", fails: true}}')
    code, output = invoke("run", scenario.file, "--strict")
    assert error in output.partition("step 1 failed as expected: ")[2].partition("Not as expected")[0]
    assert (code, "accept_warnings: [unintended-error]" in output) == (warns, warns)


def test_an_unknown_name_is_found_whatever_its_wording(load, monkeypatch):
    scramble_notes(monkeypatch)
    scenario = load("{script: Move-ClusterGroup Shpo -ErrorAction Stop, fails: true}")
    assert list_codes(run_once(scenario)) == ["unintended-error"]


@pytest.mark.parametrize("code", WARNING_CODES)
def test_every_warning_has_a_page(code):
    assert WARNINGS.keys() == set(WARNING_CODES)
    assert code in RULES or len(WARNINGS[code]) == 2
    status, page = invoke("explain", code)
    assert status == 0
    assert "Fix: " in page
    assert f"accept_warnings: [{code}]" in page


def test_a_cluster_file_and_a_scenario_both_accept_warnings(load, tmp_path):
    (tmp_path / "cluster.yaml").write_text(
        f"{CLUSTER}accept_warnings: [early-check, unchecked-outage]\n", encoding="utf-8"
    )
    steps = f"{NO_QUORUM}, {ONLINE % ''}, {{wait: 1min}}, {{fault: crash, node: N2}}"
    assert list_codes(run_once(load(steps))) == ["ineffective-fault", "early-check", "unchecked-outage"]
    assert list_codes(run_once(load(steps, "cluster: cluster.yaml\n"))) == ["ineffective-fault"]
    assert not list_codes(run_once(load(steps, "cluster: cluster.yaml\naccept_warnings: [ineffective-fault]\n")))


@pytest.mark.slow
@pytest.mark.parametrize("accepted", ["", "accept_warnings: [ignored-setting, type-change]\n"])
def test_survive_and_runbook_accept_the_warnings_of_a_cluster_file(tmp_path, accepted):
    cluster, script = tmp_path / "cluster.yaml", tmp_path / "change.ps1"
    text = CLUSTER.replace("Web: {}", "Web: {checkpoints: ['SOFTWARE\\A']}") + "  timing: {quorum_log_size: 65536}\n"
    cluster.write_text(text + "registry: {all: {'HKLM\\SOFTWARE\\A': {Port: 1}}}\n" + accepted, encoding="utf-8")
    script.write_text("Set-ItemProperty HKLM:\\SOFTWARE\\A Port x -Type String\n", encoding="utf-8")

    assert ("is ignored" in invoke("survive", cluster)[1]) == (not accepted)
    code, output = invoke("runbook", script, "--cluster", cluster, "--strict")
    assert (code, "is ignored" in output) == ((0, False) if accepted else (1, True))


@pytest.mark.parametrize(
    ("properties", "warns"),
    [
        ("CrossSubnetThreshold: 3", True),
        ("CrossSubnetThreshold: 20, CrossSiteThreshold: 40", False),
        ("CrossSubnetThreshold: 40, CrossSiteThreshold: 40", False),
    ],
)
def test_a_subnet_threshold_that_sites_override_is_a_warning(load, properties, warns):
    cluster = f"{CLUSTER}  sites: {{A: [N1], B: [N2]}}\n  properties: {{{properties}}}\n"
    assert list_codes(run_once(load("{wait: 1s}", cluster))) == ["ignored-setting"] * warns
