"""The registry values that can keep the Cluster service from starting."""

from failsim.history.events import Event, Write
from failsim.registry import KeyPath, KeyTree, Value, physical

SERVICES = physical(KeyPath.parse(r"SYSTEM\CurrentControlSet\Services"))
CLUSTER_SERVICE_KEY = physical(KeyPath.parse(r"SYSTEM\CurrentControlSet\Services\ClusSvc"))

_START_TYPES: dict[object, str] = {Value.dword(3): "Manual", Value.dword(4): "Disabled"}
"""The startup types that are simulated, besides Automatic (fact 256)."""

SERVICE_VALUES = (
    (KeyPath.parse(r"SOFTWARE\Policies\Microsoft\Windows\System"), "AllowCustomSSPsAPs", 1),
    (CLUSTER_SERVICE_KEY, "Start", 2),
)
"""The key, name and usual data of the registry values that can keep the Cluster service from starting.

The first is reported for Server 2025 (normanbauer.com 2025-02), and is assumed to matter in every release.
"""


UNDO_BLOCKING_WRITE = "undo or remove the change that can keep the Cluster service from starting; do not copy it"


def read_start_type(registry: KeyTree, service: KeyPath = CLUSTER_SERVICE_KEY) -> str:
    """Return the service's startup type if it is Manual or Disabled; otherwise an empty string."""
    return _START_TYPES.get(registry.value_at(service, "Start"), "")


def is_unsimulated_block(key: KeyPath, name: str, value: Value) -> bool:
    """Return whether this value can keep the Cluster service from starting in a way that is not simulated."""
    return blocks_cluster_service(key, name, value) and not (key == CLUSTER_SERVICE_KEY and value in _START_TYPES)


def is_blocking_write(event: Event) -> bool:
    """Return whether the event sets such a value, which no fix may repeat on other nodes."""
    return (
        isinstance(event, Write)
        and event.data is not None
        and blocks_cluster_service(event.key, event.value or "", event.data)
    )


def blocks_cluster_service(key: KeyPath, name: str, value: Value) -> bool:
    """Return whether this registry value can keep the Cluster service from starting."""
    return any(
        name.lower() == known.lower() and key == place and value.plain() != usual
        for place, known, usual in SERVICE_VALUES
    )
