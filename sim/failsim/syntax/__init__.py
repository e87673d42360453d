"""Parsers and writers for YAML, PowerShell and batch files, the parts of reasons and notes, and grouping.

They know nothing about clusters.
"""
