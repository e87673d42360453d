"""The stages of a check, in the order in which `failsim.explore.check.check` calls them.

pins          rejects `choices:` that cannot occur
writes        searches for the fates of the labeled writes
windows       measures the window of each loss, and applies `tolerate:`
availability  searches for downtime
own_part      confirms a search of only some roles on the whole cluster
variants      compares the clusters that the scenario allows
unlabeled     adds the writes without a label
findings      adds the warnings

They share `counting`, which builds the first result, and `examples`, which describes and replays its runs.
"""
