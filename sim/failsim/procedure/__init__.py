"""Procedures: build a scenario from a script or ticket, and rewrite its text."""
