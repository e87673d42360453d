"""Generate reference/commands.md with one line for each command. `--help` prints the rest."""

from failsim.cli import GROUPS
from markdown_text import escape, join_page, table

INTRODUCTION = """\
# Command-line reference

`failsim --help` lists the commands, and `failsim COMMAND --help` shows a command's options, examples and exit codes.
`failsim --version` prints the version. See also the [exit codes](results.md#exit-codes).

- Results and their warnings go to standard output. Errors, other warnings and progress go to standard error.
- `run`, `check`, `sweep` and `report` take several files or folders, including subfolders. In a folder, they skip and
  list cluster files and YAML files without a `scenario`, `cluster` or `expect` key. `report` writes nothing if a file
  is invalid.
- `failsim run cluster.yaml` shows the cluster of a file without steps, with `*` on a default, `?` on an assumed value
  and `+` on a generated one. Above 30 resources, similar roles get a line each, and `<role>` stands for a role's name.
  `--verbose` shows every value.
- To turn off color, set the `NO_COLOR` environment variable."""


def page() -> str:
    """Return the commands by purpose."""
    blocks = [INTRODUCTION]
    for purpose, group in GROUPS.items():
        rows = [(f"`{name}`", escape(summary)) for name, (_, summary) in group.items()]
        blocks += [f"## {escape(purpose)}", table(("Command", "Purpose"), rows)]
    return join_page("the commands' help and command_reference.py", blocks)
