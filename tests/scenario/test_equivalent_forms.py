"""A scenario means the same in each form: reordered, relabelled, split into files, or written as text again."""

import json
from itertools import permutations, product

import pytest

from failsim.scenario.loader import load, load_variants, loads
from tests.support.input_errors import list_errors
from tests.support.runs import run_once

KEY = r"HKLM\SOFTWARE\App"
SERVICE = {"App": {"service": "Svc", "checkpoints": [r"SOFTWARE\App"]}}
CLUSTER = {"release": 2022, "nodes": ["A", "B"], "groups": SERVICE}
REGISTRY = {"all": {KEY: {"Port": 80}}}


def text(**sections):
    document = {"cluster": CLUSTER, "registry": REGISTRY} | sections
    return "".join(f"{name}: {json.dumps(content)}\n" for name, content in document.items())


def save(path, content):
    path.write_text(content, encoding="utf-8")
    return path


def list_warnings(scenario):
    return [warning.problem for warning in scenario.origin.warnings]


def with_disk_user(kind, user):
    resources = {"Main": {"type": kind}, "Data": {"type": "Physical Disk"}}
    if user:
        resources["User"] = {"type": user, "depends_on": ["Data"]}
    return loads(text(cluster=CLUSTER | {"groups": {"App": {"type": kind, "resources": resources}}}))


@pytest.mark.parametrize("kind", ["File Server", "DHCP Service", "Generic Script"])
def test_a_main_resource_never_loses_its_only_disk_silently(kind):
    for user in None, "Volume Shadow Copy Service Task":
        scenario = with_disk_user(kind, user)
        assert scenario.cluster.resources["Main"].depends_on == ("Data",)
        assert not list_warnings(scenario)
    for user in "Network File System", "Distributed Transaction Coordinator":
        assert any("'Main' has no disk" in warning for warning in list_errors(with_disk_user, kind, user))


def test_the_order_of_registry_keys_does_not_matter():
    keys = {KEY: {"Port": 80}, rf"{KEY}\Cache": {"volatile": True}, rf"{KEY}\Cache\Hot": {"Size": 1, "volatile": True}}
    first, *others = (loads(text(registry={"all": dict(order)})).registry for order in permutations(keys.items()))
    assert all(other == first for other in others)


def test_expectations_of_one_key_in_two_spellings_both_apply():
    def passes(keys):
        return run_once(loads(text(expect={"registry": {"A": keys}}))).passed

    for one, two in product([None, {}, {"Port": 80}, {"Port": None}, {"Other": None}], repeat=2):
        assert passes({KEY: one, KEY.lower(): two}) is (passes({KEY: one}) and passes({KEY: two}))


@pytest.mark.parametrize("label", ["last", "step 1", "step 2"])
def test_the_text_of_a_label_does_not_matter(label):
    steps = [{"do": f"reg add {KEY} /v Mode /d old /f"}, {"do": f"reg add {KEY} /v Mode /d new /f", "as": label}]
    expect = {"changes": "survive", "writes": {label: "kept"}}
    assert run_once(loads(text(steps=steps, expect=expect))).passed is True


@pytest.mark.parametrize("start", ["cluster: cluster.yaml\n", text(matrix={"policy": ["overwrite"]})])
def test_the_text_of_a_scenario_has_the_same_script_inputs(tmp_path, start):
    save(tmp_path / "cluster.yaml", text())
    steps = "steps: [{script: 'param($Site, $Port)', arguments: [007, 80], env: {UNIT: 01}}]\n"
    scenario = load(save(tmp_path / "scenario.yaml", start + steps))
    assert loads(scenario.text).steps[0].act.inputs == scenario.steps[0].act.inputs


def test_an_overridden_code_page_applies_to_the_registry_files_of_the_scenario(tmp_path):
    save(tmp_path / "cluster.yaml", text())
    (tmp_path / "app.reg").write_bytes(b'REGEDIT4\r\n\r\n[HKEY_LOCAL_MACHINE\\SOFTWARE\\App]\r\n"Name"="\xc4\xe0"\r\n')
    registry = {"all": REGISTRY["all"] | {"file": "app.reg"}}
    whole, split = (
        load(save(tmp_path / "scenario.yaml", text(cluster=cluster | {"code_page": 1251}, registry=registry)))
        for cluster in (CLUSTER, {"file": "cluster.yaml"})
    )
    assert split.registry == whole.registry


@pytest.mark.parametrize(("override", "discards"), [({"dynamic": False}, True), ({"model": "NodeMajority"}, False)])
def test_an_override_never_discards_a_setting_of_the_matrix_silently(tmp_path, override, discards):
    save(tmp_path / "cluster.yaml", text(matrix={"quorum": [{"model": "NodeMajority"}, {"model": "CloudWitness"}]}))
    scenario_file = save(tmp_path / "scenario.yaml", text(cluster={"file": "cluster.yaml", "quorum": override}))
    assert any("discards model" in error for error in list_errors(load_variants, scenario_file)) is discards
