"""The findings of `failsim runbook`, as data and in words."""
