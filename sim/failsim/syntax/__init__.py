"""Parsers and writers for YAML, PowerShell, batch files and mail. They know nothing about clusters."""
