"""The impact of a fault of `may:`: the steps during which it breaks an expectation, and the worst downtime."""
