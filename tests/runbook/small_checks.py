"""Cheaper checks, for tests that need only one role or only one disturbance."""

from functools import cache

import failsim
from failsim.scripts.runbook import disturbed
from tests.support.builder import nodes

CLUSTER = nodes("A", "B", release=2019).role("G", owner="A").checkpoint("G", "App", r"SOFTWARE\App", Port=80)


@cache
def cluster():
    return CLUSTER.load()


def check(*lines, **options):
    return failsim.check_procedure("a.ps1", cluster(), text="\n".join(lines), **options)


def try_only(monkeypatch, name):
    """Make `disturbed=True` skip the other disturbances. It must still choose this one by itself."""
    list_all = disturbed.list_disturbances
    monkeypatch.setattr(disturbed, "list_disturbances", lambda *args: [e for e in list_all(*args) if e[0] == name])
