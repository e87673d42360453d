"""The expectations that a run does not meet, and how certain that result is.

`expectations` checks a run, and returns a `failure` record for each one that does not hold. `failure_wording` has the
phrases for those records, and `stored_failures` reads the lines that users' files contain.
"""
