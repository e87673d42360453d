"""Builders and data that `tests/report/test_entry_text.py` shares with other tests."""

from __future__ import annotations

CLUSTER = """\
scenario: print
cluster:
  nodes: [N1, N2]
  groups: {Print: {resources: {Spooler: {checkpoints: ['SOFTWARE\\Contoso\\Spooler']}}}}
registry: {all: {'HKLM\\SOFTWARE\\Contoso\\Spooler': {Port: 1}}}
"""
KEY = r"HKLM\SOFTWARE\Contoso\Spooler"
