"""Generate reference/commands.md from the help of the click commands."""

import re
from collections.abc import Iterable, Iterator
from textwrap import dedent

import click

from failsim.cli import COMMANDS, GROUPS, main
from markdown_text import code_block, escape, join_page, table

INTRODUCTION = """\
# Command-line reference

`failsim --help` lists the commands, and `failsim COMMAND --help` shows a command's options, examples and exit codes.
`failsim --version` prints the version. See also [Choose a command](../how-to/choose-a-command.md) and the
[exit codes](exit-codes.md).

- Results and their warnings go to standard output. Errors, other warnings and progress go to standard error.
- `run`, `check`, `sweep` and `report` take several files or folders, including subfolders. In a folder, they skip and
  list cluster files and YAML files without a `scenario`, `cluster` or `expect` key. `report` writes nothing if a file
  is invalid.
- `failsim run cluster.yaml` shows the cluster of a file without steps, with `*` on a default, `?` on an assumed value
  and `+` on a generated one. Above 30 resources, similar roles get a line each, and `<role>` stands for a role's name.
  `--verbose` shows every value.
- To turn off color, set the `NO_COLOR` environment variable."""

_TYPED = re.compile(r"(?<!\w)'([^']+)'(?!\w)|(?<![\w-])(--[a-z][a-z-]*)")
"""What the reader types: help puts it in single quotes, unless it is an option."""


class MarkdownFormatter(click.HelpFormatter):
    """Collect a command's help as Markdown blocks, so that the page has the same sections as `--help`."""

    def __init__(self) -> None:
        super().__init__(width=1000)  # click shortens the summaries of subcommands to this width
        self.blocks: list[str] = []
        self._heading = ""

    def write_usage(self, prog: str, args: str = "", prefix: str | None = None) -> None:
        self.blocks.append(code_block(f"{prog} {args}"))

    def write_heading(self, heading: str) -> None:
        self._heading = heading

    def write_text(self, text: str) -> None:
        for paragraph in text.split("\n\n"):
            if paragraph.startswith("\b\nExamples:\n"):
                self.blocks += ["Examples:", code_block(dedent(paragraph.partition("Examples:\n")[2]))]
            elif paragraph.startswith("\b\n"):  # click's mark for lines that must not be wrapped
                self.blocks.append(code_block(dedent(paragraph.removeprefix("\b\n"))))
            else:
                self.blocks.append(_format_help(paragraph))

    def write_dl(self, rows: Iterable[tuple[str, str]], col_max: int = 30, col_spacing: int = 2) -> None:
        cells = [(f"`{term}`", _format_help(text)) for term, text in rows]
        if cells:
            self.blocks.append(table((self._heading, "Description"), cells))


def _format_help(text: str) -> str:
    text = re.sub(r"\bx>=(\d+)(?=[;\]])", r"at least \1", text)
    return escape(_TYPED.sub(lambda found: f"`{found[1] or found[2]}`", text))


def _describe(parent: click.Context, name: str, level: int) -> Iterator[str]:
    """Yield the section of a command, and then those of its subcommands."""
    assert isinstance(parent.command, click.Group)
    command = parent.command.commands[name]
    context = click.Context(command, parent, name)
    formatter = MarkdownFormatter()
    command.format_help(context, formatter)
    yield f"{'#' * level} {context.command_path}"
    yield from formatter.blocks
    if isinstance(command, click.Group):
        for subcommand in command.list_commands(context):
            yield from _describe(context, subcommand, level + 1)


def page() -> str:
    """Return the commands by purpose, followed by the help of each."""
    blocks = [INTRODUCTION, "## Commands by purpose"]
    for purpose, group in GROUPS.items():
        rows = [(f"[`{name}`](#failsim-{name})", escape(summary)) for name, (_, summary) in group.items()]
        blocks += [f"{_format_help(purpose)}:", table(("Command", "Purpose"), rows)]
    # Every command has --help, which the introduction mentions once.
    root = click.Context(main, info_name="failsim", help_option_names=[])
    for name in COMMANDS:
        blocks += _describe(root, name, level=2)
    return join_page("the commands' help and command_reference.py", blocks)
