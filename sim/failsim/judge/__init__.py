"""The judge: computes each write's fate, an explanation and a suggested fix from a history and its context.

Start with `verdict`, which puts the parts together, and `write_verdicts`, which has its result for each write.
Each folder imports only from those that are listed after it:

    loss_windows    the times of a disturbance that lose a write, over many runs
    failures        the expectations that do not hold
    fixes           the commands that would have kept a write
    findings        anomalies, lost settings and warnings
    fates           the fate of each write, its cause and its explanation
    outages         when and why a role or quorum was down
    nodes           the nodes that count for a role or a key
    tracking        the monitor, which reads the events

`state_key` tells a search whether two monitors will judge alike. Every folder may use `result`, `rule_ids` and
`wording`.
"""
