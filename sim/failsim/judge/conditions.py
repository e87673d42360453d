"""The conditions of a pass: the node that owns a role when the procedure starts."""

from failsim.json_types import Frozen, JsonObject
from failsim.syntax.quoting import TargetShell


class OtherOwner(Frozen):
    """An owner with which the procedure fails (`passed` False) or is inconclusive (None), and the first reason."""

    node: str
    passed: bool | None
    why: str


class OwnerCondition(Frozen, kw_only=True):
    """A pass that depends on the owner node: the procedure passes if `owner` owns `role`, but not with the `others`.

    `untried`: owners that were not checked. `guard`: the line to add. In a script, it stops the run on any other owner;
    in pasted text, it says where to run the commands. `shell`: the shell that a script's guard is written for.
    """

    role: str
    owner: str
    others: tuple[OtherOwner, ...]
    untried: tuple[str, ...] = ()
    guard: str
    is_script: bool
    shell: TargetShell | None = None

    def to_json(self) -> JsonObject:
        """The condition as it appears under `owner_conditions`."""
        return {
            "role": self.role,
            "owner": self.owner,
            "others": [{"owner": each.node, "passed": each.passed, "why": each.why} for each in self.others],
            "untried": list(self.untried),
            "guard": self.guard,
            "shell": None if self.shell is None else str(self.shell),
        }
