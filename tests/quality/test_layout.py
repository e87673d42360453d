"""The tests are laid out as tests/README.md says."""

import re

import failsim
from tests.library import ROOT
from tests.quality.source_size import read_subsystems


def test_each_package_has_a_test_folder():
    packages = {path.parent.name for path in ROOT.glob("sim/failsim/*/__init__.py")}
    folders = {path.parent.name for path in ROOT.glob("tests/*/test_*.py")}
    assert packages <= folders


def test_only_planted_bugs_and_searches_import_test_modules():
    imports = re.compile(r"(?m)^ *from tests\S*(\.| import )test_")
    files = (path for path in ROOT.glob("tests/**/*.py") if imports.search(path.read_text("utf-8")))
    assert {path.parent.name for path in files} == {"bulk", "quality"}


def test_the_package_and_the_manual_name_the_enforced_subsystems():
    enforced = list(read_subsystems().items())
    assert len(enforced) == 9

    in_docstring = re.findall(r"(?m)^ *([A-Z][a-z ]+?)   +(.+)", failsim.__doc__)
    assert [(name, sorted(packages.split(", "))) for name, packages in in_docstring] == enforced

    page = (ROOT / "sim/docs/explanation/architecture.md").read_text("utf-8")
    section = page.partition("## The nine subsystems")[2].partition("\n## ")[0]
    rows = re.findall(r"(?m)^\| \**([\w ]+)\** \| .+ \| (`.+) \|$", section)
    for (name, packages), (row, text) in zip(enforced, rows, strict=True):
        assert name == row
        assert set(packages) <= set(re.findall(r"`(\w+)`", text))
