"""An edit that survives only with fast starts and stops gets the warning `unmeasured-duration` in every route."""

from functools import partial

import pytest

import failsim
from tests.support.builder import do, nodes
from tests.support.click_runner import call
from tests.support.runs import run_once

KEY = r"SOFTWARE\Contoso\Orders"
ROLE = {"service": "OrderSvc", "address": "10.0.0.20", "disks": ["Cluster Disk 1"], "checkpoints": [KEY]}
WITNESS = {"model": "NodeAndFileShareMajority", "witness": r"\\FILES\Witness"}
ORDERS = nodes("APP1", "APP2", release=2022, quorum=WITNESS).key(KEY, Port=80)
ORDERS = ORDERS.role("Orders", **ROLE, timing={"resource_online": "15s"})
WARNING = "is lost if Cluster Disk 1 takes 10 s to start, which you have not measured."

ROUTES = {
    "run": failsim.run,
    "check": failsim.check,
    "sweep": partial(failsim.sweep, seeds=5, jobs=1),
    "loss_map": lambda scenario: failsim.loss_map(scenario, "edit"),
}


def restart(low="53s", high="100s", cluster=ORDERS):
    """The README's restart. With fast starts, the checkpoint is restored at 52.1 s."""
    edit = do(rf"Set-ItemProperty HKLM:\{KEY} Port 8080", at={"between": [low, high]}, on="APP1", as_="edit")
    steps = do("Stop-ClusterGroup Orders", at="20s"), do("Start-ClusterGroup Orders", at="50s"), edit
    return cluster.steps(*steps).expect(changes="survive")


@pytest.mark.parametrize("route", ROUTES.values(), ids=ROUTES)
def test_the_warning_names_the_duration_and_fails_a_strict_result(route):
    result = route(restart())
    (warning,) = result.all_warnings
    assert (warning.code, result.passed, result.as_strict().passed) == ("unmeasured-duration", None, False)
    assert WARNING in warning.text


@pytest.mark.parametrize("route", ROUTES.values(), ids=ROUTES)
@pytest.mark.parametrize(
    "scenario",
    [restart("1s", "15s"), restart("80s"), restart(cluster=ORDERS.cluster(timing={"resource_online": "1s"}))],
    ids=["before the stop", "after the slowest start", "with stated starts"],
)
def test_a_safe_edit_has_no_warning(route, scenario):
    result = route(scenario)
    assert (result.as_strict().passed, list(result.all_warnings)) == (True, [])


def test_the_edit_is_lost_if_slow_starts_are_stated():
    assert run_once(restart(cluster=ORDERS.cluster(timing={"resource_online": "10s"}))).writes["edit"].fate == "lost"


@pytest.mark.slow
@pytest.mark.parametrize(
    "command",
    ["run", "check", "check --map edit", "sweep --seeds 5 --jobs 1", "report --jobs 1", "report --check --jobs 1"],
)
def test_each_command_warns_and_claims_no_proof(tmp_path, monkeypatch, command):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "restart.yaml").write_text(restart().to_yaml(), encoding="utf-8")
    plain, strict = (call(*command.split(), "restart.yaml", *flags) for flags in ((), ("--strict",)))
    assert (plain.exit_code, strict.exit_code) == (3, 1)
    assert all(WARNING in " ".join(result.output.split()) for result in (plain, strict))
    assert not any(claim in plain.output.splitlines()[-1] for claim in ("every timing", "any possible timing"))
