"""The command line, `report`, pytest and the Python API find the same scenarios, verdicts and warnings."""

import json
import re
from operator import itemgetter
from pathlib import Path
from random import Random
from xml.etree import ElementTree

import pytest
import yaml

import failsim
from failsim.syntax.note_wording import read_stored_note
from tests import sizes
from tests.pytest_plugin.conftest import QUIET
from tests.support.command_line import called

CLUSTER = {"release": 2022, "nodes": ["N1", "N2"], "groups": {"Shop": {"resources": {"Till": {}}}}}
STEPS = [
    [{"wait": "1s"}, {"expect": {"roles": {"Shop": {"node": "N1"}}}}],
    [{"fault": "crash", "node": "N1"}],
    [{"fault": "boot", "node": "N2"}],  # has no effect
    [{"fault": "crash", "node": "N2"}, {"wait": "1min"}, {"do": "Move-ClusterGroup Shop -Node N2"}],  # is rejected
    [{"script": "Invoke-Unknown\n", "shell": "powershell"}],  # is inconclusive
]
EXPECTATIONS = [{"quorum": "kept"}, {"roles": {"Shop": {"max_failovers": 0}}}]
EXTRAS = [{}, {"about": "Text"}, {"may": [{"fault": "crash", "node": "N1"}]}, {"matrix": {"release": [2019, 2022]}}]
STYLES = [
    json.dumps,
    lambda data: "# A comment\n---\n" + yaml.safe_dump(data, sort_keys=False),
    lambda data: yaml.safe_dump(data, sort_keys=False, default_flow_style=True),
    lambda data: yaml.safe_dump({key.title(): value for key, value in data.items()}, sort_keys=False),
    lambda data: "".join(f"  {line}\r\n" for line in yaml.safe_dump(data, sort_keys=False).splitlines()),
]
SEEDS = sorted({*range(1, sizes.SUITES), 22})  # odd seeds are strict; in 22, a step fails in two ways


def write_suite(project, random):
    """Write random scenarios among other files, and return the scenarios' paths."""
    project.write("suite/cluster.yaml", json.dumps({"scenario": "The cluster", "cluster": CLUSTER}))
    project.write("suite/pipeline.yml", "steps: [{bash: make}]\n")
    project.write("suite/.draft.yaml")
    project.write("suite/.old/hidden.yaml")

    names = set()
    for number, steps in enumerate(STEPS):
        data = {"cluster": CLUSTER, "steps": steps, "expect": random.choice(EXPECTATIONS), **random.choice(EXTRAS)}
        text = random.choice(STYLES)(dict(random.sample(list(data.items()), len(data))))
        name = f"suite/{random.choice(['', 'a b/', 'c/d/'])}{number}{random.choice(['.yaml', '.yml', '.YML'])}"
        project.write(name).write_bytes(text.encode(random.choice(["utf-8", "utf-8-sig", "utf-16"])))
        names.add(Path(name))
    return names


def list_warnings(*texts):
    """A strict result shows a warning as a failure, with its code. Its advice is not always shown."""
    messages = re.findall(r"(?:Warning|warning \(\S+\)): (.*)", "\n".join(texts))
    return sorted({each for message in messages for each in split_errors(drop_advice(message))})


def drop_advice(text):
    return read_stored_note(text)._replace(advice="").describe()


def split_errors(message):
    """A step that fails with different errors in different timings can have one warning for all of them."""
    step, separator, errors = message.partition(" failed with ")
    return [step + separator + error for error in errors.removesuffix(".").split(" or ")]


@pytest.mark.sampled(first=2)
@pytest.mark.slow
@pytest.mark.parametrize("seed", [pytest.param(0, marks=pytest.mark.long), *SEEDS])
def test_every_interface_gives_the_same_results(project, capsys, monkeypatch, seed):
    monkeypatch.setenv("COLUMNS", "1000")  # keeps each warning on one line
    random, is_strict, is_checked = Random(seed), bool(seed & 1), bool(seed & 2)
    names = write_suite(project, random)
    strict, check = ["--strict"] * is_strict, ["--check"] * is_checked

    judge = failsim.check if is_checked else failsim.run
    results = {Path(each.file): judge(each, strict=is_strict) for each in failsim.find_scenarios("suite")}
    expected = {file: (each.passed, sorted(note.text for note in each.all_warnings)) for file, each in results.items()}
    assert {Path(str(file).partition("::")[0]) for file in results} == names
    assert any(warnings for _, warnings in expected.values())
    assert not is_strict or all(passed is False for passed, warnings in expected.values() if warnings)

    code, out, _ = called(capsys, "check" if is_checked else "run", "suite", "--json", *strict)
    assert expected == {
        Path(each["file"]): (each["passed"], sorted(note["text"] for note in each.get("all_warnings", ())))
        for each in json.loads(out)
    }

    # An inconclusive result is an error in JUnit, and a failure in pytest.
    expected = {file: (passed is True, list_warnings(*warnings)) for file, (passed, warnings) in expected.items()}
    reported, out, err = called(capsys, "report", "suite", "--out", "out", "--format", "junit", *strict, *check)
    assert reported == code, out + err

    def assert_agreement(found):
        """`found`: by file, whether it passed, and its text. A warning that fails is stated as a failure."""
        assert found.keys() == expected.keys()
        for file, (passed, warnings) in expected.items():
            has_passed, *texts = found[file]
            text = "\n".join(texts)
            assert (has_passed, [each for each in warnings if each.rstrip(".") not in text]) == (passed, [])
            assert set(list_warnings(text)) <= set(warnings)

    assert_agreement(
        {
            Path(suite.get("file")): (suite.get("failures") == suite.get("errors") == "0", *suite.itertext())
            for suite in ElementTree.parse("out/junit.xml").getroot()
        }
    )

    options = ["suite", *(flag.replace("--", "--failsim-") for flag in strict + check)]
    keys = ["-ofailsim_scenarios=suite", f"-ofailsim_strict={is_strict}", *["-ofailsim_check=true"] * is_checked]
    recorded = project.pytester.inline_run(*QUIET, *random.choice([options, keys]))
    files = {call.item.nodeid: Path(call.item.scenario.file) for call in recorded.getcalls("pytest_itemcollected")}
    assert_agreement(
        {
            files[each.nodeid]: (each.passed, each.longreprtext, *map(itemgetter(1), each.user_properties))
            for each in recorded.getreports("pytest_runtest_logreport")
            if each.when == "call"
        }
    )
