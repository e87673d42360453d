"""`cluster: FILE`: a scenario behaves as if it had a copy of the cluster, and what it exports needs no other file."""

from pathlib import Path

import pytest

import failsim
from failsim.api import as_scenario
from failsim.files.overwrite_guard import OverwriteError, check_output, protecting
from failsim.registry import KeyPath, Value
from tests.support.input_errors import list_errors
from tests.support.runs import run_once

COLLECTED = Path(__file__).parents[2] / "scenarios" / "made-up-cluster"
CLUSTER = r"""cluster:
  release: 2022
  nodes: [N1, N2]
  groups: {App: {resources: {App: {checkpoints: ['SOFTWARE\App']}}}}
registry: {all: {file: app.reg}, N2: {HKLM\SOFTWARE\App: {Port: 82}}}
"""
REG = r"""REGEDIT4

[HKEY_LOCAL_MACHINE\SOFTWARE\App]
"Port"=dword:00000050
"Text"="dword:01"
"""
REFERENCE = "cluster: ../cluster.yaml\n"
LOST_EDIT = r"""steps:
  - {on: N1, do: Stop-ClusterResource App}
  - {on: N1, do: 'reg add HKLM\SOFTWARE\App /v Port /d 1 /f'}
  - {on: N1, do: Start-ClusterResource App}
expect: {changes: survive}
"""
SCENARIO, CLUSTER_FILE = Path("tests/a.yaml"), Path("cluster.yaml")


@pytest.fixture(autouse=True)
def _suite(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    SCENARIO.parent.mkdir()
    SCENARIO.write_text(REFERENCE + LOST_EDIT)
    CLUSTER_FILE.write_text(CLUSTER)
    Path("app.reg").write_text(REG)


@pytest.mark.parametrize("path", [CLUSTER_FILE, COLLECTED / "cluster.json"])
def test_a_reference_equals_the_cluster(path):
    direct, included = as_scenario(path), as_scenario({"cluster": str(path)})
    for scenario in (included, failsim.loads(included.text)):
        assert (scenario.cluster, scenario.registry) == (direct.cluster, direct.registry)
        assert scenario.open_keys == direct.open_keys
        assert [note.code for note in scenario.notes] == [note.code for note in direct.notes]
    shown = [*included.remarks, *(text for text, _ in included.origin.assumed)]
    assert sorted(" ".join(shown).split()) == sorted(direct.about.split())


def test_the_scenario_adds_registry_data_and_matrix_values():
    CLUSTER_FILE.write_text(CLUSTER + "matrix: {release: [2016, 2019]}")
    SCENARIO.write_text(REFERENCE + "matrix: {policy: [merge]}\nregistry: {all: {HKLM\\software\\app: {port: 9}}}")
    variants = failsim.variants(SCENARIO)
    assert [each.variant for each in variants] == ["2016-merge", "2019-merge"]
    key = variants[1].registry["N2"].at(KeyPath.parse(r"SOFTWARE\App"))
    assert (key.value("Port"), key.value("Text")) == (Value.dword(9), Value.sz("dword:01"))


def test_exports_need_no_cluster_file():
    token = run_once(failsim.loads(SCENARIO.read_text(), folder="tests")).replay
    shrunk = failsim.shrink(run_once(SCENARIO).replay).text
    exported = failsim.Simulation({"cluster": "cluster.yaml"}).to_yaml()
    CLUSTER_FILE.unlink()
    assert not failsim.replay(token).diverged
    assert failsim.loads(shrunk).steps
    assert failsim.loads(exported).cluster.nodes == ("N1", "N2")


@pytest.mark.parametrize(
    ("file", "text"), [("cluster.yaml", CLUSTER.replace("2022", "2019")), ("app.reg", REG + '"A"=""')]
)
def test_a_sweep_does_not_resume_after_a_change(file, text):
    failsim.sweep(SCENARIO, seeds=1, jobs=1, out="sweep")
    Path(file).write_text(text)
    with pytest.raises(ValueError, match="scenario"):
        failsim.sweep(SCENARIO, seeds=1, jobs=1, out="sweep")


@pytest.mark.parametrize(
    ("text", "message"),
    [
        (CLUSTER.replace("2022", "1850"), r"cluster\.yaml:2:12: "),
        ("cluster: tests/a.yaml", r"cluster\.yaml:1:10: .*cycle"),
        ("cluster: missing.yaml", r"cluster\.yaml:1:10: .*not found"),
    ],
)
def test_an_error_names_its_file(text, message):
    CLUSTER_FILE.write_text(text)
    with pytest.raises(failsim.ScenarioError, match=message):
        failsim.load(SCENARIO)


def test_a_text_without_a_folder_reads_no_file():
    with pytest.raises(failsim.ScenarioError, match="not available"):
        failsim.loads("cluster: cluster.yaml")


@pytest.mark.parametrize("file", ["cluster.yaml", "app.reg"])
def test_included_files_are_not_overwritten(file):
    with protecting():
        failsim.load(SCENARIO)
        with pytest.raises(OverwriteError):
            check_output(Path(file))


def test_a_deleted_default_does_not_return_silently():
    CLUSTER_FILE.write_text(
        CLUSTER.replace("  groups:", "  sql_server: [{version: 2019, network_name: SQL}]\n  groups:")
    )
    assert failsim.load(SCENARIO).registry == failsim.load(CLUSTER_FILE).registry
    Path("app.reg").write_text(
        REG + "[-HKEY_LOCAL_MACHINE\\SOFTWARE\\Microsoft\\Microsoft SQL Server\\Instance Names]\n"
    )
    with pytest.raises(failsim.ScenarioError, match="removes SQL Server defaults"):
        failsim.load(SCENARIO)


WHOLE = r"""cluster:
  release: 2022
  nodes: [N1, N2]
  quorum: {model: NodeAndFileShareMajority, witness: '\\FS\W'}
  properties: {SameSubnetThreshold: 20, SameSubnetDelay: 500}
  networks: {LAN: {role: mixed}}
  sql_server: [{version: 2019, network_name: SQL, role: SQL}]
  groups:
    App: {owner: N2, preferred_owners: [N1, N2], resources: {Web: {}, Cache: {}}}
registry: {all: {file: app.reg}}
"""


def override(settings, cluster=WHOLE):
    CLUSTER_FILE.write_text(cluster)
    SCENARIO.write_text(f"cluster:\n  file: ../cluster.yaml\n  {settings}\n")
    return failsim.load(SCENARIO)


@pytest.mark.sampled(one_in=3)
@pytest.mark.parametrize(
    ("settings", "old", "new"),
    [
        ("starts_at: '01:00'", "  nodes", "  starts_at: '01:00'\n  nodes"),
        ("same_subnet_threshold: 5", "Threshold: 20", "Threshold: 5"),
        ("groups: {APP: {owner: N1}}", "owner: N2", "owner: N1"),
        ("groups: {App: {owner: null}}", "owner: N2, ", ""),
        ("groups: {App: {preferred_owners: [N2]}}", "owners: [N1, N2]", "owners: [N2]"),
        ("groups: {App: {resources: {cache: null}}}", ", Cache: {}", ""),
        ("groups: {App: {resources: {D: {type: Physical Disk}}}}", "Cache: {}", "Cache: {}, D: Physical Disk"),
        ("groups: {SQL: {owner: N2}}", "role: SQL", "role: SQL, owner: N2"),
        ("sql_server: {port: 1500}", "role: SQL", "role: SQL, port: 1500"),
        ("networks: {lan: {redundant: true}}", "mixed", "mixed, redundant: true"),
        ("quorum: {witness: none}", r"NodeAndFileShareMajority, witness: '\\FS\W'", "NodeMajority"),
        ("quorum: {model: CloudWitness}", r"NodeAndFileShareMajority, witness: '\\FS\W'", "CloudWitness"),
        ("quorum: {model: DiskOnly}", r"NodeAndFileShareMajority, witness: '\\FS\W'", "DiskOnly"),
        ("quorum: {model: NodeAndFileShareMajority}", "", ""),
        ("nodes: [N1, N2, N3]", "nodes: [N1, N2]", "nodes: [N1, N2, N3]"),
    ],
)
def test_an_override_equals_an_edit_of_the_cluster_file(settings, old, new):
    overridden, edited = override(settings), failsim.loads(WHOLE.replace(old, new), folder=Path())
    assert failsim.load(CLUSTER_FILE).cluster == failsim.loads(WHOLE, folder=Path()).cluster
    for scenario in (overridden, failsim.loads(overridden.text)):
        assert (scenario.cluster, scenario.registry) == (edited.cluster, edited.registry)


@pytest.mark.parametrize(
    ("settings", "message"),
    [
        ("groups: {Ap: {owner: N1}}", "unknown role 'Ap'.*did you mean 'App'"),
        ("groups: {Ap: null}", "unknown role 'Ap'"),
        ("groups: {Ap: {resources: {Web: {state: Offline}}}}", "unknown resource 'Web'"),
        ("groups: {App: {resources: {Wbe: {}}}}", "unknown resource 'Wbe'.*did you mean 'Web'"),
        ("groups: {SQL: null}", "'SQL' is generated"),
        ("groups: {App: {owner: N3}}", "unknown node 'N3'"),
        ("groups: {app: {}, App: {}}", "duplicate group"),
        ("storage: {SAN: {redundant: true}}", "unknown storage 'SAN'"),
        ("sql_server: {port: 0}", "'port' is 0"),
        ("start_at: '01:00'", "unknown key 'start_at'"),
    ],
)
def test_an_invalid_override_is_reported_in_the_scenario(settings, message):
    with pytest.raises(failsim.ScenarioError, match=message) as caught:
        override(settings)
    assert (caught.value.file, caught.value.line, caught.value.others) == (str(SCENARIO), 3, [])


def test_an_added_network_is_named():
    assert "network 'LNA' is not in the cluster file" in override("networks: {LNA: {role: none}}").remarks[0]


def test_an_override_replaces_an_axis_of_the_cluster_file():
    assert override("release: 2025", WHOLE + "matrix: {release: [2016, 2019]}").cluster.release == "2025"


def test_an_override_changes_the_digest_and_survives_shrinking():
    assert override("starts_at: '01:00'").sha256 != override("starts_at: '02:00'").sha256
    CLUSTER_FILE.write_text(CLUSTER)
    SCENARIO.write_text("cluster: {file: ../cluster.yaml, release: 2019}\n" + LOST_EDIT)
    shrunk = failsim.shrink(run_once(SCENARIO).replay).text
    CLUSTER_FILE.unlink()
    assert failsim.loads(shrunk).cluster.release == "2019"


@pytest.mark.parametrize("section", ["until: 1h", "role: App"])
def test_each_section_that_is_not_included_gets_a_remark(section):
    CLUSTER_FILE.write_text(f"scenario: Title\nabout: Text\n{CLUSTER}{section}")
    assert f"not included: {section.partition(':')[0]};" in str(failsim.load(SCENARIO).remarks)


SITES = CLUSTER.replace("nodes: [N1, N2]", "sites: {East: [N1, N3], West: [N2]}")
OTHER_NODES = "matrix: {sites: [{East: [N1], West: [N2]}, {East: [N1, N4], West: [N2]}]}\n"


@pytest.mark.parametrize(("in_cluster", "in_scenario"), [(OTHER_NODES, ""), ("", OTHER_NODES)])
def test_all_means_the_nodes_of_each_variant(in_cluster, in_scenario):
    CLUSTER_FILE.write_text(SITES + in_cluster)
    SCENARIO.write_text(REFERENCE + in_scenario)
    Path("copy.yaml").write_text(SITES + OTHER_NODES)
    included, copied = ([each.registry for each in failsim.variants(path)] for path in (SCENARIO, "copy.yaml"))
    assert included == copied
    assert included[1]["N4"] == included[1]["N1"] != included[1]["N2"]


def test_a_deletion_from_all_is_refused_if_the_variants_have_different_nodes():
    Path("tests/remove.reg").write_text(REG.replace('"Text"="dword:01"', '"Text"=-'))
    CLUSTER_FILE.write_text(SITES)
    SCENARIO.write_text(REFERENCE + OTHER_NODES + "registry: {N2: {file: remove.reg}}")
    with pytest.raises(failsim.ScenarioError, match="data under 'all'"):
        failsim.variants(SCENARIO)


VOTES = "cluster:\n  release: 2022\n  nodes: [N1, N2, N3]\n  %s\n"
PASTED_VOTES = "node_properties: {N1: {NodeWeight: 0}}\n  properties: {DynamicQuorum: 1, LowerQuorumPriorityNodeId: 2}"


def list_warnings(scenario):
    return [note.message for note in scenario.notes if note.is_warning]


@pytest.mark.parametrize("setting", ["without_vote: []", "without_vote: [N3]", "dynamic: false", "lower_priority: N3"])
def test_an_override_of_votes_is_the_same_for_keys_and_properties(setting):
    keys = "quorum: {without_vote: [N1], dynamic: true, lower_priority: N2}"
    expected, actual = (override(f"quorum: {{{setting}}}", VOTES % each) for each in (keys, PASTED_VOTES))
    assert actual.cluster.quorum == expected.cluster.quorum


@pytest.mark.parametrize(
    ("settings", "warning"),
    [
        ("node_properties: {N1: {NodeWeight: 0}}\n  quorum: {without_vote: []}", "'without_vote' omits N1"),
        ("node_properties: {N1: {NodeWeight: 0}}\n  quorum: {without_vote: [N1]}", None),
        ("properties: {LowerQuorumPriorityNodeId: 0}\n  quorum: {lower_priority: N1}", "'lower_priority' names a node"),
    ],
)
def test_a_property_that_contradicts_the_quorum_section_is_an_error(settings, warning):
    assert [warning in text for text in list_errors(failsim.loads, VOTES % settings)] == [True] * bool(warning)


def test_a_stated_node_id_takes_precedence_over_a_position():
    settings = "node_properties: {N1: {Id: 2}}\n  properties: {LowerQuorumPriorityNodeId: 2}"
    assert failsim.loads(VOTES % settings).cluster.quorum.lower_priority == "N1"


PLACED = """cluster:
  release: 2022
  nodes: [N1, N2]
  quorum: {%s}
  sites: {East: [N1%s], West: [N2]}
  storage: {SAN: {holds: [Data%s], sites: [East]}}
  groups: {App: {resources: {Data: Physical Disk}}}
"""
DISK_WITNESS, SHARE_WITNESS = "model: NodeAndDiskMajority, witness: Q", r"model: FileShare, witness: '\\FS\W'"


@pytest.mark.parametrize("model", ["CloudWitness", "NodeMajority"])
@pytest.mark.parametrize("held", ["witness", "Q"])
def test_a_cloud_witness_or_none_does_not_inherit_a_place(model, held):
    overridden = override(f"quorum: {model}", PLACED % (DISK_WITNESS, ", witness", f", {held}"))
    assert overridden.cluster == failsim.loads(PLACED % (f"model: {model}", "", "")).cluster
    assert not list_warnings(overridden)


def test_storage_that_held_only_the_witness_remains():
    cluster = (PLACED % (DISK_WITNESS, "", "")).replace("[Data]", "[witness]")
    assert override("quorum: CloudWitness", cluster).cluster.storage["SAN"].holds == ()


@pytest.mark.parametrize(
    ("old", "settings", "places"),
    [
        (DISK_WITNESS, f"quorum: {{{SHARE_WITNESS}}}", ["East", "SAN"]),
        (DISK_WITNESS, f"quorum: {{{SHARE_WITNESS}}}\n  storage: {{san: {{holds: [Data]}}}}", ["East"]),
        (DISK_WITNESS, f"quorum: {{{SHARE_WITNESS}}}\n  sites: {{East: [N1, witness]}}", ["SAN"]),
        (DISK_WITNESS, "quorum: DiskOnly", []),
        (SHARE_WITNESS, r"quorum: {witness: '\\DR\W'}", ["East", "SAN"]),
        (SHARE_WITNESS, r"quorum: {witness: '\\fs\w', dynamic: false}", []),
    ],
)
def test_another_witness_that_inherits_a_place_is_an_error(old, settings, places):
    warnings = list_errors(override, settings, PLACED % (old, ", witness", ", witness"))
    assert [text.split("'")[2] for text in warnings] == places


def test_another_disk_witness_takes_the_place_of_the_first():
    overridden = override("quorum: {witness: R}", PLACED % (DISK_WITNESS, "", ", Q"))
    assert overridden.cluster == failsim.loads(PLACED % (DISK_WITNESS.replace("Q", "R"), "", ", witness")).cluster
    assert not list_warnings(overridden)


@pytest.mark.parametrize("old", [SHARE_WITNESS, "model: CloudWitness"])
@pytest.mark.parametrize(
    ("settings", "count"),
    [
        ("witness: disk", 1),
        ("witness: Cluster Disk 1", 1),
        ("witness: Cluster Disk 1, model: NodeAndDiskMajority", 0),
        (r"witness: '\\DISKSTATION\W'", 0),
    ],
)
def test_a_disk_that_does_not_change_the_kind_of_witness_is_an_error(old, settings, count):
    warnings = list_errors(override, f"quorum: {{{settings}}}", PLACED % (old, "", ""))
    assert sum("for a disk witness" in text for text in warnings) == count


@pytest.mark.parametrize("old", [DISK_WITNESS, "model: CloudWitness, witness: Account"])
@pytest.mark.parametrize(
    ("settings", "count"), [("witness: null", 1), ("witness: none", 0), ("witness: null, model: NodeMajority", 0)]
)
def test_null_that_does_not_remove_the_witness_is_an_error(old, settings, count):
    warnings = list_errors(override, f"quorum: {{{settings}}}", PLACED % (old, "", ""))
    assert sum("write 'witness: none'" in text for text in warnings) == count


@pytest.mark.parametrize(
    ("settings", "with_null"),
    [
        ("quorum: {model: CloudWitness%s}", ", witness: null"),
        ("quorum: CloudWitness%s", "\n  storage: {SAN: {holds: null}}"),
        ("quorum: {dynamic: true}%s", "\n  properties: {DynamicQuorum: null}"),
        ("quorum: {without_vote: [N1]}%s", "\n  node_properties: {N2: {NodeWeight: null}}"),
        ("groups: {App: {owner: N1%s}}", ", resources: {App: {properties: {OwnerNode: null}}}"),
    ],
)
def test_null_can_remove_what_another_override_replaces_anyway(settings, with_null):
    cluster = """cluster:
      release: 2022
      nodes: [N1, N2]
      quorum: {model: NodeAndDiskMajority, witness: Q}
      properties: {DynamicQuorum: 0}
      node_properties: {N2: {NodeWeight: 0}}
      storage: {SAN: {holds: [witness], redundant: true}}
      groups: {App: {resources: {App: {properties: {OwnerNode: N2}}}}}
    """
    assert override(settings % with_null, cluster).cluster == override(settings % "", cluster).cluster


@pytest.mark.parametrize(
    ("name", "value", "is_ignored"),
    [
        ("DynamicQuorum", 0, True),
        ("DynamicQuorum", 1, False),
        ("LowerQuorumPriorityNodeId", 2, True),
        ("LowerQuorumPriorityNodeId", 0, False),
    ],
)
def test_a_property_about_votes_is_ignored_without_votes(name, value, is_ignored):
    cluster = {"release": 2022, "nodes": ["N1", "N2"], "quorum": "DiskOnly", "properties": {name: value}}
    run = run_once({"cluster": cluster | {"roles": {"Shop": {"resources": {"Web": {}}}}}, "steps": [{"wait": "1s"}]})
    ignored = [note.key for note in run.all_warnings if note.code == "ignored-setting"]
    assert ignored == ([f"properties.{name}"] if is_ignored else [])
