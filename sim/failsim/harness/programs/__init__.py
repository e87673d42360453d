"""Ordinary Python programs, which run unmodified on simulated nodes."""
