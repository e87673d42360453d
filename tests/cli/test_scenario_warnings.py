"""The warnings of `run` for one file also appear in `check`, and for several files."""

from click.testing import CliRunner

from failsim.cli import main

CLUSTER = "cluster: {nodes: [A, B]}\n"


def test_ineffective_fault_and_divergence_are_reported_with_their_file(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "a.yaml").write_text(CLUSTER + "steps: [{fault: boot, node: A}]", encoding="utf-8")
    (tmp_path / "b.yaml").write_text(CLUSTER + "choices: {nonsense: 1}", encoding="utf-8")
    assert "changed nothing" in CliRunner().invoke(main, ["check", "a.yaml", "--jobs", "1"]).stdout

    first, second = CliRunner().invoke(main, ["run", "a.yaml", "b.yaml"]).stdout.split("b.yaml:")
    assert "changed nothing" in first
    assert "PASS" not in second
