"""The host name, process ID and random numbers of programs. The last two follow the seed, and differ at each start.

`os.urandom` and `secrets` stay real, because a program may write a key to a real file. Installed libraries get the real
process ID, which they pass to the operating system, and real seeds for their own `Random()`.
"""

import os
import platform
import random
import socket
import sys
import uuid
from functools import partial
from os import getpid
from socket import gethostbyname
from typing import Any

from failsim.harness.programs.aliases import replace_everywhere
from failsim.harness.programs.patches import replaces
from failsim.harness.programs.process import ProgramProcess, current
from failsim.harness.programs.real_effects import is_users

_initialize = random.Random.__init__


class Identity:
    """Separate from `process.random`, so that the program's `random.seed(1)` does not repeat its UUIDs."""

    def __init__(self) -> None:
        process: Any = current()
        self.random = random.Random(process.random.random())
        self.pid = process.random.randrange(2**23, 2**30, 4)  # too high to name a real process


def _call_random(name: str, process: ProgramProcess, *arguments: Any, **keywords: Any) -> Any:
    if name == "seed" and arguments in ((), (None,)) and not keywords:
        arguments = (process.random.random(),)
    return getattr(process.local(Identity).random, name)(*arguments, **keywords)


@replaces(random.Random, "__init__")
def _seed_generator(process: ProgramProcess, generator: random.Random, x: Any = None) -> None:
    _initialize(generator, process.random.random() if x is None and is_users(sys._getframe(2)) else x)


def _make_uuid(version: int, process: ProgramProcess, *_: object, **_named: object) -> uuid.UUID:
    return uuid.UUID(int=process.random.getrandbits(128), version=version)


def _resolve(process: ProgramProcess, name: str) -> str:
    """A node has a loopback address. The guard against network access checks any other name."""
    nodes = [node.lower() for node in process.session.world.plan.nodes]
    return f"127.0.0.{nodes.index(name.lower()) + 1}" if name.lower() in nodes else gethostbyname(name)


replace_everywhere(socket, "gethostbyname", _resolve)
replace_everywhere(uuid, "getnode", lambda process: random.Random(process.node).getrandbits(48))
for _name in filter(str.islower, random.__all__):
    replace_everywhere(random, _name, partial(_call_random, _name))
for _version in (1, 4):
    replace_everywhere(uuid, f"uuid{_version}", partial(_make_uuid, _version))
for _module, _name in ((socket, "gethostname"), (socket, "getfqdn"), (platform, "node")):
    replace_everywhere(_module, _name, lambda process, name="": name or process.node)
replace_everywhere(
    os, "getpid", lambda process: process.local(Identity).pid if is_users(sys._getframe(2)) else getpid()
)
