name: Long suites

on:
  schedule:
    - cron: '17 3 * * 0'
  workflow_dispatch:
  # For the release.
  workflow_call:

permissions:
  contents: read

defaults:
  run:
    # An explicit bash also fails if the first command of a pipeline does.
    shell: bash

jobs:
  list:
    runs-on: ubuntu-24.04
    outputs:
      suites: ${{ steps.list.outputs.suites }}
    steps:
      - uses: actions/checkout@v6
      - id: list
        run: |
          suites=$(.ci/long --list | cut -d ' ' -f 1 | jq -Rnc '[inputs]')
          echo "suites=$suites" >>"$GITHUB_OUTPUT"

  suite:
    name: ${{ matrix.suite }}
    needs: list
    strategy:
      fail-fast: false
      matrix:
        suite: ${{ fromJSON(needs.list.outputs.suites) }}
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v6
        with:
          # The upgrade tests need the history.
          fetch-depth: 0
      - uses: actions/setup-node@v6
        with:
          node-version-file: .nvmrc
      - uses: mamba-org/setup-micromamba@v2
      - run: sudo env "PATH=$PATH" .ci/long ${{ matrix.suite }}
