"""The monitor, which reads a run's events one by one, and what it keeps. The rest of the judge reads this state.

`monitor` has a method for each kind of event. `monitor_state` has its fields, including a `write_record` of each write.
`anomaly_state`, `outdated_copies` and `write_warnings` are its parts for findings that need the state at an event.
`history_index` looks up earlier states of a finished run, for explanations and fixes.
"""
