name: CI

on:
  push:
    branches: [main]
  pull_request:
  # For the release and the scheduled workflow.
  workflow_call:
    inputs:
      selection:
        description: The arguments of .ci/run
        type: string
        default: ''

permissions:
  contents: read

env:
  # Outside the checkout, where no linter reads it.
  PACT_RAFT_SCRIPTS: ${{ github.workspace }}/etcd-raft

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
      - &project
        uses: actions/checkout@v6
        with:
          path: project
          # The last landing, the upgrade tests and the check of commit subjects need the history.
          fetch-depth: 0
      - &raft-scripts
        uses: actions/checkout@v6
        with:
          repository: etcd-io/raft
          ref: cdfbeed3149e6dd1c7881853d8ed5993ffcd6be2
          path: etcd-raft
      - &node
        uses: actions/setup-node@v6
        with:
          node-version-file: project/.nvmrc
      - id: list
        run: |
          project/.ci/run --list --first-stage >first-stage
          suites=$(project/.ci/run --list ${{ inputs.selection }} | grep -vxFf first-stage | jq -Rnc '[inputs]')
          echo "suites=$suites" >>"$GITHUB_OUTPUT"

  first-stage:
    runs-on: ubuntu-24.04
    steps:
      - *project
      - *raft-scripts
      - *node
      - &micromamba
        uses: mamba-org/setup-micromamba@v2
      - run: sudo --preserve-env=PACT_RAFT_SCRIPTS env "PATH=$PATH" project/.ci/run --first-stage

  suite:
    name: ${{ matrix.suite }}
    needs: [list, first-stage]
    strategy:
      fail-fast: false
      matrix:
        suite: ${{ fromJSON(needs.list.outputs.suites) }}
    runs-on: ubuntu-24.04
    steps:
      - *project
      - *raft-scripts
      - *node
      - *micromamba
      - run: sudo --preserve-env=PACT_RAFT_SCRIPTS env "PATH=$PATH" project/.ci/run ${{ matrix.suite }}

  # The one check that a branch rule must require.
  run:
    if: always()
    needs: suite
    runs-on: ubuntu-24.04
    steps:
      - run: test ${{ needs.suite.result }} = success
