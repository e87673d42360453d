"""Input with two meanings gets a warning, and the same input in a clear spelling gets none."""

import pytest

import failsim
from failsim.scenario.loader import load, loads, loads_variants
from tests.support.runs import run_once

CLUSTER = "cluster: {release: 2022, nodes: [N1, N2], %s}\n"
RESOURCE = CLUSTER % "groups: {G: {resources: {R: {%s}}}}"
WAIT = CLUSTER % "" + "steps: [{wait: '%s'}]"
RATES = CLUSTER % "" + "failure_rates: [{fault: crash, node: N1, mtbf: '50,000 h', repair: 6m}]\nUntil: %s"
DO = CLUSTER % "" + "steps: [{do: %s}]"
COMMAND_LINE = RESOURCE % "type: Generic Application, properties: {CommandLine : %s}"
PROMPTED = RESOURCE % "" + r"steps: [{on: {owner_of: G}, do: ['%scluster node', '[N1]: PS C:\> cluster group']}]"
NODES = "cluster: {nodes: %s}"


def list_warnings(scenario):
    return [note.text for note in scenario.notes if note.code == "ambiguous-input"]


@pytest.mark.parametrize(
    ("template", "unclear", "clear", "says"),
    [
        (WAIT, "12,500 s", "12,5 s", "read as 12500s"),
        (WAIT, "1,500 min", "1,500 ms", "decimal point"),
        (WAIT, "1y6m", "1h6m", "months as days"),
        (WAIT, "5s, 10s", "1min, 10s", "this sum"),
        (WAIT, "30s, 1min", "1 year 2 weeks 3 days", "this sum"),
        (WAIT, "1d, 1w", "1w, 1d", "this sum"),
        (DO, "Restart-Computer", "Restart-Computer, on: N1", "acts on the first one"),
        (DO, "Stop-Computer -Force", "Stop-Computer -ComputerName N2", "names no node"),
        (DO, "shutdown /r /t 0", r"shutdown /r /m \\N2", "names no node"),
        (DO, "[cluster node, net stop clussvc]", "cluster node", "names no node"),
        (DO, "Suspend-ClusterNode -Drain", "Suspend-ClusterNode -Drain N2", "names no node"),
        (PROMPTED, "", r"[N1]: PS C:\> ", "not on the owner of G"),
        (COMMAND_LINE, r'"C:\new\test.exe"', r"'C:\new\test.exe'", r"the '\n' of this path"),
        (COMMAND_LINE, r'"C:\Program Files"', r'"C:\\Program Files"', "single quotes"),
        (COMMAND_LINE, r'"%windir%\a.exe"', r'"Note:\ttext"', "single quotes"),
        (COMMAND_LINE, r'"\\fs1\app"', r'"\\\\fs1\\app"', "single quotes"),
        (COMMAND_LINE, r'"run D:\temp"', r'"cd /d D:\necho %a%\n"', "single quotes"),
        (RATES, "6m", "6min", "months as days"),
        (RESOURCE, "restart_period: 15", "restart_period: 15ms", "read as 15ms"),
        (RESOURCE, "pending_timeout: '180'", "properties: {PendingTimeout: 180}", "read as 180ms"),
        (RESOURCE, "restart_delay: '1,500 s'", "restart_delay: 0", "read as 1500s"),
        ("cluster: {nodes: [N1], quorum: {witness: cloud}%s}", "", ", release: 2016", "name of a disk"),
        (CLUSTER % "" + r"expect: {registry: {N1: {HKLM\A: {%s}}}}", "Debug", "Debug: null", "must not exist"),
        (CLUSTER % "" + r"expect: {registry: {N1: {HKLM\A%s}}}", "", ": null", "must not exist"),
        (NODES, "N1-N4", "DC1-N4", "one node"),
        (NODES, "[N1 N2]", "[N1, N2]", "one node"),
        (NODES, "N1/N2", "n1.contoso.com", "one node"),
        (NODES, "'2'", "['1', '2']", "one node"),
        (NODES, "N1-4", "[N1-4, N1-5]", "one node"),
        ("cluster: {sites: {East: [%s]}}", "A B", "A, B", "one node"),
        (CLUSTER % "quorum: {model: DiskOnly, witness: %s}", "none", "Q", "name of the witness"),
        (CLUSTER % "" + r"registry: {all: {HKLM\A: {V: 1}, 'hklm:\a': {%s}}}", "v: 2", "V: 1, W: 2", "listed twice"),
        (RESOURCE % "type: Physical Disk" + "may: [{fault: %s, node: N1}]", "disk-loss", "system-disk-loss", "shared"),
        (RESOURCE + "steps: [{fault: disk-loss, node: N1}]", "type: Physical Disk", "", "'fault: unavailable'"),
        (
            CLUSTER % "timing: {node_boot: 9s}" + "matrix: {timing: [{%s}]}",
            "is_alive: 5s",
            "node_boot: 5s",
            "discards node_boot",
        ),
        (
            CLUSTER % "quorum: {model: DiskOnly, witness: Q}" + "matrix: {quorum: [%s]}",
            "{dynamic: no}",
            "NodeMajority",
            "discards model, witness",
        ),
    ],
)
def test_only_the_unclear_spelling_has_a_warning(template, unclear, clear, says):
    (warning,) = list_warnings(loads(template % unclear))
    assert says in warning
    assert not list_warnings(loads(template % clear))


@pytest.mark.parametrize(
    ("witness", "model"),
    [
        ("None", "NodeMajority"),
        ("no", "NodeMajority"),
        ("cloud", "CloudWitness"),
        ("file share", "NodeAndFileShareMajority"),
        ("Cloud Disk", "NodeAndDiskMajority"),
    ],
)
def test_a_kind_of_witness_selects_the_model(witness, model):
    scenario = loads(CLUSTER % f"quorum: {{witness: {witness}}}")
    assert (scenario.cluster.quorum.model, scenario.notes) == (model, ())


@pytest.mark.parametrize("values", ["{A: , B: null, 'C' : }", "\r\n        A:\r\n        B: ''"])
def test_an_empty_value_and_a_bare_resource_name_are_valid(values):
    text = "scenario: Café \U0001f600\r\n" + CLUSTER % "groups: {G: {resources: {R, S}}}"
    scenario = loads(text + f"expect:\r\n  registry:\r\n    N1:\r\n      HKLM\\K: {values}")
    assert list(scenario.cluster.resources) == ["R", "S"]
    assert [value.present for value in scenario.expect.registry if value.name == "A"] == [False]


def test_only_the_variant_that_discards_a_setting_has_a_warning():
    text = CLUSTER % "timing: {node_boot: 9s}" + "matrix: {timing: [{}, {node_boot: 1s}]}"
    assert [len(list_warnings(each)) for each in loads_variants(text, "", None, None)] == [1, 0]


def test_a_warning_names_the_cluster_file_that_has_it(tmp_path):
    cluster = "\n" + RESOURCE % "restart_period: 15" + "steps: [{wait: 5s 5s}]\nexpect: {quorum: kept}"
    for name, text in {"a": "cluster: b.yaml", "b": "cluster: c.yaml", "c": cluster}.items():
        (tmp_path / f"{name}.yaml").write_text(text, "utf-8")
    scenario = load(tmp_path / "a.yaml")
    (warning,) = list_warnings(scenario)
    assert "c.yaml:2: 'restart_period: 15'" in warning
    assert "not included: steps, expect" in str(scenario.remarks)


def test_survive_has_the_warning():
    (result,) = failsim.survive(loads(NODES % "N1-N4"))
    assert "is read as one node" in str(result.to_json())


@pytest.mark.parametrize(("accepted", "count"), [("ambiguous-input", 0), ("[rejected]", 1)])
def test_a_warning_can_be_accepted(accepted, count):
    assert len(run_once(loads(WAIT % "5s, 10s" + f"\naccept_warnings: {accepted}")).all_warnings) == count


@pytest.mark.parametrize(("more", "count"), [("", 1), (" /s N2", 0), (", on: N1", 0)])
def test_a_kill_without_a_node_may_miss_the_owner(more, count):
    cluster = "{nodes: [N1, N2], roles: {Web: {service: WebSvc, owner: N2}}}"
    scenario = failsim.loads(f"cluster: {cluster}\nsteps: [{{do: taskkill /f /im WebSvc.exe{more}}}]")
    assert ["names no node" in text for text in list_warnings(scenario)] == [True] * count
