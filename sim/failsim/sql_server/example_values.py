"""Which values of the generated registry are only examples, and which follow from the cluster file.

Names and display names are known. So are the ports of `IPAll` if the file sets `port`. `SQLDataRoot` and `SQLArg0` to
`SQLArg2` are known if it sets `data_root` to anything but the root of a drive from `S:` to `Z:`.

Assumed:  the version of 2017 and later stays that of the first release, because they have no service packs.
"""

from collections.abc import Iterable, Iterator

from failsim.registry import EMPTY, KeyPath, KeyTree
from failsim.sql_server.instance import INSTANCE_ID, INSTANCE_NAMES, PRODUCT_KEY
from failsim.sql_server.settings import ALL_ADDRESSES
from failsim.sql_server.standard_registry import DATA_DRIVES
from failsim.sql_server.template import Installation
from failsim.syntax import lazy_re as re

_SETTLED = re.compile_nocase(r"|DisplayName|InstalledInstances|ClusterName|SqlCluster|SQL_Engine_Core_Inst")
"""The names of the values that every such instance has. The default value is the instance's name."""

_VERSION = re.compile_nocase(r"(?:Current)?Version")
_LAST_WITH_SERVICE_PACKS = 13
_PORTS = ("tcpport", "tcpdynamicports")
_IN_DATA_ROOT = ("sqldataroot", "sqlarg0", "sqlarg1", "sqlarg2")
"""The data root and the paths of the startup parameters. The backup and other folders are often elsewhere."""


def without_stated_ports(generated: KeyTree, installations: Iterable[Installation]) -> KeyTree:
    """Return the generated values without those that `port:` states."""
    for key in (each.root / ALL_ADDRESSES for each in installations if each.port):
        for name in _PORTS:
            generated = generated.without_value(key, name)
    return generated


def list_example_values(generated: KeyTree) -> Iterator[tuple[KeyPath, str]]:
    """Yield the key and name of each generated value that a real server could have differently."""
    for names, tree in generated.walk():
        key = KeyPath(names)
        if key != INSTANCE_NAMES:
            yield from ((key, name) for name, _ in tree.values if not _is_settled(generated, key, name.lower()))


def _is_settled(generated: KeyTree, key: KeyPath, name: str) -> bool:
    if _VERSION.fullmatch(name):
        return int(_read(generated, key, name).partition(".")[0]) > _LAST_WITH_SERVICE_PACKS
    if name in _IN_DATA_ROOT:
        return not may_be_example_path(generated, _read(generated, key, name))
    return _SETTLED.fullmatch(name) is not None


def may_be_example_path(registry: KeyTree, path: str) -> bool:
    """Without `data_root:`, the folder of each instance is at the top of a drive of its own."""
    count = sum(INSTANCE_ID.fullmatch(each) is not None for each, _ in (registry.at(PRODUCT_KEY) or EMPTY).keys)
    # Such a path is `S:\MSSQL15.CRM\MSSQL`. In a startup parameter, it follows `-d`, `-e` or `-l`.
    return re.match(rf"(?:-.)?[{DATA_DRIVES[: max(count, 8)]}]:\\[^\\]+\\MSSQL(?:$|\\)", path) is not None


def _read(tree: KeyTree, key: KeyPath, name: str) -> str:
    value = tree.value_at(key, name)
    return "" if value is None else str(value.plain())
