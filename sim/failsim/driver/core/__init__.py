"""The state of a run and its event loop."""
