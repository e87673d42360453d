# A script's result also depends on failsim.toml, the cluster and the files that it reads, and pre-commit does not
# report deleted files. So this hook runs on every commit, and lets failsim find the scripts and configured files.
- id: failsim
  name: failsim
  description: Check whether the registry changes of every script in the repository survive a failover.
  entry: failsim runbook .
  language: python
  pass_filenames: false
  always_run: true
  stages: [pre-commit, pre-merge-commit, pre-push, manual]
  minimum_pre_commit_version: "3.2.0"

- id: failsim-changed
  name: failsim (changed scripts)
  description: Check only the changed scripts. A change to the cluster or to failsim.toml does not run this hook.
  entry: failsim runbook --force-exclude
  language: python
  files: (?i)\.(ps1|psm1|cmd|bat|sql)$
  require_serial: true  # one summary; failsim starts its own worker processes
  stages: [pre-commit, pre-merge-commit, pre-push, manual]
  minimum_pre_commit_version: "3.2.0"
