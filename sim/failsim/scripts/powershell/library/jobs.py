"""Background jobs: `Start-Job`, `Invoke-Command -AsJob`, and `Start-Process` without `-Wait`.

A job runs to completion before the script continues. Its commands are tagged with the job number, so that
`scripts.script_checks` can report where other orders are possible.

A job's internal properties say what the script knows: `*final` is its real state, once the script has looked at it;
`*ended` means that the script has seen it end, so later commands certainly follow it.

Sources:  about_Jobs, the cmdlets' documentation.
"""

from fnmatch import fnmatchcase

from msgspec.structs import replace

from failsim.commands.read_only import is_read_only
from failsim.commands.reasons import get_remedy, needs_edit_reason
from failsim.history.account import Entry, Location, Status
from failsim.scenario.script_protocol import Execute, Note, Pause, Skipped
from failsim.scripts.powershell.library.analysis import polling
from failsim.scripts.powershell.library.declared import Take, declare
from failsim.scripts.powershell.library.output import has_switch
from failsim.scripts.powershell.runtime.binding import cmdlet, expand_arguments
from failsim.scripts.powershell.runtime.frames import Continuation, PipelineStage
from failsim.scripts.powershell.runtime.state import PSState
from failsim.scripts.powershell.runtime.values import (
    NOTHING,
    Array,
    PSObject,
    PSValue,
    ScriptError,
    Unknown,
    expect,
    is_object,
    to_int,
    to_lower_string,
    to_ps_string,
    unroll,
)
from failsim.scripts.questions import ask_failure, has_assumed_failure

JOB = "System.Management.Automation.PSRemotingJob"
PROCESS = "System.Diagnostics.Process"
FIRST_PROCESS_ID = 4711
_MAX_POLLS = 150
_SNAPSHOT_POLLS = range(100, 110)
"""The polls at which the variables are recorded. One round of a loop may poll in several places."""
_LATE_INTERVAL = 10_000_000
_MAX_LATE = 2
"""The number of late jobs with changes, or timeouts of one, after which the rest are late too. It limits the cases."""
MAY_FAIL = "*may fail"
"""The internal property of a job in which a command with an unknown outcome may have reported an error."""


def start_job(shell: PSState, stage: PipelineStage, *, listed: bool = True) -> Array:
    """Run the frames pushed next as a job, and return its output buffer. `listed`: the script gets a job object."""
    number = len(shell.jobs) + 1
    output = Array()
    job_id = 2 * number - 1  # each job has a child job, which takes the next ID (about_Job_Details)
    name = to_ps_string(stage.get("Name") or stage.get("JobName") or f"Job{job_id}")
    job = PSObject(JOB, (("Name", name), ("Id", job_id), ("State", "Completed"), ("*output", output)), name)
    job.put("*listed", listed)
    job.put("*errors", Array())
    # Pasted commands are typed in a console, which stays open. WinRM ends a session's processes with the session.
    if (listed and not shell.surroundings.several) or (
        shell.node and (listed or stage.command_name == "Start-Process")
    ):
        job.put("*ends with session", Array([stage.line, stage.text]))
    shell.jobs.append(job)
    shell.write([job] if listed else [], stage.out)
    shell.then(_end_job, number)
    return output


def _end_job(_: PSState, _number: int) -> None:
    """Do nothing. While this continuation is on the stack, the frames above it belong to the job."""


def _list_running(shell: PSState) -> list[int]:
    """Return the numbers of the jobs that run the current command, outermost first."""
    ends = (frame for frame in shell.frames if type(frame) is Continuation and frame.function is _end_job)
    return [end.arguments[0] for end in ends]


def is_running(shell: PSState) -> bool:
    return bool(_list_running(shell))


def get_running_job(shell: PSState) -> PSObject:
    return shell.jobs[_list_running(shell)[-1] - 1]


def keep_error(shell: PSState, record: PSObject) -> PSObject:
    """Keep an error of the running job for `Receive-Job`, and return the job."""
    job = get_running_job(shell)
    expect(job.get("*errors"), Array).append(record)
    return job


def _receive_errors(shell: PSState, stage: PipelineStage, job: PSObject) -> None:
    """Report a job's errors as errors of `Receive-Job`. Raises Unwind."""
    records = expect(job.get("*errors"), Array)
    if not stage.get("Keep"):
        job.put("*errors", Array())
    for record in reversed(records):  # the last one scheduled runs first
        shell.then(PSState.complain_remote, expect(record, PSObject), stage.error_action)
    if not records and job.get(MAY_FAIL):
        shell.fails(stage)


def record_early_output(shell: PSState) -> None:
    """Let the script receive what the running job has written so far, before that job ends."""
    if is_running(shell):
        job = get_running_job(shell)
        job.put("*early", len(unroll(job.get("*output"))))


def tag_with_job(shell: PSState, asked: Execute | Skipped) -> Execute | Skipped:
    """Tag a command with the job that runs it and the jobs that have been awaited."""
    running = _list_running(shell)
    if isinstance(asked, Skipped) or not is_read_only(asked.command):
        for number in running:
            shell.jobs[number - 1].put("*changes", True)
        record_early_output(shell)
    number = next(iter(running), 0)
    awaited = tuple(number for number, job in enumerate(shell.jobs, 1) if job.get("*ended"))
    return replace(asked, job=number or asked.job, awaited=awaited)


def _selected_jobs(shell: PSState, stage: PipelineStage, item: PSValue) -> list[PSObject]:
    """Return the jobs that the arguments or the pipeline input select."""
    given = stage.get_first("Job", "Id", "Name", default="*")
    selectors = unroll(given if item is NOTHING else item)
    return [job for selector in selectors for job in shell.jobs if job.get("*listed") and _selects(selector, job)]


def _selects(selector: PSValue, job: PSObject) -> bool:
    if is_object(selector, JOB):  # several jobs may have its name
        return selector.get("Id") == job.get("Id")
    text = to_lower_string(selector)
    return text == str(job.get("Id")) or fnmatchcase(to_lower_string(job), text)


def _mark_ended(job: PSObject) -> None:
    """Let the script see the end of a job."""
    job.put("*final", job.get("*final") or job.get("State"))
    job.put("State", job.get("*final"))
    job.put("*ended", True)


def _decide_state(shell: PSState, job: PSObject, text: str) -> None:
    """Ask whether the script finds a job still running. It does not if it has already seen the job's end."""
    if job.get("*ended"):
        return
    job.put("*final", job.get("*final") or job.get("State"))
    late_jobs = sum(bool(other.get("*changes") and other.get("*polls")) for other in shell.jobs)
    is_past_limit = bool(job.get("*changes")) and late_jobs >= _MAX_LATE
    # A trial counts only if the script reacts to it, but a late change matters most if the script does not.
    is_late = is_past_limit or ask_failure(shell.location(), text, is_trial=not job.get("*changes"))
    if is_late:
        job.put("State", "Running")
    elif is_late is not None:
        _mark_ended(job)


def read_state(shell: PSState, job: PSObject) -> None:
    """Update `$job.State`. A late job outlasts `_MAX_POLLS` readings. Then it ends, and so does an unlimited wait."""
    polls = to_int(job.get("*polls"))
    if not job.has("*final"):
        _decide_state(shell, job, f"wait for {to_ps_string(job)}")
    elif not job.get("*ended"):
        _end_unlimited_wait(shell, job, polls)
    job.put("*polls", polls + 1 if job.get("State") == "Running" else polls)
    job.put("*overdue", polls >= _MAX_POLLS and not job.get("*ended"))


def _end_unlimited_wait(shell: PSState, job: PSObject, polls: int) -> None:
    """End a job that the script would poll forever. It outlasts any timeout, so that the script has to handle that."""
    phase = polls % _MAX_POLLS
    if phase == _SNAPSHOT_POLLS.start:
        job.put("*snapshots", Array())
    if not isinstance(seen := job.get("*snapshots"), Array):
        return
    if phase in _SNAPSHOT_POLLS:
        seen.extend(str(entry) for entry in polling.take_snapshot(shell) if str(entry) not in seen)
    elif phase == 0:
        changed = frozenset(name for name, text in polling.take_snapshot(shell) if str((name, text)) not in seen)
        job.put("*snapshots", None)
        if not polling.is_limited_wait(shell, changed):
            _mark_ended(job)
            polling.forget_counts(shell, changed)


def stretch_sleep(shell: PSState, length: int) -> int:
    """Return the microseconds to sleep. Poll an overdue job less often, to reach a deadline within the step limit."""
    overdue = [job for job in shell.jobs if job.get("*overdue")]
    for job in overdue:
        job.put("*overdue", False)
    return max(length, _LATE_INTERVAL) if overdue and polling.waits_for_deadline(shell) else length


def refresh(shell: PSState, of: PSValue, name: str) -> None:
    """Prepare for reading a property of a value or a list, which may show whether a job or a process has ended."""
    name = name.lower()
    for item in unroll(of) if name in ("state", "jobstateinfo", "hasmoredata", "hasexited", "exitcode") else ():
        if is_object(item, JOB):
            read_state(shell, item)
            item.put("JobStateInfo", PSObject("JobStateInfo", text=item.get_text("State"), State=item.get("State")))
            # A running job always has more data. After its end, that may include messages, which are not simulated.
            unread = False if item.get("*received") else Unknown("depends on the output of a background job")
            item.put("HasMoreData", item.get("State") == "Running" or unread)
        elif is_object(item, PROCESS) and isinstance(job := item.get("*job"), PSObject):
            if name == "hasexited" and job.get("*changes"):
                read_state(shell, job)
                item.put("HasExited", job.get("State") != "Running")
            if job.get("*ended"):
                _show_exit(item)


def _show_exit(process: PSObject) -> None:
    process.put("HasExited", True)
    if process.has("*status"):
        process.put("ExitCode", process.get("*status"))


def await_process(process: PSObject) -> None:
    """Record that the script has waited for a process, so its exit code is known and later commands follow it."""
    _show_exit(process)
    if isinstance(job := process.get("*job"), PSObject):
        _mark_ended(job)


def ends_in_time(shell: PSState, job: PSObject, text: str) -> bool:
    """Return the result of a wait with a timeout, such as `$process.WaitForExit(5000)`."""
    if not job.get("*changes") or to_int(job.get("*polls")) < _MAX_LATE:
        _decide_state(shell, job, text)
    read_state(shell, job)
    return job.get("State") != "Running"


def _wait_process(shell: PSState, stage: PipelineStage, item: PSValue) -> None:
    """Run `Wait-Process`. It counts as a wait if it gets a started process or its ID. A timeout is an error."""
    given = [item, *stage.get_list("Id"), *stage.get_list("InputObject")]
    ids = [value.get("Id") if is_object(value, PROCESS) else value for value in given]
    for process_id, job in enumerate(shell.jobs, FIRST_PROCESS_ID + 1):
        if process_id not in ids:
            continue
        if "Timeout" not in stage.arguments:
            _mark_ended(job)
        elif job.get("*changes") and not ends_in_time(shell, job, f"wait for process {process_id}"):
            text = "The process is not stopped in the specified time-out."
            shell.complain(ScriptError("ProcessNotTerminated", text, "System.TimeoutException"), stage.error_action)
            return
    shell.fails(stage)


def _receive_early(stage: PipelineStage, job: PSObject) -> list[PSValue]:
    """Return what a running job wrote before its last change or sleep. The first poll finds nothing."""
    if to_int(job.get("*polls")) <= 1:
        return []
    written = list(unroll(job.get("*output")))
    count = to_int(job.get("*early"))
    if not stage.get("Keep"):
        job.put("*output", Array(written[count:]))
        job.put("*early", 0)
    return written[:count]


def _output_jobs(shell: PSState, stage: PipelineStage, item: PSValue) -> None:
    """Output the job's results for `Receive-Job`, or the job itself for the other cmdlets."""
    selected = _selected_jobs(shell, stage, item)
    state = stage.get_text("State").lower()
    waits = (stage.command_name == "Wait-Job" or stage.get("Wait")) and state in ("", "running")
    waits = waits and not (stage.get("Any") and (len(selected) > 1 or item is not NOTHING))

    output: list[PSValue] = []
    for job in selected:
        if waits and stage.get("Timeout", -1) == -1:
            _mark_ended(job)
        elif waits:
            ends_in_time(shell, job, stage.text)
            if length := stretch_sleep(shell, 0):  # the loop may have no other pause before its deadline
                shell.send(Pause(length))
        elif state or stage.command_name != "Get-Job":
            read_state(shell, job)
        if job.get("State") == "Running" and stage.command_name != "Get-Job":
            output += _receive_early(stage, job) if stage.command_name == "Receive-Job" else []
            continue
        job.put("*listed", not stage.get("AutoRemoveJob"))
        if stage.command_name == "Receive-Job":
            output += unroll(job.get("*output"))
            if not stage.get("Keep"):
                job.put("*output", Array())
                job.put("*received", True)
            shell.then(_receive_errors, stage, job)
        elif state in ("", job.get_text("State").lower()):
            output.append(job)

    is_poll = stage.command_name == "Get-Job" and state in ("running", "completed")
    if not selected or (state and not (is_poll and any(job.get("*changes") for job in selected))):
        output = [Unknown("depends on a background job whose state is unknown")]
    shell.write(output, stage.out)


def _has_pending_change(job: PSObject) -> bool:
    return bool(job.get("*changes")) and (job.has("*stopped") or not job.get("*ended"))


def record_stop(stage: PipelineStage, job: PSObject) -> None:
    """Record a command that stops a job whose change may not have happened yet."""
    if _has_pending_change(job):
        job.put("*stopped", Array([stage.line, stage.text]))


def report_abandoned(shell: PSState, *, failed: bool) -> list[Note]:
    """Return a note for each job whose change may be cut short, unless the script has reported a failure."""
    notes = []
    for job in () if failed and has_assumed_failure() else filter(_has_pending_change, shell.jobs):
        if isinstance(place := job.get("*stopped") or job.get("*ends with session"), Array):
            why = needs_edit_reason(
                "a background command may not have made its change when its job, session or script ends",
                "wait for it with Wait-Job or -Wait; after a timeout, stop the script with an error",
            )
            location = Location(to_int(place[0]))
            text = to_ps_string(place[1])
            notes.append(Note(Entry(Status.UNRESOLVED, location, text, why, get_remedy(why))))
    return notes


def _list_selectors(shell: PSState, stage: PipelineStage, item: PSValue) -> Array:
    given = [argument.value for argument in expand_arguments(shell, stage.call)] if item is NOTHING else [item]
    return Array([value for argument in given for value in unroll(argument) if value is not None])


def _find_jobs_to_end(shell: PSState, stage: PipelineStage, item: PSValue) -> list[PSObject]:
    """Return the jobs that `Stop-Job` or `Remove-Job` may end. `-State Running` or an unknown value may select any."""
    selectors = _list_selectors(shell, stage, item)
    is_any = any(isinstance(value, str) and value.lower() == "running" for value in selectors)
    if item is NOTHING or stage.command_name == "Stop-Job":  # not `Get-Job -State Failed | Remove-Job`
        is_any |= not all(isinstance(value, str | int) or is_object(value, JOB) for value in selectors)
    return _selected_jobs(shell, stage, "*" if is_any else selectors)


def _stop(shell: PSState, stage: PipelineStage, item: PSValue) -> None:
    selected = _find_jobs_to_end(shell, stage, item)
    for job in selected:
        read_state(shell, job)
        record_stop(stage, job)
        if job.get("State") == "Running":
            job.put("*final", "Stopped")
            job.put("*output", Array([Unknown("depends on how far a stopped job got")]))
            _mark_ended(job)
    shell.write([*selected] if has_switch(shell, stage, "pa") else [], stage.out)


def _remove(shell: PSState, stage: PipelineStage, item: PSValue) -> None:
    for job in _find_jobs_to_end(shell, stage, item) if has_switch(shell, stage, "f") else ():
        record_stop(stage, job)
    for job in _selected_jobs(shell, stage, _list_selectors(shell, stage, item)):
        job.put("*listed", False)


CMDLETS = declare(
    cmdlet("Get-Job", "Id Name State", "", "Id"),
    cmdlet("Receive-Job", "Job Id Name", "Keep Wait AutoRemoveJob", "Job", "Job"),
    cmdlet("Wait-Job", "Job Id Name Timeout State", "Any Force", "Job", "Job"),
    cmdlet("Wait-Process", "Id|PID|ProcessId Name|ProcessName InputObject Timeout|TimeoutSec", "", "Id Timeout"),
)
TAKE: dict[str, Take] = {
    **{declared.name: _output_jobs for declared in CMDLETS},
    "Remove-Job": _remove,
    "Stop-Job": _stop,
    "Wait-Process": _wait_process,
}
