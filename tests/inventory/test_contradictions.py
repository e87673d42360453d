"""A contradiction in a collection is a risk or a stated assumption, and never an error."""

import pytest

import failsim
from tests.support.subnet_collection import describe_cluster, find_row, write_collection

ANY_NETWORK = {"Address": "172.20.0.5", "OverrideAddressMatch": 1}
UNSET = {"Address": "0.0.0.0", "SubnetMask": "0.0.0.0"}
NOWHERE = "Far cannot come online on any node, because"


def import_changed(folder, *, has_ranges=True, **rows):
    """Import the cluster with these changes to its roles and resources."""
    manifest = describe_cluster(has_ranges=has_ranges)
    for name, changes in rows.items():
        row = find_row(manifest, name)
        row |= changes | {"Parameters": row.get("Parameters", {}) | changes.get("Parameters", {})}
    return failsim.import_cluster(write_collection(folder, manifest))


@pytest.mark.parametrize("has_ranges", [False, True])
@pytest.mark.parametrize(
    ("near", "far", "warning", "can_move"),
    [
        pytest.param({}, {}, "", True, id="healthy"),
        pytest.param({}, {"Address": "10.1.0.21"}, f"{NOWHERE} 10.1.0.21 is in the subnet", False, id="wrong subnet"),
        pytest.param({"SubnetMask": "255.0.0.0"}, {}, "10.0.0.0/8", True, id="wide mask"),
        pytest.param(ANY_NETWORK, ANY_NETWORK, "", True, id="OverrideAddressMatch"),
        pytest.param({}, UNSET, f"{NOWHERE} 0.0.0.0", False, id="no address"),
        pytest.param({}, UNSET | {"EnableDhcp": 1}, "", True, id="DHCP"),
    ],
)
def test_an_address_that_does_not_fit_its_network_is_a_risk(tmp_path, near, far, warning, can_move, has_ranges):
    scenario = import_changed(tmp_path, has_ranges=has_ranges, Near={"Parameters": near}, Far={"Parameters": far})
    risks = [note.text for note in scenario.notes if note.code == "risky-setting"]
    assert [warning in text for text in risks] == [True] * bool(warning)
    limits = scenario.cluster.get_limits("Shop")
    assert (limits.can_run_on("A2"), limits.can_run_on("B1")) == (True, can_move)


@pytest.mark.parametrize(
    ("owner", "note"),
    [("", "their owner node was not collected"), ("B1", "assumed to be on A1"), ("Evicted", "assumed to be on A1")],
)
def test_a_role_starts_in_the_subnet_of_its_online_address(tmp_path, owner, note):
    scenario = import_changed(tmp_path, Shop={"OwnerNode": owner})
    assert scenario.cluster.first_owner("Shop") == "A1"
    assert scenario.cluster.resources["Till"].online
    assert note in scenario.about


@pytest.mark.parametrize(
    ("changes", "setting"),
    [
        ({"DependsOn": ["Till"], "DependencyExpression": "[Till]"}, "depends_on"),
        ({"Properties": {"RestartThreshold": 3, "RestartAction": 7}}, "RestartAction"),
        ({"RegistryCheckpoints": [r"SOFTWARE\Shop", r"Cluster\Groups"]}, r"checkpoints > Cluster\Groups"),
    ],
)
def test_only_the_invalid_setting_is_ignored(tmp_path, changes, setting):
    scenario = import_changed(tmp_path, Till=changes)
    ignored = [text.partition(": ")[2] for text, _ in scenario.origin.assumed if "is ignored" in text]
    assert ignored == [f"Shop > Till > {setting}."]
    assert list(map(str, scenario.cluster.resources["Till"].checkpoints)) == [r"SOFTWARE\Shop"]


@pytest.mark.slow
def test_an_audit_without_registry_data_finds_a_wrong_standby_address(tmp_path):
    manifest = describe_cluster()
    find_row(manifest, "Far")["Parameters"]["Address"] = "10.1.0.21"
    for export in write_collection(tmp_path, manifest).glob("*/registry.reg"):
        export.unlink()
    result = failsim.audit(tmp_path)
    assert result.exit_code == 1
    assert "Shop cannot start on B1" in result.risks[0].text


@pytest.mark.parametrize(("owner", "role"), [("", "Shop"), ("B1", "Shop"), ("B1", "SHOP")])
def test_a_guessed_owner_gives_no_pass_and_no_fix(tmp_path, owner, role):
    cluster = import_changed(tmp_path, Shop={"OwnerNode": owner}, Till={"OwnerGroup": role})  # A1 or A2 may own it
    text = r"reg add HKLM\SOFTWARE\Shop /v Port /d 81 /f"
    assert failsim.check_procedure("port.cmd", cluster, text=text, on="A1").passed is None
    fix = failsim.check_procedure("port.cmd", cluster, text=text, on="A2", fix=True).fix
    assert (fix.text, fix.summary) == (text, ())
    assert "collect the cluster again" in fix.refusal
