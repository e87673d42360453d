"""Fixes for lost writes, each verified by running the changed scenario."""
