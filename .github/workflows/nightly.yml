# Runs the checks that take too long for a merge.
name: Nightly
on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  deep:
    name: ${{ matrix.part }}
    runs-on: ubuntu-latest
    timeout-minutes: 360
    strategy:
      fail-fast: false
      matrix: # the parts of make check-deep
        part: [deep-models, test-release, deep-simulation, deep-nodes, deep-interop, deep-suite, deep-kafka, fuzz]
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # the upgrade builds the latest release
      - uses: actions/setup-go@v5
        with:
          go-version: "1.26"
          check-latest: true
      - run: make ${{ matrix.part }}
  pods: # this part needs root and Kubernetes's programs
    runs-on: ubuntu-latest
    timeout-minutes: 200
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # the tests begin with a released chart
      - uses: actions/setup-go@v5
        with:
          go-version: "1.26"
          check-latest: true
      - uses: mamba-org/setup-micromamba@v2
      - run: sudo env "PATH=$PATH" .ci/kubernetes make deep-pods
