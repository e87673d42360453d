"""The manual reads well without Sphinx, and the generated references are complete."""

import re

import click
import pytest
from click.testing import CliRunner
from markdown_it import MarkdownIt

import failsim
import scenario_index
from failsim.cli import COMMANDS, main
from markdown_text import escape, table
from tests.library import FILES, ROOT

DOCS = ROOT / "sim" / "docs"
SPHINX_ONLY = re.compile(
    r"""^[ >]*(?:`{3,}|~{3,})\ *\{[\w:-]+\}  # a directive
      | ^\ *:::                             # a directive in a colon fence
      | ^\ *\.\.\ [\w:-]+::                 # a reStructuredText directive
      | (?<!\S)(?:\{[a-z:]+\}|:[a-z:]+:)`[^`\s][^`]*`  # a role
      | ^\([\w-]+\)=$                       # a target
    """,
    re.MULTILINE | re.VERBOSE,
)


def read(name):
    return (DOCS / name).read_text(encoding="utf-8")


@pytest.mark.parametrize(
    "text", ["```{eval-rst}", "  ```{include} a.md", ":::{note}", ".. click:: a", "See {doc}`a`.", ":func:`a`", "(a)="]
)
def test_sphinx_markup_is_recognized(text):
    assert SPHINX_ONLY.search(text)


def test_no_page_needs_sphinx():
    found = {
        (page.relative_to(DOCS).as_posix(), markup)
        for page in DOCS.rglob("*.md")
        for markup in SPHINX_ONLY.findall(page.read_text(encoding="utf-8"))
    }
    assert not found


def test_special_characters_survive_in_a_table():
    markdown = table(["A"], [[escape(r"*.ps1 or *.cmd, \\HOST, <role> and `a|b\c`")]])
    html = MarkdownIt().enable("table").render(markdown)
    assert r"<td>*.ps1 or *.cmd, \\HOST, &lt;role&gt; and <code>a|b\c</code></td>" in html


@pytest.mark.parametrize("name", COMMANDS)
def test_every_command_is_listed_and_its_help_has_every_option(name):
    assert f"\n| `{name}` | " in read("reference/commands.md")
    command = main.commands[name]
    subcommands = command.commands if isinstance(command, click.Group) else {"": command}
    for word, each in subcommands.items():
        shown = set(re.findall(r"-[\w-]+", CliRunner().invoke(main, f"{name} {word} --help").stdout))
        options = [option for option in each.params if isinstance(option, click.Option) and not option.hidden]
        assert {flag for option in options for flag in option.opts + option.secondary_opts} <= shown


def test_the_api_reference_has_only_public_names():
    paths = set(re.findall(r"failsim\.(\w+)", read("reference/api.md")))
    assert paths - {"toml"} <= set(failsim.__all__)


def test_the_index_links_exactly_the_examples():
    index = (ROOT / "scenarios" / "README.md").read_text(encoding="utf-8")
    linked = {link.partition("/")[0] for link in re.findall(r"\]\((\w[^)]*)\)", index)}
    assert linked == {path.name for path in (ROOT / "scenarios").iterdir()} - {"README.md"}


def test_a_new_scenario_needs_a_subject():
    names = [path.name for path in FILES if not path.name[0].isdigit()]
    assert "sql-new.yaml" in scenario_index.group_by_subject([*names, "sql-new.yaml"])["SQL Server"]
    with pytest.raises(ValueError, match=r"^new\.yaml: SUBJECTS"):
        scenario_index.group_by_subject([*names, "new.yaml"])


def test_the_examples_can_be_copied_beside_the_users_readme(tmp_path):
    (tmp_path / "README.md").write_text("mine", encoding="utf-8")
    assert CliRunner().invoke(main, ["examples", "--copy", str(tmp_path)]).exit_code == 0
    assert (tmp_path / "README.md").read_text(encoding="utf-8") == "mine"
