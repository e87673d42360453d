"""Where generated resources meet listed ones, a guess is shown, and nothing that the file states is dropped."""

import pytest

import failsim
from failsim.design.candidates import list_candidates
from failsim.design.model import Design
from tests.support.input_errors import list_errors
from tests.support.runs import run_once
from tests.support.yaml_data import parse_to_data

SQL = "sql_server: {version: 2019, network_name: VS, role: R, owner: A}"
SERVICE = "{type: Generic Service}"


def load(cluster):
    return failsim.loads(f"cluster: {{release: 2022, nodes: [A, B], {cluster}}}")


def sql_role(resources):
    return f"{SQL}, roles: {{R: {{resources: {{{resources}}}}}}}"


@pytest.mark.parametrize(
    ("cluster", "guessed"),
    [
        (sql_role("X: {type: Physical Disk}"), ["X"]),
        (sql_role("X: {type: IP Address}"), ["X"]),
        (sql_role("X: {type: Network Name, depends_on: [Y]}, Y: {type: IP Address}"), ["X"]),
        (sql_role("X: {type: Network Name, parameters: {Name: VS}}"), []),
        (sql_role("Cluster Disk 1: {type: Physical Disk}"), []),
        (sql_role("X: {type: Physical Disk}, SQL Server: {depends_on: [X, SQL Network Name (VS)]}"), []),
        (f"roles: {{R: {{service: S, resources: {{X: {SERVICE}}}}}}}", ["X"]),
        ("roles: {R: {service: S, resources: {X: {parameters: {ServiceName: S}}}}}", []),
    ],
)
def test_a_replacement_by_type_alone_is_an_assumption(cluster, guessed):
    shown = [note.brief for note in load(cluster).notes if note.key == "resources"]
    assert [text.split()[1] for text in shown] == guessed


@pytest.mark.parametrize(
    ("cluster", "ending"),
    [
        (f"roles: {{R: {{service: S, resources: {{X: {SERVICE}, Y: {SERVICE}}}}}}}", "under 'parameters'"),
        (f"{SQL}, roles: {{SQL Server: {{owner: B}}}}", "'sql_server' generates R"),
        (f"{SQL}, roles: {{R: {{owner: B}}}}", "set only one"),
        (sql_role("SQL Server: {depends_on: [Cluster Disk 1]}"), "if that is intended"),
        ("roles: {R: {service: S, disks: [D], resources: {S: {depends_on: ''}}}}", "if that is intended"),
        (
            "roles: {R: {type: Virtual Machin}}",
            "'Virtual Machine'? If it is exact, add 'accept_warnings: [ambiguous-input]'",
        ),
    ],
)
def test_unclear_input(cluster, ending):
    (error,) = list_errors(load, cluster)
    assert error.endswith(ending)


@pytest.mark.parametrize(
    ("cluster", "problem"),
    [
        ("roles: {R: {service: S, disks: [r], address: 10.0.0.5}}", "network name takes the role's name"),
        ("roles: {R: {address: 10.0.0.5}, Q: {address: 10.0.0.5}}", "role 'R' already has it"),
        ("networks: {LAN: {role: mixed, subnet: x}}", "invalid subnet"),
        ("roles: {R: {address: x}, Q: {owner: N9}}", "(?s)not an IP address.*unknown node 'N9'"),
    ],
)
def test_errors(cluster, problem):
    with pytest.raises(failsim.ScenarioError, match=problem):
        load(cluster)


def test_an_override_that_repeats_the_service_is_checked(tmp_path):
    (tmp_path / "c.yaml").write_text("cluster: {nodes: [A], roles: {R: {service: Orders}}}", encoding="utf-8")
    text = "cluster: {file: c.yaml, roles: {R: {service: Orders, resources: {Orderss: {RestartAction: 0}}}}}"
    with pytest.raises(failsim.ScenarioError, match="unknown resource 'Orderss'"):
        failsim.loads(text, folder=tmp_path)


def test_every_machine_is_on_its_roles_storage():
    machines = "M: {type: Virtual Machine}, N: {type: Virtual Machine}"
    role = f"R: {{type: Virtual Machine, storage: SAN, disks: [D, E], resources: {{{machines}}}}}"
    plan = load(f"roles: {{{role}}}, storage: {{SAN: {{}}, Other: {{holds: [E]}}}}").cluster
    assert plan.storage_of == {"D": "SAN", "E": "Other", "M": "SAN", "N": "SAN"}


def test_a_pasted_name_is_not_the_listeners_computer_name():
    group = "sql_server: {version: 2022, availability_group: AG, listener: L}"
    scenario = load(f"{group}, roles: {{AG: {{resources: {{AG_L: {{properties: {{Name: AG_L}}}}}}}}}}")
    assert (scenario.cluster.resources["AG_L"].read_property("Name"), scenario.remarks) == ("L", ())


def test_a_short_role_can_be_a_vendors_disk():
    disk = load("roles: {R: {type: Litware Volume, disk: true}}").cluster.resources["R"]
    assert (disk.type, disk.stated_type) == ("Physical Disk", "Litware Volume")


def test_node_properties_can_be_empty_or_a_switch():
    assert load("node_properties: {A: , B: {NodeWeight: false}}").cluster.quorum.without_vote == ("B",)


@pytest.mark.parametrize(
    ("printed", "value"),
    [
        ("[prod] cluster", "[prod] cluster"),
        ('"Prod" cluster', '"Prod" cluster'),
        ("Orders and\n                owner: Finance", "Orders and owner: Finance"),
    ],
)
@pytest.mark.parametrize("newline", ["\n", "\r\n"])
def test_pasted_text_is_read_as_printed(printed, value, newline):
    text = f'p:\n  Description : {printed}\n  Names : [a, b]\n  Id : "x" # comment\n'.replace("\n", newline)
    assert parse_to_data(text, "f") == {"p": {"Description": value, "Names": ["a", "b"], "Id": "x"}}


def test_an_indented_comment_does_not_continue_pasted_text():
    text = "p:\n  Description : Rack 4: new\n  Port : 80 # a comment\n            # on two lines\n"
    assert parse_to_data(text, "f") == {"p": {"Description": "Rack 4: new", "Port": 80}}


def list_changed_plans(cluster):
    design = Design.from_scenario(load(cluster))
    return {change: design.changed(change, **keys).scenario.cluster for change, keys in list_candidates(design)}


def test_suggestions_change_votes_that_properties_state():
    as_keys = list_changed_plans("quorum: {model: NodeMajority, without_vote: [B], dynamic: false}")
    as_properties = list_changed_plans(
        "quorum: NodeMajority, properties: {DynamicQuorum: 0}, node_properties: {b: {NodeWeight: 0}}"
    )
    assert len(as_keys) == 3
    assert as_properties == as_keys


def test_the_witness_can_leave_storage_that_only_a_role_names():
    cluster = "quorum: {model: DiskOnly, witness: Q}, roles: {Cluster Group: {disks: [Q], storage: Q}}"
    (plan,) = list_changed_plans(cluster).values()
    assert plan.storage_of == {"Q": "Q"}


def test_a_dependency_that_is_only_assumed_can_be_added():
    cluster = {"release": 2022, "nodes": ["A", "B"], "sql_server": {"version": 2022, "network_name": "SQLV"}}
    cluster["groups"] = {"SQL Server (MSSQLSERVER)": {"resources": {"Log Disk": {"type": "Physical Disk"}}}}
    steps = [{"do": "Add-ClusterResourceDependency -Resource 'SQL Server' -Provider 'Log Disk'"}]
    assert run_once({"cluster": cluster, "steps": steps, "expect": {"changes": "survive"}}).passed
