"""Execution of scripts and procedures. Start with `scripts`.

scripts            resumes a script's interpreter, and handles its requests
cmdlet_objects     the objects that cmdlets return
parallel_blocks    races between the copies of an `Invoke-Command` block
shadow_scripts     the writes that derive from a passive node's outdated data
rejections         the rejected commands that are not failures
open_questions     the unanswered questions that rule out a pass
unknown_programs   the reason and hint for a program that is not known
initial_state      a procedure that may be meant for a broken cluster
temporary_changes  what a procedure takes offline, removes or pauses
replica_changes    the replicas that a script changes
"""
