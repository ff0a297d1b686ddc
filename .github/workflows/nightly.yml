# Runs the checks that take too long for a merge.
name: Nightly
on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  long:
    runs-on: ubuntu-latest
    timeout-minutes: 360
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # the upgrade builds the latest release
      - uses: actions/setup-go@v5
        with:
          go-version-file: go.mod
      - run: env -u CI make check-deep # with CI set, the long tests skip themselves
  pods: # make check-deep skips these without root and Kubernetes's programs
    runs-on: ubuntu-latest
    timeout-minutes: 200
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # the tests begin with a released chart
      - uses: actions/setup-go@v5
        with:
          go-version-file: go.mod
      - uses: mamba-org/setup-micromamba@v2
      - run: sudo env "PATH=$PATH" OPERATIONS=30 .ci/kubernetes make deploy
