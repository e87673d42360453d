"""Test-case reduction for scenarios."""
