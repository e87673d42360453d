"""The registry functions, on `failsim.winreg`, and the few others that services use.

Limits:   `RegNotifyChangeKeyValue` compares contents, so it misses a change that is undone before the program waits.
          Unlike Windows, it does not signal its event when the calling thread exits.
"""
# ruff: noqa: N802, N803 - the names are those of pywin32

from collections.abc import Callable
from datetime import UTC, datetime
from functools import partial
from itertools import takewhile
from typing import Any

from failsim import winreg
from failsim.harness.node_process import find_caller
from failsim.harness.pywin32 import hosting, objects
from failsim.harness.pywin32.errors import make_error
from failsim.harness.pywin32.modules import get_process, refuse
from failsim.registry import KeyTree, Win32
from failsim.winreg.functions import delete_tree
from failsim.winreg.handles import Handle, is_open, resolve, resolve_subkey


def _translate(function: Callable[..., Any], name: str = "") -> Callable[..., Any]:
    """Make a registry function raise the errors of pywin32."""

    def translated(*arguments: Any, **keywords: Any) -> Any:
        try:
            return function(*arguments, **keywords)
        except OSError as failure:
            if code := getattr(failure, "winerror", None):
                raise make_error(code, name or "Reg" + function.__name__.removeprefix("Reg")) from None
            get_process().refuse(f"{find_caller()}: {failure}")

    return translated


RegCloseKey = _translate(winreg.CloseKey)
RegConnectRegistry = _translate(winreg.ConnectRegistry)
RegCreateKey = _translate(winreg.CreateKey)
RegDeleteKey = _translate(winreg.DeleteKey)
RegDeleteValue = _translate(winreg.DeleteValue)
RegEnumKey = _translate(winreg.EnumKey)
RegFlushKey = _translate(winreg.FlushKey)
RegOpenKey = RegOpenKeyEx = _translate(winreg.OpenKey, "RegOpenKeyEx")
RegQueryInfoKey = _translate(winreg.QueryInfoKey)
RegQueryValue = _translate(winreg.QueryValue)
RegSetValue = _translate(winreg.SetValue)
ExpandEnvironmentStrings = _translate(winreg.ExpandEnvironmentStrings)


@_translate
def RegQueryValueEx(key: Handle, name: str | None) -> tuple[Any, int]:
    """Unlike in `winreg`, a DWORD is signed, a list ends at an empty string, and a string can contain nulls."""
    data, kind = winreg.QueryValueEx(key, name)
    if kind == winreg.REG_DWORD and data >= 2**31:
        data -= 2**32
    elif kind == winreg.REG_MULTI_SZ:
        data = list(takewhile(bool, data))
    elif isinstance(data, str) and (value := resolve(key).read().value(name or "")):
        data = value.data.decode("utf-16-le", "ignore").removesuffix("\0")
    return data, kind


@partial(_translate, name="PyRegEnumValue")
def RegEnumValue(key: Handle, index: int) -> tuple[Any, ...]:
    name = winreg.EnumValue(key, index)[0]
    return name, *RegQueryValueEx(key, name)


@_translate
def RegSetValueEx(key: Handle, name: str | None, reserved: object, kind: int, data: Any) -> None:
    if kind == winreg.REG_DWORD and isinstance(data, int) and -(2**31) <= data < 0:
        data += 2**32
    try:
        winreg.SetValueEx(key, name, reserved, kind, list(data) if isinstance(data, tuple) else data)
    except ValueError as failure:
        raise TypeError(*failure.args) from None


@_translate
def RegCreateKeyEx(Key: Handle, SubKey: str, samDesired: int, *options: object, **named: object) -> tuple[Handle, int]:
    if any((*options, *named.values())):
        refuse("win32api.RegCreateKeyEx", " with options")
    is_new = resolve_subkey(Key, SubKey, samDesired).find() is None
    disposition = winreg.REG_CREATED_NEW_KEY if is_new else winreg.REG_OPENED_EXISTING_KEY
    return winreg.CreateKeyEx(Key, SubKey, 0, samDesired), disposition


@_translate
def RegEnumKeyEx(key: Handle) -> tuple[object, ...]:
    """The last write time is 0, as in `winreg`."""
    names = (winreg.EnumKey(key, index) for index in range(winreg.QueryInfoKey(key)[0]))
    return tuple((name, 0, "", datetime(1601, 1, 1, tzinfo=UTC)) for name in names)


@_translate
def RegDeleteKeyEx(Key: Handle, SubKey: str, samDesired: int = 0, Transaction: object = None) -> None:
    if Transaction:
        refuse("win32api.RegDeleteKeyEx", " with a transaction")
    winreg.DeleteKeyEx(Key, SubKey, samDesired)


@_translate
def RegDeleteTree(Key: Handle, SubKey: str | None) -> None:
    delete_tree(Key, SubKey)


@_translate
def RegNotifyChangeKeyValue(handle: Handle, subtree: int, changes: int, event: Any, is_asynchronous: int) -> None:
    key = resolve(handle, winreg.KEY_NOTIFY)
    process = get_process()
    number = int(handle)  # a reference to the object would keep the key open
    if key.node != process.node:
        refuse("win32api.RegNotifyChangeKeyValue", " for another node")

    def list_watched(tree: KeyTree) -> list[object]:
        found: list[object] = [*tree.values.items()] if changes & winreg.REG_NOTIFY_CHANGE_LAST_SET else []
        for name, child in tree.keys.items():
            below = subtree and list_watched(child)
            if below or changes & winreg.REG_NOTIFY_CHANGE_NAME:
                found.append((name, below))
        return found

    def has_changed() -> bool:
        tree = process.system.read(key.node, key.path)
        # Closing the key also signals (fact 102; winreg RegNotifyChangeKeyValue).
        return not is_open(number) or tree is None or list_watched(tree) != before

    before = list_watched(key.read())
    if is_asynchronous:
        objects.resolve(event, "RegNotifyChangeKeyValue", "Event", objects.MODIFY).triggers.append(has_changed)
    else:
        process.wait(has_changed, None)


def Sleep(milliseconds: int, _is_alertable: int = 0) -> int:
    objects.wait([], milliseconds)
    return 0


def GetComputerName() -> str:
    return get_process().node.upper()


def GetLastError() -> int:
    """Only creating or opening an event or mutex sets this."""
    return getattr(objects.last_error, "code", 0)


def CloseHandle(handle: objects.PyHANDLE) -> None:
    if not hasattr(handle, "Close"):
        raise make_error(Win32.INVALID_HANDLE, "CloseHandle")
    handle.Close()


class _ConsoleHandlers(list[Callable[[int], object]]):
    """They get Ctrl+C (0), newest first, until one returns true. If none does, Python gets it."""

    def __init__(self) -> None:
        process = get_process()
        default = process.on_stop
        process.on_stop = lambda: any(handler(0) for handler in self[::-1]) or default()


def SetConsoleCtrlHandler(handler: Callable[[int], object] | None, add: int = 1) -> None:
    if handler is None:
        refuse("win32api.SetConsoleCtrlHandler", " without a handler")
    if not get_process().local(hosting.Host).state:  # a service gets no Ctrl+C
        handlers = get_process().local(_ConsoleHandlers)
        (handlers.append if add else handlers.remove)(handler)
