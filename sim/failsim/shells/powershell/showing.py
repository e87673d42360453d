"""Objects as the text that a screen would show of them: `Out-String`, `Format-Table | ...`, what a program reads.

Which properties a table has, and how wide, is not modelled: a script that decides by such a text is not decided.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from failsim.shells.powershell.binding import arguments
from failsim.shells.powershell.frames import Stage
from failsim.shells.powershell.state import Shell
from failsim.shells.powershell.values import NOTHING, Table, Thing, Unknown, collected, text_of

_LAYOUT = "depends on how an object is shown as text, which is not modelled; ask for its property"


def shown(item: Any) -> Any:
    """The text of an object on the screen, or Unknown."""
    if isinstance(item, Table) or (isinstance(item, Thing) and not item.kind.endswith(("MatchInfo", "ErrorRecord"))):
        return Unknown(_LAYOUT)
    return item if type(item) is Unknown else text_of(item)


def _keep(shell: Shell, stage: Stage, item: Any) -> None:
    if item is not NOTHING:
        stage.kept.append(item)
        shell.write([item] if stage.does == "Tee-Object" else [], stage.out)


def _out_string(shell: Shell, stage: Stage) -> None:
    lines = [shown(item) for item in stage.kept if item is not None]
    unknown = [line for line in lines if type(line) is Unknown]
    streams = any(name.lower().startswith("s") for _, name, _, _ in arguments(shell, stage.call))
    shell.write(unknown[:1] or (lines if streams else ["".join(f"{line}\r\n" for line in lines)]), stage.out)


def _format(shell: Shell, stage: Stage) -> None:
    shell.write([shown(item) for item in stage.kept], stage.out)


def _tee(shell: Shell, stage: Stage) -> None:
    given = [*arguments(shell, stage.call), ("", "", None, None)]
    for at, (_, name, value, _) in enumerate(given):
        if name and "variable".startswith(name.lower()):
            shell.assign(text_of(value or given[at + 1][2]), collected(stage.kept))


FINISH: dict[str, Callable[[Shell, Stage], None]] = {
    **dict.fromkeys(("Format-Table", "Format-List", "Format-Wide", "Format-Custom"), _format),
    "Out-String": _out_string,
    "Tee-Object": _tee,
}
TAKE = dict.fromkeys(FINISH, _keep)
