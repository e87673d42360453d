"""Builds a scenario from a procedure, and guesses a cluster for it if there is none."""
