"""Seeded keys, names and data that are full of the characters that shells treat specially.

The only command hidden in them is `canary`, which does not exist, or `echo canary`.
"""

from __future__ import annotations

import random

from failsim.history import events
from failsim.history.events import Change
from failsim.registry import KeyPath, Value
from failsim.registry.values import Type

HOME = KeyPath(("SOFTWARE", "Contoso"))

ASCII = (
    *(chr(code) for code in range(32, 127)),
    *"\"\"\"'''%%%\\\\\\   $`^!&",
    *("MSSQL$CRM", "$(canary)", "$env:PATH", "; canary ", "& echo canary", "| echo canary", "`n", "--%", "@(", "\\0"),
    *("%SystemRoot%", "%OS:N=x%", "%OS:", "=x%", "%1", "%~dp0", "%i", "!OS!", "C:\\Program Files\\", "/f", "-Force"),
    *("Logs", "0x10", "1kb", "007", "1e3"),
)
PRINTABLE = (*ASCII, *"\u2018\u2019\u201a\u201b\u201c\u201d\u201e\u2013äŁ漢😀")
ANY = (*PRINTABLE, *"\n\r\t\x1b\x1a\x85\xa0\u2028\u202e")


def text(draw: random.Random, pieces: tuple[str, ...]) -> str:
    return "".join(draw.choices(pieces, k=draw.randint(1, 6)))


def data(draw: random.Random, pieces: tuple[str, ...]) -> Value:
    octets = draw.randbytes(draw.randint(0, 4))
    others = (
        Value.sz(""),
        Value.expand_sz(text(draw, pieces)),
        Value.multi_sz([text(draw, pieces) for _ in range(draw.randint(0, 3))]),
        Value.dword(draw.getrandbits(32)),
        Value.qword(draw.getrandbits(64)),
        Value.binary(octets),
        Value(Type.NONE, octets),
    )
    return Value.sz(text(draw, pieces)) if draw.random() < 0.5 else draw.choice(others)


def write(key: KeyPath, name: str | None, value: Value | None) -> events.Write:
    """Without data, a delete."""
    change = Change.DELETE if value is None else Change.SET
    return events.Write(id=1, at=0, node="N1", write=1, command=1, key=key, value=name, change=change, data=value)


def random_write(seed: int, pieces: tuple[str, ...]) -> events.Write:
    """A value in a key of its own. The key has no `/`, which the registry cmdlets cannot address."""
    draw = random.Random(seed)
    key = text(draw, pieces).replace("\\", "").replace("/", "") + f"_{seed}"
    return write(HOME / key, text(draw, pieces), data(draw, pieces))
