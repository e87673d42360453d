"""A scenario's expectations. They are stored in the `begin` event, so that a history can be judged on its own."""

from enum import StrEnum

from failsim.history.fates import AnomalyKind, Cause, Fate
from failsim.json_types import Frozen
from failsim.registry import KeyPath, Value
from failsim.syntax import lazy_re as re


class Invariant(StrEnum):
    """The requirement on all changes of a procedure, in every run.

    `survive`: every write survives, and no command that changes something is rejected.
    `survive-unless-rejected`: the same, but commands may be rejected, because the operator sees the error.
    `survive-so-far`: the same again, but a write may still await its save, because the run ends at any instant. No
    application may overwrite a change with the earlier value. This is the default of a `Simulation`.
    """

    SURVIVE = "survive"
    UNLESS_REJECTED = "survive-unless-rejected"
    SO_FAR = "survive-so-far"


class ExpectedWrite(Frozen):
    """Any of `fates`; any of `causes` (empty: whatever the cause)."""

    fates: tuple[Fate, ...]
    causes: tuple[Cause, ...] = ()


class ExpectedResource(Frozen):
    """The state by its documented name, and the node or nodes that may own it (None: any)."""

    state: str | None = None
    node: str | tuple[str, ...] | None = None


class ExpectedValue(Frozen):
    """A value at the end: `value` None means absent; `number` fits REG_DWORD and REG_QWORD alike.

    `key` is physical; `name` None: the key itself is (present is True) or is not there.
    """

    node: str
    key: KeyPath
    name: str | None
    value: Value | None = None
    number: int | None = None
    present: bool = True


class ExpectedRole(Frozen):
    """Limits on a role's total downtime (microseconds) and failovers, and whether it is up at the end (None: any).

    `max_outage` limits the length of each outage, and `max_outages` their number.
    """

    max_downtime: int | None = None
    max_failovers: int | None = None
    online: bool | None = None
    max_outage: int | None = None
    max_outages: int | None = None

    @property
    def time_limits(self) -> tuple[int, ...]:
        """The stated limits that no outage may exceed. Each also requires that the role comes back."""
        return tuple(limit for limit in (self.max_downtime, self.max_outage) if limit is not None)

    @property
    def limits_outages(self) -> bool:
        """Whether it matters how the downtime is divided into outages."""
        return self.max_outage is not None or self.max_outages is not None

    @property
    def accepts_outage(self) -> bool:
        """Whether these limits hold whether or not the role is up at the end."""
        return not self.time_limits and self.online is None


class Expect(Frozen, kw_only=True):
    """The expectations for the end of a run, or of one step. None means no expectation.

    A role's `state` and `node` are listed under `resources`. `role_states`: for each role with a `state`, the resources
    of which no state is expected otherwise. `in_steps`: a step has `expect` or `fails: true`.

    Steps can change which resources a role has. So `whole_roles` keeps each role's own `state` and `node`, and
    `implied` lists the resources that are under `resources` only because of their first role.
    """

    writes: dict[str, ExpectedWrite] = {}
    resources: dict[str, ExpectedResource] = {}
    registry: tuple[ExpectedValue, ...] = ()
    events: tuple[int, ...] | None = None
    anomalies: tuple[AnomalyKind, ...] | None = None
    changes: Invariant | None = None
    roles: dict[str, ExpectedRole] = {}
    quorum: str | None = None  # kept or lost
    nodes: dict[str, str] = {}  # Up, Down, Paused or Joining
    role_states: dict[str, tuple[str, ...]] = {}
    in_steps: bool = False
    whole_roles: dict[str, ExpectedResource] = {}
    implied: tuple[str, ...] = ()

    @property
    def depends_on_delays(self) -> bool:
        """Whether the length of a failover can decide the result."""
        return self.has_availability or self.in_steps

    @property
    def has_availability(self) -> bool:
        """Whether there are expectations under `roles:` or `quorum:`."""
        return bool(self.roles or self.quorum)

    @property
    def accepts_rejections(self) -> bool:
        """Whether changes must survive, but commands may be rejected."""
        return self.changes in (Invariant.UNLESS_REJECTED, Invariant.SO_FAR)

    @property
    def stated(self) -> bool:
        """Whether there are any expectations. Without them, a passing run proves nothing."""
        return self != Expect()


PROCEDURE = Expect(changes=Invariant.SURVIVE)
"""The expectation of every procedure. In a scenario file it is `expect: {changes: survive}`."""

PROCEDURE_TITLE = re.compile(" on (the cluster of |a guessed cluster)")
"""Found in the title of a scenario that `runbook` has built."""
