"""The fate of each write, such as kept or lost, with its cause and its explanation.

`fate` has the rules, and `explain` the sentences. `fate_database` and `explain_database` do the same for the cluster
database. The other modules recognize one case each, such as a value that all nodes have, or a write that is an undo.
"""
