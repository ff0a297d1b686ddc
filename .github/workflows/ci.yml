# Runs each step of .ci/run as a job of its own.
name: CI
on:
  push:
    branches: [main]
  pull_request:
permissions:
  contents: read
jobs:
  step:
    name: ${{ matrix.step }}
    runs-on: ubuntu-latest
    timeout-minutes: 45
    strategy:
      fail-fast: false
      matrix:
        step: [lint, api, systems, check, test, prove, covered, race, distributed, trace, chaos, simulate, defects, kafka, interop, clients, installed]
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # some tests build earlier releases
      - uses: actions/setup-go@v5
        with:
          go-version-file: go.mod
      - if: matrix.step == 'installed'
        uses: goreleaser/goreleaser-action@v6
        with:
          install-only: true
      - run: .ci/run ${{ matrix.step }}
  pods:
    runs-on: ubuntu-latest
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0
      - uses: actions/setup-go@v5
        with:
          go-version-file: go.mod
      - uses: mamba-org/setup-micromamba@v2
      - run: sudo env "PATH=$PATH" .ci/run pods
