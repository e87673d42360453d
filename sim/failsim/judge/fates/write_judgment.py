"""The judgment of one write: its fate, its cause, and the resource whose checkpoint decided."""

from failsim.history.fates import Cause, Fate
from failsim.json_types import Frozen


class Judgment(Frozen):
    """The outcome of a write. `resource`: the one whose checkpoint decided; None if none covered the write.

    `masked`, in a procedure only: the write is superseded, and would not have been kept otherwise.
    `held_by`: a resource whose checkpoint has the write, although that of `resource` does not.
    """

    fate: Fate
    cause: Cause | None = None
    resource: str | None = None
    masked: bool = False
    held_by: str | None = None

    @property
    def survives(self) -> bool:
        """Whether the write is kept, or superseded without hiding a loss."""
        return self.fate.survives and not self.masked


def write_rule_id(judged: Judgment) -> str:
    """The id of a write that does not survive: its cause, or its fate if it has no cause."""
    return str(judged.cause or judged.fate)
