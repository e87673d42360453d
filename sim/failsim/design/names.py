"""Names for the columns of a review. The variants of a matrix are named by what differs between them."""

from collections.abc import Iterator, Sequence
from pathlib import PurePath

from failsim.design.model import Design
from failsim.judge.wording import format_count
from failsim.scenario.matrix import split_variant

MAX_LENGTH = 60


def name_designs(designs: Sequence[Design]) -> list[str]:
    """Return the first naming that is short and tells the designs apart."""
    namings = []
    if len(designs) > 1 and len({split_variant(design.scenario.file)[0] for design in designs}) == 1:
        settings = [list(_list_settings(design.document["cluster"])) for design in designs]
        namings = [_keep_differences(list(map(list_features, designs))), _keep_differences(settings)]
    namings.append([design.scenario.variant or PurePath(design.name).name or design.name for design in designs])
    usable = (names for names in namings if len(set(names)) == len(names) and max(map(len, names)) <= MAX_LENGTH)
    return next(usable, [design.name for design in designs])


def list_features(design: Design) -> list[str]:
    plan = design.plan
    where = [f"witness in {design.witness_site}"] if design.witness_site and plan.quorum.has_witness else []
    return [format_count(len(plan.nodes), "node"), str(plan.release or plan.profile), plan.quorum.model, *where]


def _list_settings(value: object, key: str = "") -> Iterator[str]:
    if isinstance(value, dict):
        for name, inner in value.items():
            yield from _list_settings(inner, name)
    else:
        yield f"{key}: {value}".replace("'", "")


def _keep_differences(designs: list[list[str]]) -> list[str]:
    common = set(designs[0]).intersection(*designs)
    return [", ".join(each for each in own if each not in common) or "default" for own in designs]
