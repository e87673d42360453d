"""The Python API. The command line is a thin layer over these functions.

Wherever a function takes a scenario or a cluster, it also takes the path of a scenario file, or of a collected cluster
(a folder or a `.zip`). A time is a string such as `"10min"`, or an integer number of microseconds.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Mapping
from concurrent.futures import Executor
from functools import partial
from os import PathLike, fspath
from pathlib import Path, PureWindowsPath
from tempfile import TemporaryDirectory
from typing import Any

from msgspec.structs import asdict, replace

from failsim.checkpoint.policy import Policy
from failsim.cluster.profile import Profile
from failsim.commands.arguments import find_name
from failsim.driver.core.choices import PinnedSource
from failsim.explore import lossmap
from failsim.explore.blame import SCHEDULES, Cure, blame_all
from failsim.explore.check import check as run_check
from failsim.explore.checker.search import AT_MOST
from failsim.explore.owners import check_other_owners
from failsim.explore.repair.adviser import Adviser
from failsim.explore.runs.alternatives import judge_run
from failsim.explore.runs.rerun import load_recipe_scenario, replay_recipe, run_scenario
from failsim.explore.runs.rerun import make_token as pack_token
from failsim.explore.runs.token import decode_token
from failsim.explore.shrink import Shrunk
from failsim.explore.shrink import shrink as run_shrink
from failsim.explore.shrinker.target import ShrinkError
from failsim.explore.sweep import sweep as run_sweep
from failsim.history.events import AnyEvent
from failsim.inventory.model import ClusterError
from failsim.inventory.reader import read_cluster
from failsim.inventory.to_scenario import ImportedScenario, build_scenario
from failsim.judge.conditions import OwnerCondition
from failsim.results import Check, LossMap, Run, Sweep
from failsim.scenario import loader
from failsim.scenario.model import Scenario
from failsim.scenario.times import to_microseconds
from failsim.shells.input_validation import InputError, validate_inputs
from failsim.simulated.run import collect_final_images, start_run
from failsim.syntax import yaml_writer
from failsim.syntax.yaml_document import ScenarioError, did_you_mean, quoted, read_bytes

ScenarioOrPath = Scenario | str | PathLike[str]


def import_cluster(path: str | Path) -> Scenario:
    """Build a scenario from a collected cluster: a folder that the collector wrote, or a `.zip` of it.

    The scenario's `about` lists what was omitted or assumed. Raises `failsim.ClusterError` if it cannot be read.
    """
    try:
        return scenario_imported(build_scenario(read_cluster(path), "registry"))
    except ScenarioError as error:  # of names that no scenario can have
        raise ClusterError(
            f"{path}: cannot be imported: {error.problem}; remove that item, or collect the cluster again"
        ) from None


def scenario_imported(found: ImportedScenario) -> Scenario:
    """Load an imported cluster as a scenario that refers to no files. Raises `failsim.ScenarioError`."""
    with TemporaryDirectory(prefix="failsim-") as folder:
        write_imported(found, Path(folder, "cluster.yaml"))
        return replace(loader.load(Path(folder, "cluster.yaml")), file="")


def write_imported(found: ImportedScenario, path: Path) -> None:
    """Write an imported cluster as a scenario file, with its registry files. Raises `failsim.ClusterError`."""
    for name in found.files:
        if (parts := PureWindowsPath(name)).anchor or ".." in parts.parts:
            raise ClusterError(f"{quoted(name)} would be written outside the scenario's folder; correct the name")
    for name, data in found.files.items():
        file = path.parent / name
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_bytes(data)
    path.write_bytes(yaml_writer.write(found.document).encode("utf-8", "surrogatepass"))


def load(path: str | Path) -> Scenario:
    """Load a scenario file.

    Raises `failsim.ScenarioError`, which has `.file`, `.line`, `.column` and the message that the command line prints.
    """
    return loader.load(path)


def loads(text: str | bytes, *, folder: str | Path | None = None) -> Scenario:
    """Load a scenario from YAML text; files that it names are read from `folder`. Raises `failsim.ScenarioError`."""
    return loader.loads(text, folder=None if folder is None else Path(folder))


def runbook(
    file: str | Path,
    cluster: ScenarioOrPath | None = None,
    *,
    text: str | bytes | None = None,
    on: str | None = None,
    pace: int | str | None = None,
    arguments: Iterable[object] = (),
    call: str | None = None,
    env: Mapping[str, object] | None = None,
    harmless: Iterable[str] = (),
    any_owner: bool = False,
) -> Scenario:
    """Build the scenario that runs a script or ticket on a cluster and then fails over. Pass it to `run` or `check`.

    The scenario expects every write to survive, and labels each by its line: `failsim.run(...).writes["line 7"]`.

    - `cluster`: without it, a cluster is guessed from the script. The result is then a failure or inconclusive, never a
      pass, and lists the guess under `assumptions`.
    - `text`: the content to use instead of reading `file`.
    - `on`: the node that runs the script.
    - `pace`: the time between lines, or a range (`5s-10min`) that `check` covers completely. The default is 30 s for
      commands entered one by one, and no delay for a script.
    - `arguments`: the script's arguments, such as `["-Port", "8080"]`.
    - `call`: a PowerShell command to run after the script has defined its functions.
    - `env`: environment variables.
    - `harmless`: unsupported commands that you declare to change no registry, service or cluster.
    - `any_owner`: if the script passes only because of which node owns a role, return the scenario with the other owner
      instead. Running it fails, as `--any-owner` does.

    Results list `arguments`, `call`, `env` and `harmless` under `assumptions`. Raises `ValueError` for an invalid
    option, and `failsim.ScenarioError` with the location for an invalid script.
    """
    from failsim.explore.assumed_values import with_values_to_change  # noqa: PLC0415 - the shells load slowly
    from failsim.explore.next_failover import with_next_failover  # noqa: PLC0415 - as above
    from failsim.procedure.line_by_line import RUNBOOK_FILE, parse_pace  # noqa: PLC0415 - as above
    from failsim.procedure.load import load_procedure, with_suppressions  # noqa: PLC0415 - as above
    from failsim.syntax.procedure_file import read_procedure_file  # noqa: PLC0415 - as above

    name, inputs = str(file), validate_inputs(arguments, call, env, harmless)
    data = read_bytes(Path(file), name, RUNBOOK_FILE) if text is None else text
    if cluster is None:
        from failsim.explore.infer import infer_cluster  # noqa: PLC0415 - as above

        cluster = infer_cluster(data, name, inputs, on=on)
    cluster = as_scenario(cluster)
    saved = read_procedure_file(data, name, cluster.code_page)
    node = None if on is None else find_name(on, cluster.cluster.nodes)
    if on is not None and node is None:
        raise InputError("on", f"{quoted(on)}: no such node{did_you_mean(on, cluster.cluster.nodes)}")
    try:
        between = parse_pace(pace) if isinstance(pace, str) else None if pace is None else to_microseconds(pace, "pace")
    except ValueError as error:
        raise InputError("pace", f"{quoted(pace)}: {error}") from None

    def rehearse(under: Scenario) -> Scenario:
        load = partial(load_procedure, saved.text, name, on=node, pace=between, inputs=inputs)
        start = with_values_to_change(under, lambda each: with_suppressions(load(each).scenario(), saved.text, name))
        made = with_suppressions(with_next_failover(load(start)), saved.text, name)
        remarks = (*saved.remarks, *(() if start is under else start.remarks))
        return replace(made, remarks=(*remarks, *made.remarks)) if remarks else made

    found = rehearse(cluster)
    return (check_other_owners(found, cluster, rehearse, every=True).worst if any_owner else None) or found


def owner_conditions(file: str | Path, cluster: ScenarioOrPath, **options: Any) -> tuple[OwnerCondition, ...]:
    """Return the role owners that a script's pass depends on, each with a guard to add to the script.

    The result is empty if the script passes with every owner, or does not pass. `options` and errors are as for
    `runbook`.
    """

    def rehearse(under: Scenario) -> Scenario:
        return runbook(file, under, **{**options, "any_owner": False})

    cluster = as_scenario(cluster)
    return check_other_owners(rehearse(cluster), cluster, rehearse, every=True).conditions


def run(
    scenario: ScenarioOrPath,
    *,
    seed: int | None = None,
    choices: Mapping[str, int] | None = None,
    policy: str | None = None,
    profile: str | None = None,
    until: int | str | None = None,
    naive: bool = False,
) -> Run:
    """Run a scenario once. The same arguments always give the same run, byte for byte.

    - `seed`: pick at random the times and faults that the scenario leaves open.
    - `choices`: set them by name instead. Any that are not named take their default.
    - `policy`: how a restore treats local changes. The default is the scenario's.
    - `profile`: `nt4` or `wsfc`, instead of the scenario's. Settings that the scenario states explicitly are kept.
    - `until`: the time at which the run ends.
    - `naive`: simulate every heartbeat, poll and renewal individually. This is slower and gives the same history.

    Raises `ValueError` for an unknown policy or profile, or an invalid time.
    """
    until = _end(until)
    scenario = _under(scenario, profile)
    chosen = scenario.cluster.policy if policy is None else Policy(policy)
    source = None if choices is None else PinnedSource(choices)
    told = run_scenario(scenario, seed=seed, policy=chosen, until=until, source=source, pinned=choices, naive=naive)
    replay = partial(pack_token, scenario, told, seed=seed, policy=chosen, until=until)
    adviser, uncertainty = Adviser(scenario, told.taken, chosen, until), judge_run(told, scenario, chosen, until)
    return Run(told.history, replay, scenario.file, told.departure, adviser, told.monitor, uncertainty)


def stream(
    scenario: ScenarioOrPath,
    *,
    seed: int | None = None,
    policy: str | None = None,
    profile: str | None = None,
    until: int | str | None = None,
    naive: bool = False,
) -> Iterator[AnyEvent]:
    """Run a scenario and yield its events as they happen, without keeping them.

    Memory grows only with the registries' contents and a seeded run's choices. To judge the writes, pass all the events
    to `Verdict`. Options and errors are as for `run`.
    """
    scenario = _under(scenario, profile)
    chosen = scenario.cluster.policy if policy is None else Policy(policy)
    return start_run(scenario, seed=seed, policy=chosen, until=_end(until), naive=naive).stream()


def replay(token: str, scenario: ScenarioOrPath | None = None) -> Run:
    """Repeat the run that a replay token describes. If the run differs, `.diverged` gives the first difference.

    `scenario` replaces the scenario that the token names, for example with an edited copy. Raises `failsim.TokenError`
    or `failsim.ScenarioError`.
    """
    recipe = decode_token(token, scenario if isinstance(scenario, Scenario) else None)
    found = load_recipe_scenario(recipe) if scenario is None else as_scenario(scenario)
    told = replay_recipe(recipe, found)
    same = partial(pack_token, found, told, seed=recipe.seed, policy=recipe.policy, until=recipe.until)
    under = found if recipe.profile is None else found.under(recipe.profile)
    adviser = Adviser(under, told.taken, recipe.policy, recipe.until)
    uncertainty = judge_run(told, under, recipe.policy, recipe.until)
    return Run(told.history, same, found.file, told.departure, adviser, told.monitor, uncertainty)


def blame(
    scenario: ScenarioOrPath,
    *,
    seed: int | None = None,
    policy: str | None = None,
    profile: str | None = None,
    until: int | str | None = None,
    at_most: int = SCHEDULES,
) -> dict[str, Cure | None]:
    """Find the smallest change that would have kept each lost or stranded write. The result is keyed by step label.

    Each candidate is tested by running the scenario again; the value is None if none of them helps. The chosen fix is
    then checked in up to `at_most` schedules, and `.verified` reports the outcome.
    """
    if at_most < 1:
        raise ValueError(f"at_most must be at least 1, not {at_most}")
    chosen = None if policy is None else Policy(policy)
    return blame_all(_under(scenario, profile), seed=seed, policy=chosen, until=_end(until), schedules=at_most)


def sweep(
    scenario: ScenarioOrPath,
    *,
    seeds: int,
    policy: str | None = None,
    profile: str | None = None,
    until: int | str | None = None,
    executor: Executor | None = None,
    jobs: int | None = None,
    out: str | Path | None = None,
    guided: bool = False,
    progress: Callable[[int, int], None] | None = None,
) -> Sweep:
    """Run a scenario with seeds 0 to `seeds` - 1 and count the outcomes. Run 17 equals `run(scenario, seed=17)`.

    - `guided`: pick times that are close together, which finds rare outcomes sooner. The shares are then no estimate of
      probability, and a run is repeated by its replay token, not by its seed.
    - `executor`: any `concurrent.futures.Executor`. By default, a large sweep uses up to `jobs` worker processes. They
      are spawned, so the calling script needs `if __name__ == "__main__":`.
    - `out`: a folder for the results. Repeating the call resumes from it.
    - `progress`: called as `progress(done, seeds)`.

    Raises `ValueError` for an invalid option.
    """
    if seeds < 1:
        raise ValueError(f"seeds must be at least 1, not {seeds}")
    swept = run_sweep(
        _under(scenario, profile),
        seeds=seeds,
        policy=None if policy is None else Policy(policy),
        until=_end(until),
        executor=executor,
        jobs=jobs,
        out=None if out is None else Path(out),
        guided=guided,
        progress=progress,
    )
    return Sweep(**asdict(swept))


def check(
    scenario: ScenarioOrPath,
    *,
    policy: str | None = None,
    profile: str | None = None,
    until: int | str | None = None,
    at_most: int = AT_MOST,
    jobs: int = 1,
    progress: Callable[[int, int], None] | None = None,
) -> Check:
    """Explore every possible timing of a scenario, and report what can happen to each labeled write.

    Time ranges are covered to the microsecond, with every order of events and every fault of `may:` at any instant.
    If nothing fails but the search stops after `at_most` schedules, `.passed` is None and `.reasons` says why.

    - `jobs`: the number of worker processes. They are spawned, so the calling script needs
      `if __name__ == "__main__":`.
    - `progress`: called as `progress(done, left)`.

    Raises `ValueError` for an invalid option.
    """
    if at_most < 1:
        raise ValueError(f"at_most must be at least 1, not {at_most}")
    checked = run_check(
        _under(scenario, profile),
        policy=None if policy is None else Policy(policy),
        until=_end(until),
        at_most=at_most,
        jobs=jobs,
        progress=progress,
    )
    if checked.interrupted:
        raise KeyboardInterrupt
    return Check(**asdict(checked))


def loss_map(
    scenario: ScenarioOrPath,
    *windows: str,
    policy: str | None = None,
    profile: str | None = None,
    until: int | str | None = None,
    at_most: int = AT_MOST,
) -> LossMap:
    """Compute the exact regions of one or two time ranges in which each write is kept or lost.

    Name a range by its step's label, as `step/2`, or by its choice (`may/1/at/1`,
    `checkpoint_save/Spooler/00000001/1`). Raises `failsim.MapError`.
    """
    chosen = None if policy is None else Policy(policy)
    drawing = lossmap.loss_map(_under(scenario, profile), windows, policy=chosen, until=_end(until), at_most=at_most)
    if drawing.interrupted:
        raise KeyboardInterrupt
    return LossMap(**asdict(drawing))


def images(
    scenario: ScenarioOrPath,
    *,
    seed: int | None = None,
    policy: str | None = None,
    profile: str | None = None,
    until: int | str | None = None,
) -> dict[str, bytes]:
    r"""Run a scenario and return the files on the quorum disk at the end, keyed by their path below `Q:\MSCS`.

    Paths use `/`. `GUID/0000000N.CPT` are checkpoint images, which registry tools can open as hives. The other files
    are internal to the checkpoint store.
    """
    scenario = _under(scenario, profile)
    chosen = scenario.cluster.policy if policy is None else Policy(policy)
    return collect_final_images(scenario, seed=seed, policy=chosen, until=_end(until))


def shrink(token: str, scenario: ScenarioOrPath | None = None, *, write: str | None = None) -> Shrunk:
    """Reduce the run of a replay token to the smallest scenario with the same problem.

    `.text` is that scenario's YAML and `.verdict` its run. `write` is the label or id of the write whose fate and cause
    must stay the same. The default is the first failed expectation, then the first lost or stranded write, then the
    first anomaly. Raises `ValueError` or `failsim.ScenarioError`.
    """
    recipe = decode_token(token)
    found = load_recipe_scenario(recipe) if scenario is None else as_scenario(scenario)
    told = replay_recipe(recipe, found)
    if told.departure is not None:
        raise ShrinkError(f"the run diverged: {told.departure}")
    return run_shrink(found, recipe, told, write_label=write)


def _end(until: int | str | None) -> int | None:
    return None if until is None else to_microseconds(until, "until")


def as_scenario(scenario: ScenarioOrPath) -> Scenario:
    """Return a scenario unchanged, or load it from the path of a scenario file or a collected cluster."""
    if isinstance(scenario, Scenario):
        return scenario
    if not isinstance(scenario, str | PathLike):
        raise TypeError(f"expected a scenario or a path, not {type(scenario).__name__}")
    if isinstance(scenario, str) and "\n" in scenario:
        raise ValueError("expected a scenario or a path, not several lines of text; use failsim.loads() for YAML text")
    path = Path(scenario)
    return import_cluster(path) if path.is_dir() or path.suffix.lower() == ".zip" else load(fspath(scenario))


def _under(scenario: ScenarioOrPath, profile: str | None) -> Scenario:
    scenario = as_scenario(scenario)
    return scenario if profile is None else scenario.under(Profile(profile))
