"""The effect interpreter: runs the checkpoint engine and the cluster model on a simulated or live backend.

Start with `run`. Its layers are `execution`, `handlers` and `core`. Each has a folder `scripting` with its rules for
scripts and procedures, which you can skip when you follow an ordinary run.
"""
