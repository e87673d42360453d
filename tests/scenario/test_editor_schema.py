"""The editor's schema accepts what the manual shows. `test_malformed` covers the library, `test_spelling` synonyms."""

import re
from pathlib import Path
from textwrap import dedent

import pytest
from jsonschema import Draft202012Validator

from failsim.scenario.editor_schema import schema
from failsim.scenario.loader import loads
from failsim.scenario.schema import CLUSTER, SCENARIO
from failsim.syntax.yaml_document import ScenarioError
from tests.support.yaml_data import parse_to_data

ROOT = Path(__file__).parents[2]
EDITOR = Draft202012Validator(schema())


def list_examples():
    """Yield the YAML blocks that consist of sections of a scenario or a cluster, completed to a scenario."""
    for page in [ROOT / "README.md", *sorted((ROOT / "sim/docs").rglob("*.md"))]:
        for block in re.findall(r"(?s)```yaml\n(.*?)```", page.read_text("utf-8")):
            data = parse_to_data(dedent(block), page.name)
            if isinstance(data, dict) and data.keys() <= SCENARIO["properties"].keys():
                yield {"cluster": "cluster.yaml"} | data
            elif isinstance(data, dict) and data.keys() <= CLUSTER["properties"].keys():
                yield {"cluster": {"nodes": ["N1"]} | data}


def test_the_examples_in_the_manual_are_accepted():
    examples = list(list_examples())
    assert len(examples) > 10
    assert [error.message for data in examples for error in EDITOR.iter_errors(data)] == []


@pytest.mark.parametrize(
    ("template", "valid", "invalid"),
    [
        ("release: %s}", "2022", "2021"),
        ("OS: %s}", "Windows Server 2022", "Windows Server 2021"),
        ("quorum: %s}", "NodeMajority", "Majority"),
        ("Quorum: {%s: no}}", "Dynamic", "dynamo"),
        ("}\nuntil: %s", "8 hours", "8 horses"),
        ("}\nsteps: [{fault: crash%s}]", ", on: A", ""),
        ("}\nsteps: [{fault: Reboot%s}]", ", Node: A", ""),
        ("}\nmay: [{fault: partition%s}]", ", node: A", ""),
        ("sites: {East: [A], West: [B]}}\nsteps: [{fault: power off%s}]", ", site: East", ""),
        ("groups: {G: {resources: {R: Physical Disk}}}}\nsteps: [{fault: unavailable, %s}]", "storage: R", "node: A"),
    ],
)
def test_the_editor_and_the_loader_agree(template, valid, invalid):
    text = "cluster: {nodes: [A, B], " + template
    EDITOR.validate(parse_to_data(loads(text % valid).text, ""))
    assert not EDITOR.is_valid(parse_to_data(text % invalid, ""))
    with pytest.raises(ScenarioError):
        loads(text % invalid)
