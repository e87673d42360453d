"""Builders and data that `tests/playground/test_engine.py` shares with other tests."""

from __future__ import annotations

from typing import TYPE_CHECKING

if TYPE_CHECKING:
    pass


ACTIONS = [{"do": "offline"}, {"do": "set", "node": "NODE1", "value": 8080}, {"do": "online"}]
PLAY = {"kind": "play", "level": "free-play", "actions": ACTIONS}
SCRIPT = "Stop-ClusterResource App\nSet-ItemProperty HKLM:\\SOFTWARE\\Contoso\\App Port 1\nStart-ClusterResource App\n"
CHECK = {"kind": "check", "cluster": "basic", "script": SCRIPT}
