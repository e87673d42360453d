# Tests failsim on real Windows, and its model on a real one-node cluster. See sim/docs/how-to/lab.md.
# THIS WORKFLOW HAS NEVER RUN. Its scripts have run only against stand-ins (tests/lab/test_workflow.py).
name: Real Windows

on: workflow_dispatch

permissions:
  contents: read

defaults:
  run:
    shell: powershell  # Windows PowerShell 5.1

# A job's timeout exceeds the sum of its steps' timeouts, so the summary and the upload also follow a step that hangs.
jobs:
  tests:
    name: Quick tests and the PowerShell module
    runs-on: windows-2022
    timeout-minutes: 120
    steps:
      - name: Refuse a self-hosted runner
        if: runner.environment != 'github-hosted'
        run: throw 'This workflow runs only on GitHub-hosted runners.'
        timeout-minutes: 1
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
        timeout-minutes: 5
      - uses: actions/setup-python@v7
        with:
          python-version: '3.15'
        timeout-minutes: 5
      - name: Install failsim
        id: install
        run: ./.ci/hosted/install.ps1 -TestTools
        timeout-minutes: 10
      - name: Test the PowerShell module
        id: module
        run: ./.ci/hosted/module.ps1
        timeout-minutes: 5
      - name: Run the quick tests
        id: quick-tests
        if: ${{ !cancelled() && steps.install.outcome == 'success' }}
        run: ./.ci/hosted/quick-tests.ps1
        timeout-minutes: 75
      - name: Write the summary
        if: always()
        run: ./.ci/hosted/summary.ps1
        env:
          STEPS: ${{ toJSON(steps) }}
        timeout-minutes: 2
      - name: Upload the results
        if: always()
        uses: actions/upload-artifact@v7
        with:
          name: test-results-${{ github.run_attempt }}
          path: ${{ runner.temp }}/results
        timeout-minutes: 10

  cluster:
    name: One-node cluster
    runs-on: windows-2022
    timeout-minutes: 150
    steps:
      - name: Refuse a self-hosted runner
        if: runner.environment != 'github-hosted'
        run: throw 'This workflow runs only on GitHub-hosted runners.'
        timeout-minutes: 1
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
        timeout-minutes: 5
      - uses: actions/setup-python@v7
        with:
          python-version: '3.15'
        timeout-minutes: 5
      - name: Install failsim
        id: install
        run: ./.ci/hosted/install.ps1
        timeout-minutes: 10
      - name: Create the cluster
        id: create-cluster
        run: ./.ci/hosted/create-cluster.ps1
        timeout-minutes: 25
      - name: Run the lab
        id: lab
        run: ./.ci/hosted/lab.ps1
        timeout-minutes: 45
      - name: Collect and import a checkpoint
        id: collect
        if: ${{ !cancelled() && steps.create-cluster.outcome == 'success' }}
        run: ./.ci/hosted/collect.ps1
        timeout-minutes: 15
      - name: Compare the cluster with the model
        id: compare
        if: always()
        run: ./.ci/hosted/compare.ps1
        timeout-minutes: 5
      - name: Save the cluster log
        id: cluster-log
        if: always()
        run: ./.ci/hosted/cluster-log.ps1
        timeout-minutes: 10
      - name: Write the summary
        if: always()
        run: ./.ci/hosted/summary.ps1
        env:
          STEPS: ${{ toJSON(steps) }}
        timeout-minutes: 2
      - name: Upload the results and the cluster log
        if: always()
        uses: actions/upload-artifact@v7
        with:
          name: cluster-results-${{ github.run_attempt }}
          path: ${{ runner.temp }}/results
        timeout-minutes: 10
