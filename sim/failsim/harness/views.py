"""Views of a simulation's cluster. Each view is a snapshot, which does not change afterwards."""

from collections.abc import Iterator, Mapping

from failsim.json_types import Frozen, without_empty
from failsim.registry import KeyPath, KeyTree, as_typed, physical
from failsim.registry.lookup import HKLM_PREFIX, NameDict

Data = int | str | list[str] | bytes


class Role(Frozen):
    """A role's owner, whether it serves clients, and the state that the cluster reports for each resource.

    After a crash, `online` is False at once, but `owner` and `resources` change only when the cluster notices.
    """

    owner: str
    online: bool
    resources: dict[str, str]


class Node(Frozen):
    """A node's state, such as `Up`, `Down`, `Joining` or `Paused`, and whether its system is running."""

    state: str
    running: bool


class CommandResult(Frozen):
    """The exit code and the output of a command or script. For a list of commands, the first code that is not 0.

    `output` lacks the objects and messages that a PowerShell script prints.
    """

    status: int
    output: str


class RegistryView(Mapping[str, dict[str, Data]]):
    r"""The values of each key, by a path such as `HKLM:\SOFTWARE\Contoso`, in any case. The default value is ""."""

    def __init__(self, root: KeyTree) -> None:
        self._root = root

    def __getitem__(self, path: str) -> dict[str, Data]:
        try:
            key = self._root.at(physical(KeyPath.parse_hklm(HKLM_PREFIX.sub(r"HKLM\\", path))))
        except ValueError:
            key = None
        if key is None:
            raise KeyError(path)
        return NameDict({name: value.data if (plain := value.plain()) is None else plain for name, value in key.values})

    def __iter__(self) -> Iterator[str]:
        return (as_typed(KeyPath(names)) for names, _ in self._root.walk() if names)

    def __len__(self) -> int:
        return sum(1 for _ in self)

    def __repr__(self) -> str:
        return repr(without_empty(self))
