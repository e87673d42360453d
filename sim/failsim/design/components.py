"""The scope of a review: the chosen roles, the accepted risks, and the disks whose site is unknown."""

from collections.abc import Iterable, Iterator, Sequence

from msgspec.structs import replace

from failsim.cluster.network import WITNESS
from failsim.cluster.plan import ClusterPlan
from failsim.design.failures import Combination, Kind, list_components
from failsim.design.model import Design
from failsim.design.results import Survival
from failsim.driver.execution.listings import wildcard
from failsim.syntax.yaml_document import did_you_mean, quoted
from failsim.syntax.yaml_writer import write


def with_redundant(designs: Sequence[Design], patterns: Iterable[str]) -> list[Design]:
    """Mark the storage and networks with these names as redundant. Raises ValueError if no design has one."""
    known = [failure.names[0] for design in designs for failure in list_components(design.plan)]
    names = _match_names(patterns, known, "storage or network")
    return [replace(design, redundant=design.redundant.union(names)) for design in designs]


def with_roles(designs: Sequence[Design], patterns: Sequence[str]) -> list[Design]:
    """Limit the reviews to these roles, if any. Raises ValueError for an unknown one, or a design that has none."""
    if not patterns:
        return list(designs)
    names = _match_names(patterns, [role for design in designs for role in design.all_roles], "or offline role")
    limited = []
    for design in designs:
        others = tuple(role for role in design.all_roles if role not in names)
        if others == design.all_roles:
            raise ValueError(f"{design.name} has none of these roles online; also name one of its roles")
        limited.append(replace(design, excluded_roles=others, has_chosen_roles=True))
    return limited


def _match_names(patterns: Iterable[str], known: Sequence[str], kind: str) -> list[str]:
    names: list[str] = []
    for pattern in patterns:
        if not (matches := list(filter(wildcard(pattern).fullmatch, known))):
            hint = "; repeat the option for each name" if "," in pattern else did_you_mean(pattern, known)
            raise ValueError(f"unknown {kind} {quoted(pattern)}{hint}")
        names += matches
    return names


def list_hints(survival: Survival) -> Iterator[str]:
    """Say how to accept the risk of the first storage, and the first network, whose failure can keep a role down."""
    fatal = [cell.combination for cell in survival.cells if cell.is_fatal]
    for kind in (Kind.STORAGE, Kind.NETWORK):
        if names := [each.first.names[0] for each in fatal if kind in each.kinds]:
            name = names[0]
            edit = _describe_edit(survival.design.plan, name if kind is Kind.STORAGE else None, redundant=True)
            more = " Repeat this for the others; --redundant also takes wildcards." if len(set(names)) > 1 else ""
            yield f'If {kind} {name} is redundant, accept the risk with --redundant "{name}", or {edit}.{more}'


def explain_unknown_site(design: Design, storage: str) -> str:
    """`storage` is `WITNESS` for a witness disk that no storage holds."""
    subject = "the witness disk" if storage == WITNESS else f"storage {storage}"
    edit = _describe_edit(design.plan, storage, sites=["SITE"])
    return f"the site of {subject} is unknown; {edit} (if it has copies, list each site and set 'replication')"


def explain_data_share(design: Design, role: str, combination: Combination) -> str | None:
    """Say what to declare, if the role's data is on the witness's server and a failure cuts off that server's site."""
    plan = design.plan
    site = design.witness_site
    if not any(each.kind in (Kind.SITE, Kind.LINK) and site in each.names for each in combination.failures):
        return None
    for engine in design.engines_on_witness_server:
        if plan.resources[engine].group == role and engine not in plan.storage_of:
            entry = write({plan.witness_server: {"holds": [engine], "sites": [site]}}).strip()
            return f"its data_root is on the witness's server; add '{entry}' to 'cluster: storage:'"
    return None


def _describe_edit(plan: ClusterPlan, storage: str | None, **settings: object) -> str:
    """Say how to give a storage, or a network, these settings."""
    where = "its entry"
    if storage and storage not in plan.storage:
        name, held = ("Quorum", "witness") if storage == WITNESS else (storage, storage)
        settings = {name: {"holds": [held], **settings}}
        where = "'cluster: storage:'"
    file = " in the file from 'failsim import'" if plan.collected else ""
    return f"add '{write(settings).strip()}' to {where}{file}"
