"""Turns the scenario of all cases of a procedure into the scenario of one case.

A script's questions are answered while it runs. The answers that this module applies must be in place before that:

    owner/ROLE        the node that owns a role at the start
    initial/CLAIM/1   `fails`, if a claim such as `App is Failed` or `role Web is Offline` is true at the start
    checkpoint/KEY    the resource that holds an assumed checkpoint, or `none`
    exists/ENTRY      an unlisted key or value that the procedure deletes
    failover          the node that loses power after the procedure
    others            `all`, if the scenario stands for every case that has the given answers
"""

from collections.abc import Mapping

from msgspec.structs import replace

from failsim.cluster.addresses import with_first_owner
from failsim.cluster.plan import ClusterPlan
from failsim.cluster.records import State
from failsim.cluster.transitions import initial_cluster
from failsim.history.questions import FAILS, QuestionKind
from failsim.registry import physical
from failsim.scenario.built_in_keys import with_built_in_keys
from failsim.scenario.example_data import without_example_data
from failsim.scenario.model import ALL_CASES, AssumedCheckpoint, Case, Fault, FaultKind, Scenario
from failsim.scenario.unlisted_entries import with_unlisted_entries
from failsim.syntax import lazy_re as re
from failsim.syntax.yaml_writer import write

OWNER = "owner/"
CHECKPOINT = "checkpoint/"
EXISTS = f"{QuestionKind.EXISTS}/"
FAILOVER = "failover"
INITIAL = f"{QuestionKind.INITIAL}/"
ROLE = "role "
HAS_STATE = " is "
NO_HOLDER = "none"

OTHERS = "others"
ALL = "all"

_SECTION = re.compile(r"^cases:.*(?:\n .*)*\n?\Z", re.MULTILINE)
"""The line `cases:` and the indented lines below it, if they end the text."""


def with_all_cases(scenario: Scenario) -> Scenario:
    """Return a procedure's scenario as one that stands for all of its cases."""
    text = scenario.text and scenario.text.rstrip("\n") + f"\ncases: {ALL}\n"
    return without_example_data(with_built_in_keys(replace(scenario, case=ALL_CASES, text=text)))


def with_case(scenario: Scenario, answers: Mapping[str, str]) -> Scenario:
    """Add answers to a scenario of all cases. Raises ValueError for an answer that the cluster does not allow."""
    assert scenario.case is not None, "only a scenario with cases has answers"
    combined = {**scenario.case.answers, **answers}
    combined.pop(OTHERS, None)
    case = Case(combined, stands_for_all=answers.get(OTHERS) == ALL)

    # The `cases:` section of the text is rewritten, so that loading the text gives this case again.
    text = ""
    if section := _SECTION.search(scenario.text):
        stated = combined | {OTHERS: ALL} if case.stands_for_all else combined
        text = scenario.text[: section.start()] + write({"cases": stated})

    scenario = with_unlisted_entries(scenario, list(_select(answers, EXISTS)))
    for role, node in _select(answers, OWNER).items():
        if role not in scenario.cluster.groups or node not in scenario.cluster.nodes:
            raise ValueError(f"the cluster has no role '{role}' or no node '{node}'")
        # Name the owner before the ending of the title, such as ", then NODE1 loses power".
        head, then, tail = scenario.title.partition(", then ")
        scenario = replace(with_owner(scenario, role, node), title=f"{head} with {role} on {node}{then}{tail}")

    for claim, answer in _select(answers, INITIAL).items():
        if answer == FAILS:
            scenario = replace(scenario, cluster=_with_initial_state(scenario.cluster, claim.removesuffix("/1")))

    assumed = {str(checkpoint.key): checkpoint for checkpoint in scenario.assumed_checkpoints}
    holders = {}
    for key, holder in _select(answers, CHECKPOINT).items():
        if key not in assumed or holder not in (*assumed[key].resources, NO_HOLDER):
            raise ValueError(f"'{holder}' is not a possible holder of an assumed checkpoint '{key}'")
        holders[assumed[key]] = None if holder == NO_HOLDER else holder

    if FAILOVER in answers:
        scenario = _with_failing_node(scenario, answers[FAILOVER])
    return replace(
        scenario,
        cluster=with_holders(scenario.cluster, holders),
        assumed_checkpoints=() if holders else scenario.assumed_checkpoints,
        case=case,
        file="",
        text=text,
    )


def to_holder_answers(holders: Mapping[AssumedCheckpoint, str | None]) -> dict[str, str]:
    """The answers that put each assumed checkpoint on its holder, apart from the default ones."""
    return {
        f"{CHECKPOINT}{assumed.key}": holder or NO_HOLDER
        for assumed, holder in holders.items()
        if holder != assumed.resources[0]
    }


def without_holders(answers: Mapping[str, str]) -> dict[str, str]:
    return {name: answer for name, answer in answers.items() if not name.startswith(CHECKPOINT)}


def list_possible_owners(plan: ClusterPlan, role: str) -> list[str]:
    """The role's owner, and the nodes that can run it while the other roles stay where they are."""
    cluster = initial_cluster(plan)
    return [node for node in plan.nodes if node == plan.first_owner(role) or cluster.may_own(node, role)]


def with_owner(scenario: Scenario, role: str, node: str) -> Scenario:
    """The scenario after the role has moved to this node, where its checkpoints were restored."""
    plan = scenario.cluster
    tree = scenario.machines[node]
    for resource in plan.list_members(role):
        for key in map(physical, resource.checkpoints):
            image = scenario.machines[plan.first_owner(role)].at(key)
            if image is not None and image != tree.at(key):
                tree = tree.with_key(key, image)

    moved = with_first_owner(plan, role, node)
    return replace(scenario, cluster=moved, registry={**scenario.registry, node: tree}, file="", text="")


def _with_initial_state(plan: ClusterPlan, claim: str) -> ClusterPlan:
    """The plan in which a role, or a resource with its dependents, is not online. Raises ValueError."""
    subject, _, state = claim.rpartition(HAS_STATE)
    if subject in plan.resources:
        stopped = (subject, *initial_cluster(plan).stopping_with(subject))
    elif group := plan.groups.get(subject.removeprefix(ROLE)):
        stopped = group.resources
    else:
        raise ValueError(f"the cluster has no resource or role '{subject}'")
    changed = {
        name: replace(plan.resources[name], online=False, failed=name == subject and state == State.FAILED)
        for name in stopped
    }
    return replace(plan, resources=plan.resources | changed)


def with_holders(plan: ClusterPlan, holders: Mapping[AssumedCheckpoint, str | None]) -> ClusterPlan:
    """The plan with each assumed checkpoint on its holder, or without it."""
    resources = dict(plan.resources)
    for assumed, holder in holders.items():
        if holder != assumed.resources[0]:  # the plan already has it on the first candidate
            first = resources[assumed.resources[0]]
            kept = tuple(key for key in first.checkpoints if key != assumed.key)
            resources[first.name] = replace(first, checkpoints=kept)
            if holder is not None:
                other = resources[holder]
                resources[holder] = replace(other, checkpoints=(*other.checkpoints, assumed.key))
    return replace(plan, resources=resources) if holders else plan


def get_failing_node(scenario: Scenario) -> str | None:
    """The node that loses power in the last step, if one does."""
    act = scenario.steps[-1].act if scenario.steps else None
    return act.node if isinstance(act, Fault) and act.kind is FaultKind.CRASH else None


def _with_failing_node(scenario: Scenario, node: str) -> Scenario:
    before = get_failing_node(scenario)
    if before is None or node not in scenario.cluster.nodes:
        raise ValueError(f"'{FAILOVER}' needs a crash as the last step, and one of the cluster's nodes")
    crash = Fault(FaultKind.CRASH, node=node, manual_failover=bool(scenario.cluster.manual_groups))
    last = replace(scenario.steps[-1], act=crash)
    title = scenario.title.replace(f"then {before} loses power", f"then {node} loses power")
    return replace(scenario, steps=(*scenario.steps[:-1], last), title=title)


def _select(answers: Mapping[str, str], prefix: str) -> dict[str, str]:
    """Return the answers whose names start with a prefix, by the rest of their names."""
    return {name.removeprefix(prefix): answer for name, answer in answers.items() if name.startswith(prefix)}
