"""The table of a token's fields covers the scenario model, and only `stored/` speaks of earlier releases."""

import re
from pathlib import Path

import msgspec
import pytest

import failsim
from failsim.explore.runs.scenario_codec import _collect_types, pack_scenario, unpack_scenario
from failsim.stored.token_fields import LAYOUTS

STRUCTS = {name: kind for name, kind in _collect_types().items() if issubclass(kind, msgspec.Struct)}


def test_every_field_of_the_model_has_a_place():
    missing = {name: set(kind.__struct_fields__) - set(LAYOUTS[name].fields) for name, kind in STRUCTS.items()}
    assert {name: fields for name, fields in missing.items() if fields} == {}


def test_no_field_has_two_places():
    assert all(len(set(layout.fields)) == len(layout.fields) for layout in LAYOUTS.values())


def test_only_stored_names_a_release():
    source = Path(failsim.__file__).parent
    release = re.compile(r"(?im)^(?!__version__).*((?<![\d.])0\.[1-9]\d?\.0(?!\.?\d)|earlier releases?\b)")
    files = (path for path in source.rglob("*.py") if "stored" not in path.relative_to(source).parts)
    assert [path.name for path in files if release.search(path.read_text("utf-8"))] == []


TOLERATED = {
    "-Confirm": "{do: 'Start-ClusterResource Till -Confirm:$false'}",
    "two processes": "{on: A, do: taskkill /f /im a.exe /im till.exe}",
}


@pytest.mark.parametrize("step", TOLERATED.values(), ids=TOLERATED)
def test_invalid_input_opens_only_in_a_token(step):
    text = f"cluster: {{release: 2022, nodes: [A, B], roles: {{Shop: {{service: Till}}}}}}\nsteps: [{step}]\n"
    with pytest.raises(failsim.ScenarioError):
        failsim.loads(text)

    embedded = unpack_scenario(msgspec.msgpack.encode(text))
    assert len(embedded.steps) == 1
    assert pack_scenario(embedded) == msgspec.msgpack.encode(text)
