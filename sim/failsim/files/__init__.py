"""The user's files: encodings, wildcards in paths, and the writer of all outputs."""
