"""Compare how a script and its correction end in real PowerShell: normally, with -WhatIf, and when a call fails.

    python -m tests.differential.outcomes SCRIPT... --cluster FILE [--corrected FILE] [--on NODE] [-- ARGUMENTS]

The stubs (`stubs/stateful*`) keep a registry for each node, save and restore checkpoints, and share no code with
failsim. A passive node's copy of a checkpointed key is outdated. The original runs *as intended*: its checkpoints
save every write. The correction runs with the real rules, and must have the same

- `writes`: for each value, the same sequence of data. A key without a checkpoint is still written on the same nodes.
- `checkpoints` at the end, with the same `content`.
- `roles`: the state of each resource, and the owner of each role.
- `exit` code.

Under -WhatIf (`$WhatIfPreference` if the script has no such parameter), it changes nothing if the original does not.

Each call of the original fails in turn: once and every time, and, if it changes the registry or the cluster, with
both kinds of error. A probe or a prompt fails by answering no. So do the calls that only a first failure reaches.

These differences are legitimate:

- A write is made on the owner or copied to other nodes, or repeats the data that a value already has.
- A write moves above a stop, a move, a wait, a query or a log entry. If that call fails, the value may already be
  changed. If the write fails, the role may be left untouched. It may not move above any other call (`barrier`).
- After a failure or under -WhatIf, the correction ends as the original really does, which is no harm.
- A resource ends online that the original leaves Failed. A cluster restarts a failed resource, but the stubs do not.
  A correction that suspends these restarts during a rollback must resume them, and it does that with a start.

Each inserted call also fails in turn. The resources must then end as in the original (`left down`), no outdated copy
may be saved (`outdated`), and a missing checkpoint (`silent`) or write (`silent loss`) must be reported.
An inserted start fails only once: a resource that can never start stays down in the original too.

Limits: PowerShell 7, not 5.1; no batch files; commands complete at once; a failed program leaves `$?` true.
As in `pwsh.py`, this is not a sandbox. Run only scripts that you have read.
"""

from __future__ import annotations

import argparse
import re
import shutil
import sys
from collections import defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from functools import cache
from itertools import groupby
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any, NamedTuple

from click.testing import CliRunner

import failsim
from failsim.cli.runbook import runbook
from failsim.scenario.model import Scenario
from tests.differential.equivalence import CHECKPOINTS, WRITES
from tests.differential.pwsh import Server, _initial_state
from tests.differential.traces import Change, Trace
from tests.support.runs import run_once

OUTDATED = "OnlyOnPassiveNodes"
WRITE = "write: "
CHANGES = re.compile(r"write:|(?!Get)\w+-Cluster|Invoke-Command")
"""The calls that are also tried with a terminating error."""
PASSABLE = re.compile(
    r"write:|(Stop|Move|Get)-|Start-(Sleep|Cluster)|Invoke-Command|Add-Content|Out-File|Tee-Object|Write-EventLog"
)
"""The calls that a write may move across. The content of the checkpoint shows whether crossing a start is harmful."""
STUB_TYPES = (
    (r"(System\.)?(Security\.Principal|Diagnostics)\.(?=WindowsPrincipal|WindowsIdentity|Stopwatch)", "Stubs."),
    (r"\[(System\.)?DateTime\](?=::(Utc)?Now)", "[Stubs.Machine]"),
    (r"#Requires -(RunAsAdministrator|PSEdition|Modules?)", "#"),
)
REAL_TYPES = re.compile(
    r"(?i)(\[|New-Object\s+(-TypeName\s+)?['\"]?)(System\.)?(Net|Data|Threading|Diagnostics|IO(?!\.Path|\.\w*Exception))\.[\w.]+"
)
"""Types that would reach this computer or the network."""


class CannotCompareError(Exception):
    """A script needs something that the stubs lack."""


class Failure(NamedTuple):
    """A call that fails. `call`: the command's text, or a write's value and data.

    `number`: which of these calls, from 1; 0 for all. `node`: only on this node.
    """

    call: str
    number: int = 0
    node: str = ""
    terminates: bool = False

    def __str__(self) -> str:
        when = f"call {self.number}" if self.number else "always"
        details = ", ".join(filter(None, (when, self.node, "terminating" * self.terminates)))
        return f"[{self.call[:140]}] fails ({details})"


Failures = tuple[Failure, ...]


class Difference(NamedTuple):
    """A broken rule, and the run that shows it."""

    rule: str
    run: str
    evidence: str


@dataclass(frozen=True)
class Outcome:
    """How a run ended. `checkpoints`: the content of each, by `RESOURCE KEY`. Registry names are in lower case."""

    effects: Trace
    checkpoints: dict[str, dict[str, str]]
    states: list[str]
    owners: list[str]

    @property
    def calls(self) -> list[Change]:
        """The calls. `type` is the number of each, and `name` is set if it failed."""
        return [each for each in self.effects if each.action == "call"]

    @property
    def exit_code(self) -> str:
        return self.effects[-1].subject

    @property
    def messages(self) -> set[str]:
        return {each.subject for each in self.effects if each.action in ("message", "error")}

    @property
    def content(self) -> dict[str, str]:
        return {name: data for saved in self.checkpoints.values() for name, data in saved.items()}

    @property
    def changes(self) -> list[Change]:
        return [each for each in self.effects if each.action in (*WRITES, *CHECKPOINTS)]

    def has_met(self, failures: Failures) -> bool:
        return {each.call for each in failures} <= {each.subject for each in self.calls if each.name}


class Allowance(NamedTuple):
    """What may differ because a write was moved: these values, and whether the role was touched at all."""

    values: frozenset[str] = frozenset()
    untouched_role: bool = False


@cache
def _server() -> Server:
    return Server(Path(__file__).with_name("stubs") / "run.ps1", "stateful.ps1")


def describe_cluster(scenario: Scenario) -> dict[str, Any]:
    """The start of every run, for the stubs."""
    begin, state = run_once(scenario).begin, _initial_state(scenario)
    checkpoints = [(each.resource, str(each.key).removeprefix("HKLM\\")) for each in begin.checkpoints]
    state["values"] = [row for row in state["values"] if row[3] is not None] + [
        (node, key, OUTDATED, 1, 4)
        for resource, key in checkpoints
        for node in begin.nodes
        if node != begin.groups[begin.resources[resource].group].owner
    ]
    return state | {
        "node": begin.nodes[0],
        "arguments": "",
        "checkpoints": checkpoints,
        "providers": {name: each.depends_on for name, each in begin.resources.items()},
        "parameters": {
            name: {key: value.plain() for key, value in each.properties.items()}
            for name, each in scenario.cluster.resources.items()
        },
    }


def _value(write: Change) -> str:
    return (write.subject if write.name is None else f"{write.subject}:{write.name}").lower()


def _list_failures(run: Outcome, tried: set[object]) -> Iterator[Failure]:
    """The ways in which the calls of a run can fail. A call is tried once after each other call."""
    calls = run.calls
    for before, call in zip([None, *calls], calls, strict=False):
        place = (before and before.subject, call.subject, call.node)
        if call.name or place in tried or call.subject.startswith("Start-Sleep"):
            continue
        tried.add(place)
        for terminates in (False, True) if CHANGES.match(call.subject) else (False,):
            if not call.subject.startswith(WRITE):
                yield Failure(call.subject, call.type or 0, terminates=terminates)
            elif len({each.node for each in calls if each.subject == call.subject}) > 1:
                yield Failure(call.subject, node=call.node, terminates=terminates)
            yield Failure(call.subject, terminates=terminates)


def _list_crossings(old: Outcome, new: Outcome) -> set[tuple[str, str]]:
    """Each write that comes after a call in the original but before it in the correction, with that call."""
    before, after = ([(each.subject, each.type) for each in run.calls] for run in (old, new))
    shared = [each for each in before if each in after]
    return {
        (write[0], call[0])
        for position, write in enumerate(shared)
        if write[0].startswith(WRITE) and write[1] == 1
        for call in shared[:position]
        if after.index(call) > after.index(write)
    }


@dataclass
class Comparison:
    """The runs of two script files. `unmatched`: the failures of calls that the correction does not make."""

    original: Path
    corrected: Path
    cluster: dict[str, Any]
    runs: dict[object, Outcome] = field(default_factory=dict)
    unmatched: int = 0

    def run(self, script: Path, failures: Failures = (), *, what_if: bool = False, intended: bool = False) -> Outcome:
        key = (script, failures, what_if, intended)
        if key not in self.runs:
            run = {"path": str(script), "failures": failures, "what_if": what_if, "as_intended": intended}
            (end,) = _server().ask({"runs": [run], **self.cluster})
            if end["problems"]:
                raise CannotCompareError(f"{script.name}: {end['problems'][0]}")
            checkpoints = {
                f"{resource} {path.lower()}": {name.lower(): data for name, data in saved.items()}
                for resource, path, saved in end["checkpoints"]
            }
            effects = tuple(Change(*row) for row in end["effects"])
            self.runs[key] = Outcome(effects, checkpoints, end["states"], end["owners"])
        return self.runs[key]

    def find_differences(self) -> Iterator[Difference]:
        compared = list(self._list_cases())
        if not any(self.run(self.original, failures, intended=True).changes for failures, _ in compared):
            said = sorted(self.run(self.original, intended=True).messages)
            raise CannotCompareError(f"the original changes nothing with these stubs; it says {said}")

        for rule, evidence in self._compare((), Allowance(), what_if=True):
            yield Difference(rule, "-WhatIf", evidence)
        for failures, allowance in compared:
            for rule, evidence in self._compare(failures, allowance):
                yield Difference(rule, _name_run(failures), evidence)

        own = [each for failures, _ in compared for each in self.run(self.original, failures, intended=True).calls]
        tried: set[object] = set()
        for failures, _ in compared:
            run = self.run(self.corrected, failures)
            for failure in dict.fromkeys(_list_failures(run, tried)):
                never_starts = failure.call.startswith("Start-Cluster") and not failure.number
                if _is_inserted(failure, run, own) and not never_starts:
                    for rule, evidence in self._check_inserted(failures, failure):
                        yield Difference(rule, f"inserted {_name_run((failure, *failures))}", evidence)

    def _list_cases(self) -> Iterator[tuple[Failures, Allowance]]:
        """No failure, each failure, and each further one that it makes possible."""
        cases: dict[Failures, Allowance] = {(): Allowance()}
        waiting: list[Failures] = [()]
        tried: set[object] = set()
        for failures in waiting:
            old, new = self.run(self.original, failures, intended=True), self.run(self.corrected, failures)
            if not new.has_met(failures):
                self.unmatched += old.has_met(failures)
                continue
            yield failures, cases[failures]
            crossings = _list_crossings(old, new)
            for failure in _list_failures(old, tried) if len(failures) < 2 else ():
                # Failing every time differs from failing once only if the script repeats the call.
                once = failure._replace(number=1)
                if not failure.number and (*failures, once) in cases:
                    calls = self.run(self.original, (*failures, once), intended=True).calls
                    if sum(each.subject == failure.call for each in calls) == 1:
                        continue
                moved = {write[len(WRITE) :].partition(" = ")[0] for write, call in crossings if call == failure.call}
                is_moved = any(write == failure.call for write, _ in crossings)
                if (more := (*failures, failure)) not in cases:
                    cases[more] = Allowance(cases[failures].values | moved, cases[failures].untouched_role or is_moved)
                    waiting.append(more)

    def _compare(self, failures: Failures, allowed: Allowance, *, what_if: bool = False) -> Iterator[tuple[str, str]]:
        old = self.run(self.original, failures, what_if=what_if, intended=True)
        new = self.run(self.corrected, failures, what_if=what_if)
        if what_if and new.changes and not old.changes:
            yield "what-if", f"the original changes nothing, but the correction does: {new.changes}"
        for write, call in sorted(_list_crossings(old, new)):
            if not PASSABLE.match(call):
                yield "barrier", f"[{write}] moved above [{call}]"
        found = dict(self._compare_ends(old, new, allowed))
        if found and (failures or what_if):
            real = dict(self._compare_ends(self.run(self.original, failures, what_if=what_if), new, allowed))
            found = {part: evidence for part, evidence in found.items() if part in real}
        yield from ((rule, f"{name} {evidence}".strip()) for (rule, name), evidence in found.items())

    def _compare_ends(self, old: Outcome, new: Outcome, allowed: Allowance) -> Iterator[tuple[tuple[str, str], str]]:
        """Each rule and value that differs, with the evidence."""
        parts: list[tuple[str, str, object, object]] = [
            ("checkpoints", "", sorted(old.checkpoints), sorted(new.checkpoints)),
            ("exit", "", old.exit_code, new.exit_code),
        ]
        if not (allowed.untouched_role and all(each.action not in ("offline", "move") for each in new.effects)):
            restarted = {each.replace(" is Failed", " is Online"): each for each in old.states}
            states = [restarted.get(each, each) for each in new.states]
            parts.append(("roles", "", old.states + old.owners, states + new.owners))
        tables = [("writes", self._list_data(old), self._list_data(new))]
        if old.checkpoints.keys() == new.checkpoints.keys():
            tables.append(("content", dict(old.content), dict(new.content)))
        for rule, before, after in tables:
            names = sorted({*before, *after} - allowed.values)
            parts += [(rule, name, before.get(name), after.get(name)) for name in names]
        yield from (((rule, name), f"{was} became {now}") for rule, name, was, now in parts if was != now)

        written = {(_value(each), each.node) for each in new.effects if each.action in WRITES}
        keys = tuple(key.lower() + end for _, key in self.cluster["checkpoints"] for end in ":\\")
        for each in old.effects:
            is_local = each.action in WRITES and not f"{_value(each)}:".startswith(keys)
            if is_local and (_value(each), each.node) not in written:
                yield ("writes", _value(each)), f"is no longer written on {each.node}"

    def _list_data(self, run: Outcome) -> dict[str, object]:
        """The successive data of each value that changes, on whichever nodes."""
        first = {
            f"{key}:{name}".lower(): f"{kind} {'|'.join(data) if isinstance(data, list) else data}"
            for node, key, name, data, kind in self.cluster["values"]
            if node == self.cluster["node"]
        }
        data: defaultdict[str, list[str]] = defaultdict(list)
        for each in run.effects:
            if each.action in WRITES:
                data[_value(each)].append(f"{each.type} {each.data}" if each.action == "set" else each.action)
        steps = {name: [each for each, _ in groupby([first.get(name, "delete"), *data[name]])] for name in data}
        return {name: each[1:] for name, each in steps.items() if each[1:]}

    def _check_inserted(self, failures: Failures, inserted: Failure) -> Iterator[tuple[str, str]]:
        usual, run = self.run(self.corrected, failures), self.run(self.corrected, (*failures, inserted))
        ends = [usual, *(self.run(self.original, each, intended=True) for each in (failures, ()))]
        first_owners = [f"{group} is on {owner}" for group, owner in self.cluster["groups"]]
        if run.states not in [each.states for each in ends]:
            yield "left down", f"{run.states}, but in the original {ends[1].states}"
        elif run.owners not in [first_owners, *(each.owners for each in ends)]:
            yield "roles", f"{run.owners}, but in the original {ends[1].owners}"
        if any(OUTDATED.lower() in name for name in run.content.keys() - usual.content.keys()):
            yield "outdated", "the checkpoint now has a passive node's copy of the key"

        said = run.messages - usual.messages
        if run.exit_code != "0" and usual.exit_code == "0":
            return
        if usual.checkpoints.keys() - run.checkpoints.keys():
            if not any("checkpoint" in each.lower() for each in said):
                yield "silent", f"the checkpoint is missing; exit code {run.exit_code}; new output: {sorted(said)}"
        elif run.content != usual.content and not said:
            yield "silent loss", f"the checkpoint has {run.content}; exit code {run.exit_code}; no new output"


def _is_inserted(failure: Failure, run: Outcome, own: Sequence[Change]) -> bool:
    """Whether the original lacks the call. Of a write, that is a copy to a further node."""
    nodes = {each.node for each in own if each.subject == failure.call}
    if not (nodes and failure.node):
        return not nodes
    return failure.node not in {*nodes, next(each.node for each in run.calls if each.subject == failure.call)}


def _name_run(failures: Failures) -> str:
    return " and ".join(map(str, failures)) or "normal run"


def compare(
    original: str, corrected: str, cluster: dict[str, Any], files: Sequence[Path] = ()
) -> tuple[list[Difference], Comparison]:
    """The differences of two texts, and their runs. `cluster`: from `describe_cluster`. `files`: their input."""
    with TemporaryDirectory(prefix="failsim-") as folder:
        paths = [Path(folder, name) for name in ("original.ps1", "corrected.ps1")]
        for path, text in zip(paths, (original, corrected), strict=True):
            stubbed = text
            for pattern, replacement in STUB_TYPES:
                stubbed = re.sub(pattern, replacement, stubbed, flags=re.IGNORECASE)
            if real := REAL_TYPES.search(stubbed):
                raise CannotCompareError(f"{path.name}: no stub for {real[0].lstrip('[')}")
            path.write_text(stubbed, encoding="utf-8")
        for file in files:
            shutil.copy(file, folder)
        comparison = Comparison(paths[0], paths[1], cluster)
        return list(comparison.find_differences()), comparison


def run_fix(script: Path, options: Sequence[str]) -> tuple[str, bool]:
    """The text that `failsim runbook --fix` prints, without its warning line, and whether that text passes."""
    ended = CliRunner().invoke(runbook, [str(script), "--fix", *options], standalone_mode=False, catch_exceptions=False)
    assert ended.return_value in (0, 1, 3), ended.output
    text = ended.stdout_bytes.decode("utf-8-sig").replace("\r\n", "\n")
    return re.sub(r"\A# NOT (CORRECTED|VERIFIED).*\n", "", text), ended.return_value == 0


def _report(script: Path, given: argparse.Namespace, arguments: Sequence[str]) -> str:
    """Correct and compare a script, print the differences, and return the result in a word."""
    if script.suffix.lower() != ".ps1":
        return "not PowerShell"
    scenario, text = failsim.load(given.cluster), script.read_text("utf-8-sig")
    on = ["--on", given.on] if given.on else []
    if given.corrected:
        corrected, passed = given.corrected.read_text("utf-8-sig"), True
    else:
        corrected, passed = run_fix(script, ["--cluster", str(given.cluster), *on, "--", *arguments])
    if corrected.rstrip() == text.rstrip():
        return "unchanged"

    words = (each if re.fullmatch(r"[-\w,.]+", each) else "'" + each.replace("'", "''") + "'" for each in arguments)
    cluster = describe_cluster(scenario) | {"arguments": " ".join(words)} | ({"node": given.on} if given.on else {})
    files = [each for each in script.parent.iterdir() if each.suffix in (".reg", ".csv", ".json") and each.name in text]
    try:
        differences, comparison = compare(text, corrected, cluster, files)
    except CannotCompareError as error:
        print(f"{script}: {error}")
        return "not compared"
    for rule in dict.fromkeys(each.rule for each in differences):
        found = [each for each in differences if each.rule == rule]
        for each in found if given.verbose else found[:1]:
            print(f"{script}: {rule} (1 of {len(found)}): {each.run}\n    {each.evidence}")
    print(f"{script}: {len(comparison.runs)} runs; {comparison.unmatched} failures not reached in the correction")
    return ("different" if differences else "same") + ("" if passed else " (partly corrected)")


def main(words: Sequence[str]) -> int:
    """Exit code 1: a script differs. 3: one could not be compared."""
    end = words.index("--") if "--" in words else len(words)
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("scripts", nargs="+", type=Path, metavar="SCRIPT")
    parser.add_argument("--cluster", required=True, type=Path, metavar="FILE")
    parser.add_argument("--corrected", type=Path, metavar="FILE", help="compare with FILE instead of running --fix")
    parser.add_argument("--on", metavar="NODE")
    parser.add_argument("-v", "--verbose", action="store_true", help="print every difference, not one for each rule")
    given = parser.parse_args(words[:end])
    results = []
    for script in given.scripts:
        results.append(_report(script, given, words[end + 1 :]))
        print(f"{script}: {results[-1].upper()}", flush=True)
    print(", ".join(f"{results.count(each)} {each}" for each in sorted({*results})))
    return 1 if any(each.startswith("different") for each in results) else 3 if "not compared" in results else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
