"""A scenario's input takes effect or is rejected. It is never silently replaced or ignored."""

import pytest

import failsim
from failsim.cluster.properties import failback_window
from failsim.scenario.cases import with_owner
from failsim.scenario.loader import loads
from failsim.scripts.runbook.owners import list_other_owners
from tests.support.input_errors import list_errors
from tests.support.runs import run_once

KEY = r"HKLM\SOFTWARE\App"


def load(rest="", cluster="", group="", resources="S: {}", folder=None):
    head = f"cluster:\n  release: 2022\n  nodes: [N1, N2]\n  {cluster}\n"
    return loads(f"{head}  groups: {{G: {{resources: {{{resources}}}, {group}}}}}\n{rest}", folder=folder)


@pytest.mark.parametrize(
    ("parts", "problem"),
    [
        ({"group": "properties: {FailbackWindowStart: 25}"}, "from 0 to 23"),
        ({"cluster": "defaults: {RestartAction: 9}"}, "from 0 to 2"),
        ({"rest": "steps: [do: cluster group G /prop FailbackWindowEnd=25]"}, "between 0 and 23"),
        ({"rest": "expect: {resources: {S: Offline, s: Online}}"}, "duplicate resource"),
        ({"rest": "expect: {roles: {G: {online: false}, g: {online: true}}}"}, "duplicate role"),
        ({"cluster": "clocks: {N1: {drift: 1}, n1: {drift: 2}}"}, "duplicate node"),
        ({"rest": f"registry: {{all: {{{KEY}: [a]}}}}"}, "must be a mapping"),
        ({"rest": "steps: [do: ['[N2]: PS> net stop S', '[N1]: PS> net stop S']]"}, "changes the node"),
        ({"rest": "steps: [do: ['net stop S', '[N2]: PS> net stop S']]"}, "changes the node"),
        ({"rest": "steps: [do: ['[N2]: PS> net stop S', 'PS> net stop S']]"}, "changes the node"),
    ],
)
def test_invalid_input_is_rejected(parts, problem):
    with pytest.raises(failsim.ScenarioError, match=problem):
        load(**parts)


@pytest.mark.parametrize("hour", ["-1", "4294967295", "0xFFFFFFFF"])
def test_failback_window_can_be_unset(hour):
    step = f"steps: [do: cluster group G /prop FailbackWindowEnd={hour}]"
    scenario = load(step, group=f"properties: {{FailbackWindowStart: 1, FailbackWindowEnd: {hour}}}")
    assert failback_window(scenario.cluster, "G") is None


def test_address_of_another_subnet_starts_offline():
    resources = "A: {possible_owners: [N1]}, B: {possible_owners: [N2]}, S: {depends_on: [[A, B]]}"
    rest = "steps: [{fault: crash, node: N1}]\nexpect: {resources: {A: Offline, B: Online, S: Online}}"
    assert run_once(load(rest, resources=resources)).passed


def test_multi_subnet_role_is_checked_with_each_owner():
    scenario = load(resources="A: {possible_owners: [N1]}, B: {possible_owners: [N2]}, S: {depends_on: [[A, B]]}")
    assert list(list_other_owners(scenario.cluster, "G")) == ["N2"]
    moved = with_owner(scenario, "G", "N2").cluster
    assert [name for name, resource in moved.resources.items() if resource.online] == ["B", "S"]


def test_volatile_key_keeps_the_values_for_all_nodes():
    scenario = load(f"registry: {{all: {{{KEY}: {{Port: 1}}}}, N1: {{{KEY}: {{volatile: true}}}}}}")
    assert scenario.registry["N1"].at(("SOFTWARE", "App")).value("Port").plain() == 1


def test_names_ignore_letter_case():
    scenario = load(f"registry: {{all: {{{KEY}: {{(Default): x}}}}}}", resources="S: {parameters: {servicename: X}}")
    assert scenario.registry["N1"].at(("SOFTWARE", "App")).value("").plain() == "x"
    assert scenario.cluster.service_name("S") == "X"


def test_node_named_witness_is_in_its_site():
    scenario = loads("cluster: {release: 2022, nodes: [A, B, WITNESS], sites: {East: [A, WITNESS], West: [B]}}")
    assert scenario.cluster.sites["WITNESS"] == "East"
    assert not scenario.notes


def test_failure_rate_without_effect_is_an_error():
    (error,) = list_errors(load, "failure_rates: [{fault: share-offline, mtbf: 1d, repair: 1h}]")
    assert error.startswith("'fault: share-offline' cannot occur while there is no file share witness")


def test_single_repetition_needs_no_interval():
    assert load("steps: [{fault: crash, node: N1, for: 1s, repeat: 1}]").steps[0].repeat == 1


def test_backup_in_another_folder_does_not_hide_a_supplied_file(tmp_path):
    content = 'REGEDIT4\n\n[HKEY_LOCAL_MACHINE\\SOFTWARE\\App]\n"Port"=dword:00000005\n'
    (tmp_path / "app.reg").write_text(content, encoding="ascii")
    rest = rf"""
registry: {{all: {{{KEY}: {{Port: 1}}}}}}
steps: [do: 'reg export {KEY} C:\backup\app.reg', do: reg import app.reg]
expect: {{registry: {{N1: {{{KEY}: {{Port: 5}}}}}}}}
"""
    assert run_once(load(rest, folder=tmp_path)).passed


@pytest.mark.parametrize("lines", ["'# why', '[N2]: PS> Stop-Service S'", "'[N2]: PS> Stop-Service S', 'PS> # done'"])
def test_a_comment_does_not_change_the_node_of_a_prompt(lines):
    assert load(f"steps: [do: [{lines}]]").steps[0].act.node == "N2"
