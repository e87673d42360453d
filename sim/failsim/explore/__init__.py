"""Exploration of a scenario's runs: model checking, sampling, replay, shrinking and repair."""
