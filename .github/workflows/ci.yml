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
    env:
      XDG_CACHE_HOME: /cache # for ccache, and for the files that clang-tidy has passed
      CCACHE_COMPILERCHECK: content
      CCACHE_MAXSIZE: 2G
    steps:
      # Without git, the checkout would be an archive without history.
      - name: Install git, make and zstd
        run: |
          apt-get update
          apt-get install -y --no-install-recommends ca-certificates git make zstd
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # clang-tidy compares with earlier commits
          persist-credentials: false
      # With Debian 12's Node.js 18, the tests of the newest clients would be skipped.
      - uses: actions/setup-node@v4
        with:
          node-version: 20
      # A saved cache never changes, so each run restores the newest and saves its own.
      - uses: actions/cache/restore@v4
        id: cache
        with:
          path: |
            /cache/ccache
            /cache/kindred-tidy
          key: debian12-${{ github.run_id }}-${{ github.run_attempt }}
          restore-keys: debian12-
      - run: bash .ci/run
      - uses: actions/cache/save@v4
        if: ${{ !cancelled() && steps.cache.outcome == 'success' }}
        with:
          path: |
            /cache/ccache
            /cache/kindred-tidy
          key: ${{ steps.cache.outputs.cache-primary-key }}

  # The quick start and the storage tests, as a user with sudo, on both architectures.
  ubuntu:
    strategy:
      fail-fast: false
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - run: make build
      - run: sudo apt-get install -y --no-install-recommends redis-tools strace xz-utils
      - run: tests/debian/quick_start.sh
      - run: for name in released_data crash sync_order disk_damage; do tests/process/run "$name"; done
