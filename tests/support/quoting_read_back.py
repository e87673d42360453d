"""Builders and data that `tests/syntax/quoting/test_read_back.py` shares with other tests."""

from __future__ import annotations

CLUSTER = r"""
scenario: Quoting
cluster:
  profile: wsfc
  nodes: [N1, N2]
  groups: {G: {resources: {R: {checkpoints: ['SOFTWARE\Contoso']}}}}
registry: {all: {'HKLM\SOFTWARE\Contoso': {Site: Bonn}}}
"""
