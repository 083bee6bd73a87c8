name: Scheduled tests

# These suites are too slow for every change, or use the newest versions of other programs.
on:
  schedule:
    - cron: '17 3 * * 0'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  ci:
    uses: ./.github/workflows/ci.yml
    with:
      selection: --scheduled
