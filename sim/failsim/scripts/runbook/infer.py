"""Infers a cluster from a procedure, for a first answer without a cluster file.

The procedure runs on a provisional cluster. The names that it uses and the requests that it makes are clues for the
next one, until a run adds nothing. So names that are built from variables and arguments need no rules of their own.
"""

import re
from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress
from itertools import islice
from typing import NamedTuple

from failsim.commands import requests as rq
from failsim.commands.cluster_names import collect_cluster_names
from failsim.commands.lookups import Lookup, record_lookups
from failsim.driver.core.scripting.tracing import TraceRecord, record_trace
from failsim.explore.runs.rerun import run_scenario
from failsim.history.account import MISSING_INPUT, Entry
from failsim.judge.verdict import Verdict
from failsim.registry import KeyPath
from failsim.registry.names import is_covered
from failsim.scenario.loader import loads
from failsim.scenario.model import Scenario
from failsim.scenario.script_protocol import Execute, InputError, Inputs, Query, TracedCall, join_text_and_inputs
from failsim.scripts.runbook.loading import infer_clues, infer_text
from failsim.scripts.runbook.loading.infer import Guess, guess_cluster
from failsim.scripts.runbook.loading.infer_clues import Clue, IssuedRequest, Kind
from failsim.scripts.runbook.loading.infer_report import describe_guess, init_command
from failsim.scripts.runbook.loading.line_by_line import NO_INPUTS
from failsim.scripts.runbook.loading.load import load_procedure
from failsim.scripts.secret_inputs import SecretMasker, get_shell
from failsim.syntax.procedure_file import read_procedure_file
from failsim.syntax.sequences import distinct
from failsim.syntax.yaml_document import ScenarioError, quoted
from failsim.syntax.yaml_writer import write

ROUNDS = 24
"""The maximum number of runs. A script that stops at its first error reveals one name in each."""

CANDIDATES = 6
"""The number of variables whose text is tried as an instance name."""

_NAMES = frozenset(
    {Kind.NODE, Kind.COMPUTER, Kind.GROUP, Kind.RESOURCE, Kind.SERVICE, Kind.CREATED, Kind.SQL_HOST}
    | {Kind.INSTANCE, Kind.INSTANCE_ID, Kind.WRITTEN_ID, Kind.OWNER, Kind.PASSIVE, Kind.RUNS_ON}
    | {Kind.AVAILABILITY_GROUP, Kind.LISTENER, Kind.PORT_TESTED}
)
"""Clues that are settled first, because a run with wrong names may use wrong keys."""

_NEED_A_VALUE = ("get-itemproperty", "get-itempropertyvalue", "remove-itemproperty")
"""Cmdlets that query a whole key, and then fail if it lacks the value that they name."""


def infer_cluster(text: str | bytes, file: str, inputs: Inputs = NO_INPUTS, *, on: str | None = None) -> Scenario:
    """Return a guessed cluster, with `inferred` and `init_command`. Raises ScenarioError and InputError."""
    guess = infer_guess(text, file, inputs, on=on)
    document = guess.document()
    document["cluster"] |= {"inferred": describe_guess(guess), "init_command": init_command(guess, file, inputs, on)}
    return loads(write({"scenario": "a guessed cluster", **document}))


def infer_guess(text: str | bytes, file: str, inputs: Inputs = NO_INPUTS, *, on: str | None = None) -> Guess:
    """Return the cluster that fits a procedure. Raises ScenarioError and InputError."""
    given = [] if on is None else list(infer_clues.host_clues(Kind.RUNS_ON, on))
    if on is not None and [clue.name for clue in given] != [on]:
        raise InputError("on", f"{quoted(on)}: not a node name; use a name such as SQL01, without a domain")
    masker = SecretMasker()
    text = masker.mask_text(read_procedure_file(text, file).text, get_shell(file))
    return _Inference(text, file, masker.mask_inputs(inputs, text, get_shell(file)), on).settle(given)


class _Trial(NamedTuple):
    """A run on the cluster that `clues` give. `verdict` None: the procedure does not load on it."""

    clues: tuple[Clue, ...]
    guess: Guess
    cluster: Scenario
    lookups: Sequence[Lookup] = ()
    issued: Sequence[IssuedRequest] = ()
    verdict: Verdict | None = None
    is_pasted: bool = False

    @property
    def unresolved(self) -> Sequence[Entry]:
        return () if self.verdict is None else self.verdict.unresolved

    @property
    def written(self) -> list[KeyPath]:
        return [key for issued in self.issued for key in infer_clues.written_keys(issued.request)]

    @property
    def misses_instance(self) -> bool:
        return any(map(self.guess.is_stray, self.written))

    @property
    def progress(self) -> tuple[int, int]:
        return len(self.written), -len(self.unresolved)


class _Inference:
    """`whole`: the text with its inputs and file name. `left`: the runs that remain. `refused`: the invalid clues."""

    def __init__(self, text: str, file: str, inputs: Inputs, on: str | None) -> None:
        self.text = text
        self.file = file
        self.inputs = inputs
        self.on = on
        self.whole = f"{join_text_and_inputs(text, inputs)}\n{file}"
        self.left = ROUNDS
        self.refused: set[Clue] = set()

    def settle(self, given: Sequence[Clue]) -> Guess:
        clues = (*given, *infer_text.text_clues(self.whole))
        guess = guess_cluster(clues)
        trial = self._run(clues, guess)
        while self.left > 0:
            before = trial
            trial = self._improve(trial)
            if trial.cluster is before.cluster:
                break
        self._require_arguments(trial)
        return trial.guess

    def _require_arguments(self, trial: _Trial) -> None:
        """Raise ScenarioError if a mandatory parameter is empty, and a change misses the instance's key."""
        missing = [entry for entry in trial.unresolved if entry.code == MISSING_INPUT and not entry.location.file]
        if missing and trial.misses_instance:
            words = " ".join(f"-{name} VALUE" for entry in missing for name in re.findall(r"\$(\w+)", entry.text))
            problem = f"{missing[0].why}; add '-- {words}' to the end of the failsim command"
            raise ScenarioError(self.file, missing[0].location.line, 1, problem)

    def _improve(self, trial: _Trial) -> _Trial:
        """Return the run on a better guess. If there is none, the result has the same cluster.

        A weak clue about the instance counts only while no other clue names one.
        """
        names = collect_cluster_names(trial.cluster.cluster)
        seen = [*infer_clues.name_clues(trial.lookups, names), *infer_clues.request_clues(trial.issued)]
        arguments = "\n".join(name for kind, name in trial.lookups if kind == "argument")

        # Each stage has clues, and says whether they are weak. The first stage that changes the cluster wins.
        stages: list[tuple[Iterable[Clue], bool]] = [
            (infer_text.pasted_clues(self.text) if trial.is_pasted else (), False),
            ((clue for clue in seen if clue.kind in _NAMES), False),
            (infer_text.literal_instance_clues(arguments), True),
            (infer_clues.variable_clues(trial.lookups), True),
            (infer_text.literal_instance_clues(self.whole), True),
            ((*seen, *_absent_keys(trial)), False),
            (infer_clues.registry_clues(trial.issued, reads=False), False),
        ]
        for stage, is_weak in stages:
            if is_weak and not trial.guess.invents_instance:
                continue
            extended = self._extend(trial, stage)
            if extended.cluster is not trial.cluster:
                return extended
            trial = extended
        return self._try_variables_as_instance(trial) or self._try_read_entries(trial)

    def _try_variables_as_instance(self, trial: _Trial) -> _Trial | None:
        """If the writes miss the invented instance, any variable may hold the name that the procedure looks up."""
        if trial.guess.invents_instance and trial.misses_instance:
            texts = (text for kind, text in trial.lookups if kind.startswith("$"))
            for candidate in islice((clue for text in texts for clue in infer_clues.instance_clues(text)), CANDIDATES):
                extended = self._extend(trial, [candidate])
                if extended.written and not extended.misses_instance:
                    clues = tuple(clue for clue in extended.clues if not extended.guess.is_stray(clue.key))
                    return extended._replace(clues=clues, guess=guess_cluster(clues))
        return None

    def _try_read_entries(self, trial: _Trial) -> _Trial:
        """A key or value that is only read may or may not exist. It does if the procedure then gets further."""
        reads = list(infer_clues.registry_clues(trial.issued, reads=True)) if trial.unresolved else []
        keys_only = [clue._replace(detail=None, number=False) for clue in reads]
        for stage in (keys_only, reads):
            extended = self._extend(trial, stage)
            if extended.progress > trial.progress:
                return extended
        return trial

    def _extend(self, trial: _Trial, stage: Iterable[Clue]) -> _Trial:
        """Add clues, and run again if they change the cluster. A clue that makes the cluster invalid is dropped."""
        known = {*trial.clues, *self.refused}
        new = [clue for clue in distinct(stage) if clue not in known and not self._is_echo(clue, trial.guess)]
        new = [clue for clue in new if clue.kind is not Kind.EXISTS or _is_missing(clue, trial.cluster)]
        clues = (*trial.clues, *new)
        guess = guess_cluster(clues)
        if guess.document() == trial.guess.document():
            return trial._replace(clues=clues, guess=guess)
        try:
            return self._run(clues, guess)
        except ScenarioError:
            valid = list(trial.clues)  # add the new clues one by one, to find those at fault
            for clue in new:
                try:
                    _load(guess_cluster([*valid, clue]))
                    valid.append(clue)
                except ScenarioError:
                    self.refused.add(clue)
            return self._extend(trial, valid)

    def _is_echo(self, clue: Clue, guess: Guess) -> bool:
        """Whether the procedure only repeats an invented name that it has read from the provisional cluster."""
        name = clue.name.lower()
        if clue.kind in (Kind.INSTANCE, Kind.INSTANCE_ID, Kind.WRITTEN_ID):
            return guess.invents_instance and name in ("mssqlserver", guess.instances[0].root.name.lower())
        return name in guess.invented and name not in self.whole.lower()

    def _run(self, clues: tuple[Clue, ...], guess: Guess) -> _Trial:
        """Raises ScenarioError if the guessed cluster is invalid."""
        cluster = _load(guess)
        self.left -= 1
        scenario = None
        with record_lookups() as loading, suppress(ScenarioError):  # the caller reports it, unless a name resolves it
            procedure = load_procedure(self.text, self.file, cluster, on=self.on, pace=None, inputs=self.inputs)
            scenario = procedure.scenario()
        if scenario is None:
            return _Trial(clues, guess, cluster, list(loading))

        with record_lookups() as running, record_trace() as trace:
            result = run_scenario(scenario)
        lookups = [*running, *_arguments(trace)]
        is_pasted = scenario.scripts[0].is_manual
        return _Trial(clues, guess, cluster, lookups, list(_requests(trace)), result.verdict(), is_pasted)


def _load(guess: Guess) -> Scenario:
    return loads(write(guess.document()))


def _arguments(trace: Iterable[TraceRecord]) -> Iterator[Lookup]:
    calls = (record.action for record in trace if isinstance(record.action, TracedCall))
    return (Lookup("argument", argument) for call in calls for argument in _paired(call))


def _paired(call: TracedCall) -> list[str]:
    """Return a call's arguments as `Name=value`. The trace lists `-Name value` as `Name=` and `=value`."""
    paired: list[str] = []
    for argument in call.arguments:
        follows_name = paired and paired[-1].endswith("=") and paired[-1] != "="
        if follows_name and argument.startswith("="):
            paired[-1] += argument[1:]
        else:
            paired.append(argument)
    return paired


def _requests(trace: Iterable[TraceRecord]) -> Iterator[IssuedRequest]:
    value = None
    for action in (record.action for record in trace):
        if isinstance(action, TracedCall):
            value = _value_name(action) if action.name in _NEED_A_VALUE else None
        elif isinstance(action, Execute | Query):
            yield IssuedRequest(action.command.request, action.node, value)


def _value_name(call: TracedCall) -> str | None:
    """Return the -Name of a registry cmdlet, which is also its second positional argument."""
    given = [argument.partition("=") for argument in _paired(call)]
    named = [text for name, _, text in given if name.lower() == "name"]
    positional = [text for name, _, text in given if name.lower() in ("", "path", "literalpath") and text]
    return next(iter((*named, *positional[1:])), None)


def _is_missing(clue: Clue, cluster: Scenario) -> bool:
    key = cluster.machines[cluster.cluster.nodes[0]].at(clue.key)
    return key is None or (clue.detail is not None and key.value(clue.detail) is None)


def _absent_keys(trial: _Trial) -> Iterator[Clue]:
    """Yield the keys that the guess has, although the procedure creates them with a command that then fails."""
    deleted = [request.target.key for request, _, _ in trial.issued if isinstance(request, rq.DeleteKey)]
    for request, _, _ in trial.issued:
        if isinstance(request, rq.CreateKey) and not request.may_exist:
            clue = Clue(Kind.ABSENT, key=request.target.key)
            if not _is_missing(clue, trial.cluster) and not is_covered(clue.key, deleted):
                yield clue
