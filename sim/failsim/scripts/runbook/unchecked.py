"""Decides which of the commands that no case reaches rule out a pass.

A branch that the cluster file or a given argument rules out is no doubt. One that a missing argument hides is, if it
can write a checkpointed key, or stop or move a resource. So is one that needs an event that is not simulated,
and one that an assumed witness may hide.
"""

from collections.abc import Iterable, Iterator, Sequence

from msgspec.structs import replace

from failsim.history.account import UNCHECKED, Entry, Location, may_write_registry
from failsim.registry import Win32
from failsim.scenario.assumed_witness import asks_for_assumed_witness
from failsim.scenario.model import Scenario
from failsim.scripts.runbook.case import Cases
from failsim.scripts.runbook.input_tests import MissingParameter
from failsim.syntax import lazy_re as re
from failsim.syntax.graphs import find_all_reachable
from failsim.syntax.reason import as_variant, get_argument, get_kind, get_uses, with_arguments
from failsim.syntax.sequences import distinct, group_pairs

_STOPS_OR_MOVES = re.compile_nocase(
    r"(?:Stop|Restart|Suspend|Move)-|Remove-ClusterCheckpoint|shutdown|(?:net1?|sc)\b.*\bstop\b"
    r"|cluster\b.*/(?:off|move|stop|pause|fail|removecheck)"
)
_CLUSTER_CMDLET = re.compile_nocase(r"(?:Get|Set|Add|Update)-Cluster(?:Parameter|ResourceDependency|Quorum)\b")
_KEY = re.compile_nocase(r"""(?:HKLM:?|HKEY_LOCAL_MACHINE)\\([^'"\s$%!*]*)""")
_VARIABLE = re.compile(r"\$(?:\w+:)?(\w+)")
_ASSIGNMENT = re.compile(r"\$(?:\w+:)?(\w+)\s*(?:\+?=|\bin\b)([^\n;]*)")


def mark_unchecked(entries: Sequence[Entry], cases: Cases) -> list[Entry]:
    """Give the code `UNCHECKED`, and the line that resolves it, to each command that rules out a pass."""
    scenario = cases[0].scenario
    relevant = [entry for entry in entries if can_lose_change(entry, scenario)]
    marked = dict(_mark_after_needless_start(relevant, cases))
    shell = scenario.scripts[0].shell if relevant and scenario.scripts else ""
    if shell == "powershell":
        marked |= _mark_parallel_tests(relevant, scenario)
    if relevant and asks_for_assumed_witness(scenario):
        marked |= _mark_hidden_by_witness(relevant)
    if shell in ("powershell", "cmd"):
        marked |= _mark_hidden_by_parameters(relevant, scenario)
    return [marked.get(entry, entry) for entry in entries]


def can_lose_change(entry: Entry, scenario: Scenario) -> bool:
    """Whether a command that did not run may write a checkpointed key, or stop or move a resource."""
    if _STOPS_OR_MOVES.match(entry.text):
        return True
    if not may_write_registry(entry) or _CLUSTER_CMDLET.match(entry.text):
        return False
    paths = [path.lower() for text in _expand(entry.text, scenario) for path in _KEY.findall(text)]
    keys = [str(key).lower() for resource in scenario.cluster.resources.values() for key in resource.checkpoints]
    may_overlap = any(path.startswith(key) or key.startswith(path) for path in paths for key in keys)
    return may_overlap or not paths or bool(scenario.assumed_checkpoints) or any("wow6432" in path for path in paths)


def _expand(command: str, scenario: Scenario) -> set[str]:
    """The command, and all that a script assigns to its variables."""
    assignments = (each for script in scenario.scripts for each in _ASSIGNMENT.findall(script.text))
    values = group_pairs((name.lower(), value) for name, value in assignments)

    def list_values(text: str) -> Iterator[str]:
        return (value for name in _VARIABLE.findall(text) for value in values.get(name.lower(), ()))

    return find_all_reachable([command], list_values)


def has_other_obstacle(entry: Entry, still: Entry, own: Scenario, other: Scenario) -> bool:
    """Whether the further arguments of `other` get past what hides `entry`, and something else skips it as `still`."""
    hiding = get_argument(entry.why, "parameters")
    if not hiding or own.scripts[0].shell != "powershell":
        return False
    from failsim.scripts.runbook.parameters import list_missing_parameters  # noqa: PLC0415 - only for PowerShell

    given = set(list_missing_parameters(own.scripts[0])).difference(list_missing_parameters(other.scripts[0]))
    return not given.isdisjoint(hiding) and given.isdisjoint(next(_list_hiding_parameters([still], own)))


def _list_hiding_parameters(entries: Iterable[Entry], scenario: Scenario) -> Iterator[tuple[MissingParameter, ...]]:
    script = scenario.scripts[0]
    if script.shell == "cmd":
        from failsim.scripts.runbook import batch_arguments  # noqa: PLC0415 - only for batch files

        by_line = batch_arguments.find_deciding_arguments(script)
        deciding = {(line, is_jump): by_line[line] for line in by_line for is_jump in (False, True)}
        forwarded = []
    else:
        from failsim.scripts.runbook import parameters  # noqa: PLC0415 - only for PowerShell

        deciding = parameters.find_deciding_parameters(script)
        forwarded = parameters.list_forwarded_parameters(script)
    for entry in entries:
        hiding: list[MissingParameter] = []
        for why in get_uses(entry.why).values():
            if isinstance(where := get_argument(why, "where"), Location):
                hiding += deciding.get((where.main_line, get_kind(why) == "jump"), ())
                hiding += forwarded if where.file else ()
        yield distinct(hiding)


def _mark_hidden_by_parameters(entries: Sequence[Entry], scenario: Scenario) -> Iterator[tuple[Entry, Entry]]:
    for entry, missing in zip(entries, _list_hiding_parameters(entries, scenario), strict=True):
        if missing:
            argument = min(missing, key=lambda parameter: parameter.is_switch).argument
            why = with_arguments(as_variant(entry.why, "clause"), parameters=missing)
            yield _mark(entry, why, f"to check it, add '-- {argument}' to the command")


def _mark_hidden_by_witness(entries: Iterable[Entry]) -> Iterator[tuple[Entry, Entry]]:
    why = "the script checks the witness, and the cluster file does not say which one the cluster has"
    remedy = "add the real one under 'cluster:', as in 'quorum: NodeAndDiskMajority'"
    return (_mark(entry, why, remedy) for entry in entries if get_kind(entry.why) != "what-if")


def _mark_parallel_tests(entries: Iterable[Entry], scenario: Scenario) -> Iterator[tuple[Entry, Entry]]:
    """Mark what needs another node's copy of a remote block at the same time."""
    from failsim.scripts.runbook.parameters import list_parallel_tests  # noqa: PLC0415 - only for PowerShell

    parallel = list_parallel_tests(scenario.scripts[0].text)
    for entry in entries:
        where = get_argument(entry.why, "where")
        if isinstance(where, Location) and where.main_line in parallel:
            why = f"the test on {where} may run while another node stops or moves the role, which is not simulated"
            yield _mark(entry, why, "test the state after the block, or add -ThrottleLimit 1")


def _mark(entry: Entry, why: str, remedy: str) -> tuple[Entry, Entry]:
    return entry, replace(entry, why=why, remedy=f"{remedy}; {_IF_NEVER}", code=UNCHECKED)


_IF_NEVER = "if it will not run, add the comment 'failsim: ignore[not-reached] <your reason>'"


def _mark_after_needless_start(entries: Iterable[Entry], cases: Cases) -> Iterator[tuple[Entry, Entry]]:
    """A script that tests the exit code of `net start` expects a stopped service, and skips its work otherwise."""
    starts = [
        monitor.locations[command]
        for monitor in (case.run.monitor for case in cases if not case.forced_failures)
        for command, error in monitor.refused.items()
        if error.number == Win32.SERVICE_ALREADY_RUNNING.value and command in monitor.locations
    ]
    for entry in filter(may_write_registry, entries):
        where = get_argument(entry.why, "where")
        if isinstance(where, Location) and (
            start := next((at for at in starts if at.main_line <= where.main_line), None)
        ):
            why = f"{as_variant(entry.why, 'clause')}, after the start on {start} fails because the service is running"
            yield _mark(entry, why, "start the service only if it is stopped")
