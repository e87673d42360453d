"""After any change to a cluster and `init --suite --accept`, only what it lists fails, and a rerun does nothing."""

import random
import shlex
from collections.abc import Iterator
from pathlib import Path

import pytest
from click.testing import CliRunner

from failsim.cli import main
from failsim.routes.tests import RunSettings, judge_file
from failsim.scenario.discovery import load_discovered
from failsim.syntax.yaml_document import ScenarioError

CLUSTER = r"""cluster:
  release: 2019
  nodes: [N1, N2]
  quorum: {model: CloudWitness, witness: account}
  properties: {SameSubnetThreshold: 20}
  roles:
    Shop: {service: Till, address: 10.0.0.5, disks: [Data], checkpoints: ['SOFTWARE\Contoso'], FailoverThreshold: 3}
"""

CHANGES = {
    "add a node": ("N2]", "N2, N3]"),
    "replace a node": ("N2", "N4"),
    "add a role": ("  roles:\n", "  roles:\n    Mail: {service: Relay}\n"),
    "rename a role": ("Shop:", "Store:"),
    "change the case of a role": ("Shop:", "SHOP:"),
    "change an address": ("10.0.0.5", "10.0.0.6"),
    "rename a disk": ("[Data]", "[Logs]"),
    "upgrade": ("2019", "2025"),
    "weaken a role": ("FailoverThreshold: 3", "FailoverThreshold: 0"),
    "weaken the cluster": ("SameSubnetThreshold: 20", "SameSubnetThreshold: 3"),
    "remove a setting": (", FailoverThreshold: 3", ""),
    "weaken a default": ("Till,", "Till, Priority: 0,"),
    "pin a role": ("Till,", "Till, possible_owners: [N1],"),
    "slow a role": ("Till,", "Till, timing: {resource_online: 150s},"),
    "remove a checkpoint": (r"'SOFTWARE\Contoso'", ""),
    "remove the witness": ("{model: CloudWitness, witness: account}", "NodeMajority"),
}


@pytest.fixture(autouse=True)
def empty_folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)


def init(cluster: str, options: str = "") -> str:
    Path("cluster.yaml").write_text(cluster, encoding="utf-8")
    result = CliRunner().invoke(main, ["init", "--suite", "--no-check", *shlex.split(options)], catch_exceptions=False)
    assert result.exit_code == 0, result.output
    return result.output


def read_files() -> dict[Path, bytes]:
    return {path: path.read_bytes() for path in Path("scenarios").iterdir()}


def list_failing() -> Iterator[str]:
    for path in sorted(Path("scenarios").glob("*.yaml")):
        try:
            for scenario in load_discovered(str(path)):
                result = judge_file(scenario, RunSettings(check=False))
                yield from (f"{scenario.file}: {line}" for line in result.reasons if not result.expected_failure)
        except ScenarioError as error:
            yield str(error)


def check_changes(names: list[str], *, undo: bool) -> None:
    init(changed := CLUSTER)
    with Path("scenarios", "roles.csv").open("a", encoding="utf-8") as table:
        table.write("Shop,objective,cannot-start,10min,agreed\n")
    for name in names:
        changed = changed.replace(*CHANGES[name])

    for cluster in (changed, CLUSTER) if undo else (changed,):
        listed = init(cluster, "--accept").partition("The suite still fails")[2]
        files = read_files()
        assert b",objective,cannot-start,10min,agreed" in files[Path("scenarios", "roles.csv")]
        failing = set(list_failing())
        assert failing == set(map(str.strip, listed.partition("\n\n")[0].splitlines()[1:]))
        assert all("cannot-start" in line for line in failing)  # the test with the objective
        assert "nothing to accept" in init(cluster, "--accept")
        assert read_files() == files


@pytest.mark.long
@pytest.mark.slow
def test_several_changes_at_once() -> None:
    check_changes(["rename a role", "slow a role", "pin a role"], undo=False)


@pytest.mark.long
@pytest.mark.parametrize("part", range(6))
def test_every_change_in_a_random_mix(part: int) -> None:
    shuffled = random.Random(0).sample(list(CHANGES), len(CHANGES))
    check_changes(shuffled[part::6], undo=True)
