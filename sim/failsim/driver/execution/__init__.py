"""Execution of a scenario's steps, scripts and commands."""
