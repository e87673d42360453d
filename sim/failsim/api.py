"""The library's door: scenarios in, verdicts out. The command line is a thin layer over this."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Mapping
from concurrent.futures import Executor
from functools import partial
from pathlib import Path, PureWindowsPath
from tempfile import TemporaryDirectory
from typing import Any

from failsim.checkpoint.policy import Policy
from failsim.cluster.profile import Profile
from failsim.clusters.importing import Imported, imported
from failsim.clusters.model import ClusterError
from failsim.clusters.reader import read_cluster
from failsim.driver.choices import Pinned
from failsim.explore import lossmap
from failsim.explore.advised import Adviser
from failsim.explore.blame import SCHEDULES, Cure, blame_all
from failsim.explore.check import check as run_check
from failsim.explore.owners import other_owners
from failsim.explore.replay import again, scenario_of, tell
from failsim.explore.replay import token as pack_token
from failsim.explore.search import AT_MOST
from failsim.explore.shrink import Shrunk
from failsim.explore.shrink import shrink as run_shrink
from failsim.explore.sweep import sweep as run_sweep
from failsim.explore.target import ShrinkError
from failsim.explore.token import unpack
from failsim.history.events import AnyEvent
from failsim.judge.conditions import OwnerCondition
from failsim.results import Check, LossMap, Run, Sweep
from failsim.scenario import loader, written
from failsim.scenario.document import ScenarioError, nearest, quoted, read_bytes
from failsim.scenario.model import Scenario
from failsim.scenario.supplied import InputError, supplied
from failsim.scenario.times import microseconds
from failsim.scenario.words import find
from failsim.simulated.run import begun, images_at_end
from msgspec.structs import asdict, replace


def import_cluster(path: str | Path) -> Scenario:
    """A scenario that begins as a collected cluster stands: a folder that the collector wrote, or a `.zip` of it.

    `about` says what was left out and assumed. Raises `failsim.ClusterError` for what holds no cluster.
    """
    try:
        return scenario_imported(imported(read_cluster(path), "registry"))
    except ScenarioError as error:  # of names that no scenario can have
        raise ClusterError(
            f"{path}: comes to no scenario: {error.problem}; leave that out, or collect it again"
        ) from None


def scenario_imported(found: Imported) -> Scenario:
    """The scenario of a collected cluster, without files of its own. Raises `failsim.ScenarioError`."""
    with TemporaryDirectory(prefix="failsim-") as folder:
        write_imported(found, Path(folder, "cluster.yaml"))
        return replace(loader.load(Path(folder, "cluster.yaml")), file="")


def write_imported(found: Imported, path: Path) -> None:
    """The scenario of a collected cluster as a file, with the files beside it. Raises `failsim.ClusterError`."""
    for name in found.files:
        if (parts := PureWindowsPath(name)).anchor or ".." in parts.parts:
            raise ClusterError(f"{quoted(name)} would be written outside the scenario's folder; correct the name")
    for name, data in found.files.items():
        file = path.parent / name
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_bytes(data)
    path.write_bytes(written.write(found.document).encode("utf-8", "surrogatepass"))


def load(path: str | Path) -> Scenario:
    """The scenario in a file.

    Raises `failsim.ScenarioError`: `.file`, `.line`, `.column`, and the message as on the command line.
    """
    return loader.load(path)


def loads(text: str | bytes, *, folder: str | Path | None = None) -> Scenario:
    """The scenario in a text; files that it names are looked for in `folder`. Raises `failsim.ScenarioError`."""
    return loader.loads(text, folder=None if folder is None else Path(folder))


def runbook(
    file: str | Path,
    cluster: Scenario,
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
    """The scenario in which the commands of a text are typed on a cluster, and then the next failover strikes.

    It expects that every write survives, and names each by its line: `failsim.run(...).writes["line 7"]`. `text`: what
    the file says, where it is not read. `on`: the node on which it is typed. `pace`: the time from line to line, or
    any in a window (`5s-10min`), which `check` covers whole; by default 30 s, and none where a shell runs the text.

    `arguments`: the script's arguments, as words: `["-Port", "8080"]`. `call`: a PowerShell command that runs after the
    script has defined its functions. `env`: environment variables. `harmless`: the names of unsupported commands that
    change no registry, service or cluster. The result lists each of these under `assumptions`.

    `any_owner`: if the procedure passes, but not with another owner of a role that it touches, return the scenario in
    which that node owns the role. Its run then fails, as `--any-owner` does.
    Raises ValueError, and `failsim.ScenarioError` with the text's place.
    """
    from failsim.explore.rehearsal import rehearsal  # noqa: PLC0415 - the shells are loaded where they are needed
    from failsim.scenario.runbook import RUNBOOK_FILE, parse_pace  # noqa: PLC0415 - as above
    from failsim.scenario.saved import read_saved  # noqa: PLC0415 - as above
    from failsim.scenario.scripted import procedure  # noqa: PLC0415 - as above

    name = str(file)
    saved = read_saved(read_bytes(Path(file), name, RUNBOOK_FILE) if text is None else text, name, cluster.code_page)
    node = None if on is None else find(on, cluster.cluster.nodes)
    if on is not None and node is None:
        raise InputError("on", f"{quoted(on)}: no such node{nearest(on, cluster.cluster.nodes)}")
    try:
        between = parse_pace(pace) if isinstance(pace, str) else None if pace is None else microseconds(pace, "pace")
    except ValueError as error:
        raise InputError("pace", f"{quoted(pace)}: {error}") from None
    inputs = supplied(arguments, call, env, harmless)

    def rehearse(under: Scenario) -> Scenario:
        made = rehearsal(procedure(saved.text, name, under, on=node, pace=between, inputs=inputs))
        return replace(made, remarks=(*saved.remarks, *made.remarks)) if saved.remarks else made

    found = rehearse(cluster)
    return (other_owners(found, cluster, rehearse, every=True).worst if any_owner else None) or found


def owner_conditions(file: str | Path, cluster: Scenario, **options: Any) -> tuple[OwnerCondition, ...]:
    """The owners on which a procedure's pass depends, each with the guard to add. `options`: those of `runbook`.

    Empty if the procedure passes with every owner, or does not pass at all. Raises as `runbook` does.
    """

    def rehearse(under: Scenario) -> Scenario:
        return runbook(file, under, **{**options, "any_owner": False})

    return other_owners(rehearse(cluster), cluster, rehearse, every=True).conditions


def run(
    scenario: Scenario,
    *,
    seed: int | None = None,
    choices: Mapping[str, int] | None = None,
    policy: str | None = None,
    profile: str | None = None,
    until: int | str | None = None,
    naive: bool = False,
) -> Run:
    """Run a scenario once. Pure: the same arguments give the same run, to the byte.

    `seed` draws what the scenario leaves open; `choices` say it, by name, and what they do not say is quiet.
    `policy`: what a restore does with local changes, by default what the scenario says. `profile`: the generation of
    the product, `nt4` or `wsfc`, by default the scenario's; what it states itself stays. `until` ends the run earlier
    or later: `10min`, or a number of microseconds. `naive`: simulate every heartbeat, poll and renewal one by one; the
    history is the same. Raises ValueError for a policy or profile that there is not, and for an end that is none.
    """
    until = _end(until)
    chosen = scenario.cluster.policy if policy is None else Policy(policy)
    scenario = _under(scenario, profile)
    source = None if choices is None else Pinned(choices)
    told = tell(scenario, seed=seed, policy=chosen, until=until, source=source, pinned=choices, naive=naive)
    replay = partial(pack_token, scenario, told, seed=seed, policy=chosen, until=until)
    return Run(
        told.history, replay, scenario.file, told.departure, Adviser(scenario, told.taken, chosen, until), told.monitor
    )


def stream(
    scenario: Scenario,
    *,
    seed: int | None = None,
    policy: str | None = None,
    profile: str | None = None,
    until: int | str | None = None,
    naive: bool = False,
) -> Iterator[AnyEvent]:
    """The history of that run, each event as it comes: nothing is kept, so that a run may be of any length.

    What does grow is what stands in the registries, and a seeded run's choices. Without a verdict, which needs the
    whole history: `Verdict` makes one of it. Raises as `run` does.
    """
    chosen = scenario.cluster.policy if policy is None else Policy(policy)
    return begun(_under(scenario, profile), seed=seed, policy=chosen, until=_end(until), naive=naive).stream()


def replay(token: str, scenario: Scenario | None = None) -> Run:
    """The run that a token means, again: an equal history, or `.diverged` says what is not as it was.

    `scenario`: instead of the one that the token names, such as an edited one. Raises ValueError for what is no token,
    and `failsim.ScenarioError`.
    """
    recipe = unpack(token)
    found = scenario_of(recipe) if scenario is None else scenario
    told = again(recipe, found)
    same = partial(pack_token, found, told, seed=recipe.seed, policy=recipe.policy, until=recipe.until)
    under = found if recipe.profile is None else found.under(recipe.profile)
    adviser = Adviser(under, told.taken, recipe.policy, recipe.until)
    return Run(told.history, same, found.file, told.departure, adviser, told.monitor)


def blame(
    scenario: Scenario,
    *,
    seed: int | None = None,
    policy: str | None = None,
    profile: str | None = None,
    until: int | str | None = None,
    at_most: int = SCHEDULES,
) -> dict[str, Cure | None]:
    """By the label of each step whose writes were lost or stranded: the smallest change that would have kept them.

    Found by running the scenario again with the change made (`failsim.explore.blame`); None where none of those tried
    does. Each is followed through every schedule of the scenario, `at_most` so many, and `.verified` says how far it
    holds.
    """
    if at_most < 1:
        raise ValueError(f"at_most={at_most}: a change holds in a schedule at least; name a number from 1 on")
    chosen = None if policy is None else Policy(policy)
    return blame_all(_under(scenario, profile), seed=seed, policy=chosen, until=_end(until), schedules=at_most)


def sweep(
    scenario: Scenario,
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
    """Run seeds 0 to N-1 and count what they come to; run 17 is that of `run(scenario, seed=17)`.

    `guided`: each seed draws times that lie near one another, which finds rare outcomes sooner; its run is another one,
    always the same and repeated by its token, and its shares are no estimate of how often something happens.

    `executor`: any `concurrent.futures.Executor`; by default processes of this machine, `jobs` at once, where the sweep
    is worth their start (they are spawned: a script needs its `if __name__ == "__main__":`). `out`: a folder that
    keeps what was run; the same call goes on there. `progress(done, seeds)` is told. Raises ValueError, one line.
    """
    if seeds < 1:
        raise ValueError(f"seeds={seeds}: a sweep has a run at least; name a number from 1 on")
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
    scenario: Scenario,
    *,
    policy: str | None = None,
    profile: str | None = None,
    until: int | str | None = None,
    at_most: int = AT_MOST,
    jobs: int = 1,
    progress: Callable[[int, int], None] | None = None,
) -> Check:
    """Explore every schedule of a scenario within its bounds: what can become of each labelled write, and how.

    Windows of times are covered whole, to the microsecond, with every order of what happens in them and every fault of
    `may:` at any instant. `.passed` is None where no expectation has failed and not everything was explored
    (`.complete`, `.left`). `jobs`: so many processes (they are spawned: a script needs its `if __name__ ==
    "__main__":`). `progress(done, left)` is told. Raises ValueError, one line.
    """
    if at_most < 1:
        raise ValueError(f"at_most={at_most}: a check explores a schedule at least; name a number from 1 on")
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
    scenario: Scenario,
    *windows: str,
    policy: str | None = None,
    profile: str | None = None,
    until: int | str | None = None,
    at_most: int = AT_MOST,
) -> LossMap:
    """Where in one or two windows of a scenario its writes are kept, and where they are lost: exact regions.

    A window is named by the label of its step, as `step/2`, or as the choice that it is (`may/1/at/1`,
    `checkpoint_save/Spooler/00000001/1`). Raises `failsim.MapError`.
    """
    chosen = None if policy is None else Policy(policy)
    drawing = lossmap.loss_map(_under(scenario, profile), windows, policy=chosen, until=_end(until), at_most=at_most)
    if drawing.interrupted:
        raise KeyboardInterrupt
    return LossMap(**asdict(drawing))


def images(
    scenario: Scenario,
    *,
    seed: int | None = None,
    policy: str | None = None,
    profile: str | None = None,
    until: int | str | None = None,
) -> dict[str, bytes]:
    r"""The files on the quorum disk when that run ends, by their paths below `Q:\MSCS` (`/` between).

    `GUID/0000000N.CPT` are the published images, which any registry tool opens; the others are the store's own.
    """
    chosen = scenario.cluster.policy if policy is None else Policy(policy)
    return images_at_end(_under(scenario, profile), seed=seed, policy=chosen, until=_end(until))


def shrink(token: str, scenario: Scenario | None = None, *, write: str | None = None) -> Shrunk:
    """The smallest scenario that shows what the run of a token does: `.text` is its YAML, `.verdict` its run.

    `write`: the label or id of the write whose fate and cause it keeps; by default the first expectation that fails, or
    else the first lost or stranded write, or anomaly. Raises ValueError, one line, and `failsim.ScenarioError`.
    """
    recipe = unpack(token)
    found = scenario_of(recipe) if scenario is None else scenario
    told = again(recipe, found)
    if told.departure is not None:
        raise ShrinkError(f"the run diverged: {told.departure}")
    return run_shrink(found, recipe, told, write_label=write)


def _end(until: int | str | None) -> int | None:
    return None if until is None else microseconds(until, "until")


def _under(scenario: Scenario, profile: str | None) -> Scenario:
    return scenario if profile is None else scenario.under(Profile(profile))
