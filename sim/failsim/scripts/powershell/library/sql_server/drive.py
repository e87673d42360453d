r"""The items of the `SQLSERVER:` drive that lead to settings: `SQL\COMPUTER` and `SQL\COMPUTER\INSTANCE`.

Assumed:  the first has the computer's `ManagedComputer`, and the second is an SMO `Server`, where `DEFAULT` names the
          default instance. The script has loaded a module that provides the drive.
"""

from failsim.scripts.powershell.library.sql_server.smo_computer import make_computer
from failsim.scripts.powershell.library.sql_server.smo_objects import make_object, mark_in_use
from failsim.scripts.powershell.library.sql_server.smo_server import make_server
from failsim.scripts.powershell.runtime.state import PSState
from failsim.scripts.powershell.runtime.values import PSObject
from failsim.syntax import lazy_re as re

_ITEM = re.compile_nocase(r"SQLSERVER:\\?SQL\\(\w[\w.-]*)(?:\\(\w+))?(?:\\\.?)?")


def find_server(path: str) -> str | None:
    """Return the instance that a path is at or below, as clients name it. None for any other path."""
    match = _ITEM.match(path)
    if match is None or ".." in path:
        return None
    computer, instance = match.groups()
    if instance is None or path[match.end(2) :][:1] not in ("", "\\"):  # the instance must be a whole name
        return None
    return computer if instance.upper() == "DEFAULT" else f"{computer}\\{instance}"


def find_item(shell: PSState, path: str) -> PSObject | None:
    """Return what `Get-Item` gives for a path, or None if it is not simulated. The object connects at its first use."""
    match = _ITEM.fullmatch(path)
    if match is None:
        return None
    computer, instance = match.groups()
    if instance is not None:
        return make_server(shell, find_server(path) or "")
    mark_in_use(shell)
    return make_object("Machine", None, MachineName=computer, ManagedComputer=make_computer(computer, shell.here))
