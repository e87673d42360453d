"""`failsim runbook --disturbed`: what can interrupt a procedure, and how long the procedure is at risk from it.

Limits: warnings about a changed type or a misspelled name cover every disturbed run. The warning about a resource that
        crashes on a bad value covers only the undisturbed runs and the examples of a disturbance that fails.
"""
