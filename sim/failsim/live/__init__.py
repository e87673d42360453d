"""The live backend: real processes, Wine prefixes and C programs. Only this package may use such OS facilities."""
