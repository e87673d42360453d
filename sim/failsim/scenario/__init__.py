"""The scenario language: parses YAML and commands into plain data."""
