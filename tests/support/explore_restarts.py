"""Builders and data that `tests/explore/test_restarts.py` shares with other tests."""

from __future__ import annotations

CLUSTER = r"""cluster:
  profile: wsfc
  nodes: [NODES]
  groups: {G: {preferred_owners: [A, B], resources: {R: {checkpoints: ['SOFTWARE\R']}}}}
registry: {all: {'HKLM\SOFTWARE\R': {Port: 80}}}
"""
EDIT = "Set-ItemProperty HKLM:\\SOFTWARE\\R Port 81\n"
