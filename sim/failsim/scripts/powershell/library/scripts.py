"""Running other code: script files, modules, `Invoke-Expression`, `Start-Job` and `Measure-Command`.

Sources:  about_Scripts (the call operator, dot sourcing), the cmdlets' documentation.
"""

from failsim.commands.reasons import SUPPLY_FILE
from failsim.scripts.powershell.library import jobs, modules, remoting
from failsim.scripts.powershell.library.declared import Take, declare
from failsim.scripts.powershell.library.external import report_skipped, report_stage
from failsim.scripts.powershell.runtime.binding import cmdlet
from failsim.scripts.powershell.runtime.frames import PipelineStage, ShellProcess
from failsim.scripts.powershell.runtime.parameters import binding_error
from failsim.scripts.powershell.runtime.serialization import copy_argument
from failsim.scripts.powershell.runtime.state import PSState
from failsim.scripts.powershell.runtime.unwinding import RemoteBlock
from failsim.scripts.powershell.runtime.values import (
    NOTHING,
    PSValue,
    ScriptBlock,
    ScriptError,
    Unknown,
    to_ps_string,
    unroll,
)
from failsim.syntax.reason import Reason, unsupported
from failsim.windows.windows_defaults import UNSUPPORTED_32_BIT

CMDLETS = declare(
    cmdlet("Invoke-Expression", "Command", "", "Command", "Command"),
    cmdlet(
        "Start-Job",
        "ScriptBlock ArgumentList Name FilePath InitializationScript InputObject Credential PSVersion Authentication",
        "RunAs32",
        "ScriptBlock",
        "InputObject",
    ),
    cmdlet(
        "Import-Module",
        "Name MinimumVersion MaximumVersion RequiredVersion Scope",
        "Force Global DisableNameChecking SkipEditionCheck UseWindowsPowerShell",
        "Name",
    ),
    cmdlet("Measure-Command", "Expression", "", "Expression"),
)


def _import(shell: PSState, stage: PipelineStage, item: PSValue) -> None:
    """Run a module from the script's folder to define its functions. The contents of other modules are unknown.

    Assumed: loading an installed module changes nothing.
    """
    names = unroll(stage.get("Name") if item is NOTHING else item)
    for name in map(to_ps_string, reversed(names)):
        module = "" if name.lower().endswith(".ps1") else name
        for path in reversed(modules.list_files(shell, name)):
            block = modules.script(shell, path, stage.line, ".psm1", ".ps1", module=module)
            if block is not None:
                shell.call(block.code, shell.root, None)
            elif modules.is_module_path(path):
                why = Reason(f"module {path} not found in the script's folder", SUPPLY_FILE)
                report_stage(shell, stage, why)
            else:
                stage.is_harmless = True


def _evaluate(shell: PSState, stage: PipelineStage, item: PSValue) -> None:
    given = stage.get("Command") if item is NOTHING else item
    if isinstance(given, Unknown):
        report_stage(shell, stage, "the string passed to Invoke-Expression is unknown")
        return
    text = to_ps_string(given)
    if not text:
        rejection = binding_error("the string passed to Invoke-Expression is empty")
        if item is NOTHING:
            raise rejection
        shell.complain(rejection, stage.error_action)  # the rest of the pipeline input still runs
    try:
        block = modules.compile_block(text, stage.line)
    except ScriptError as error:
        why = f"syntax error in the string passed to Invoke-Expression: {error.text}"
        report_skipped(shell, text, why, stage.line)
        return
    shell.call_block(block, NOTHING, stage.out)


def _start_job(shell: PSState, stage: PipelineStage, _: PSValue) -> None:
    """Run a job in its own PowerShell process."""
    if stage.get("RunAs32"):
        report_stage(shell, stage, UNSUPPORTED_32_BIT)
        return
    block = stage.get("ScriptBlock")
    if "FilePath" in stage.arguments:
        block = modules.script(shell, stage.get_text("FilePath"), stage.line, ".ps1")
    if not isinstance(block, ScriptBlock) or {"InitializationScript", "InputObject"} & stage.arguments.keys():
        report_stage(shell, stage, unsupported(stage.command_name, " with these arguments"))
        return

    output = jobs.start_job(shell, stage)
    scope = remoting.make_remote_scope(shell, block.code)
    process = ShellProcess()
    process.environment.update(shell.process.environment)
    remoting.run_in_process(shell, process, block.code, scope, output, RemoteBlock("job"))
    remoting.pass_arguments(shell, stage, list(map(copy_argument, stage.get_list("ArgumentList"))))


def _measure(shell: PSState, stage: PipelineStage, item: PSValue) -> None:
    """Run the block and discard its output. The duration is unknown."""
    block = stage.get("Expression")
    if not isinstance(block, ScriptBlock):
        report_stage(shell, stage, unsupported(stage.command_name, " with these arguments"))
        return
    length = Unknown("depends on the duration that Measure-Command reports, which is unknown")
    shell.emit_later(stage, length)
    shell.call_block(block, item, None)


TAKE: dict[str, Take] = {
    "Invoke-Expression": _evaluate,
    "Measure-Command": _measure,
    "Import-Module": _import,
    "Start-Job": _start_job,
}
