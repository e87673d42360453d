"""An audit finds every planted edit and invents none, whatever the folder looks like."""

from __future__ import annotations

import json
import random
import shutil
from pathlib import Path

import pytest

from failsim import ClusterError, audit, import_cluster, runbook
from failsim.inventory.reader import read_cluster
from failsim.registry import EMPTY, KeyPath, Value, write_reg
from tests.inventory.collected import Planted, found
from tests.sizes import sized
from tests.support.command_line import called
from tests.support.runs import run_once

KEY = KeyPath.parse("SOFTWARE\\Contoso\\App")


@pytest.mark.sampled(one_in=5)
@pytest.mark.parametrize("batch", range(sized(5, 20)))
def test_all_planted_edits_are_found_and_none_is_invented(tmp_path: Path, batch: int) -> None:
    for seed in range(10 * batch, 10 * batch + 10):
        planted = Planted(seed)
        result = audit(planted.write(tmp_path / str(seed)))
        assert found(result) == planted.expected, seed
        assert result.unread == ()


@pytest.fixture
def two(tmp_path: Path) -> Path:
    """Two nodes, and a service on NODE1 with a checkpoint."""
    for node, port in (("NODE1", 80), ("NODE2", 81)):
        (tmp_path / node).mkdir()
        tree = EMPTY.with_value((), "Port", Value.dword(port)).with_value((), "Key", Value.sz(f"(masked {port})"))
        (tmp_path / node / "1.reg").write_bytes(write_reg(tree.with_value((), "Old", Value.sz("(masked)")), KEY))
    about = {
        "nodes": [{"Name": "NODE1"}, {"Name": "NODE2"}],
        "groups": {"Name": "G", "OwnerNode": {"Name": "node1"}},
        "resources": {
            "Name": "App",
            "OwnerGroup": "G",
            "State": 2,
            "RegistryCheckpoints": "HKLM\\SOFTWARE\\Contoso\\App",
        },
    }
    (tmp_path / "cluster.json").write_text(json.dumps(about))
    return tmp_path


@pytest.mark.parametrize(
    "root",
    [
        *("hklm:\\", "HKLM:", "Computer\\HKEY_LOCAL_MACHINE\\", "Registry::HKLM\\"),
        "Microsoft.PowerShell.Core\\Registry::HKEY_LOCAL_MACHINE\\",
    ],
)
def test_checkpoint_is_read_in_any_notation(two, root):
    manifest = json.loads((two / "cluster.json").read_text())
    manifest["resources"]["RegistryCheckpoints"] = [f"{root}{KEY}", f"{root}SOFTWARE\\HKLM:A", "HKLMX\\B", root]
    (two / "cluster.json").write_text(json.dumps(manifest))
    assert list(map(str, read_cluster(two).resources[0].checkpoints)) == [str(KEY), "SOFTWARE\\HKLM:A", "HKLMX\\B"]


def test_finding_includes_the_command_to_run(two: Path, capsys: pytest.CaptureFixture[str]) -> None:
    status, out, err = called(capsys, "audit", str(two), "--json")
    assert (status, err) == (3, "")
    key, port = json.loads(out)["findings"]
    assert (key["value"], key["advice"]) == ("Key", []), "a secret is compared, and never typed"
    assert (port["node"], port["here"], port["truth"]) == ("NODE2", 81, 80)
    assert port["advice"] == [r'reg add "\\NODE1\HKLM\SOFTWARE\Contoso\App" /v Port /t REG_DWORD /d 81 /f']
    status, out, _ = called(capsys, "audit", str(two))
    assert status == 3
    assert "Value on NODE2: 81. Value on the other node: 80." in out


@pytest.mark.parametrize(
    ("change", "code", "last", "shown"),
    [
        ("none", 3, "INCONCLUSIVE: 2 findings to review.", "INCONCLUSIVE; 2 findings"),
        ("same", 0, "PASS: the next failover reverts nothing.", "PASS; 0 findings"),
        (
            "unread",
            3,
            "INCONCLUSIVE: no findings; the collected data is incomplete or conflicting.",
            "INCONCLUSIVE; 0 findings",
        ),
        ("absent", 1, "FAIL: 1 finding to fix before the next failover.", "FAIL; 1 finding"),
    ],
)
def test_the_last_line_agrees_with_the_exit_code(
    two: Path, capsys: pytest.CaptureFixture[str], change: str, code: int, last: str, shown: str
) -> None:
    if change == "same":
        shutil.copy(two / "NODE1" / "1.reg", two / "NODE2" / "1.reg")
    elif change == "unread":
        shutil.rmtree(two / "NODE2")
    elif change == "absent":
        shutil.rmtree(two / "NODE1")
        about = json.loads((two / "cluster.json").read_text())
        (two / "cluster.json").write_text(json.dumps({**about, "absent": {"NODE1": [str(KEY)]}}))
    status, out, _ = called(capsys, "audit", str(two))
    assert (status, out.splitlines()[-1]) == (code, last)
    result = audit(two)
    assert repr(result) == f"<audit: {shown}>"
    assert bool(result.reasons) == (code != 0)


@pytest.mark.long
@pytest.mark.slow
@pytest.mark.parametrize("build", [17763, 3790])
def test_advised_commands_can_be_run(tmp_path: Path, build: int) -> None:
    """Each line on the cluster that it is for, old or new: none is refused, or not understood."""
    kinds = set()
    for seed in range(12):
        folder = Planted(seed).write(tmp_path / str(seed))
        about = json.loads((folder / "cluster.json").read_bytes())
        about["nodes"] = [{**node, "Build": build} for node in about["nodes"]]
        (folder / "cluster.json").write_text(json.dumps(about), encoding="utf-8")
        for finding in audit(folder, show=["Site"]).findings:  # masked data gets no command
            if str(finding.kind) in kinds or not finding.advice:
                continue
            kinds.add(str(finding.kind))
            typed = run_once(
                runbook("advice.txt", import_cluster(folder), text="\n".join(finding.advice), on=finding.node)
            )
            assert not typed.passed_over, finding.advice
            assert not any(write.fate == "rejected" for write in typed.writes), finding.advice
    assert kinds >= {"edited", "missing", "differs", "unprotected", "unsettled"}


def test_a_zip_is_read_as_the_folder(two: Path, tmp_path_factory: pytest.TempPathFactory) -> None:
    archive = shutil.make_archive(str(tmp_path_factory.mktemp("zip") / "cluster"), "zip", two.parent, two.name)
    assert found(audit(archive)) == found(audit(two)) != set()


def test_unrecognized_input_is_reported_and_the_rest_is_read(two: Path) -> None:
    (two / "NODE2" / "bad.reg").write_text("reg query says")
    (two / "NODE2" / "saved.hiv").write_bytes(b"regf" + bytes(9000))
    (two / "notes.txt").write_text("ours")
    result = audit(two)
    assert [each.file for each in result.unread] == ["NODE2/bad.reg", "NODE2/saved.hiv", "notes.txt"]
    assert len(result.findings) == 2


@pytest.mark.parametrize("given", ["", "{", "[]", "{}", '{"nodes": 5}', '{"nodes": [{"Name": "A"}]}'])
def test_input_without_a_cluster_is_a_one_line_error(tmp_path: Path, given: str) -> None:
    (tmp_path / "cluster.json").write_text(given)
    with pytest.raises(ClusterError) as caught:
        audit(tmp_path)
    assert "\n" not in str(caught.value)
    assert "collect" in str(caught.value)


def test_two_groups_with_one_key_share_it(two: Path) -> None:
    about = json.loads((two / "cluster.json").read_text())
    other = {"Name": "Other", "OwnerGroup": "H", "State": 2, "RegistryCheckpoints": ["SOFTWARE\\Contoso"]}
    about |= {
        "resources": [about["resources"], other],
        "groups": [about["groups"], {"Name": "H", "OwnerNode": "NODE1"}],
    }
    (two / "cluster.json").write_text(json.dumps(about))
    assert ("shared", "Other", KEY.hklm, None, None) in found(audit(two))


@pytest.mark.slow
@pytest.mark.long
def test_mutated_folders_are_read_or_refused(tmp_path: Path) -> None:
    """Pieces missing, cut off, changed: a result or one line, never a traceback."""
    rng = random.Random(1)
    for seed in range(sized(40, 150)):
        folder = Planted(seed % 7).write(tmp_path / str(seed))
        for _ in range(rng.randint(1, 3)):
            file = rng.choice([each for each in sorted(folder.rglob("*")) if each.is_file()] or [folder / "x"])
            data = file.read_bytes() if file.exists() else b""
            at = rng.randrange(len(data) + 1)
            change = rng.choice(
                [data[:at], data[:at] + rng.randbytes(3) + data[at + 3 :], data[:at] + b"[]" + data[at:]]
            )
            file.write_bytes(change)
        message = ""
        try:
            audit(folder).to_json()
        except ClusterError as error:
            message = str(error)
        assert "\n" not in message


def test_only_resources_with_missing_data_are_listed(two: Path, capsys: pytest.CaptureFixture[str]) -> None:
    about = json.loads((two / "cluster.json").read_text())
    for number in range(20):
        key = KeyPath.parse(f"SOFTWARE\\Other\\{number}")
        about["resources"] = [*([about["resources"]] if number == 0 else about["resources"])]
        about["resources"].append(
            {"Name": f"Other {number}", "OwnerGroup": "G", "State": "Online", "RegistryCheckpoints": [str(key)]}
        )
        for node in "NODE1", "NODE2":
            (two / node / f"other{number}.reg").write_bytes(write_reg(EMPTY.with_value((), "A", Value.dword(1)), key))
    (two / "cluster.json").write_text(json.dumps(about))
    _, out, _ = called(capsys, "audit", str(two))
    assert "Checkpointed: 21 keys with 23 values" in out
    (two / "NODE1" / "loose.reg").write_bytes(write_reg(EMPTY, KeyPath.parse("SYSTEM\\ControlSet001\\Services\\App")))
    about["resources"][0]["Parameters"] = {"ServiceName": "App"}
    (two / "cluster.json").write_text(json.dumps(about))
    _, out, _ = called(capsys, "audit", str(two))
    assert "App: not checkpointed: HKLM\\SYSTEM\\CurrentControlSet\\Services\\App" in " ".join(out.split())
    assert "Other 1" not in out
