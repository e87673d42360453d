name: Long tests and new seeds

on:
  schedule:
    - cron: '17 3 * * 0'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  long:
    name: ${{ matrix.command }}
    strategy:
      fail-fast: false
      matrix:
        # Unlike .ci/run, these skip the checks that need a program that the runner lacks, such as Wine.
        command:
          - .ci/long-tests
          - python -m tests.bulk.new_seeds --minutes 60
    runs-on: ubuntu-latest
    timeout-minutes: 150
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-python@v7
        with:
          python-version: '3.15'
      - run: python -m pip install --constraint .ci/constraints.txt -e '.[test,docs]'
      - run: ${{ matrix.command }}
