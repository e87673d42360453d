"""The shell `process`: one command line, which a Python program starts as a child process.

For example, `subprocess.run("reg query ...")` in a simulated program becomes a script step with this shell. The batch
interpreter already runs `reg`, `sc`, `net`, `cluster`, `cmd` and PowerShell, so this shell is a batch interpreter with
an empty script that starts one program. `harness.programs.children` gives the result to the parent.

No cmd.exe reads the line, so `%` and `&` are plain characters. Nobody answers prompts.

Invariant: a child's last request is a ChildEnd, which has all of its output. The parent sees none of it earlier.
"""

from failsim.commands.requests import CompareKeys, ExportKey, QueryKey, SaveKey
from failsim.scenario.script_protocol import Answer, Execute, ScriptEnd, ShellRequest
from failsim.scripts import questions
from failsim.scripts.batch.interpreter import BatchInterpreter
from failsim.scripts.batch.state import NestedShell, UnknownStatus
from failsim.scripts.environment import ScriptEnvironment


class ChildEnd(ScriptEnd):
    """The end of a child process, with the result for its parent."""

    streams: tuple[str, ...] = ()
    """Standard output and standard error. They contain a placeholder for each unknown value."""
    is_status_known: bool = True
    """If false, `status` is only a guess, and the run cannot pass once the parent collects it."""
    writes_files: bool = False
    """It has written a simulated file. Python code cannot see that file, so this prevents a pass too."""


class ChildInterpreter(BatchInterpreter):
    """An interpreter for one command line, whose output is captured instead of printed."""

    is_elevated = True
    """A child is assumed to run as an administrator, so `net session`, the usual test for that, succeeds."""

    def __init__(self, text: str, surroundings: ScriptEnvironment) -> None:
        # The script is empty, because its lines would be read as cmd.exe reads them. `resume` starts the command line.
        super().__init__("", surroundings, typed=True, line=1)

        # Redirect both streams. In `BatchState.write`, the target `text N` appends to `texts[N]`.
        self.texts = ("", "")
        self.out = "text 0"
        self.errors = "text 1"

        # There is no user to confirm a prompt, such as that of `reg delete` without `/f`.
        self.answered = False

        self._unstarted_command = text
        """The command line until the first `resume` starts it, and empty afterward."""
        self._writes_files = False
        """Whether any step so far has written a simulated file."""

    def resume(self, answer: Answer | None) -> ShellRequest:
        """Run until the child makes a request. Its end is returned as a ChildEnd."""
        if text := self._unstarted_command:
            self._unstarted_command = ""
            self.program(text, 1)

        files_before = self.disks.files
        request = super().resume(answer)
        # The simulator writes the file of `reg export` or `reg save` between two calls, where the comparison misses it.
        is_export = isinstance(request, Execute) and isinstance(request.command.request, ExportKey | SaveKey)
        self._writes_files |= is_export or self.disks.files != files_before
        if not isinstance(request, ScriptEnd):
            return request

        # A failed command is not an unhandled error here: the parent gets the exit code, and decides whether to stop.
        questions.report_handled()
        self.report_error(request.why)
        return ChildEnd(
            int(request.status),  # a plain number, without the subclass that says where it came from
            request.why,
            accounted=True,  # the batch interpreter has returned its account entries before its end
            streams=self.texts[:2],  # any further text is the capture of a pipe or a `for /f` loop
            is_status_known=not isinstance(request.status, UnknownStatus),
            writes_files=self._writes_files,
        )

    def report_error(self, text: str) -> None:
        """Write a message to standard error, where the parent can read it. A batch file discards such messages."""
        if text:
            self.write(text, self.errors)

    def _finish_inner(self, machine: NestedShell, end: ScriptEnd) -> None:
        """Take the result of a nested shell, such as `powershell -Command ...`."""
        # In a batch file, a nested shell that has run no simulated command gets an unknown exit code, because it may
        # fail. Here that would prevent a pass, so PowerShell itself is assumed to start.
        self.inner_simulated = True
        self.report_error(end.why)
        super()._finish_inner(machine, end)

    def _query_output(self, query: QueryKey | CompareKeys, answer: Answer) -> tuple[str, str]:
        """Return the output of `reg query` or `reg compare`, and its stream.

        A batch file allows for keys and values that the scenario does not list. A child agrees with its parent's
        `winreg` instead: what the simulated registry lacks does not exist.
        """
        if answer.error:
            return answer.output, self.errors
        return f"\n{answer.output}\n", self.out  # the output of `reg query` starts with an empty line


script = ChildInterpreter
