"""Suggested fixes: the commands that would have kept a change.

`advice` has the rules, and `what_if` tests a fix by replaying the history. The `suggested_` modules write the commands.
`machine_keys`, `node_identity` and `new_checkpoints` rule out fixes that would do harm.
"""
