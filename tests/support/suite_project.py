"""A folder with a cluster file and a suite, and `failsim` called in it."""

import json
import os
from pathlib import Path
from xml.etree import ElementTree

import pytest
from click.testing import CliRunner
from lxml import etree

from failsim.cli import main
from tests.library import ROOT
from tests.support.junit_schema import junit_schema

CLUSTER = "cluster: {release: 2022, nodes: [N1, N2, N3], groups: {Shop: {resources: {Till: {}}}}}\n"
CRASH = "scenario: Shop fails over\ncluster: ../cluster.yaml\nsteps: [{fault: crash, node: N1}]\n"
PASSES = CRASH + "expect: {roles: {Shop: {online: true}}}\n"
FAILS = CRASH + "expect: {roles: {Shop: {node: N1}}}\n"
HEADLINE = "Shop is on N2 after N1 crashed at 0 s, but should be on N1"
MARK = "expected_failure: N1 has no spare\n"
MANY_FAULTS = "may: [{fault: fail, resource: Till, at_most: 9}, {fault: fail, resource: Till, at_most: 8}]\n"
ENDLESS = CRASH + "expect: {quorum: kept}\naccept_warnings: [unchecked-outage]\n" + MANY_FAULTS
REPORT_CHECK = "report --check --jobs 1 --format junit"
ENVIRONMENT = {**os.environ, "PYTHONPATH": str(ROOT / "sim")}


@pytest.fixture(autouse=True)
def project(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("cluster.yaml").write_text(CLUSTER, "utf-8")


def save(folder="suite", **files):
    Path(folder).mkdir(exist_ok=True)
    for name, text in files.items():
        Path(folder, f"{name}.yaml").write_text(text, "utf-8")


def call(words):
    return CliRunner().invoke(main, words.split())


def read_junit():
    """Return the kinds of problems of each test class."""
    data = Path("failsim-reports/junit.xml").read_bytes()
    junit_schema().assertValid(etree.fromstring(data))
    found = {}
    for case in ElementTree.fromstring(data).iter("testcase"):
        found.setdefault(case.get("classname"), []).extend(child.tag for child in case if child.tag != "system-out")
    return found


OWNERS = {"VM1": "N1", "VM2": "N1", "VM3": "N2", "VM4": "N2", "VM5": "N1"}
EACH_CRASHES = """
scenario: <role> fails over
cluster: ../cluster.yaml
for_each: role
limits: regression
steps: [{at: 1s, fault: crash, node: <first-owner>}]
until: 10min
expect: {roles: {<role>: {online: true, max_outage: 5min}}}
"""


def create_large_suite(monkeypatch):
    """VM4 starts too slowly and fails, and VM5 has another priority. The other machines are similar."""
    monkeypatch.setattr("failsim.routes.tests._MAX_SEARCHED_ROLES", 1)
    for module in "gate.suite", "report.folder":
        monkeypatch.setattr(f"failsim.{module}.MAX_SELF_CONTAINED", 2)
    groups = {
        vm: {"owner": owner, "resources": {f"Machine {vm}": {"type": "Virtual Machine"}}}
        for vm, owner in OWNERS.items()
    }
    groups["VM4"]["resources"]["Machine VM4"]["timing"] = {"resource_online": "100s"}
    groups["VM5"]["properties"] = {"Priority": 3000}
    cluster = {"release": 2019, "nodes": ["N1", "N2", "N3"], "groups": groups}
    Path("cluster.yaml").write_text(json.dumps({"cluster": cluster}), "utf-8")
    save(crash=EACH_CRASHES)
