"""Chooses the few scenes and nodes that tell a run's story in a figure."""

from bisect import bisect_right
from collections import Counter
from collections.abc import Sequence
from operator import attrgetter

from msgspec.structs import replace

from failsim.history.events import Write
from failsim.json_types import Frozen
from failsim.judge.verdict import Verdict
from failsim.judge.wording import convert_long_times, format_elapsed
from failsim.report.picture.follower import picture_at
from failsim.report.picture.model import Picture
from failsim.report.picture.opening import find_opening
from failsim.report.picture.story import Scene, tell
from failsim.syntax.sequences import distinct

STORY_SUFFIXES = (".png", ".svg", ".gif")

MAX_NODES = 4

_IMPORTANCE = ("revert", "edit", "crash", "fault", "down", "save", "online", "restore", "refused", "note")


class Panel(Frozen):
    """A captioned picture. `nodes`: those to draw. `before`: the panel until a saved or restored value arrives."""

    caption: str
    picture: Picture
    nodes: tuple[str, ...]
    before: "Panel | None" = None


def list_panels(verdict: Verdict, most: int) -> list[Panel]:
    """Return at most this many panels, in the order of time."""
    opening = find_opening(verdict)
    edit = None if opening.write is None else verdict.monitor.records[opening.write].event
    scenes = _choose_scenes(tell(verdict), opening.position, edit, most)
    nodes = _choose_nodes([scene.picture for scene in scenes])
    return [_build_panel(verdict, scene, edit, nodes) for scene in scenes]


def build_moment_panel(verdict: Verdict, at: int) -> Panel:
    """Return the picture at a time, with the last main event until then."""
    scenes = [scene for scene in tell(verdict) if scene.at <= at]
    latest = [scene for scene in scenes if scene.at == scenes[-1].at]
    when = format_elapsed(at)
    picture = scenes[-1].picture
    if scenes[-1].at < at:
        when = f"At {when}. The last event was at {format_elapsed(scenes[-1].at)}"
        picture = picture_at(verdict, bisect_right(verdict.history, at, key=attrgetter("at")) - 1)
        picture = replace(picture, transfer=None)
    caption = " ".join([f"{when}:", *(scene.sentence for scene in latest)])
    return Panel(caption, picture, _choose_nodes([picture]))


def _choose_scenes(scenes: list[Scene], position: int, edit: Write | None, most: int) -> list[Scene]:
    """Keep the start, the edit, the incident and the end. Then take one scene of each kind in turn, nearest first."""
    if (
        len(scenes) > 1
        and replace(scenes[-2].picture, transfer=None) == scenes[-1].picture
        and scenes[-1].kind == "note"
    ):
        scenes = scenes[:-1]  # it only says that the run ends
    incident = bisect_right(scenes, position, key=attrgetter("position")) - 1
    edits = [number for number, scene in enumerate(scenes) if edit and scene.position + 1 == edit.id]
    essential = (0, *edits, incident, len(scenes) - 1)

    taken: Counter[str] = Counter()
    ranks = {}
    for number in sorted(range(len(scenes)), key=lambda number: abs(number - incident)):
        kind = scenes[number].kind
        shows_other_value = scenes[number].picture.value_name != scenes[incident].picture.value_name
        ranks[number] = (number not in essential, shows_other_value, taken[kind], _IMPORTANCE.index(kind))
        taken[kind] += 1
    return [scenes[number] for number in sorted(sorted(ranks, key=ranks.__getitem__)[:most])]


def _choose_nodes(pictures: Sequence[Picture]) -> tuple[str, ...]:
    """Prefer the nodes with a marked value, then those of the story's roles, then others that are affected."""
    nodes = [node for picture in pictures for node in picture.nodes]
    roles = [role for picture in pictures for role in picture.roles]
    preferred = [node.name for node in nodes if node.registry and node.registry.mark]
    preferred += (role.node for role in roles if role.is_subject)
    preferred += (node.name for node in nodes if node.state != "up" or node.is_cut_off)
    preferred += (role.node for role in roles if role.came_from or role.state != "online")
    names = [node.name for node in pictures[0].nodes]
    return tuple(sorted(distinct([*preferred, *names])[:MAX_NODES], key=names.index))


def _build_panel(verdict: Verdict, scene: Scene, edit: Write | None, nodes: tuple[str, ...]) -> Panel:
    picture = scene.picture
    caption = f"{format_elapsed(scene.at)}: {scene.sentence}"
    if edit and scene.position + 1 == edit.id and not verdict.judged(edit.write).survives:
        reason = verdict.story(edit.write, advice=False)[1:2]  # the first sentence only repeats the change
        caption = convert_long_times(" ".join([caption, *reason]))
    if not picture.transfer:
        return Panel(caption, picture, nodes)

    before = picture_at(verdict, scene.position - 1)
    before = before if before.value_name == picture.value_name else picture
    action = "saving the key to" if picture.transfer.kind == "save" else "restoring the key from"
    under_way = Panel(f"{format_elapsed(scene.at)}: The cluster is {action} the checkpoint.", before, nodes)
    return Panel(caption, picture, nodes, under_way)
