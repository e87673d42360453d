"""Native programs, and commands that are not modelled.

A program receives one command line, in which arguments with spaces are quoted. Its output returns line by line.

`begin` builds the command line and keeps it in `stage.arguments`:

    Words      the program and its arguments as text; of an unknown argument, only its known prefix
    Known      the same list, but with the Unknown itself for each unknown argument
    Unknown    the last unknown argument, or None
    Reads      whether the program receives piped input
    Problem    why the program would not receive an argument as it is written, or None

`run_with_piped_input` then decides whether the unknown arguments matter. `run` sends a modelled command to the
simulator, accounts for a cmdlet that is not modelled, and leaves everything else to the cmd.exe interpreter.

Sources:  about_Parsing, about_Redirection, about_Automatic_Variables ($LASTEXITCODE); recorded PowerShell output;
          fact 238.
"""

import re
from collections.abc import Sequence
from itertools import pairwise
from types import ModuleType

from msgspec.structs import replace

from failsim.commands import certutil_exe, read_only, requests, side_effects
from failsim.commands.arguments import CommandError, Word, split_arguments
from failsim.commands.exit_codes import FAILURE_CODES, STATE_CODES
from failsim.commands.local_settings import find_local_setting
from failsim.commands.parse import PROGRAMS, name_program, parse_program
from failsim.commands.reasons import (
    effect_reason,
    needs_edit_reason,
    rejected_reason,
    stale_backup_reason,
)
from failsim.commands.unsupported import explain_unsupported
from failsim.registry import Win32
from failsim.registry.placeholders import unknown_text, unknown_value
from failsim.scenario.script_protocol import Execute
from failsim.scripts import private_properties
from failsim.scripts.file_commands import forget_downloaded
from failsim.scripts.local_settings import make_setting_note
from failsim.scripts.powershell.library import external, jobs, output
from failsim.scripts.powershell.library.analysis.searches import seeks_only_names
from failsim.scripts.powershell.library.command_line import CommandLine
from failsim.scripts.powershell.library.declared import Take, declare
from failsim.scripts.powershell.library.external import is_confirmed, may_change_state, report_skipped, report_stage
from failsim.scripts.powershell.library.providers import files
from failsim.scripts.powershell.library.requests import format_label
from failsim.scripts.powershell.runtime.binding import bind, cmdlet
from failsim.scripts.powershell.runtime.frames import PipelineFrame, PipelineStage
from failsim.scripts.powershell.runtime.identities import describe, identify
from failsim.scripts.powershell.runtime.state import PSState
from failsim.scripts.powershell.runtime.values import (
    NOTHING,
    PSObject,
    PSValue,
    Unknown,
    UnknownValueError,
    first_unknown,
    not_modelled_error,
    nothing_to_null,
    to_int,
    to_ps_string,
    truth,
    unroll,
)
from failsim.syntax.reason import Reason

_QUERY_CMDLETS = ("invoke-sqlcmd", "invoke-dbaquery")
"""Cmdlets that are harmless with most queries, and are simulated with the others."""

_WINDOWED = ("regedit", "regedt32", "msiexec", "wscript")
"""Programs that may change a registry and have no console. PowerShell waits for them only if they feed a pipe."""

_DELEGATED = (requests.Nothing, requests.QueryKey, requests.CompareKeys, requests.OnCluster)
"""Requests whose results depend on more than a scenario lists. The cmd.exe interpreter handles them."""


def begin(shell: PSState, stage: PipelineStage, name: str, piped: bool) -> None:
    """Build the program's command line."""
    line = CommandLine(shell, stage, name)
    unknown = first_unknown(reversed(line.known))
    stage.arguments = {
        "Words": [*line.words],
        "Known": line.known,
        "Unknown": unknown,
        "Reads": piped,
        "Problem": line.problem,
    }


def process_input(shell: PSState, stage: PipelineStage, item: PSValue) -> None:
    """Buffer piped input, or run the program if it has none."""
    if item is NOTHING:
        run_with_piped_input(shell, stage)
    else:
        stage.scratch.append(output.format_for_console(item))


def run_with_piped_input(shell: PSState, stage: PipelineStage) -> None:
    """Run a program with the input that has been buffered, if any."""
    words = list(map(to_ps_string, stage.get_list("Words")))
    known = stage.get_list("Known")
    unknown = stage.arguments["Unknown"]
    piped = bool(stage.arguments["Reads"])
    tool = side_effects.command_name(words[0])

    if tool in _WINDOWED and not _feeds_pipe(shell, stage):
        shell.then(PSState.set_status, shell.status)  # it does not set $LASTEXITCODE
        jobs.start_job(shell, stage, listed=False)

    if tool in _QUERY_CMDLETS:
        if may_change_state(shell, known, piped=piped):
            _import_queries().start(shell, stage)
            return
        may_ask_for_replicas = unknown is None and not piped and shell.names.replica_services
        if may_ask_for_replicas and _import_queries().start_replica_query(shell, stage):
            return

    if isinstance(problem := stage.arguments["Problem"], str) and may_change_state(shell, known, piped=piped):
        shell.status = 0
        report_skipped(shell, stage.text, problem, stage.line, runs=True)
        return

    # An unknown argument is acceptable in a command that changes nothing, and in two kinds of registry edits.
    # Otherwise the command is reported, and the script continues as if it had succeeded.
    if type(unknown) is not Unknown:
        run(shell, stage, words)
    elif not unknown.is_mistake and tool == "certutil" and any(map(certutil_exe.EDIT.fullmatch, words)):
        run(shell, stage, [_fill_placeholder(identify(word)) for word in known])
    elif not may_change_state(shell, known, piped=piped):
        _run_with_unknowns(shell, stage, words, unknown)
    elif not unknown.is_mistake and (command := _parse_unknown_reg_add(shell, stage, words[0])):
        _send_command(shell, stage, command)
    elif not unknown.is_mistake and external.CMDLET.fullmatch(words[0]) and not side_effects.find_rule(words[0]):
        _run_unmodelled_cmdlet(shell, stage, stage.text, words)  # it is unsupported with any arguments
    else:
        shell.status = 0
        report_skipped(shell, stage.text, effect_reason(unknown.why), stage.line, runs=True)
        shell.emit(stage, unknown.derived())


def _run_with_unknowns(shell: PSState, stage: PipelineStage, words: Sequence[str], unknown: Unknown) -> None:
    """Run a harmless command. A query or a search for something unknown has an unknown output and exit code."""
    tool = side_effects.command_name(words[0])
    readings = words[1:], external.list_known_arguments(stage.get_list("Known"))
    is_query = tool in ("reg", "sc", "cluster") and any(read_only.is_query(tool, each) for each in readings)
    is_export = tool == "reg" and words[1].lower() in ("export", "save")  # a later command may need its file
    if is_export or not (is_query or tool in ("find", "findstr")):
        run(shell, stage, words)
        return
    shell.prove()
    shell.status = unknown.derived()
    shell.fault(unknown.derived())
    shell.emit(stage, unknown.derived())


def _feeds_pipe(shell: PSState, stage: PipelineStage) -> bool:
    """Whether `|` follows a command. A redirection is a stage too, but its text has only the file and no cmdlet."""
    pipe = next(frame for frame in reversed(shell.frames) if type(frame) is PipelineFrame and stage in frame.stages)
    return any(
        later.command_name not in ("Out-File", "Out-Null") or later.command_name.lower() in later.text.lower()
        for later in pipe.stages[pipe.stages.index(stage) + 1 :]
    )


def _fill_placeholder(word: PSValue) -> str:
    """Return an argument as text, with a placeholder for its unknown rest."""
    if type(word) is not Unknown:
        return to_ps_string(word)
    label = describe(word).replace('"', "").removeprefix(word.begins)
    return word.begins + unknown_text(word.identity, label)


def _parse_command(shell: PSState, stage: PipelineStage, line: str, texts: Sequence[str]) -> requests.Command:
    """Parse the command line of a modelled program. Raises CommandError."""
    words = [Word(text, 0, bare=" " not in text) for text in texts]
    readers = files.make_file_readers(shell)
    return parse_program(line, words, shell.names, readers, answered=is_confirmed(shell, stage))


def _parse_unknown_reg_add(shell: PSState, stage: PipelineStage, program: str) -> requests.Command | None:
    """Return a `reg add` command if only its data or its value name is unknown."""
    known = [identify(word) for word in stage.get_list("Known")]
    unknown_by_flag = {str(flag).lower(): word for flag, word in pairwise(known) if type(word) is Unknown}
    if name_program(program) != "reg" or not unknown_by_flag.keys() <= {"/d", "/v"}:
        return None

    # Parse with "00" in place of each unknown argument, because it is valid data for every value type.
    texts = ["00" if type(word) is Unknown else to_ps_string(word) for word in known]
    line = " ".join(describe(word) if type(word) is Unknown else _quote(to_ps_string(word)) for word in known)
    try:
        command = _parse_command(shell, stage, line, texts)
    except CommandError:
        return None
    request = command.request
    if not isinstance(request, requests.SetValue):
        return None

    # Put the unknown arguments back.
    if data := unknown_by_flag.get("/d"):
        request = replace(request, value=unknown_value(request.value.type, data.identity, describe(data)))
    if name := unknown_by_flag.get("/v"):
        request = replace(request, name=unknown_text(name.identity, describe(name)))
    return replace(command, request=request)


def run(shell: PSState, stage: PipelineStage, given: Sequence[str], line: str = "") -> None:
    """Run a program, or a cmdlet that is not modelled.

    `given`: its name and its arguments. `line`: its command line, if the script has quoted the arguments itself.
    """
    line = line or " ".join(map(_quote, given))
    tool = name_program(given[0])

    if tool in PROGRAMS:
        try:
            command = _parse_command(shell, stage, line, given)
        except CommandError as error:
            if not (read_only.is_query(tool, given[1:]) or external.is_unrelated_service(error)):
                _reject(shell, stage, line, rejected_reason(error))
                return
        else:
            if not isinstance(command.request, _DELEGATED):
                _send_command(shell, stage, command)
                return
    elif external.CMDLET.fullmatch(given[0]):
        _run_unmodelled_cmdlet(shell, stage, line, given)
        return

    from failsim.scripts.powershell.library import cmd_bridge  # noqa: PLC0415 - only where a script starts other programs

    cmd_bridge.start(shell, stage, line)


def _reject(shell: PSState, stage: PipelineStage, line: str, why: str) -> None:
    """Fail a command without running it, and report it as skipped."""
    shell.status = 1
    shell.fault()
    report_skipped(shell, line, why, stage.line)


def _run_unmodelled_cmdlet(shell: PSState, stage: PipelineStage, line: str, words: Sequence[str]) -> None:
    """Report the cmdlet as skipped if it could change something. Its output is unknown."""
    name = words[0]
    shell.disks = forget_downloaded(words, shell.located, shell.disks, shell.here)

    if may_change_state(shell, stage.get_list("Known") or words, piped=stage.is_set("Reads")):
        why = Reason.of("not-simulated.program", what=name, program=name)
        report_skipped(shell, line, Reason(*explain_unsupported(name, why)), stage.line, runs=True)
    else:
        shell.prove()
        if shell.fails(stage):
            return
        if entry := find_local_setting(words, stage.text, stage.call.location, shell.names.replica_services):
            shell.send(make_setting_note(entry, words, shell.here))
    shell.emit(stage, external.unknown_output(name))


def _start_process(shell: PSState, stage: PipelineStage, _: object) -> None:
    """Run `Start-Process FILE ARGUMENTS`. Output is discarded; `-PassThru` provides the exit code."""
    given = stage.arguments
    if stage.get_text("Verb", "open").lower() not in ("open", "runas", "runasuser"):
        raise not_modelled_error("the -Verb value passed to Start-Process")

    # Windows PowerShell has no -WhatIf here, so it rejects the parameter but ignores the preference.
    if stage.what_if and not truth(shell.variable("whatifpreference")):
        raise not_modelled_error("the -WhatIf parameter of Start-Process")

    # The arguments are joined with spaces, and no quotes are added.
    program = stage.get_text("FilePath")
    arguments = " ".join(map(to_ps_string, stage.get_list("ArgumentList")))
    try:
        words = [program, *(word.text for word in split_arguments(arguments))]
    except CommandError as error:
        report_stage(shell, stage, rejected_reason(error))
        return

    # Steps run last in, first out: the program runs first, and the previous exit code is restored last.
    shell.then(PSState.set_status, shell.status)
    shell.then(PSState.fault, True)  # `$?` says only that the program has started
    for name in sorted(given.keys() & {"RedirectStandardOutput", "RedirectStandardError"}):
        files.mark_unknown(shell, given[name])
    if given.get("PassThru"):
        shell.then(_started_then, stage, len(shell.jobs))
    if not given.get("Wait"):
        jobs.start_job(shell, stage, listed=False)
    shell.then(run, PipelineStage(stage.call, None), words, f"{_quote(program)} {arguments}".strip())


def _started_then(shell: PSState, stage: PipelineStage, earlier_jobs: int) -> None:
    """Output the process. While it may still run, the properties that show its end are left out, and so unknown."""
    process = PSObject(jobs.PROCESS, Id=jobs.FIRST_PROCESS_ID)
    process.put("*status", shell.status)
    if stage.get("Wait"):
        jobs.await_process(process)
    else:
        process.put("*job", shell.jobs[earlier_jobs])
        process.put("Id", jobs.FIRST_PROCESS_ID + earlier_jobs + 1)  # `Wait-Process` finds the job by it
    shell.emit(stage, process)


def _skip_dsc_configuration(shell: PSState, stage: PipelineStage, _: object) -> None:
    """Skip `Start-DscConfiguration`, which applies settings on each node now and possibly again later."""
    fix = "make the change with 'Invoke-Command NODE { Set-ItemProperty ... }' instead"
    report_stage(shell, stage, needs_edit_reason("DSC configurations are not analyzed", fix))


CMDLETS = declare(
    cmdlet(
        "Start-Process",
        "FilePath ArgumentList|Args Credential Verb WindowStyle WorkingDirectory RedirectStandardOutput "
        "RedirectStandardError",
        "Wait PassThru NoNewWindow LoadUserProfile",
        "FilePath ArgumentList",
    ),
    cmdlet(
        "Start-DscConfiguration", "Path ComputerName CimSession Credential JobName", "Wait Force UseExisting", "Path"
    ),
)
TAKE: dict[str, Take] = {"Start-Process": _start_process, "Start-DscConfiguration": _skip_dsc_configuration}


def _quote(word: str) -> str:
    """Quote an argument that is empty or contains white space, unless it is quoted already."""
    has_space = " " in word or "\t" in word
    return f'"{word}"' if not word or (has_space and not word.startswith('"')) else word


def _send_command(shell: PSState, stage: PipelineStage, command: requests.Command) -> None:
    """Send a command to the simulator, unless it reads a file that is missing."""
    request = command.request
    reads_file = requests.ImportFile | requests.RestoreKey
    if isinstance(request, reads_file) and not request.file.upper().startswith(requests.QUORUM):
        missing = shell.located.missing(request.file, shell.disks, shell.here)
        if missing and _is_own_backup(shell, stage, request.file):
            missing = stale_backup_reason(request.file)
        if missing:
            _reject(shell, stage, command.text, missing)
            return

    shell.then(_returned_then, stage, command, ask=Execute(command, format_label(shell, stage.line), shell.node))


def _add_omitted_properties(shell: PSState, stage: PipelineStage, why: str, listed: tuple[str, ...]) -> None:
    """Add a row for the properties that only the real command prints, unless the script ignores it."""
    if stage.out is not None and not seeks_only_names(shell, stage, listed):
        shell.emit(stage, Unknown(why))


def _is_own_backup(shell: PSState, stage: PipelineStage, file: str) -> bool:
    """Whether the script exports a key to the file that this command reads, but has not done so in this run."""
    if shell.disks.known(file, shell.here) is not None or shell.disks.elsewhere(file, shell.here):
        return False

    # Look for `reg export KEY FILE` or `reg save KEY FILE`, with FILE spelled as this command's last argument.
    argument = re.escape(stage.text.partition(" 2>")[0].split()[-1])
    export = rf"(?i)\breg(?:\.exe)?\s+(?:export|save)\s.*\s{argument}(?!\w)"
    return re.search(export, shell.source.bare) is not None


def _returned_then(shell: PSState, stage: PipelineStage, command: requests.Command) -> None:
    """Take the exit code and the output from the simulator's reply."""
    answer = shell.reply
    tool = command.shell
    shell.status = answer.status
    if answer == external.ASSUMED_FAILURE or answer.status == Win32.RESOURCE_FAILED:
        codes = tuple(code for code in external.list_exit_codes(shell) if code not in STATE_CODES)
        shell.status = FAILURE_CODES.get(tool, 1) or external.unknown_exit_code(stage, codes)
    if answer.output == requests.CANCELLED:
        report_stage(shell, stage, requests.UNANSWERED)
    if answer.status:
        shell.fault()
        external.handle_failure(shell, stage)
    elif why := private_properties.explain_omitted(
        command.request, answer.output, is_collected=bool(shell.surroundings.collected)
    ):
        shell.then(
            _add_omitted_properties, stage, why, private_properties.list_complete_names(command.request, answer.output)
        )
    external.write_output(shell, stage, tool, answer)


_GET_CONTENT = cmdlet("Get-Content", "Path LiteralPath Encoding TotalCount|First|Head Tail|Last", "Raw Force", "Path")


def get_content(shell: PSState, stage: PipelineStage, item: PSValue) -> None:
    """Run `Get-Content`, for example on a file in the script's folder."""
    given, unmodelled, _ = bind(shell, stage.call, _GET_CONTENT)
    if unmodelled:
        raise UnknownValueError(unmodelled)

    paths = given.get("Path", given.get("LiteralPath", nothing_to_null(item)))
    for name in unroll(paths):
        text = files.read(shell, stage, to_ps_string(name))
        lines: list[PSValue] = [] if text is None else [text]
        if isinstance(text, str) and not given.get("Raw"):
            lines = [*text.splitlines()]
        tail = to_int(given.get("Tail", -1))
        if tail >= 0:  # assumed: in 5.1, a negative count means all lines
            lines = lines[max(0, len(lines) - tail) :]
        head = to_int(given.get("TotalCount", -1))
        if head >= 0:
            lines = lines[:head]
        stage.scratch += lines

    lines = stage.scratch
    stage.scratch = []
    shell.write(lines, stage.out)


def _import_queries() -> ModuleType:
    from failsim.scripts.powershell.library.sql_server import queries  # noqa: PLC0415 - it loads the T-SQL parser

    return queries
