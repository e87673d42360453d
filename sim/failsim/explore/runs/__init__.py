"""Single runs: their outcomes, replay tokens and re-execution."""
