"""Read the forms that scripts are generated from: `powershell.txt`, `batch.txt` and `hazards.txt`.

A form starts with `== KIND NAME FREQUENCY TAG...`. The first form of each kind is the plainest one.

| tag | meaning |
| --- | --- |
| `+flag`, `-flag` | sets or clears a flag for the code inside the form |
| `?flag`, `!flag` | the form is used only where the flag is set, or only where it is not |
| `+fresh` | the code inside sees no variables and functions from outside |
| `@` | the form acts on the node `<target>` |
| `~` | the form cannot run with the stubs in `pwsh` |
| `%condition` | the script must also run under this `pwsh.Condition` |
| `#feature` | the form depends on this feature of the interpreter |

The lines that follow are a template. `<name>` is replaced by a fact (see `generator.Place`), `<$name>` by a random
spelling of that fact, `<condition>` by a random condition that is true, `<n>` by a unique number, and `<body>` by the
nested code. Lines after `-- top`, `-- bottom` or `-- parameters` move to that part of the script. Lines after
`-- file NAME` become a file beside the script.
"""

from __future__ import annotations

import re
from dataclasses import dataclass
from functools import cache
from pathlib import Path

WEIGHTS = {"common": 16, "occasional": 4, "rare": 1}


@dataclass(frozen=True)
class Form:
    """One way to write one part of a script. `name` is unique: `powershell/edit/splatted`."""

    name: str
    kind: str
    weight: int
    tags: frozenset[str]
    text: str
    sections: tuple[tuple[str, str], ...]

    def tagged(self, sign: str) -> frozenset[str]:
        """The words of the tags that start with `sign`."""
        return frozenset(tag[1:] for tag in self.tags if tag[0] == sign)


@cache
def forms(shell: str) -> tuple[Form, ...]:
    """All forms of `powershell`, `batch` or `hazards`."""
    found = []
    for entry in Path(__file__).with_name(f"{shell}.txt").read_text(encoding="utf-8").split("\n== ")[1:]:
        header, _, template = entry.rstrip().partition("\n")
        kind, name, frequency, *tags = header.split()
        text, *rest = re.split(r"\n-- (.*)\n", template)
        sections = tuple(zip(rest[::2], rest[1::2], strict=True))
        found.append(Form(f"{shell}/{kind}/{name}", kind, WEIGHTS[frequency], frozenset(tags), text, sections))
    return tuple(found)


@cache
def usable(shell: str, kind: str, flags: frozenset[str]) -> tuple[Form, ...]:
    """The forms of a kind that are valid where these flags are set."""
    return tuple(
        form
        for form in forms(shell)
        if form.kind == kind and form.tagged("?") <= flags and not form.tagged("!") & flags
    )
