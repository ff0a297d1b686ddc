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
        part: [deep-models, test-release, repeat, deep-simulation, deep-nodes, deep-interop, deep-suite, deep-kafka, fuzz]
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # the upgrade builds the latest release
      - uses: actions/setup-go@v5
        with:
          go-version: "1.27"
          check-latest: true
      - uses: mamba-org/setup-micromamba@v2
        with:
          environment-name: tools
          create-args: -c conda-forge gcc=16 openjdk=25 python=3.15 nodejs=26
      - run: echo "$MAMBA_ROOT_PREFIX/envs/tools/bin" >>"$GITHUB_PATH" && echo "JAVA_HOME=$MAMBA_ROOT_PREFIX/envs/tools/lib/jvm" >>"$GITHUB_ENV"
      - uses: stCarolas/setup-maven@v5
        with:
          maven-version: 3.10.3
      - run: sudo apt-get update -q && sudo apt-get install -qy cvc5 z3 xfsprogs && make solver
      - run: sudo -E env "PATH=$PATH" make -k ${{ matrix.part }} # root mounts loop devices
  pods: # this part needs root and Kubernetes's programs
    runs-on: ubuntu-latest
    timeout-minutes: 200
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # the tests begin with a released chart
      - uses: actions/setup-go@v5
        with:
          go-version: "1.27"
          check-latest: true
      - uses: mamba-org/setup-micromamba@v2
        with:
          environment-name: tools
          create-args: -c conda-forge gcc=16 openjdk=25 python=3.15 nodejs=26
      - run: echo "$MAMBA_ROOT_PREFIX/envs/tools/bin" >>"$GITHUB_PATH" && echo "JAVA_HOME=$MAMBA_ROOT_PREFIX/envs/tools/lib/jvm" >>"$GITHUB_ENV"
      - uses: stCarolas/setup-maven@v5
        with:
          maven-version: 3.10.3
      - run: curl -fsSL https://archive.apache.org/dist/kafka/4.4.0/kafka_2.13-4.4.0.tgz | sudo tar -xz -C /opt
      - run: sudo env "PATH=$PATH" KAFKA_HOME=/opt/kafka_2.13-4.4.0 .ci/kubernetes make deep-pods
