"""Loaders for the sections of a scenario document: cluster, registries, steps and expectations."""
