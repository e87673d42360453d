"""The model checker, which explores every schedule with symbolic times."""
