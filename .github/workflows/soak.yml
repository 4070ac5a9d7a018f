# The parts of `make soak`, as separate jobs, because a job may run for six hours at most.
name: Soak

on:
  schedule:
    - cron: "17 2 * * 6"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  soak:
    strategy:
      fail-fast: false
      matrix:
        target: [soak-simulations, soak-tests, soak-systems, soak-sanitizers]
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    container:
      image: debian:12
      # Tests create mount, PID and network namespaces, and expect orphaned processes to be reaped.
      options: --privileged --init
    steps:
      # Without git, the checkout would be an archive.
      - run: apt-get update && apt-get install -y --no-install-recommends ca-certificates curl git make
      - uses: actions/checkout@v6
        with:
          fetch-depth: 0 # The upgrade test builds the previous release from the history.
          persist-credentials: false
      - uses: ./.github/actions/prepare
      - uses: dtolnay/rust-toolchain@master
        with:
          toolchain: "1.100"
      - run: make ${{ matrix.target }}
