name: Test

on:
  push:
    branches: ["**"]
  pull_request:
  workflow_call:

permissions:
  contents: read

concurrency:
  group: test-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  test:
    strategy:
      fail-fast: false
      matrix:
        target:
          - test
          - test-lint
          - test-simulation
          - test-libraries
          - test-clients
          - test-flink
          - test-cluster
          - test-browser
          - test-packages
          - test-manual
          - test-sanitizers
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    container:
      image: debian:12
      # Tests create mount and PID namespaces, and expect orphaned processes to be reaped.
      options: --privileged --init
    steps:
      # Without git, the checkout would be an archive.
      - run: apt-get update && apt-get install -y --no-install-recommends ca-certificates git make
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: ./.github/actions/prepare
      # Each job saves what it has compiled. Its first run starts with the cache of any other job.
      - uses: actions/cache@v4
        with:
          path: /var/cache/ccache
          key: ccache/${{ matrix.target }}/${{ github.sha }}
          restore-keys: |
            ccache/${{ matrix.target }}/
            ccache/
      - run: source .ci/use-ccache.sh && make ${{ matrix.target }}
        shell: bash
        env:
          CCACHE_DIR: /var/cache/ccache
          CCACHE_MAXSIZE: 900M  # the caches of all jobs must fit into GitHub's 10 GB
