name: Release

# Pushing the tag v1.2.3 publishes the version 1.2.3.
on:
  push:
    tags: ['v*']

permissions:
  # For the files of the release.
  contents: write
  # npm verifies this workflow instead of a token, and shows from which commit it built a package.
  id-token: write

jobs:
  ci:
    uses: ./.github/workflows/ci.yml
    permissions:
      contents: read

  long:
    uses: ./.github/workflows/long.yml
    permissions:
      contents: read

  publish:
    needs: [ci, long]
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-node@v6
        with:
          node-version-file: .nvmrc
      - run: test "$GITHUB_REF_NAME" = "v$(node -p 'require("./apps/journal-server/package.json").version')"
      - run: sudo apt-get install --yes rpm
      - run: npm run release
      - run: npm run release -- --publish
        env:
          NPM_CONFIG_PROVENANCE: 'true'
      - run: gh release create "$GITHUB_REF_NAME" $(find release -type f) --title "$GITHUB_REF_NAME" --notes "See CHANGELOG.md."
        env:
          GH_TOKEN: ${{ github.token }}
