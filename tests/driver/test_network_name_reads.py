"""A read through a network name depends on every cell that the same read on the name's owner depends on."""

import pytest

from failsim.history.trail import Trail, record_trail
from failsim.scenario import loader
from failsim.simulated.run import start_run
from tests.smoke.tables import SERVICE, app, cluster, scenario, write_files

CLUSTER = cluster(groups=app(Svc=SERVICE, VS={"type": "Network Name", "parameters": {"Name": "VS"}}))

READS = [
    r"reg query \\HOST\HKLM\SOFTWARE\Agent /v Level",
    r"reg query \\HOST\HKLM\SOFTWARE\Agent /s",
    r"Invoke-Command HOST { (Get-ItemProperty HKLM:\SOFTWARE\Agent).Level }",
]


def list_cells(script):
    write_files({"read.ps1": script, "scenario.yaml": scenario("steps: [{script: read.ps1, on: B}]", CLUSTER)})
    with record_trail(Trail()) as trail:
        start_run(loader.load("scenario.yaml")).finish()
    return {(node, entry) for node, entry in trail.reads if node}


@pytest.mark.slow
@pytest.mark.parametrize("read", READS)
def test_a_network_name_reads_the_cells_of_its_owner(read, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    on_owner = list_cells(read.replace("HOST", "A"))
    assert any(node == "A" for node, _ in on_owner)
    assert on_owner <= list_cells(read.replace("HOST", "VS"))
