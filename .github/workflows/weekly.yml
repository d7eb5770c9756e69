# Runs CI with the checks that take hours: all labs, the large TLC models, all mutants and Wine.
name: Weekly

on:
  schedule:
    - cron: "17 3 * * 0"
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}

jobs:
  all:
    runs-on: ubuntu-24.04
    # GitHub allows no more, so each of the longest steps has a job of its own.
    timeout-minutes: 360
    strategy:
      fail-fast: false
      matrix:
        steps:
          - --skip all-labs,all-tlc,all-mutants,wine
          - --only wine
          - --only all-labs
          - --only all-tlc
          - --only all-mutants
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-python@v7
      - uses: actions/setup-go@v7
        with:
          go-version-file: core/lab/maelstrom/go/go.mod
      - run: rustup toolchain install --no-self-update
      - run: .ci/run --all ${{ matrix.steps }}
