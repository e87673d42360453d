name: Quick checks

on: [push, pull_request]

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  quick:
    name: Python ${{ matrix.python }}
    runs-on: ubuntu-latest
    timeout-minutes: 30
    strategy:
      fail-fast: false
      matrix:
        python: ['3.14', '3.15']  # the oldest and the newest supported version
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-python@v7
        with:
          python-version: ${{ matrix.python }}
          cache: pip
          cache-dependency-path: .ci/constraints.txt
      - run: .ci/quick

  # Every folder of tests, except the tests whose programs the runner lacks.
  folders:
    name: ${{ matrix.name }}
    runs-on: ubuntu-latest
    timeout-minutes: 30
    strategy:
      fail-fast: false
      matrix:
        include:
          - name: Script checker
            tests: tests/scripts tests/runbook tests/differential
          - name: Search and reports
            tests: tests/explore tests/design tests/report
          - name: The other folders
            tests: >-
              tests --ignore tests/scripts --ignore tests/runbook --ignore tests/differential
              --ignore tests/explore --ignore tests/design --ignore tests/report
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-python@v7
        with:
          python-version: '3.15'
          cache: pip
          cache-dependency-path: .ci/constraints.txt
      - run: python -m pip install --constraint .ci/constraints.txt -e '.[test]'
      - run: python -m pytest ${{ matrix.tests }}
