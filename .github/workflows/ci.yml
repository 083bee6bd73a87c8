name: CI

on:
  push:
    branches: [main]
  pull_request:
  # For the release.
  workflow_call:

permissions:
  contents: read

jobs:
  run:
    runs-on: ubuntu-24.04
    env:
      # Outside the checkout, where no linter reads it.
      PACT_RAFT_SCRIPTS: ${{ github.workspace }}/etcd-raft
    steps:
      - uses: actions/checkout@v6
        with:
          path: project
          # The upgrade tests and the check of commit subjects need the history.
          fetch-depth: 0
      - uses: actions/checkout@v6
        with:
          repository: etcd-io/raft
          ref: cdfbeed3149e6dd1c7881853d8ed5993ffcd6be2
          path: etcd-raft
      - uses: actions/setup-node@v6
        with:
          node-version-file: project/.nvmrc
      - uses: mamba-org/setup-micromamba@v2
      - run: sudo --preserve-env=PACT_RAFT_SCRIPTS env "PATH=$PATH" project/.ci/run
