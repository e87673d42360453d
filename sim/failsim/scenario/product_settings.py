r"""Keys whose product may keep its real settings elsewhere when it is clustered, so that a registry edit does not last.

Clustered NFS overwrites its local settings from the cluster database when it comes online (fact 261). Any other type
that failsim does not know may do the same, and nothing in a cluster file shows that.

Assumed:  the NFS report applies to every setting of Server for NFS, and to each NFS resource type. A key belongs to
          another type if its vendor, product or service has a word of the type's name, or is the resource's service.
"""

from failsim.cluster.plan import ClusterPlan, ResourcePlan
from failsim.declarations.resource_types import MANAGED_KEYS, ResourceType
from failsim.declarations.service_values import SERVICES
from failsim.declarations.type_specs import WITHOUT_SETTINGS
from failsim.registry import KeyPath, upcase
from failsim.registry.names import is_covered
from failsim.syntax import lazy_re as re

NFS_KEYS = (KeyPath.parse(r"SOFTWARE\Microsoft\Server for NFS"), KeyPath.parse(r"SOFTWARE\Microsoft\ServerForNFS"))
_NFS_TYPES = (ResourceType.NETWORK_FILE_SYSTEM, ResourceType.NFS_SHARE, ResourceType.NFS_MULTI_SERVER_NAMESPACE)

_WORD = re.compile(r"[A-Z][A-Z0-9]{2,}")
_COMMON_WORDS = frozenset(
    """AGENT APPLICATION AVAILABILITY BROKER CLUSTER CONFIGURATION COPY DATA DATABASE DISTRIBUTED FILE FOLDER FOR
    GENERIC GROUP INFORMATION INSTANCE MACHINE MANAGER MESSAGE MICROSOFT NETWORK REPLICATION RESOURCE ROOT SCRIPT SERVER
    SERVICE SERVICES SHARE SOFTWARE SQL STORE SYSTEM TASK TRANSFER TYPE VIRTUAL VOLUME WINDOWS""".split()  # noqa: SIM905
)
"""Words that name no product, or only one whose keys failsim knows."""


def explain_nfs_setting(key: KeyPath, plan: ClusterPlan) -> tuple[str, str] | None:
    """Return a reason and a remedy if a clustered NFS server may overwrite this key."""
    if not is_covered(key, NFS_KEYS):
        return None
    for name, resource in plan.resources.items():
        if resource.type in _NFS_TYPES:
            return (
                f"'{name}' can overwrite this key from the cluster database when it comes online",
                r"also change the setting in HKLM\Cluster\ServerForNFS\Parameters, and check it after a failover. "
                "Then add the comment 'failsim: ignore[wrong-key] <your reason>'",
            )
    return None


def explain_unknown_product(key: KeyPath, plan: ClusterPlan) -> tuple[str, str] | None:
    """Return a reason and a remedy if the key has no checkpoint, and seems to configure a type that is not modeled."""
    for name, resource in plan.resources.items():
        if _is_settings_key(key, resource):
            if is_covered(key, plan.list_checkpointed_keys()):
                return None
            return (
                f"this key may configure '{name}', and failsim does not know whether its type "
                f"({resource.type_name}) restores its own settings when it comes online",
                "list the key under 'checkpoints:' if it has a checkpoint. Otherwise, check the product's "
                "documentation, and add the comment 'failsim: ignore[unsupported-command] <your reason>'",
            )
    return None


def _is_settings_key(key: KeyPath, resource: ResourcePlan) -> bool:
    if resource.type in WITHOUT_SETTINGS or resource.type in MANAGED_KEYS:
        return False
    words = _list_words(resource.type_name)
    if resource.type is ResourceType.DISTRIBUTED_FILE_SYSTEM:
        words = {"DFS"}

    if key.folded[:1] == ("SOFTWARE",):
        vendor_and_product = [name for name in key.folded[1:] if name != "WOW6432NODE"][:2]
        return not words.isdisjoint(_list_words(" ".join(vendor_and_product)))

    # Windows itself reads a service's root key, so that is always changed on each node (facts 48, 49).
    below = key.folded[len(SERVICES) :] if SERVICES.covers(key) else ()
    if below[1:2] != ("PARAMETERS",):
        return False
    stated = (str(value.plain()) for name, value in resource.properties.items() if upcase(name) == "SERVICENAME")
    is_own_service = bool(resource.stated_type) and below[0] in map(upcase, stated)
    return is_own_service or below[0].startswith(tuple(words))


def _list_words(text: str) -> set[str]:
    return set(_WORD.findall(upcase(text))) - _COMMON_WORDS
