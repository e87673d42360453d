"""One search for unequal roles.

`proxies` removes their differences, `courses` records what the search finds, and `writers` and `queue` account for
shared storage and for the checkpoints of other roles. `monitor` collects the data for the last three.
"""
