"""Run histories: typed events, their context and JSON Lines format, the provenance ledger, and verdict enums."""
