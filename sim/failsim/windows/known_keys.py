r"""Registry coverage: decides whether a key or value that a scenario lacks is absent or unknown.

A written scenario describes the keys of the programs that it lists (`failsim.windows.windows_defaults`). An imported
one describes only the keys that were collected from each node. In a scenario with cases, a key without listed values
may also have any values and subkeys, until the script deletes them.

`has_key` and `has_more` answer in two layers. `_scenario_has_key` and `_scenario_has_more` use only the scenario and
the defaults of Windows. During a run, the public methods correct that for *open* keys (`is_open`), whose contents are
unknown, and for what the script has deleted.

A *stand-in* is a value that represents unlisted entries. The one named `VALUES` is for a key's unlisted values, and the
one named `CONTENTS` for everything unlisted in and below it. If `initial` has a stand-in and `current` lacks it, the
script has deleted those entries.

`has_key` is asked about a key that the simulated node lacks. The first matching row applies:

    the script deleted it, or the contents of a key above it    False
    the collector read it, or a key above it                    False
    every server has it                                         True
    it is below an open key                                     None (unknown)
    the cluster was collected                                   None
    the scenario lists its program; Windows does not manage it  False
    any other key                                               None

For example, a written scenario with cases lists `SOFTWARE\Contoso\App: {Port: 80}` and `SOFTWARE\Contoso\Cache: {}`.
`Cache` has no listed values, so it is open.

    key                         has_key   has_more
    SOFTWARE\Contoso\App                  False     its values are listed, so there are no others
    SOFTWARE\Contoso\App\Old    False     False
    SOFTWARE\Contoso\Cache                True
    SOFTWARE\Contoso\Cache\Old  None      True      both are False after the script deletes `Cache`
    SOFTWARE\Fabrikam           None      True      the scenario does not describe this program
"""

from contextvars import ContextVar
from typing import Protocol

from failsim.json_types import Frozen
from failsim.registry import EMPTY, KeyPath, KeyTree, as_typed
from failsim.registry.names import is_covered
from failsim.registry.placeholders import UNKNOWN_TEXT, find_known_prefix
from failsim.registry.unknown_text import show_unknown
from failsim.registry.unlisted import CONTENTS, VALUES, is_stand_in
from failsim.syntax.reason import Reason
from failsim.windows import windows_defaults

HIDDEN_DATA = Reason(
    "depends on a registry value that was masked or not collected",
    "create a cluster file with 'failsim import', and enter the real value there",
)
"""The reason for whatever depends on a placeholder (`failsim.registry.placeholders`)."""


class KnownRegistry(Frozen):
    """The known part of one node's registry. All keys are physical.

    `listed`: its tree in the scenario. `collected`: the keys that were read from it completely, including those that
    turned out to be absent; None: the scenario was not collected.
    `open_keys`: as in `Scenario`; None outside a run. `initial`, `current`: the registry with its stand-ins
    (`failsim.registry.unlisted`) at the start of a case and now. They show what the script has deleted.
    """

    listed: KeyTree
    services: tuple[str, ...] = ()
    collected: tuple[KeyPath, ...] | None = None
    open_keys: KeyTree | None = None
    initial: KeyTree = EMPTY
    current: KeyTree = EMPTY

    def has_key(self, key: KeyPath) -> bool | None:
        """Whether the real node has a key that the simulated one lacks; None: unknown."""
        if self.open_keys is None:
            return self._scenario_has_key(key)
        if self._is_emptied(key) or (self.initial.at(key) is not None and self.current.at(key) is None):
            return False
        exists = self._scenario_has_key(key)
        # Below an open key, the scenario's silence does not show that a key is absent.
        if exists is False and self.listed.at(key) is None and self.is_open(key):
            return None
        return exists

    def _scenario_has_key(self, key: KeyPath) -> bool | None:
        """`has_key` according to the scenario and the defaults of Windows, whatever the run has done."""
        if self._is_collected(key):
            return False  # the collector would have found it
        exists = windows_defaults.has_key(key, self.listed, self.services)
        if exists is False and self.collected is not None:
            return None  # in a collected cluster, only the collector can show that a key is absent
        return exists

    def may_lack(self, key: KeyPath) -> bool:
        """Whether a key may be in the scenario only because `import` adds it to a node on which it was not read."""
        if self.collected is None or self.listed.at(key) is None or self.has_key(key) is not None:
            return False
        # A collected subkey that exists proves that the key exists too.
        return not any(key.covers(top) and self.listed.at(top) is not None for top in self.collected)

    def has_more(self, key: KeyPath, name: str | None = None) -> bool:
        """Whether the real key may have values and subkeys that the simulated one lacks, or the value of this name."""
        if self.open_keys is None:
            return self._scenario_has_more(key)
        if name is not None:
            # What the run knows about this one value takes precedence over what it knows about the key.
            if is_stand_in(self.current.value_at(key, name)):
                return True
            if self._is_deleted(key, name) or self._is_deleted(key, VALUES):
                return False
        if self._is_emptied(key):
            return False
        may_exist_unlisted = self.listed.at(key) is None and self.has_key(key) is not False
        if may_exist_unlisted or self.is_open(key) or self._scenario_has_more(key):
            return True
        # A value whose name is partly unknown may be any value, even in a key that is fully described.
        return bool(UNKNOWN_TEXT.search(name or ""))

    def find_incomplete(self, key: KeyPath) -> KeyPath | None:
        """Return this key, or one of its subkeys, if it may have more than the simulated one."""
        below = (key.descend(names) for names, _ in ((self.open_keys or EMPTY).at(key) or EMPTY).walk())
        return next(filter(self.has_more, below), None)

    def may_start_with(self, key: KeyPath, name: str) -> bool:
        """Whether the real node may have an unlisted value at the start of a case, or with `CONTENTS`, any entry."""
        # Without `initial` and `current`, nothing counts as deleted.
        start = KnownRegistry(self.listed, self.services, self.collected, self.open_keys)
        if name == CONTENTS:
            return start.find_incomplete(key) is not None
        return self.listed.value_at(key, name) is None and start.has_more(key, None if name == VALUES else name)

    def is_open(self, key: KeyPath) -> bool:
        """Whether the key has an unknown name, or the nearest listed key at or above it has unknown contents."""
        if find_known_prefix(key) != key:
            return True
        while self.listed.at(key) is None:
            if self.current.value_at(key, CONTENTS) is not None:
                return True
            key = key.parent
        # `open_keys` marks a key by giving it a value.
        return bool(((self.open_keys or EMPTY).at(key) or EMPTY).values) and not self._is_collected(key)

    def _is_deleted(self, key: KeyPath, name: str) -> bool:
        """Whether the script has deleted this value or stand-in."""
        before, now = (tree.value_at(key, name) for tree in (self.initial, self.current))
        return before is not None and now is None

    def _is_emptied(self, key: KeyPath) -> bool:
        """Whether the script has deleted the unlisted contents of the key, or of a key above it."""
        while key.names and self.current.value_at(key, CONTENTS) is None:
            if self._is_deleted(key, CONTENTS):
                return True
            key = key.parent
        return False

    def _scenario_has_more(self, key: KeyPath) -> bool:
        """`has_more` according to the scenario and the defaults of Windows, whatever the run has done."""
        if self.collected is not None:
            return not self._is_collected(key)
        return windows_defaults.can_have_unlisted_entries(key) or (
            windows_defaults.is_windows_key(key) and self._scenario_has_key(key) is not False
        )

    def is_left_out(self, key: KeyPath) -> bool:
        """Whether the scenario leaves out a key that is likely to exist, so that a change to it is not a mistake.

        The key of a program that a hand-written scenario does not mention is more likely to be misspelt.
        """
        if self.listed.at(key) is not None or self.has_key(key) is False:
            return False
        return self.collected is not None or windows_defaults.is_windows_key(key)

    @property
    def lack(self) -> str:
        """Why a key is unknown, as it reads after the key's name."""
        return "is not listed in the cluster file" if self.collected is None else "was not collected"

    def reason(self, key: KeyPath, name: str = "") -> Reason:
        """Return the reason for a command that depends on an unknown key, or on an unknown value in it."""
        name = show_unknown(name)
        if self.collected is None:
            return Reason(windows_defaults.not_listed_reason(key, name), self.remedy(key))
        what = f"the value {name} in {as_typed(key)}" if name else as_typed(key)
        return Reason(f"depends on {what}, which was not collected", self.remedy(key))

    def remedy(self, key: KeyPath, *, is_named: bool = False) -> str:
        """How to make a key known. `is_named`: the reason has just named it."""
        key = find_known_prefix(key)
        if self.collected is None:
            subject = "it" if is_named else as_typed(key)
            listing = f"list {subject} and its values under 'registry:' in the cluster file"
            if self.listed.at(key) is None or not windows_defaults.can_have_unlisted_entries(key):
                return listing
            return f"{listing}; if the script enumerates the key, collect the cluster with -Keys '{as_typed(key)}'"
        return f"collect the cluster again with -Keys '{as_typed(key)}'"

    def _is_collected(self, key: KeyPath) -> bool:
        return is_covered(key, self.collected or ())


class RunningCase(Protocol):
    """The state of a run, as far as it decides what a script can know about the registry."""

    def known_registry(self, node: str) -> KnownRegistry:
        """Return what is known about a node's registry now."""

    def visible(self, root: KeyTree) -> KeyTree:
        """Return a registry without its stand-ins."""


RUNNING_CASE: ContextVar[RunningCase | None] = ContextVar("running case", default=None)
"""Set by the driver while it resumes an operation, because a script's environment is fixed when it starts."""
