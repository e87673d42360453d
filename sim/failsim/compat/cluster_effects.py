"""Released functions of `failsim.cluster.effects`. The cluster model now yields these effects directly."""

from failsim.checkpoint.effects import Op
from failsim.cluster import effects
from failsim.cluster.records import NodeStatus, Stage, State


def lapse(micros: int) -> Op[None]:
    yield effects.Lapse(micros)


def set_state(resource: str, state: State) -> Op[None]:
    yield effects.SetState(resource, state)


def forget_departure(node: str, departure: int) -> Op[None]:
    yield effects.ForgetDeparture(node, departure)


def set_quarantine(node: str, departure: int) -> Op[None]:
    yield effects.SetQuarantine(node, departure)


def await_hour(node: str, start: int, end: int) -> Op[None]:
    yield effects.AwaitHour(node, start, end)


def set_owner(group: str, owner: str) -> Op[None]:
    yield effects.SetOwner(group, owner)


def set_moving(group: str, moving: bool) -> Op[None]:
    yield effects.SetMoving(group, moving)


def set_node(node: str, state: NodeStatus) -> Op[None]:
    yield effects.SetNode(node, state)


def set_stage(nodes: tuple[str, ...], stage: Stage) -> Op[None]:
    yield effects.SetStage(nodes, stage)


def set_view(members: tuple[str, ...]) -> Op[None]:
    yield effects.SetView(members)


def set_apart(node: str) -> Op[None]:
    yield effects.Apart(node)


def set_forming(node: str, *, forming: bool) -> Op[None]:
    yield effects.SetForming(node, forming)


def join_database(node: str) -> Op[None]:
    yield effects.JoinDatabase(node)


def form_database(nodes: tuple[str, ...]) -> Op[None]:
    yield effects.FormDatabase(nodes)


def power_up(node: str) -> Op[None]:
    yield effects.PowerUp(node)


def register(node: str) -> Op[None]:
    yield effects.Register(node)


def set_waiting(node: str) -> Op[None]:
    yield effects.SetWaiting(node)


def set_witness(*, online: bool) -> Op[None]:
    yield effects.SetWitness(online)


def fail_over(group: str, host: str, target: str) -> Op[None]:
    yield effects.FailOver(group, host, target)
