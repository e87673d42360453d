"""Registry coverage: decides whether a key or value that a scenario lacks is absent or unknown.

A written scenario describes the keys of the programs that it lists (`failsim.shells.windows_defaults`). An imported
one describes only the keys that were collected from each node.
"""

from __future__ import annotations

from msgspec import Struct

from failsim.registry import KeyPath, KeyTree, as_typed
from failsim.shells import windows_defaults
from failsim.shells.reasons import Reason

HIDDEN_DATA = Reason(
    "depends on a registry value that was masked or not collected",
    "create a cluster file with 'failsim import', and enter the real value there",
)
"""The reason for whatever depends on a placeholder (`failsim.registry.placeholders`)."""


class KnownRegistry(Struct, frozen=True):
    """The known part of one node's registry. All keys are physical.

    `listed`: its tree in the scenario. `collected`: the keys that were read from it completely, including those that
    turned out to be absent; None: the scenario was not collected.
    """

    listed: KeyTree
    services: tuple[str, ...] = ()
    collected: tuple[KeyPath, ...] | None = None

    def has_key(self, key: KeyPath) -> bool | None:
        """Whether the real node has a key that the simulated one lacks; None: unknown."""
        if self._is_collected(key):
            return False
        found = windows_defaults.has_key(key, self.listed, self.services)
        return found if self.collected is None else found or None

    def may_lack(self, key: KeyPath) -> bool:
        """Whether a key may be in the scenario only because `import` adds it to a node on which it was not read."""
        if self.collected is None or self.listed.at(key) is None or self.has_key(key) is not None:
            return False
        return not any(key.covers(top) and self.listed.at(top) is not None for top in self.collected)

    def has_more(self, key: KeyPath) -> bool:
        """Whether the real key may have values and subkeys that the simulated one lacks."""
        if self.collected is not None:
            return not self._is_collected(key)
        return windows_defaults.can_have_unlisted_entries(key) or (
            windows_defaults.is_windows_key(key) and self.has_key(key) is not False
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
        if self.collected is None:
            return Reason(windows_defaults.not_listed_reason(key, name), self.remedy(key))
        what = f"the value {name} in {as_typed(key)}" if name else as_typed(key)
        return Reason(f"depends on {what}, which was not collected", self.remedy(key))

    def remedy(self, key: KeyPath) -> str:
        if self.collected is None:
            listing = f"list {as_typed(key)} and its values under 'registry:' in the cluster file"
            if self.listed.at(key) is None or not windows_defaults.can_have_unlisted_entries(key):
                return listing
            return f"{listing}; if the script enumerates the key, collect the cluster with -Keys '{as_typed(key)}'"
        return f"collect the cluster again with -Keys '{as_typed(key)}'"

    def _is_collected(self, key: KeyPath) -> bool:
        return any(top.covers(key) for top in self.collected or ())
