"""The help of the options that the commands and pytest share. pytest imports this at its start, so it stays light."""

FLAGS = {
    "check": "Search without a limit of work. By default, a search that needs over about 10 s is inconclusive.",
    "strict": "Also fail on the warnings that are only notes, such as an ignored setting.",
}

VALUES = {
    "within": "Finish after this much real time, such as 60s, and report what was not checked.",
    "budget": "Give each test this many simulation steps. If its proof needs more, try a sample of timings instead, "
    "which can pass. The result is the same on any computer. 80000 takes about 10 s.",
    "at_most": "Stop checking a scenario after this many timings (default: 100000). To limit its work, use --budget.",
    "max_memory": "Stop checking at this much memory, such as 4GB (default: 2GB, plus 256MB per worker process).",
    "policy": "How a checkpoint restore treats unsaved changes. Windows uses overwrite; the others are hypothetical "
    "(default: as in the YAML file).",
}
