"""When an edit is lost: the picture by phases, which comes from plain runs, and the exact map, which needs a search.

The picture: `timeline` divides a run into phases, `phases` probes them, `picture` joins and words the result, and
`safe_time` finds the fix. `answer` makes a failed probe the result of a check.
The map: `loss_map` starts `map_search`, which fills a `drawing` with `areas`.
"""
