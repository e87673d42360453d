"""Defaults for each generation of Windows clustering, one file per generation."""
