"""The law for "this fault or setting is ignored": removing it changes no history. A note's `key` names the thing."""

from collections import Counter
from copy import deepcopy
from random import Random

import pytest
from msgspec import structs

import failsim
from failsim.history import events
from failsim.history.notes import IGNORED_SETTING, INEFFECTIVE_FAULT
from failsim.scenario import notes
from tests.laws.claims.designs import generate
from tests.support.runs import run_once

SETTINGS = {
    "site_aware": [False],
    "quorum.dynamic": [False, True],
    "quorum.dynamic_witness": [False, True],
    "quorum.lower_priority": ["N1", "N2"],
    "quorum.witness_owner": ["N2"],
    "properties.CrossSiteDelay": [1000, 2000],
    "properties.CrossSiteThreshold": [20, 7],
    "properties.CrossSubnetDelay": [1000, 2000],
    "properties.CrossSubnetThreshold": [20, 7],
    "properties.PreferredSite": ["", "West"],
    "properties.QuarantineThreshold": [1],
    "properties.ResiliencyDefaultPeriod": [30],
    "timing.service_exit": ["3s"],
    "timing.quarantine_threshold": [1],
    "timing.witness_check": ["7s"],
    "timing.witness_restart": ["9s"],
    "timing.arbitration_wait": ["4s"],
    "timing.reservation_renewal": ["2s"],
    "timing.database_checkpoint": ["1min"],
}
ON_NODES = ("crash", "crash", "restart", "partition", "stop-service")
ON_WITNESS = [f"{target}-{state}" for target in ("witness", "share", "quorum") for state in ("offline", "online")]
ADD_WITNESS = r"Set-ClusterQuorum -FileShareWitness \\FS\Other"


def locate(document, key):
    """Return the mapping that holds a setting, and the setting's name in it."""
    *path, name = key.split(".")
    section = document["cluster"]
    for each in path:
        section = section.setdefault(each, {})
    return section, name


def disturb(seed):
    """Return a design with settings and faults that may or may not apply. Each step has a time of its own."""
    random, design = Random(seed), generate(seed)
    while True:
        document = deepcopy(design)
        for key in random.sample(list(SETTINGS), 5):
            section, name = locate(document, key)
            section[name] = random.choice(SETTINGS[key])
        steps = [{"fault": random.choice(ON_WITNESS)}, {"fault": random.choice([*ON_WITNESS, "quorum-write-error"])}]
        steps += ({"fault": random.choice(ON_NODES), "node": random.choice(["N1", "N2"])} for _ in range(3))
        random.shuffle(steps)
        if random.random() < 0.3:
            steps.insert(0, {random.choice(["do", "script"]): ADD_WITNESS})
        timed = [step | {"at": f"{number}min"} for number, step in enumerate(steps, 1)]
        document |= {"scenario": "Disturbed", "steps": [*timed, {"at": "10min", "do": "Get-ClusterNode"}]}
        try:
            failsim.variants(document)
        except failsim.ScenarioError:
            continue
        return document


def remove(document, note):
    """Return the document without the thing that the note calls ignored."""
    document = deepcopy(document)
    steps = document["steps"]
    if note.code == INEFFECTIVE_FAULT:
        del steps[int(note.key.removeprefix("step ")) - 1]
    elif note.key.startswith("fault: "):
        steps[:] = [step for step in steps if f"fault: {step.get('fault')}" != note.key]
    else:
        section, name = locate(document, note.key)
        del section[name]
    return document


def observe(run):
    """Return the history without the input itself, and without the numbers of events."""
    shown = (each for each in run.history if not isinstance(each, events.Begin | events.Fault | events.Command))
    return [structs.replace(each, id=0, because=()) for each in shown]


def check_document(document):
    run, counts = run_once(failsim.variants(document)[0]), Counter()
    for note in run.scenario_notes:
        if note.code in (IGNORED_SETTING, INEFFECTIVE_FAULT):
            without = run_once(failsim.variants(remove(document, note))[0])
            assert observe(without) == observe(run), f"removing it changes the history: {note.text}"
            counts[note.code] += 1
    return counts


def check_seed(seed):
    """Return the number of statements that were checked, by code."""
    return check_document(disturb(seed))


def build(*steps, **settings):
    cluster = {"release": 2022, "nodes": ["N1", "N2"], "roles": {"App": {"service": "App"}}}
    return {"scenario": "Example", "cluster": cluster | settings, "steps": list(steps)}


@pytest.mark.slow
@pytest.mark.parametrize("first", [0, 5, 10])
def test_removing_what_is_ignored_changes_no_history(first):
    assert sum(map(check_seed, range(first, first + 5)), Counter())


def test_a_dynamic_witness_applies_to_a_witness_that_is_added_later():
    steps = {"do": ADD_WITNESS}, {"at": "1min", "fault": "crash", "node": "N1"}
    assert not check_document(build(*steps, quorum={"model": "NodeMajority", "dynamic_witness": False}))


@pytest.mark.parametrize(("model", "is_disk"), [("CloudWitness", False), ("NodeAndDiskMajority", True)])
def test_only_a_disk_witness_is_called_one(model, is_disk):
    run = run_once(failsim.variants(build({"wait": "1s"}, quorum={"model": model, "witness": r"\\FS\Share"}))[0])
    assert any("a disk witness is simulated" in note.text for note in run.scenario_notes) is is_disk


def test_a_false_statement_is_caught(monkeypatch):
    monkeypatch.setattr(notes, "IGNORED", ((("fault: crash",), lambda _: True, "by mistake"),))
    with pytest.raises(AssertionError, match="'fault: crash' is ignored by mistake"):
        check_document(build({"at": "1s", "fault": "crash", "node": "N1"}))


def test_a_script_file_can_add_the_witness_that_a_fault_needs(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "add.ps1").write_text(ADD_WITNESS, encoding="utf-8")
    steps = {"script": "add.ps1"}, {"at": "1min", "fault": "witness-offline"}
    assert not check_document(build(*steps, quorum={"model": "NodeMajority"}))


@pytest.mark.parametrize(("threshold", "count"), [(20, 0), (7, 1)])
def test_a_pasted_default_gets_no_warning(threshold, count):
    properties = {"CrossSiteDelay": 1000, "CrossSiteThreshold": threshold, "PreferredSite": ""}
    sites = {"East": ["N1"], "West": ["N2"]}
    document = build({"at": "1s", "fault": "crash", "node": "N1"}, properties=properties, sites=sites, site_aware=False)
    assert check_document(document).total() == count
