"""Command-line parsers: one `reg`, `cluster`, `net`, `sc` or cmdlet line becomes one request."""
