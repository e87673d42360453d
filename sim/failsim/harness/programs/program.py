"""`Program`: what to run, and what it may reach."""

from collections.abc import Mapping, Sequence
from dataclasses import KW_ONLY, dataclass, field
from os import PathLike, fspath
from pathlib import Path

from failsim.harness.session import SimulationError


def _is_other_program(path: Path) -> bool:
    suffix = path.suffix.lower()
    # "orders.cmd" is also an ordinary name for a module.
    return suffix in (".exe", ".ps1") or (suffix in (".bat", ".cmd", ".dll", ".jar", ".js", ".vbs") and path.is_file())


@dataclass(eq=False)
class Program:
    """An ordinary Python program: the application of a resource, or a tool for `Simulation.run`.

    `target`: the path of a script, the name of a module, or `module:callable`.
    `stand_ins`: objects that replace modules or their attributes, by dotted name. A name that ends in `.exe` is a
    child process: give its output, or a function of its arguments.
    `allow`: the real programs, and each `host` or `host:port`, that it may reach, and the existing files and folders
    outside `shared` that it may change. Those changes are real, and are never undone.
    `environment`: additional environment variables.
    `private`: installed libraries that each start imports again, so that their state ends with the process.

    Details:
    - Each start gets fresh copies of your modules, and their platform checks see Windows. `os.pathsep` is `;`.
      Libraries that pip has installed are shared, so their state outlives a crash, unless you list them in `private`,
      as in `private=["loguru"]`. `schedule` is always private. If a library runs a job in another process, the
      result is inconclusive.
    - It may create local files, and change those that a program has created. They are removed before the next run of
      `crashes` or `ClusterMachine`, or when Python exits, unless you have changed them or `allow` names them. Any other
      existing file can only be read, also through SQLite. Opening it for writing is refused.
    - Your files, locks and SQLite connections close with the process. A crash loses text that was not flushed.
    - Each process has its own environment, streams and logging, so `caplog` sees nothing, but `capsys` has an
      application's output. Standard input is empty (for `breakpoint()`, use `pytest -s`), and the streams have no
      `fileno()`. The process is an administrator.
    - Time starts exactly at midnight on January 1, 2026, and passes only while the program waits. `monotonic` is ahead
      on later nodes, or behind with the seeds 2, 4, 6 and so on. Shared files, and local files that a program writes,
      have simulated times. freezegun overrides the clocks, so the result is inconclusive.
    - The host name, the process ID and `random` follow the node and the seed. `os.urandom` and `secrets` stay real.
    - `ServiceFramework`, `win32event`, `servicemanager`, custom options, service control and `win32api.Reg*` work
      without pywin32 installed, and check argument types and access rights as it does. The resource comes online
      whatever status the service reports. `StartService` and `StopService` leave the service pending for a second.
    - `reg`, `sc`, `net`, `cluster`, `cmd`, batch files and PowerShell run on the node, also from `on()` and generators.
      Output arrives when the child ends.
    - These prevent a pass: a refusal, even if the program catches it, an uncaught `assert`, `sys.exit("text")` during a
      stop, and a deadlock.
    - So does a service that is still in `SERVICE_START_PENDING`, or that needs time to stop when `Stop-Service`, `sc`
      or pywin32 stops it directly.
    - So does an exception that interrupts a stop, leaves the role down, ends a tool or a secondary thread, or is never
      retrieved from a task.
    - So does a simulated child that gets input, writes a file or is killed, or whose exit code or captured output is
      unknown.
    - Code that does not wait for 20 real seconds (`FAILSIM_BUSY_SECONDS`) is stopped, and its stack is shown.
    - A child's stand-in is its output, an exit code, a `CompletedProcess`, or a function of the argument list that
      returns one of these. For a child that keeps running, replace `subprocess.Popen`; for a prompt, `builtins.input`.
      A simulated timeout can expire before a real server answers.
    - A stand-in that returns `None` leaves a child process to failsim. For a service outside the cluster, use
      `"sc.exe": lambda words: "STATE : 4 RUNNING" if "Spooler" in words else None`, which also serves pywin32.
    - A process's finalizers, such as a shelf's, run at its normal exit, and change no file after its end. If a library
      saves its own globals at exit, list it in `private`. failsim cannot hold back the finalizers of `multiprocessing`,
      or of extension modules other than SQLite.
    """

    target: str | PathLike[str]
    arguments: Sequence[str] = ()
    _: KW_ONLY
    stand_ins: Mapping[str, object] = field(default_factory=dict)
    allow: Sequence[str | PathLike[str]] = ()
    environment: Mapping[str, str] = field(default_factory=dict)
    private: Sequence[str] = ()

    def __post_init__(self) -> None:
        if not isinstance(self.target, str | PathLike):
            raise SimulationError(f"the program is {self.target!r}; pass a path, a module's name or 'module:callable'")
        if _is_other_program(Path(self.target)):
            raise SimulationError(
                f"{self.target} cannot be simulated, because only Python programs run; "
                "describe its registry writes with 'app:' steps in a scenario, and the values it requires with 'needs:'"
            )
        if isinstance(self.arguments, str) or isinstance(self.allow, str | PathLike):
            raise SimulationError("'arguments' and 'allow' must be lists, such as ['--port', '80']")
        if isinstance(self.private, str):
            raise SimulationError(f"'private' must be a list, such as [{self.private!r}]")
        self.arguments = tuple(map(str, self.arguments))
        self.allow = tuple(fspath(each) for each in self.allow)
