"""Parsers and writers for YAML, PowerShell, batch files and mail, and the parts of reasons and notes.

They know nothing about clusters.
"""
