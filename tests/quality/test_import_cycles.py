"""No module of failsim imports itself through others, not even with an import inside a function."""

import re
from graphlib import CycleError, TopologicalSorter
from pathlib import Path

import pytest

import failsim

# Parsing the whole source would take seconds. These patterns rely on the layout that `ruff format` gives it.
TYPES_ONLY = re.compile(r"^if TYPE_CHECKING:.*\n(?:(?: .*)?\n)*", re.MULTILINE)
FROM_IMPORT = re.compile(r"^ *from ([\w.]+) import (\([^)]*\)|[^#\n]*)", re.MULTILINE)
PLAIN_IMPORT = re.compile(r"^ *import ([\w.]+)", re.MULTILINE)


def find_imports(source, modules):
    found = set(PLAIN_IMPORT.findall(source))
    for package, names in FROM_IMPORT.findall(source):
        assert not package.startswith("."), "use absolute imports"
        for name in re.findall(r"(\w+)(?: as \w+)?", names):
            found.add(f"{package}.{name}" if f"{package}.{name}" in modules else package)
    # The top package loads its public names on first use, so importing it loads none of them.
    return sorted(found & modules - {"failsim"})


def find_cycle(sources, *, with_types=False):
    """Return the modules of one cycle, each of which imports the next, or an empty list."""
    modules = set(sources)
    if not with_types:
        sources = {name: TYPES_ONLY.sub("", source) for name, source in sources.items()}
    graph = {name: find_imports(source, modules - {name}) for name, source in sources.items()}
    try:
        TopologicalSorter(graph).prepare()
    except CycleError as error:
        return error.args[1][::-1]
    return []


def read_sources(package=""):
    root = Path(failsim.__file__).parent
    sources = {}
    for path in sorted((root / package).rglob("*.py")):
        name = ".".join(path.relative_to(root.parent).with_suffix("").parts).removesuffix(".__init__")
        sources[name] = path.read_text("utf-8")
    return sources


def test_the_source_has_no_import_cycle():
    sources = read_sources()
    assert "failsim.scripts.batch.state" in sources
    cycle = find_cycle(sources)
    assert not cycle, f"{' -> '.join(cycle)}: move what they share to a module below them"


def test_the_judge_has_no_cycle_even_through_annotations():
    """`lint-imports` checks the order of its folders."""
    sources = read_sources("judge")
    assert "failsim.judge.tracking.monitor" in sources
    cycle = find_cycle(sources, with_types=True)
    assert not cycle, f"{' -> '.join(cycle)}: move what they share to a module below them"


@pytest.mark.parametrize(
    "source",
    [
        "import top.a\n",
        "from top.a import name\n",
        "from top import (\n    c,\n    a as other,\n)\n",
        "def run():\n    from top import a  # a comment\n",
        "if TYPE_CHECKING:\n    from top import c\n\n\ndef run():\n    from top import a\n",
    ],
)
def test_each_form_of_import_closes_a_cycle(source):
    assert set(find_cycle({"top.a": "from top import b\n", "top.b": source})) == {"top.a", "top.b"}


def test_an_import_only_for_annotations_counts_only_on_request():
    sources = {"top.a": "from top import b\n", "top.b": "if TYPE_CHECKING:\n    from top import a\n"}
    assert find_cycle(sources) == []
    assert set(find_cycle(sources, with_types=True)) == {"top.a", "top.b"}
