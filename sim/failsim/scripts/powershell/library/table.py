"""Dispatch tables for all supported cmdlets: begin, process (`TAKE`) and end (`FINISH`) handlers.

The tables are merged from the sibling modules. This module adds the cmdlets that only display, log or store data, and
those that query state that is not simulated. `native` handles commands that are not cmdlets.

Sources:  the cmdlet documentation of Microsoft.PowerShell.Core, Utility and Management.
"""

from collections.abc import Callable
from fnmatch import fnmatchcase
from functools import partial

from failsim.commands.harmless_cmdlets import QUIET, UNSIMULATED_READS
from failsim.commands.side_effects import can_change_state
from failsim.commands.unsupported import explain_unsupported
from failsim.scripts.powershell.library import (
    computers,
    conversion,
    external,
    failover,
    host,
    jobs,
    native,
    objects,
    output,
    remoting,
    scripts,
    services,
    sorting,
    variables,
)
from failsim.scripts.powershell.library.declared import CMDLETS, Take
from failsim.scripts.powershell.library.providers import drives, files, paths, registry
from failsim.scripts.powershell.library.sql_server import dbatools, smo, wmi
from failsim.scripts.powershell.runtime.binding import expand_arguments
from failsim.scripts.powershell.runtime.frames import PipelineStage
from failsim.scripts.powershell.runtime.state import PSState
from failsim.scripts.powershell.runtime.values import NOTHING, PSValue, first_unknown, to_ps_string, unroll
from failsim.syntax.reason import Reason, unsupported

__all__ = ["BEGIN", "CMDLETS", "FINISH", "OWN_BINDING", "QUIET", "TAKE", "UNSIMULATED_READS"]

OWN_BINDING = frozenset({"Where-Object", "Write-Output", "Write-Host", *QUIET, *UNSIMULATED_READS})
"""Cmdlets that bypass parameter binding and read their raw arguments."""

_MODULES = (
    *(objects, sorting, host, variables, remoting, scripts, jobs, native, files, conversion, registry, paths),
    *(failover, services, computers, dbatools),
)
"""The modules with handlers of cmdlets. Importing them completes `CMDLETS`."""


def _merge(table: str) -> dict[str, Callable[..., None]]:
    """Join the tables of handlers with this name. A later module overrides an earlier one."""
    modules = (wmi, output, *_MODULES)
    return {name: handler for module in modules for name, handler in vars(module).get(table, {}).items()}


def _if_allowed(take: Take, shell: PSState, stage: PipelineStage, item: PSValue) -> None:
    """Run a cmdlet that is harmless only with some arguments, and report it if it has others."""
    words: list[str | None] = []
    for kind, name, value, _ in expand_arguments(shell, stage.call):
        words += [f"-{name}"] if kind in ("parameter", "named") else []
        if kind != "parameter":
            words.append(None if first_unknown(unroll(value)) else to_ps_string(value))
    stage.is_harmless = external.is_harmless(shell, stage.command_name, words)
    if stage.is_harmless:
        take(shell, stage, item)
        return
    shell.prove()
    why = Reason(
        *explain_unsupported(stage.command_name, unsupported(f"{stage.command_name}", " with these arguments"))
    )
    shell.pass_over(stage.line, stage.text.partition("\n")[0].rstrip(), why)
    _look_up(shell, stage, item)


def _look_up(shell: PSState, stage: PipelineStage, _: object) -> None:
    """Output one Unknown in place of any number of results."""
    if not stage.scratch:
        stage.scratch = [True]
        shell.emit(stage, external.unknown_output(stage.command_name))


def _refresh_jobs(shell: PSState, stage: PipelineStage, item: PSValue) -> None:
    for name in (*stage.get_list("Property"), stage.get("ExpandProperty")):
        if isinstance(name, str):
            jobs.refresh(shell, item, "state" if fnmatchcase("state", name.lower()) else name)


def _group(shell: PSState, stage: PipelineStage, item: PSValue) -> None:
    _refresh_jobs(shell, stage, item)
    objects.TAKE["Group-Object"](shell, stage, item)


def _select(shell: PSState, stage: PipelineStage, item: PSValue) -> None:
    _refresh_jobs(shell, stage, item)
    if not smo.fetch_input(shell, stage, item):
        objects.TAKE["Select-Object"](shell, stage, item)


def _query_wmi(shell: PSState, stage: PipelineStage, item: object) -> None:
    if item is NOTHING and wmi.names_sql_server(shell, stage):
        wmi.get_objects(shell, stage)
    elif item is not NOTHING or not wmi.get_services(shell, stage):
        _look_up(shell, stage, item)


BEGIN = _merge("BEGIN")
TAKE: dict[str, Take] = {
    **dict.fromkeys(QUIET, lambda *_: None),  # the output goes to the screen, to a file or nowhere
    **dict.fromkeys(UNSIMULATED_READS, _look_up),
    "Get-Content": native.get_content,
    **dict.fromkeys(wmi.QUERIES, _query_wmi),
    **_merge("TAKE"),
    "Group-Object": _group,
    "Select-Object": _select,
    "Set-Acl": drives.set_acl,
}
TAKE |= {name: partial(_if_allowed, TAKE[name]) for name in (*QUIET, *UNSIMULATED_READS) if can_change_state(name)}
FINISH = _merge("FINISH")
