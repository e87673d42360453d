"""Parsers and writers for YAML, PowerShell, batch files and mail, the parts of reasons and notes, and grouping.

They know nothing about clusters.
"""
