"""Input with two meanings is an error, and the same input in a clear spelling is not."""

import pytest

import failsim
from failsim.scenario.loader import load, loads, loads_variants
from tests.support.input_errors import list_errors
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
        (WAIT, "12,500 s", "12,5 s", "can mean 12500s"),
        (WAIT, "1,500 min", "1,500 ms", "decimal point"),
        (WAIT, "1y6m", "1h6m", "months as days"),
        (WAIT, "5s, 10s", "1min, 10s", "this sum"),
        (WAIT, "30s, 1min", "1 year 2 weeks 3 days", "this sum"),
        (WAIT, "1d, 1w", "1w, 1d", "this sum"),
        (DO, "Restart-Computer", "Restart-Computer, on: N1", "on which node"),
        (DO, "Stop-Computer -Force", "Stop-Computer -ComputerName N2", "on which node"),
        (DO, "shutdown /r /t 0", r"shutdown /r /m \\N2", "on which node"),
        (DO, "[cluster node, net stop clussvc]", "cluster node", "on which node"),
        (DO, "Suspend-ClusterNode -Drain", "Suspend-ClusterNode -Drain N2", "on which node"),
        (PROMPTED, "", r"[N1]: PS C:\> ", "for the owner of G"),
        (COMMAND_LINE, r'"C:\new\test.exe"', r"'C:\new\test.exe'", r"the '\n' of this path"),
        (COMMAND_LINE, r'"C:\Program Files"', r'"C:\\Program Files"', "single quotes"),
        (COMMAND_LINE, r'"%windir%\a.exe"', r'"Note:\ttext"', "single quotes"),
        (COMMAND_LINE, r'"\\fs1\app"', r'"\\\\fs1\\app"', "single quotes"),
        (COMMAND_LINE, r'"run D:\temp"', r'"cd /d D:\necho %a%\n"', "single quotes"),
        (RATES, "6m", "6min", "months as days"),
        (RESOURCE, "restart_period: 15", "restart_period: 15ms", "counts it in ms"),
        (RESOURCE, "pending_timeout: '180'", "properties: {PendingTimeout: 180}", "counts it in ms"),
        (RESOURCE, "restart_delay: '1,500 s'", "restart_delay: 0", "can mean 1500s"),
        ("cluster: {nodes: [N1], quorum: {witness: cloud}%s}", "", ", release: 2016", "name of a disk"),
        (CLUSTER % "" + r"expect: {registry: {N1: {HKLM\A: {%s}}}}", "Debug", "Debug: null", "must not exist"),
        (CLUSTER % "" + r"expect: {registry: {N1: {HKLM\A%s}}}", "", ": null", "must not exist"),
        (NODES, "N1-N4", "DC1-N4", "one node"),
        (NODES, "[N1 N2]", "[N1, N2]", "one node"),
        (NODES, "N1/N2", "n1.contoso.com", "one node"),
        (NODES, "'2'", "['1', '2']", "one node"),
        (NODES, "N1-4", "[N1-4, N1-5]", "one node"),
        ("cluster: {sites: {East: [%s]}}", "A B", "A, B", "one node"),
        (CLUSTER % "quorum: {model: DiskOnly, witness: %s}", "none", "Q", "kind of witness or its name"),
        (CLUSTER % "" + r"registry: {all: {HKLM\A: {V: 1}, 'hklm:\a': {%s}}}", "v: 2", "V: 1, W: 2", "listed twice"),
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
def test_only_the_unclear_spelling_is_an_error(template, unclear, clear, says):
    (error,) = list_errors(loads, template % unclear)
    assert says in error
    assert not list_warnings(loads(template % clear))
    assert says in "".join(list_warnings(loads(template % unclear + "\naccept_warnings: [ambiguous-input]")))


@pytest.mark.parametrize(
    ("text", "count"),
    [
        (RESOURCE % "type: Physical Disk" + "steps: [{fault: disk-loss, node: N2}]", 1),
        (RESOURCE % "type: Physical Disk" + "steps: [{fault: system-disk-loss, node: N2}]", 0),
        (RESOURCE % "" + "steps: [{fault: disk-loss, node: N2}]", 0),
        (CLUSTER % "SameSubnetDelay: 2000", 1),
    ],
)
def test_a_documented_name_has_only_a_note(text, count):
    assert [note.weight for note in loads(text).notes if note.code == "ambiguous-input"] == ["note"] * count


@pytest.mark.parametrize(
    ("mark", "passed"),
    [
        ("recorded: true", True),
        ("accept_warnings: [ambiguous-input]", True),
        ("scenario: 'An expectation fails: quorum'", None),
        ("scenario: Failure of N1", None),
        ("scenario: fix.ps1 on the cluster of c.yaml", None),
    ],
)
def test_what_failsim_wrote_still_opens(mark, passed):
    assert failsim.run(loads(WAIT % "5s, 10s" + f"\n{mark}")).passed is passed


def test_the_names_of_a_collected_cluster_are_exact():
    text = "cluster: {release: 2022, nodes: [N1], collected: {N1: []}, groups: {G: {resources: {R: {%s}}}}}"
    assert failsim.run(loads(text % "type: Physical Disks")).passed
    assert list_errors(loads, text % "restart_period: 15")


def test_an_invalid_value_cannot_be_accepted():
    assert list_errors(loads, CLUSTER % "timing: {witness_check: 0s}" + "accept_warnings: [ambiguous-input]")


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


def test_only_the_variant_that_discards_a_setting_is_unclear():
    text = (
        CLUSTER % "timing: {node_boot: 9s}"
        + "matrix: {timing: [{}, {node_boot: 1s}]}\naccept_warnings: ambiguous-input"
    )
    assert [len(list_warnings(each)) for each in loads_variants(text, "", None, None)] == [1, 0]


def test_an_error_names_the_cluster_file_that_has_it(tmp_path):
    cluster = "\n" + RESOURCE % "restart_period: 15" + "steps: [{wait: 5s 5s}]\nexpect: {quorum: kept}"
    for name, text in {"a": "cluster: b.yaml", "b": "cluster: c.yaml", "c": cluster}.items():
        (tmp_path / f"{name}.yaml").write_text(text, "utf-8")
    with pytest.raises(failsim.ScenarioError, match=r"c.yaml:2:88: 'restart_period: 15'") as raised:
        load(tmp_path / "a.yaml")
    assert len(raised.value.split()) == 1  # its steps are not included


def test_only_its_own_code_accepts_it():
    assert not run_once(loads(WAIT % "5s, 10s" + "\naccept_warnings: ambiguous-input")).all_warnings
    assert list_errors(loads, WAIT % "5s, 10s" + "\naccept_warnings: [rejected]")


@pytest.mark.parametrize(("more", "count"), [("", 1), (" /s N2", 0), (", on: N1", 0)])
def test_a_kill_without_a_node_may_miss_the_owner(more, count):
    cluster = "{nodes: [N1, N2], roles: {Web: {service: WebSvc, owner: N2}}}"
    errors = list_errors(loads, f"cluster: {cluster}\nsteps: [{{do: taskkill /f /im WebSvc.exe{more}}}]")
    assert ["on which node" in text for text in errors] == [True] * count
