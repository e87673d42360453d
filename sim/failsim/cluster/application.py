"""Model of the application behind a resource: the registry values that its process needs in order to run.

A process reads its keys at startup, so an invalid value makes it fail while coming online. With `Reads.ALWAYS` it also
dies as soon as a value becomes invalid; otherwise it dies at its next start. The Resource Monitor detects this at its
next poll (fact 62: alive means that the process exists).
Invariant: a valid value has the required type; a string is not a number.
Assumed:   the whole model; no document says how an application uses its registry.
"""

from enum import StrEnum
from functools import lru_cache

from failsim.history.events import Misfit
from failsim.json_types import Frozen
from failsim.registry import KeyPath, KeyTree, Value, physical
from failsim.registry.values import plain_data


class Reads(StrEnum):
    """When the process reads its keys: at its start alone, or at each change as well."""

    START = "start"
    ALWAYS = "always"


class Between(Frozen, tag=True):
    """A number from `low` to `high`, both included."""

    low: int
    high: int

    def fits(self, value: Value | None) -> bool:
        plain = plain_data(value)
        return isinstance(plain, int) and self.low <= plain <= self.high

    def __str__(self) -> str:
        return f"{self.low} to {self.high}"


class OneOf(Frozen, tag=True):
    """A set of allowed numbers and strings; None allows a missing value."""

    plain: tuple[int | str | None, ...]

    def fits(self, value: Value | None) -> bool:
        found = plain_data(value)
        return any(found == each and type(found) is type(each) for each in self.plain)

    def __str__(self) -> str:
        return " or ".join("absent" if each is None else repr(each) for each in self.plain)


class AnyBut(Frozen, tag=True):
    """Anything but the data with which a case assumes that the process fails; None: a missing value."""

    value: Value | None

    def fits(self, value: Value | None) -> bool:
        return value != self.value

    def __str__(self) -> str:
        return "different, because this case assumes a failed start"


class Need(Frozen):
    """A process's requirement on one registry value. An empty `name` means the default value."""

    key: KeyPath
    name: str
    allowed: Between | OneOf | AnyBut


DISABLED = 4
"""The Start value of a disabled service: ERROR_SERVICE_DISABLED, 1058 (KB 290651)."""


@lru_cache(maxsize=1024)
def service_key(service: str) -> KeyPath:
    """Return the service's physical registry key. A resource's name, which can stand for it, may have a backslash."""
    return physical(KeyPath(("SYSTEM", "CurrentControlSet", "Services", service.replace("\\", "/"))))


def check_service_disabled(service: str, root: KeyTree) -> Misfit | None:
    """Return the offending Start value if the service is disabled, else None."""
    key = service_key(service)
    found = root.value_at(key, "Start")
    if found is None or found.plain() != DISABLED:
        return None
    return Misfit(key, "Start", found, "2 or 3: a disabled service does not start, error 1058")


def first_unmet_need(needs: tuple[Need, ...], root: KeyTree) -> Misfit | None:
    """Return the first need that `root` (HKEY_LOCAL_MACHINE) does not satisfy."""
    for need in needs:
        found = root.value_at(need.key, need.name)
        if not need.allowed.fits(found):
            return Misfit(need.key, need.name, found, str(need.allowed))
    return None
