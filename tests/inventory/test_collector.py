"""The collector's script, run in real PowerShell on simulated clusters: collected, audited, imported."""

from __future__ import annotations

import json
from pathlib import Path

import pytest
from msgspec.structs import replace

import failsim
from failsim import audit, import_cluster
from failsim.cli import main
from failsim.registry import EMPTY, KeyPath, KeyTree, Value, diff
from failsim.registry.masks import get_mask
from failsim.simulated.run import start_run
from tests import sizes
from tests.inventory import made_up_cluster
from tests.inventory.collected import found
from tests.inventory.lived import SERVICES, VENDOR, Lived
from tests.inventory.standins import Collector, CollectorError
from tests.support.collector import collected

pytestmark = pytest.mark.slow  # needs another program, or a package outside the extra `quick`


FAILS_OVER_TO_UNREAD_NODE = 942462790
FIRST_OWNER_CRASHES = 2926


@pytest.mark.parametrize("seed", [*range(sizes.COLLECTED), FAILS_OVER_TO_UNREAD_NODE, FIRST_OWNER_CRASHES])
def test_planted_edits_are_found_and_the_scenario_matches_the_cluster(tmp_path: Path, seed: int) -> None:
    lived = Lived(seed)
    collected(lived, tmp_path, renews=seed % 2 == 1)
    result = audit(tmp_path)
    assert found(result) == lived.expected
    assert result.unread == ()
    assert result.missed == ((f"{lived.down}: Down",) if lived.down else ())
    assert not [file for file in tmp_path.rglob("*") if "hunter2" in _text(file)]
    _begins_alike(lived, tmp_path)


def _text(file: Path) -> str:
    return "" if file.is_dir() else file.read_text(encoding="utf-16" if file.suffix == ".reg" else "utf-8")


def _begins_alike(lived: Lived, folder: Path) -> None:
    scenario, world = import_cluster(folder), lived.run.world
    assert scenario.cluster.quorum == lived.run.scenario.cluster.quorum
    stopped = {str(each[1]) for each in lived.expected if each[0] == "unsettled"}
    missing = {str(each[1]) for each in lived.expected if each[0] == "missing"}
    for name, was in lived.run.scenario.cluster.resources.items():
        now, service = scenario.cluster.resources[name], name.removeprefix("Agent of ")
        assert scenario.cluster.first_owner(now.group) == lived.owners[service]
        assert (now.group, now.type, now.depends_on) == (was.group, was.type, was.depends_on)
        assert (now.possible_owners or tuple(lived.nodes)) == was.possible_owners
        assert now.checkpoints == (() if name in missing else was.checkpoints)
        assert now.online is (service not in stopped)
    for node in lived.nodes:
        for key in (VENDOR, *(SERVICES / name for name in lived.owners)) if node != lived.down else ():
            there: KeyTree = world.machines[node].registry.root.at(key) or EMPTY
            begins = scenario.registry[node].at(key) or EMPTY
            for name in (name for name in missing if lived.owners[name] == node):
                begins = begins if key != VENDOR else begins.without_key((name,))  # its checkpoint needs one
            assert all(get_mask(each.after) and each.before.type == each.after.type for each in diff(there, begins))


# --- one cluster by hand ------------------------------------------------------------------------------------

KEY = VENDOR / "Print"
SMALL = rf"""
scenario: two nodes, and NODE2 has had the role
cluster:
  nodes: [NODE1, NODE2]
  groups: {{G: {{resources: {{Spooler: {{type: Generic Service, checkpoints: ['{KEY}']}}}}}}}}
registry:
  all:
    {KEY.hklm}: {{Port: 80}}
    HKLM\SOFTWARE\Contoso\Other: {{Port: 80}}
    HKLM\SOFTWARE\Fabrikam\App: {{Port: 80}}
steps:
  - {{at: 1min, do: Move-ClusterGroup G -Node NODE2}}
  - {{at: 2min, do: Move-ClusterGroup G -Node NODE1}}
  - {{at: 3min, on: NODE2, do: 'reg add {KEY.hklm} /v Port /t REG_DWORD /d 81 /f'}}
"""
EDIT = ("Spooler", KEY.hklm, "Port", "NODE2")


def small(folder: Path, registry: dict[str, KeyTree] | None = None, more: str = "", **given: object) -> Collector:
    """A run of `SMALL`, with `more` steps, collected."""
    scenario = failsim.loads(SMALL + more)
    run = start_run(scenario if registry is None else replace(scenario, registry=registry))
    return Collector(run, run.finish(), folder, **given)


def test_command_writes_a_valid_powershell_script(capfdbinary: pytest.CaptureFixture[bytes]) -> None:
    """Pure ASCII: Windows PowerShell reads a file without a byte-order mark in the machine's code page."""
    tree_sitter = pytest.importorskip("tree_sitter", reason="needs the extra test")
    grammar = pytest.importorskip("tree_sitter_pwsh", reason="needs the extra test")
    with pytest.raises(SystemExit):
        main(["collector"], prog_name="failsim")
    script = capfdbinary.readouterr().out
    assert script.isascii()
    assert script.count(b"\n") == script.count(b"\r\n"), "Notepad shows lines"
    assert not tree_sitter.Parser(tree_sitter.Language(grammar.language())).parse(script).root_node.has_error


def test_collector_announces_what_it_will_collect(tmp_path: Path) -> None:
    said = small(tmp_path).said
    assert said.index("  SOFTWARE\\Contoso") < said.index("Reading NODE1 ...")
    said = small(tmp_path / "none", list=True, only=True, keys="HKLM:\\SOFTWARE\\Fabrikam\\, SOFTWARE\\No").said
    assert [line for line in said if line.startswith("  ")] == [
        "  SOFTWARE\\Contoso\\Print",
        "  SOFTWARE\\Fabrikam",
        "  SOFTWARE\\No",
    ]
    assert not (tmp_path / "none").exists(), "-List takes nothing"


def test_collector_writes_the_cluster_description(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """NODE3 never had the role, so its log tells no change; NODE4 is down."""
    monkeypatch.setattr(f"{__name__}.SMALL", SMALL.replace("[NODE1, NODE2]", "[NODE1, NODE2, NODE3, NODE4]"))
    small(tmp_path, more="  - {at: +1min, fault: crash, node: NODE4}\n", only=True, keys="SOFTWARE\\No")
    about = json.loads((tmp_path / "cluster.json").read_text(encoding="utf-8"))
    assert about["quorum"] == {"Type": "DiskOnly", "Resource": "Cluster Disk 1"}
    assert about["absent"] == {f"NODE{number}": ["SOFTWARE\\No"] for number in (1, 2, 3)}
    assert about["missed"] == ["NODE4: Down"]
    assert about["states_since"].startswith("2025-12-31T23:00:02"), "where the last of the logs begins"
    assert sorted(f"{each['Time'][14:16]} {each['Node']} {each['State']}" for each in about["states"]) == [
        "01 NODE1 Offline",
        "01 NODE2 Online",
        "02 NODE1 Online",
        "02 NODE2 Offline",
    ]
    assert not (tmp_path / "NODE4").exists()


def test_restart_in_windows_powershell_omits_switches_that_are_off(tmp_path: Path) -> None:
    (said,) = small(
        tmp_path, Here=False, Only=False, List=False, MaskAll=True, Mask="", KeyFile="", Keys=["A", "B"]
    ).said
    forwarded = said.partition("collector.ps1 ")[2].replace(f"-Out {tmp_path}", "")
    assert sorted(forwarded.split()) == ["-Keys", "-MaskAll", "A,B"]


ONE_NODE = rf"""
cluster:
  release: 2022
  nodes: [runner-1]
  quorum: {{model: NodeMajority}}
  groups:
    Available Storage: {{resources: {{}}}}
    Cluster Group: {{resources: {{}}}}
    G: {{resources: {{App: {{type: Generic Application, checkpoints: ['{KEY}']}}}}}}
registry: {{all: {{{KEY.hklm}: {{Port: 80}}}}}}
"""


def test_one_node_cluster_needs_no_remoting_name_or_witness(tmp_path: Path) -> None:
    run = start_run(failsim.loads(ONE_NODE))
    said = Collector(run, run.finish(), tmp_path, closed=("runner-1",)).said
    assert not [line for line in said if "remoting" in line or "Not collected" in line]
    manifest = tmp_path / "cluster.json"  # Server 2012 R2 and later call this quorum type Majority
    manifest.write_bytes(manifest.read_bytes().replace(b"NodeMajority", b"Majority"))
    assert audit(tmp_path).passed
    scenario = import_cluster(tmp_path)
    assert scenario.cluster.quorum == run.scenario.cluster.quorum
    assert scenario.cluster.resources["App"].checkpoints == run.scenario.cluster.resources["App"].checkpoints
    assert scenario.registry["runner-1"].at(KEY) == run.scenario.registry["runner-1"].at(KEY)


def test_made_up_example_is_what_the_collector_writes(tmp_path: Path) -> None:
    made_up_cluster.write(tmp_path)
    written, bundled = (
        {file.relative_to(folder): _text(file) for file in folder.rglob("*")}
        for folder in (tmp_path, made_up_cluster.FOLDER)
    )
    assert written == bundled, "run 'python -m tests.inventory.made_up_cluster'"


def test_collector_does_not_overwrite_another_cluster(tmp_path: Path) -> None:
    small(tmp_path)
    with pytest.raises(CollectorError, match="already contains a collected cluster"):
        small(tmp_path)


@pytest.mark.parametrize(
    ("given", "kind", "missed"),
    [
        ({}, "edited", []),
        ({"closed": ("NODE2",)}, "edited", []),  # read from NODE1
        ({"silent": ("NODE2",)}, "differs", ["NODE2: Microsoft-Windows-FailoverClustering/Operational"]),
        pytest.param({"compiles": False}, "differs", [], marks=pytest.mark.long),  # no times of keys; a second pwsh
        ({"locked": ("Other",)}, "edited", ["NODE1: HKLM\\SOFTWARE\\Contoso", "NODE2: HKLM\\SOFTWARE\\Contoso"]),
    ],
)
def test_collector_records_read_errors_and_continues(
    tmp_path: Path, given: dict[str, object], kind: str, missed: list[str]
) -> None:
    small(tmp_path, **given)
    result = audit(tmp_path)
    assert found(result) == {(kind, *EDIT)}, result.missed
    assert [each.rpartition(": ")[0] for each in result.missed] == missed


def test_collector_lists_what_a_reg_file_cannot_store(tmp_path: Path) -> None:
    tree = KeyTree.built([("Devices", Value(8, b"\x01")), ("a\rb", Value.sz("x"))]).with_key(("c\nd",))
    small(tmp_path, dict.fromkeys(("NODE1", "NODE2"), EMPTY.with_key(KEY, tree)))
    result = audit(tmp_path)
    assert result.unread == ()
    assert [each.partition(" on ")[2][:5] for each in result.inconclusive] == ["NODE1", "NODE2"]
    assert sorted({each.partition(f"{KEY.hklm}\\")[2] for each in result.missed}) == [
        "Devices: the type of this value is not supported",
        "a b: the name of this value contains a line break",
        "c d: the name of this key contains a line break",
    ]


def test_omitted_value_outside_checkpoints_leaves_the_audit_conclusive(tmp_path: Path) -> None:
    tree = EMPTY.with_key(KEY).with_value(VENDOR / "Printers", "Devices", Value(8, b"\x01"))
    small(tmp_path, dict.fromkeys(("NODE1", "NODE2"), tree))
    result = audit(tmp_path)
    assert (len(result.missed), result.inconclusive) == (2, ())


def test_change_on_both_nodes_is_not_attributed_to_one(tmp_path: Path) -> None:
    """Only keys have times: what is new on the host looks as if it had been taken away elsewhere."""
    small(tmp_path / "one")
    (finding,) = audit(tmp_path / "one").findings
    assert "Port was changed on NODE2 while Spooler was not running there" in finding.why
    small(
        tmp_path / "both", more=f"  - {{at: +1min, on: NODE1, do: 'reg add {KEY.hklm} /v Jobs /t REG_DWORD /d 7 /f'}}"
    )
    jobs, port = audit(tmp_path / "both").findings
    assert (jobs.value, port.value) == ("Jobs", "Port")
    assert all("Check which value is correct" in each.why for each in (jobs, port))


def test_checkpoint_of_a_32_bit_program_is_matched_to_its_keys(tmp_path: Path) -> None:
    key = KeyPath.parse(r"SOFTWARE\Wow6432Node\Contoso\Print")
    gone = "".join(f"  - {{at: +1min, on: {node}, do: 'reg delete {KEY.hklm} /f'}}\n" for node in ("NODE1", "NODE2"))
    tree = EMPTY.with_value(key, "Port", Value.dword(80)).with_key(KEY)
    edit = f"  - {{at: +1min, on: NODE2, do: 'reg add {key.hklm} /v Port /t REG_DWORD /d 81 /f'}}\n"
    small(tmp_path, dict.fromkeys(("NODE1", "NODE2"), tree), gone + edit, only=True)
    assert found(audit(tmp_path)) == {("edited", "Spooler", key.hklm, "Port", "NODE2")}
