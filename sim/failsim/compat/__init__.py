"""Compatibility with earlier releases."""
