"""Prints the results of pywin32 calls. pywin32_calls.txt is its output with the real pywin32, under Wine."""

import pywintypes
import win32api as api
import win32con as con
import win32event as event
import win32serviceutil as util


def show(name, *arguments):
    module = next(each for each in (api, event, util) if name in vars(each))
    try:
        result = getattr(module, name)(*arguments)
    except pywintypes.error as error:
        result = ("error", error.winerror, error.funcname)
    except (TypeError, ValueError, OverflowError) as error:
        result = type(error).__name__
    print(name, [each for each in arguments if isinstance(each, str | int)], repr(result))


ROOT, PATH = con.HKEY_LOCAL_MACHINE, r"SOFTWARE\FailsimCalls"
show("RegOpenKey", ROOT, PATH)
for _ in range(2):
    key, disposition = api.RegCreateKeyEx(ROOT, PATH, con.KEY_ALL_ACCESS)
    print(disposition)
for kind, values in {
    con.REG_DWORD: [1, -1, 2**31, 2**32 - 1, 2**32, None, "1"],
    con.REG_QWORD: [1, -1, 2**63, None],
    con.REG_SZ: ["a", "", "a\0b", None, 1],
    con.REG_MULTI_SZ: [["a", "b"], ("c",), [], ["a", "", "b"], None],
    con.REG_BINARY: [b"a", b"", None, "a"],
}.items():
    for value in values:
        show("RegSetValueEx", key, "v", 0, kind, value)
        show("RegQueryValueEx", key, "v")
show("RegSetValue", key, r"a\b", con.REG_SZ, "text")
show("RegQueryValue", key, r"a\b")
for function in ("RegEnumKey", "RegEnumValue"):
    show(function, key, 0)
    show(function, key, 1)
for function in ("RegQueryValue", "RegQueryValueEx", "RegDeleteValue", "RegDeleteKey", "RegDeleteTree"):
    show(function, key, "missing")
show("RegDeleteKey", key, "a")
print(type(api.RegEnumKeyEx(key)), [(*each[:3], len(each)) for each in api.RegEnumKeyEx(key)])
for subkey in ("a", r"a\b", r"a\b"):
    show("RegDeleteKeyEx", key, subkey, con.KEY_WOW64_64KEY)
show("RegSetValueEx", api.RegOpenKeyEx(ROOT, PATH), "v", 0, con.REG_SZ, "")

auto, manual = event.CreateEvent(None, 0, 0, None), event.CreateEvent(None, 1, 1, None)
show("RegNotifyChangeKeyValue", key, 0, api.REG_NOTIFY_CHANGE_LAST_SET, auto, 1)
for subkey in ("a", None):
    api.RegSetValue(key, subkey, con.REG_SZ, "changed")
    show("WaitForSingleObject", auto, 1)
show("RegDeleteTree", ROOT, PATH)
show("RegQueryValueEx", key, "v")

show("GetServiceCustomOption", "FailsimCalls", "v", "default")
for value in (1, "a"):
    show("SetServiceCustomOption", "FailsimCalls", "v", value)
    show("GetServiceCustomOption", "FailsimCalls", "v")
show("RegDeleteTree", ROOT, r"SYSTEM\CurrentControlSet\Services\FailsimCalls")

for for_all in (0, 1):
    event.SetEvent(auto)
    show("WaitForMultipleObjects", [auto, manual], for_all, 1)
    show("WaitForMultipleObjects", [auto, manual], for_all, 1)
show("WaitForMultipleObjects", [], 0, 0)
show("WaitForSingleObject", auto, 1.5)
show("Sleep", 1)
mutex, again = (event.CreateMutex(None, 1, "FailsimCalls") for _ in range(2))
print(api.GetLastError())
show("WaitForSingleObject", again, 0)
for _ in range(3):
    show("ReleaseMutex", mutex)
show("SetEvent", mutex)
show("CreateEvent", None, 0, 0, "FailsimCalls")
show("OpenEvent", event.SYNCHRONIZE, 0, "missing")
show("CloseHandle", auto)
show("SetEvent", auto)
