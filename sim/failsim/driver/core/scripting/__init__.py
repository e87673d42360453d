"""The state of a run's scripts.

running_script   a script's interpreter, its current request and the pending answer
tracing          everything that a script does, for comparing it with its fix
trail_recording  what each request reads and changes
"""
