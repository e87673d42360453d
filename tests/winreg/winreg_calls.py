"""Random sequences of `winreg` calls, which can be played on the real module or on failsim's.

Every call stays inside `HKLM\\SOFTWARE\\FailsimScratch` and its 32-bit counterpart.
"""

from random import Random

SCRATCH = r"SOFTWARE\FailsimScratch"
SLOTS = 4
"""A sequence keeps this many handles. A call that opens a key puts the handle in a slot."""

KEYS = ["a", "A", "b", r"a\b", r"a\B\c", "Größe", "GRÖßE", "x y", "a/b", "_", "a\\", r"a\\b", r"\a", "", None]
ODD_NAMES = ["k" * 256, "k" * 257, "a\0b", 5]
VALUES = ["v", "V", "w", "", None, "é", "É", r"a\b", "_"]
RIGHTS = [0xF003F] * 6 + [0x20019, 0x20006, 0x1, 0x2, 0x4, 0x8, 0x3, 0, 0x2000000, 0x10000000, 0x40000000]
VIEWS = [0, 0, 0, 0x100, 0x200]
TEXTS = ["", "text", "%windir%", "a\0b", "日本語", "\U0001f600", "\ud800", "t" * 3000, None]
NUMBERS = [0, 1, True, 2**31, 2**32 - 1, 2**32, 2**64 - 1, 2**64, -1, None]
LISTS = [[], ["a"], ["a", "b"], [""], ["", ""], ["a", "", "b"], ["a", ""], ["a\0b"], ["a", 1], ("a",), None]
BYTES = [b"", b"\0", b"abc", b"abcd", bytearray(b"xy"), bytes(range(256)), None]
DATA = {1: TEXTS, 2: TEXTS, 4: NUMBERS, 11: NUMBERS, 7: LISTS, 0: BYTES, 3: BYTES, 5: BYTES, 6: BYTES, 99: BYTES}
OPENING = ("OpenKey", "OpenKeyEx", "CreateKey", "CreateKeyEx", "reopen")


def generate(seed, length=40):
    """Return calls as (function, slot of the handle, other arguments, slot for a new handle)."""
    random = Random(seed)
    pick = random.choice

    def name(usual):
        return pick(ODD_NAMES if random.random() < 0.03 else usual)

    def access():
        return pick(RIGHTS) | pick(VIEWS)

    def typed_data():
        kind = pick(list(DATA))
        return kind, pick(DATA[kind] if random.random() < 0.9 else [*TEXTS, *NUMBERS, *LISTS, *BYTES, 1.5])

    weighted = {
        "reopen": (4, lambda: (access(),)),
        "OpenKey": (2, lambda: (name(KEYS),)),
        "OpenKeyEx": (3, lambda: (name(KEYS), 0, access())),
        "CreateKey": (4, lambda: (name(KEYS),)),
        "CreateKeyEx": (3, lambda: (name(KEYS), 0, access())),
        "DeleteKey": (2, lambda: (name(KEYS),)),
        "DeleteKeyEx": (1, lambda: (name(KEYS), pick(VIEWS))),
        "SetValueEx": (10, lambda: (name(VALUES), 0, *typed_data())),
        "SetValue": (2, lambda: (name(KEYS), pick([1, 1, 1, 4]), pick(TEXTS))),
        "DeleteValue": (2, lambda: (name(VALUES),)),
        "QueryValueEx": (6, lambda: (name(VALUES),)),
        "QueryValue": (3, lambda: (name(KEYS),)),
        "EnumKey": (2, lambda: (random.randint(-1, 2),)),
        "EnumValue": (3, lambda: (random.randint(-1, 2),)),
        "QueryInfoKey": (2, tuple),
        "FlushKey": (1, tuple),
        "CloseKey": (1, tuple),
    }
    functions = random.choices(list(weighted), [weight for weight, _ in weighted.values()], k=length)
    return [(each, random.randrange(SLOTS), weighted[each][1](), random.randrange(SLOTS)) for each in functions]


def play(winreg, calls):
    """Return each call's result or error, and then the contents of both views. Remove the scratch keys."""
    root = winreg.HKEY_LOCAL_MACHINE
    handles = [winreg.CreateKey(root, SCRATCH) for _ in range(SLOTS)]
    results = []
    for function, slot, arguments, new_slot in calls:
        try:
            if function == "reopen":
                result = winreg.CreateKeyEx(root, SCRATCH, 0, *arguments)
            else:
                result = call(winreg, function, handles[slot], arguments)
        except (OSError, TypeError, ValueError, OverflowError) as error:
            results.append((type(error).__name__, getattr(error, "errno", None), getattr(error, "winerror", None)))
            continue
        if function in OPENING:
            handles[new_slot], result = result, bool(result)
        results.append(result)
    for view in (winreg.KEY_WOW64_64KEY, winreg.KEY_WOW64_32KEY):
        scratch = winreg.CreateKeyEx(root, SCRATCH, 0, winreg.KEY_ALL_ACCESS | view)
        results.append(remove(winreg, scratch))
    return results


def call(winreg, function, handle, arguments):
    """Make one call, and leave out what is known to differ."""
    if function == "CreateKeyEx" and arguments[0] == r"\a":  # Wine accepts this path in the 32-bit view only
        arguments = (r"\a", 0, arguments[2] & ~winreg.KEY_WOW64_32KEY)
    if function in ("EnumKey", "EnumValue", "QueryInfoKey"):
        # Wine's QueryInfoKey needs no access right, and Wine reports another one of two errors. So check both first.
        winreg.FlushKey(handle)
        listing(winreg.EnumKey if function == "EnumKey" else winreg.EnumValue, handle)
    if function in ("EnumKey", "EnumValue"):  # the order is unspecified
        getattr(winreg, function)(handle, *arguments)
        return listing(getattr(winreg, function), handle)[arguments[0]]
    if function == "QueryInfoKey":  # the simulated registry has no last write time
        return winreg.QueryInfoKey(handle)[:2]
    return getattr(winreg, function)(handle, *arguments)


def listing(enumerate_one, handle):
    items = []
    while True:
        try:
            items.append(enumerate_one(handle, len(items)))
        except OSError as error:
            if error.winerror != 259:
                raise
            return sorted(items, key=ascii)


def remove(winreg, handle):
    """Delete a key with its subkeys, and return what they contained."""
    values = listing(winreg.EnumValue, handle)
    keys = {
        name: remove(winreg, winreg.OpenKey(handle, name, 0, winreg.KEY_ALL_ACCESS))
        for name in listing(winreg.EnumKey, handle)
    }
    winreg.DeleteKey(handle, "")
    return values, keys
