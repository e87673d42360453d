"""Run histories: typed events, their JSON Lines format, the provenance ledger, and verdict enums."""
