"""Everything that `failsim runbook` computes for one procedure, without printing."""
