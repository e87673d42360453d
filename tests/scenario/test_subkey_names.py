"""`New-Item -Name` with extra backslashes or dots has the same effect under `do:` as in a script."""

import pytest

from tests.support.runs import run_once


@pytest.mark.parametrize("name", ["Sub\\", r"\Sub", r"Sub\\Deeper", r".\Sub", r"Other\..\Sub"])
def test_an_irregular_name_is_handled_as_in_a_script(name):
    command = rf"New-Item HKLM:\SOFTWARE\App -Name {name} -Force"
    base = {
        "cluster": {"nodes": ["N1", "N2"], "roles": {"Shop": {"service": "App", "checkpoints": [r"SOFTWARE\App"]}}},
        "registry": {"all": {r"HKLM\SOFTWARE\App": {"Port": 80}}},
    }
    typed, scripted = (
        run_once(base | {"steps": [{"do": text}]}).to_json()["registry"] for text in (command, f"& {{ {command} }}")
    )
    assert typed == scripted
    assert r"HKLM\SOFTWARE\App\Sub" in typed["N1"]
