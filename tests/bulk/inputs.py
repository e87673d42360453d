"""Searches with malformed or unusual input."""

import json
import shutil
from collections import Counter
from pathlib import Path
from random import Random

import failsim
from failsim.commands.parse import ClusterNames, CommandError, FileReaders, parse_command
from tests.fuzz import test_hives, test_language, test_scenarios
from tests.library import FILES
from tests.support.runs import run_once
from tests.syntax.quoting import cases, test_read_back

COMMANDS_PER_SEED = 200


def check_scenario(seed: int, tmp_path: Path) -> Counter[str]:
    data = test_scenarios.mutated(Random(seed), [path.read_bytes() for path in FILES])
    shutil.copy(FILES[0].with_name("optimized.reg"), tmp_path)
    exit_code = test_scenarios.run_or_refuse(tmp_path / "mutated.yaml", data)
    return Counter([f"exit code {exit_code}"])


def check_commands(seed: int) -> Counter[str]:
    random = Random(seed)
    cluster = failsim.loads(f"{test_language.BASE}steps: []\n").cluster
    names = ClusterNames(cluster.nodes, tuple(cluster.groups), tuple(cluster.resources), {"Spool": "Spooler"})
    refused = []
    for _ in range(COMMANDS_PER_SEED):
        line = test_language.garbled(random)
        try:
            parse_command(line, names, FileReaders(lambda _: None, lambda _: None))
        except CommandError as error:
            refused.append((line, error))
    for line, error in refused:
        assert "\n" not in error.problem, line
        assert 0 <= error.offset <= len(line), line
    return Counter(read=COMMANDS_PER_SEED - len(refused), refused=len(refused))


def check_sequence(seed: int) -> Counter[str]:
    try:
        scenario = failsim.loads(test_language.day(Random(seed)))
    except failsim.ScenarioError:
        return Counter(["skipped"])
    json.dumps(run_once(scenario, seed=seed).to_json())
    return Counter(["runs"])


def check_files(seed: int) -> Counter[str]:
    random = Random(seed)
    hives, texts = test_hives.seeds()
    files = test_hives.mutated_hive(random, hives), test_hives.mutated_text(random, texts)
    return Counter("read" if test_hives.tried(data) else "refused" for data in files)


def check_quoting(seed: int) -> None:
    for reader in test_read_back.READERS:
        test_read_back.read_back(reader, cases.random_write(seed, cases.ANY))
