"""No script that passes, and no corrected script, changes a value that it does not write.

The passive nodes start with random outdated copies of the key. The oracle uses none of the judge's rules: it moves the
role to each node in turn after the script, and reads the registry that the service then runs with.
"""

from collections import Counter
from random import Random

import pytest

import failsim
from tests import sizes
from tests.support.runs import run_once

KEY = r"SOFTWARE\Contoso\Orders"
ROOT, POOL = rf"HKLM\{KEY}", rf"HKLM\{KEY}\Pool"
CURRENT = {ROOT: {"Port": 80, "Database": "NEW", "Timeout": 30}, POOL: {"Size": 8}}

REMOVE = f"Remove-ClusterCheckpoint -ResourceName App -CheckpointName '{KEY}' -Force"
ADD = f"Add-ClusterCheckpoint -ResourceName App -RegistryCheckpoint '{KEY}'"
EDIT = rf"Set-ItemProperty 'HKLM:\{KEY}' Port 8443"
SIDE_EFFECT = r"Copy-Item \\deploy\orders\* O:\bin -Force"  # keeps a fix from simply moving the edit


def draw_copy(random):
    """Return a copy with older, missing or surplus entries, or sometimes a current one."""
    copy = {key: dict(values) for key, values in CURRENT.items()}
    changes = (
        lambda: copy[ROOT].update(Database="OLD"),
        lambda: copy[ROOT].update(Port=79),
        lambda: copy[ROOT].pop("Timeout"),
        lambda: copy[ROOT].update(Retired=1),
        lambda: copy.pop(POOL),
    )
    for change in random.sample(changes, random.randint(0, 3)):
        change()
    return copy


def draw_script(random, nodes):
    """Return one edit, with a stop, a removed checkpoint and moves around it in any order."""
    target = random.choice((", ".join(nodes), ", ".join(nodes), random.choice(nodes)))
    lines = [f"Invoke-Command {target} {{ {random.choice(('', SIDE_EFFECT + '; '))}{EDIT} }}"]

    def insert(line, low, high):
        lines.insert(random.randint(low, high), line)

    for before, after in ((REMOVE, ADD), ("Stop-ClusterGroup Orders", "Start-ClusterGroup Orders")):
        if random.random() < 0.7:
            edit = next(at for at, line in enumerate(lines) if EDIT in line)
            if after != ADD or random.random() < 0.9:
                insert(after, edit + 1, len(lines))
            insert(before, 0, edit)
    for node in random.sample(nodes[1:], random.randint(0, 1)):
        insert(f"Move-ClusterGroup Orders -Node {node}", 0, len(lines))
    return "\n".join(lines) + "\n"


def make_cluster(registry):
    groups = {"Orders": {"owner": "N1", "resources": {"App": {"checkpoints": [KEY]}}}}
    return {"cluster": {"release": 2022, "nodes": list(registry), "groups": groups}, "registry": registry}


def assert_other_values_stay(script, cluster):
    for node in cluster["registry"]:
        move = f"if ((Get-ClusterGroup Orders).OwnerNode.Name -ne '{node}') {{ Move-ClusterGroup Orders -Node {node} }}"
        steps = [{"on": "N1", "script": script}, {"wait": "1min"}, {"script": move}]
        end = run_once(cluster | {"steps": steps}).to_json()
        assert end["resources"]["App"] == {"state": "Online", "node": node}
        found = {key: values for key, values in end["registry"][node].items() if key.startswith(ROOT)}
        assert found == CURRENT | {ROOT: CURRENT[ROOT] | {"Port": 8443}}, f"on {node}, after:\n{script}"


def check_seed(seed):
    random = Random(seed)
    nodes = ["N1", "N2", "N3"][: random.randint(2, 3)]
    outdated = make_cluster({"N1": CURRENT} | {node: draw_copy(random) for node in nodes[1:]})
    script = draw_script(random, nodes)
    tally = Counter()

    # Users usually give every node the same data. Then a fix, or a pass without a warning, must be safe all the same.
    for cluster in (outdated, make_cluster(dict.fromkeys(nodes, CURRENT))):
        result = failsim.check_procedure("change.ps1", cluster, text=script, fix=True)
        if result.passed and (cluster is outdated or not result.findings()):
            assert_other_values_stay(script, outdated)
            tally["passed"] += 1
        elif result.fix and result.fix.summary and result.fix.keeps_everything:
            assert_other_values_stay(result.fix.text, outdated)
            tally["corrected"] += 1
        tally["lost settings"] += bool(result.verdict.lost_settings)
    return tally


@pytest.mark.long
@pytest.mark.slow
@pytest.mark.parametrize("batch", range(sizes.OUTDATED_COPIES))
def test_only_written_values_change(batch):
    tally = sum((check_seed(seed) for seed in range(20 * batch, 20 * batch + 20)), Counter())
    assert tally["passed"], "the generator must reach a pass"
    assert tally["corrected"], "the generator must reach a fix"


def test_only_written_values_change_in_a_pass_and_in_a_fix():
    tally = sum(map(check_seed, (3, 4)), Counter())
    assert tally["passed"]
    assert tally["corrected"]
