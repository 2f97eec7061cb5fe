name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  check:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    container:
      image: debian:12
      # The tests mount file systems, make namespaces, and leave orphans to be reaped.
      options: --privileged --init
    steps:
      # Without git, the checkout would be an archive without history.
      - name: Install git and make
        run: |
          apt-get update
          apt-get install -y --no-install-recommends ca-certificates git make
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # clang-tidy compares with earlier commits
          persist-credentials: false
      # With Debian 12's Node.js 18, the tests of the newest clients would be skipped.
      - uses: actions/setup-node@v4
        with:
          node-version: 20
      - run: bash .ci/run
